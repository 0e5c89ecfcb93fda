package config

import "testing"

func TestContradictions(t *testing.T) {
	runErrorTests(t, []errorTest{
		{
			name: "http.cert without key", add: "http:\n  cert: web.pem\n",
			want: []string{"licet.yaml:11: http.cert: http.cert (given, licet.yaml:11) and http.key (empty, the default): set both or neither"},
		},
		{
			name: "http.key without cert", environ: []string{"LICET_HTTP_KEY=web-key.pem"},
			want: []string{"environment LICET_HTTP_KEY: http.cert (empty, the default) and http.key (given, environment LICET_HTTP_KEY): set both or neither"},
		},
		{
			name: "http with a certificate", add: "http: {cert: c, key: k, advertise: 'http://lyon:7001'}\n",
			want: []string{"licet.yaml:10: http.advertise: http.advertise (http://lyon:7001, licet.yaml:10) and http.cert (given, licet.yaml:10): with a certificate the API uses HTTPS, so the advertised URL must start with https://"},
		},
		{
			name: "a public address without TLS", add: "http: {cert: c, key: k, public_url: 'http://lb'}\n",
			want: []string{
				"licet.yaml:10: http.public_url: http.public_url (http://lb, licet.yaml:10): " +
					"the API uses HTTPS, so the public address must start with https://",
			},
		},
		{
			name: "an issuer without an audience and roles", add: "oidc:\n  issuer: https://id.example\n",
			want: []string{
				"licet.yaml:11: oidc.issuer: oidc.issuer (https://id.example, licet.yaml:11) and oidc.audience (empty, the default): an identity provider needs an audience, to check that its tokens are meant for licet",
				"licet.yaml:11: oidc.issuer: oidc.issuer (https://id.example, licet.yaml:11) and oidc.roles (empty, the default): without roles, nobody who signs in through the identity provider could do anything",
			},
		},
		{
			name: "roles of no issuer", environ: []string{"LICET_OIDC_ROLES=operator ops"},
			want: []string{"environment LICET_OIDC_ROLES: oidc.audience (empty, the default) and oidc.roles (operator ops, environment LICET_OIDC_ROLES) and oidc.ca (empty, the default) and oidc.issuer (empty, the default): these settings need an identity provider; set oidc.issuer, or remove them"},
		},
		{
			name: "mail without a sender, and half a login", overrides: []string{"mail.server=h:587", "mail.user=licet"},
			want: []string{
				"--set mail.server: mail.server (h:587, --set) and mail.from (empty, the default): a mail server needs a sender address",
				"--set mail.user: mail.user (licet, --set) and mail.password_file (empty, the default): set both or neither",
			},
		},
		{
			name: "half of OAuth, beside a password", overrides: []string{
				"mail.user=licet", "mail.password_file=f", "mail.oauth_token_url=https://h/t",
			},
			want: []string{
				"--set mail.oauth_token_url: mail.oauth_token_url (https://h/t, --set) and mail.oauth_client_id (empty, the default) and " +
					"mail.oauth_secret_file (empty, the default) and mail.user (licet, --set): OAuth needs all four settings",
				"--set mail.password_file: mail.password_file (given, --set) and mail.oauth_token_url (https://h/t, --set): use either a password or OAuth, not both",
			},
		},
		{
			name: "a password in the clear", overrides: []string{
				"mail.server=h:25", "mail.from=a@b", "mail.user=licet", "mail.password_file=f", "mail.security=none",
			},
			want: []string{"--set mail.security: mail.security (none, --set) and mail.user (licet, --set) and mail.server (h:25, --set): a password must not be sent unencrypted to another machine"},
		},
		{
			name: "election below heartbeat", add: "raft:\n  heartbeat_timeout: 1s\n  election_timeout: 500ms\n",
			want: []string{"licet.yaml:12: raft.election_timeout: raft.election_timeout (500ms, licet.yaml:12) and raft.heartbeat_timeout (1s, licet.yaml:11): the first must not be shorter than the second"},
		},
		{
			name:      "request within an election",
			overrides: []string{"limits.request_timeout=500ms", "raft.election_timeout=500ms"},
			want:      []string{"--set limits.request_timeout: limits.request_timeout (500ms, --set) and raft.election_timeout (500ms, --set): the first must be longer than the second, or every request would time out during an election"},
		},
		{
			name: "body above batch", overrides: []string{"limits.body_bytes=1048577"},
			want: []string{"--set limits.body_bytes: limits.body_bytes (1048577 B, --set) and limits.batch_bytes (1 MiB, the default): the first must not be larger than the second, because a request must fit into one Raft entry"},
		},
		{
			name: "audit files above half of all", overrides: []string{"audit.total_bytes=127MiB"},
			want: []string{"--set audit.total_bytes: audit.total_bytes (127 MiB, --set) and audit.file_bytes (64 MiB, the default): the first must be at least twice the second, or each new file would replace all older ones"},
		},
		{
			name:      "unspecified addresses",
			add:       "http: {listen: '0.0.0.0:7001', insecure: true}\ngossip: {listen: '[::]:7201', insecure: true}\n",
			overrides: []string{"node.listen=:7101"},
			want: []string{
				"--set node.listen: listens on all addresses (:7101), so set node.advertise to the address at which others reach this node",
				"licet.yaml:11: gossip.listen: listens on all addresses ([::]:7201), so set gossip.advertise to the address at which others reach this node",
				"licet.yaml:10: http.listen: listens on all addresses (0.0.0.0:7001), so set http.advertise to the address at which others reach this node",
			},
		},
		{
			name: "advertise unspecified", overrides: []string{"node.advertise=0.0.0.0:7101", "http.advertise=http://[::]:7001"},
			want: []string{
				`--set node.advertise: found "0.0.0.0:7101"; ` + reachText,
				`--set http.advertise: found "http://[::]:7001"; ` + urlText,
			},
		},
		{
			name: "one address for two listeners", add: "http:\n  listen: 127.0.0.1:7101\n",
			want: []string{"licet.yaml:11: http.listen: http.listen (127.0.0.1:7101, licet.yaml:11) and node.listen (127.0.0.1:7101, the default): two listeners cannot share an address"},
		},
		{
			name: "every address and one of them", add: "http: {listen: ':7201', advertise: 'http://lyon:7001', insecure: true}\n",
			want: []string{"licet.yaml:10: http.listen: gossip.listen (127.0.0.1:7201, the default) and http.listen (:7201, licet.yaml:10): two listeners cannot share an address"},
		},
		{
			name: "localhost", overrides: []string{"http.listen=localhost:7101"},
			want: []string{"--set http.listen: http.listen (localhost:7101, --set) and node.listen (127.0.0.1:7101, the default): two listeners cannot share an address"},
		},
		{
			name: "one advertised address for two listeners", overrides: []string{
				"gossip.advertise=10.0.0.1:7101", "node.advertise=10.0.0.1:7101",
			},
			want: []string{"--set gossip.advertise: gossip.advertise (10.0.0.1:7101, --set) and node.advertise (10.0.0.1:7101, --set): two listeners cannot advertise the same address"},
		},
		{
			name: "expects others, knows none", replace: []string{"expect: 1", "expect: 3"},
			want: []string{"licet.yaml:6: cluster.expect: cluster.expect (3, licet.yaml:6) and cluster.peers (empty, the default) and cluster.gossip_seeds (empty, the default): a node that expects other nodes needs the address of at least one of them"},
		},
		{
			name: "expects others, knows itself", replace: []string{"expect: 1", "expect: 3"},
			overrides: []string{"cluster.peers=127.0.0.1:7101", "cluster.gossip_seeds=127.0.0.1:7201"},
			want:      []string{"licet.yaml:6: cluster.expect: cluster.expect (3, licet.yaml:6) and cluster.peers (127.0.0.1:7101, --set) and cluster.gossip_seeds (127.0.0.1:7201, --set): a node that expects other nodes needs the address of at least one of them"},
		},
		{
			name: "expects none, knows others", overrides: []string{"cluster.peers=lyon:7101"},
			want: []string{"licet.yaml:6: cluster.expect: cluster.expect (1, licet.yaml:6) and cluster.peers (lyon:7101, --set) and cluster.gossip_seeds (empty, the default): a node that expects only itself creates its own cluster, separate from the listed nodes; to join them, set cluster.expect to 3 or more"},
		},
		{name: "even", overrides: []string{"cluster.expect=2"}, want: []string{`--set cluster.expect: found "2"; ` + expectText}},
		{
			name: "an address in both lists", replace: []string{"expect: 1", "expect: 3"},
			overrides: []string{"cluster.peers=lyon:7101", "cluster.gossip_seeds=lyon:7101"},
			want:      []string{"--set cluster.gossip_seeds: cluster.gossip_seeds (lyon:7101, --set) and cluster.peers (lyon:7101, --set): no address can be in both lists, because the first is for gossip and the second for Raft"},
		},
		{
			name: "gossip address as peer", replace: []string{"expect: 1", "expect: 3"},
			overrides: []string{"cluster.peers=127.0.0.1:7201"},
			want:      []string{"--set cluster.peers: cluster.peers (127.0.0.1:7201, --set) and gossip.advertise (127.0.0.1:7201, derived): peers are node addresses, not gossip addresses"},
		},
		{
			name: "node address as seed", replace: []string{"expect: 1", "expect: 3"},
			overrides: []string{"cluster.gossip_seeds=127.0.0.1:7101"},
			want:      []string{"--set cluster.gossip_seeds: cluster.gossip_seeds (127.0.0.1:7101, --set) and node.advertise (127.0.0.1:7101, derived): gossip seeds are gossip addresses, not node addresses"},
		},
		{
			name: "loopback among other machines", replace: []string{"expect: 1", "expect: 3"},
			overrides: []string{"cluster.peers=10.0.0.2:7101", "cluster.gossip_seeds=10.0.0.2:7201"},
			want: []string{
				"--set cluster.peers: node.advertise (127.0.0.1:7101, derived) and cluster.peers (10.0.0.2:7101, --set): peers on other machines cannot reach a loopback address",
				"--set cluster.gossip_seeds: gossip.advertise (127.0.0.1:7201, derived) and cluster.gossip_seeds (10.0.0.2:7201, --set): seeds on other machines cannot reach a loopback address",
			},
		},
		{
			name: "duplicate peers", replace: []string{"expect: 1", "expect: 3"}, overrides: []string{"cluster.peers=lyon:7101,Lyon:7101"},
			want: []string{`--set cluster.peers: found "Lyon:7101" twice`},
		},
		{
			name: "what is wrong by itself contradicts nothing", overrides: []string{
				"raft.election_timeout=1ms", "node.listen=nowhere", "cluster.peers=127.0.0.1:7101",
			},
			want: []string{
				`--set raft.election_timeout: found "1ms"; allowed: a duration with a unit (ms, s, m, h), from 20ms to 1m`,
				`--set node.listen: found "nowhere"; ` + listenText,
			},
		},
		{
			name: "what derives from a wrong value contradicts nothing", replace: []string{"expect: 1", "expect: 3"},
			overrides: []string{"node.listen=nowhere", "cluster.peers=10.0.0.2:7101"},
			want:      []string{`--set node.listen: found "nowhere"; ` + listenText},
		},
		{
			name: "one key in two contradictions",
			overrides: []string{
				"raft.election_timeout=400ms", "limits.request_timeout=300ms", "raft.heartbeat_timeout=500ms",
			},
			want: []string{
				"--set raft.election_timeout: raft.election_timeout (400ms, --set) and raft.heartbeat_timeout (500ms, --set): the first must not be shorter than the second",
				"--set limits.request_timeout: limits.request_timeout (300ms, --set) and raft.election_timeout (400ms, --set): the first must be longer than the second, or every request would time out during an election",
			},
		},
		{
			name: "one cause, one error", overrides: []string{"gossip.listen=127.0.0.1:7101"},
			want: []string{"--set gossip.listen: gossip.listen (127.0.0.1:7101, --set) and node.listen (127.0.0.1:7101, the default): two listeners cannot share an address"},
		},
		{
			name: "the API in the clear", overrides: []string{"http.listen=10.0.0.1:7001"},
			want: []string{"--set http.listen: http.listen (10.0.0.1:7001, --set) and http.cert (empty, the default) and http.insecure (false, the default): tokens must not be sent unencrypted on an address that other machines can reach; set http.cert and http.key, or set http.insecure to true"},
		},
		{
			name: "the API in the clear, by name", overrides: []string{"http.listen=lyon:7001"},
			want: []string{"--set http.listen: http.listen (lyon:7001, --set) and http.cert (empty, the default) and http.insecure (false, the default): tokens must not be sent unencrypted on an address that other machines can reach; set http.cert and http.key, or set http.insecure to true"},
		},
		{
			name: "gossip in the clear", overrides: []string{"gossip.listen=0.0.0.0:7201", "gossip.advertise=10.0.0.1:7201"},
			want: []string{"--set gossip.listen: gossip.listen (0.0.0.0:7201, --set) and gossip.key_file (empty, the default) and gossip.insecure (false, the default): gossip must be encrypted on an address that other machines can reach; set gossip.key_file, or set gossip.insecure to true"},
		},
		{
			name: "certificates of clients in the clear", overrides: []string{"http.client_ca=ca.pem"},
			want: []string{"--set http.client_ca: http.client_ca (given, --set) and http.cert (empty, the default): client certificates need the API to use TLS"},
		},
		{
			name: "insecure and a certificate", overrides: []string{"http.cert=c", "http.key=k", "http.insecure=true"},
			want: []string{"--set http.cert: http.cert (given, --set) and http.insecure (true, --set): a certificate and http.insecure contradict each other; remove one of the two"},
		},
		{
			name: "insecure and a key", overrides: []string{"gossip.key_file=g", "gossip.insecure=true"},
			want: []string{"--set gossip.key_file: gossip.key_file (given, --set) and gossip.insecure (true, --set): a key and gossip.insecure contradict each other; remove one of the two"},
		},
		{
			name: "a secret's name is not cited", overrides: []string{"http.key=s3cret"},
			want: []string{"--set http.key: http.cert (empty, the default) and http.key (given, --set): set both or neither"},
		},
	})
}
