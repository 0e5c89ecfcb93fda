package config

import (
	"fmt"
	"net/netip"
	"strings"
	"time"
)

// key is one row of the table: all there is to know about one key.
type key struct {
	name      string // section.key
	doc       string // meaning, and what follows from it
	def       string // default as one would write it; a list's items comma-separated; empty also for mandatory keys
	derived   string // what an empty value stands for, where it is derived from other keys
	mandatory bool
	unless    string // a key that, if it is set, makes a mandatory one needless
	own       bool   // the value is one node's alone; see Shared
	reload    bool   // a running node takes a new value at SIGHUP
	example   string // value in Example where that cannot be the default
	kind             // how to read, check, write and describe the value
}

// sections gives the order and meaning of the sections. Names hold no underscore, so that LICET_<SECTION>_<KEY>
// can be read in one way only.
var sections = []struct{ name, doc string }{
	{"node", "This node: its name, its data, and the TLS port for other nodes."},
	{"http", "The HTTP API."},
	{"gossip", "Gossip tells nodes which others are alive. It uses one port, UDP and TCP, and admits nobody to the cluster."},
	{"tls", "Certificates with which nodes prove who they are (mutual TLS 1.3). Every node needs them."},
	{"cluster", "How nodes find each other, and how they form the cluster at the first start."},
	{"autopilot", "What the leader does with members by itself. Use the same values on all nodes."},
	{"auth", "Who may use the API."},
	{"oidc", "People can use their accounts at an issuer of OpenID Connect. Use the same values on all nodes. Without oidc.issuer this is off."},
	{"raft", "How nodes agree. The defaults suit sites up to 50 ms apart. For longer distances, raise both timeouts."},
	{"limits", "Limits for this node. If a limit is reached, the node refuses requests at once instead of slowing down."},
	{"audit", "This node's files with the audit trail, below node.data_dir. They keep rows that the cluster has forgotten."},
	{"backup", "Backups that this node writes by itself. It reads each one back, and keeps the 3 newest, one of each of the last 7 days, and one of each of the last 5 weeks."},
	{"mail", "The mail server for notices. The leader sends them, so set this on all nodes. Without mail.server there are no mails."},
	{"webhooks", "How notices reach the webhooks of `licet settings webhook create`."},
	{"log", "The node's own log, on standard error."},
	{"tracing", "Traces of requests across nodes, for an OpenTelemetry collector. Without tracing.endpoint this is off."},
}

// keys is the table, in the order of Example.
var keys = []key{
	{
		name: "node.id", own: true, mandatory: true, example: "bordeaux",
		doc:  "Name of the node, unique in the cluster. The certificate carries it.",
		kind: nodeName(func(c *Config) *string { return &c.Node.ID }, false),
	},
	{
		name: "node.site", own: true, derived: "node.id",
		doc:  "Name of the place where the node runs.",
		kind: nodeName(func(c *Config) *string { return &c.Node.Site }, true),
	},
	{
		name: "node.voter", own: true, def: "true",
		doc:  "Whether the node votes. With false it is a read replica: it joins the cluster, answers reads and forwards writes, but does not count for majorities. If you change false to true, the node becomes a voter. To turn a voter into a replica, let it leave and come back with an empty data directory (`licet cluster replace`).",
		kind: truth(func(c *Config) *bool { return &c.Node.Voter }),
	},
	{
		name: "node.data_dir", own: true, mandatory: true, example: "/var/lib/licet",
		doc:  "Directory for the node's log, snapshots and identity. licet creates it. Only one process can use it at a time.",
		kind: fileName(func(c *Config) *string { return &c.Node.DataDir }, directory, false),
	},
	{
		name: "node.listen", own: true, def: "127.0.0.1:7101",
		doc:  "Address to listen on for other nodes.",
		kind: address(func(c *Config) *HostPort { return &c.Node.Listen }, parseListen, listenAllowed),
	},
	{
		name: "node.advertise", own: true, derived: "node.listen",
		doc:  "Address at which other nodes reach this node.",
		kind: address(func(c *Config) *HostPort { return &c.Node.Advertise }, optional(parseReachable), reachableAllowed),
	},

	{
		name: "http.listen", own: true, def: "127.0.0.1:7001",
		doc:  "Address to listen on for clients.",
		kind: address(func(c *Config) *HostPort { return &c.HTTP.Listen }, parseListen, listenAllowed),
	},
	{
		name: "http.advertise", own: true, derived: "http.listen, with https if the API has a certificate and http if not",
		doc:  "URL at which clients reach this node. Other nodes give it to clients.",
		kind: baseURL(func(c *Config) *string { return &c.HTTP.Advertise }),
	},
	{
		name: "http.cert", own: true,
		doc:  "PEM file with the API's certificate chain. It must have the host names or addresses that clients use; tls.cert will do if it has them. Without http.cert and tls.ca_key the API uses plain HTTP, which only works on a loopback address.",
		kind: fileName(func(c *Config) *string { return &c.HTTP.Cert }, publicFile, true),
	},
	{
		name: "http.key", own: true,
		doc:  "PEM file with the private key of http.cert. Only its owner may read it.",
		kind: fileName(func(c *Config) *string { return &c.HTTP.Key }, secretFile, true),
	},
	{
		name: "http.console_cert",
		doc:  "PEM file with a certificate chain that your browsers trust, for a name such as licenses.example.com that leads to the nodes. Under its own names, the node keeps the certificate of tls.ca_key, so desktops need no change.",
		kind: fileName(func(c *Config) *string { return &c.HTTP.ConsoleCert }, publicFile, true),
	},
	{
		name: "http.console_key",
		doc:  "PEM file with the private key of http.console_cert. Only its owner may read it.",
		kind: fileName(func(c *Config) *string { return &c.HTTP.ConsoleKey }, secretFile, true),
	},
	{
		name: "http.client_ca",
		doc:  "PEM file with authorities. If you set it, every client of the API needs a certificate from one of them (`licet cluster tls client`), besides the token. This also applies to health checks.",
		kind: fileName(func(c *Config) *string { return &c.HTTP.ClientCA }, publicFile, true),
	},
	{
		name: "http.insecure", def: "false",
		doc:  "Allows plain HTTP on an address that other machines can reach. Others on the network can then read tokens and license keys, and use them.",
		kind: truth(func(c *Config) *bool { return &c.HTTP.Insecure }),
	},
	{
		name: "http.console", def: "true",
		doc:  "Serves web pages at /, on which people manage licenses and return their own seats.",
		kind: truth(func(c *Config) *bool { return &c.HTTP.Console }),
	},
	{
		name: "http.profiling", def: "false",
		doc:  "Serves profiles of the process at /debug/pprof/ to operators. They show functions and memory, not users.",
		kind: truth(func(c *Config) *bool { return &c.HTTP.Profiling }),
	},
	{
		name: "http.trusted_proxies",
		doc:  "Networks of your proxies. For a request from there, a pool's rules about networks take the client's address from X-Forwarded-For. Give all nodes the same list.",
		kind: many(func(c *Config) *[]netip.Prefix { return &c.HTTP.TrustedProxies }, parseNetwork, netip.Prefix.String, "an IP address, or a network such as 192.0.2.0/24", 64),
	},

	{
		name: "gossip.listen", own: true, def: "127.0.0.1:7201",
		doc:  "Address to listen on for gossip.",
		kind: address(func(c *Config) *HostPort { return &c.Gossip.Listen }, onlyIP(parseListen), "ip:port with a port from 1 to 65535; memberlist takes no names here"),
	},
	{
		name: "gossip.advertise", own: true, derived: "gossip.listen",
		doc:  "Address at which other nodes reach this node's gossip.",
		kind: address(func(c *Config) *HostPort { return &c.Gossip.Advertise }, optional(onlyIP(parseReachable)), "ip:port with a port from 1 to 65535, one address and not 0.0.0.0 or ::; memberlist takes no names here"),
	},
	{
		name: "gossip.key_file",
		doc:  "File with a key in base64 (16, 24 or 32 bytes), the same on all nodes. Only its owner may read it. `licet cluster tls init` and `licet cluster gossip-key create` create one. This is only the first key: after a rotation, the keys in node.data_dir count. Without a key gossip is not encrypted, which only works on a loopback address.",
		kind: fileName(func(c *Config) *string { return &c.Gossip.KeyFile }, secretFile, true),
	},
	{
		name: "gossip.insecure", def: "false",
		doc:  "Allows unencrypted gossip on an address that other machines can reach. Others can then make nodes believe that a node is alive or gone, but they can't join the cluster.",
		kind: truth(func(c *Config) *bool { return &c.Gossip.Insecure }),
	},

	{
		name: "tls.ca", mandatory: true, example: "ca.pem",
		doc:  "PEM file with the cluster's own authority. The cluster admits every node with a certificate from it.",
		kind: fileName(func(c *Config) *string { return &c.TLS.CA }, publicFile, false),
	},
	{
		name: "tls.ca_key",
		doc:  "PEM file with the private key of an authority in tls.ca. Only its owner may read it. With it, the node issues its own certificate, renews it every day, and takes in the machines of `licet join`. The API uses that certificate unless http.cert or http.insecure is set.",
		kind: fileName(func(c *Config) *string { return &c.TLS.CaKey }, secretFile, true),
	},
	{
		name: "tls.hosts",
		doc:  "Further names and addresses for the certificate that the node issues, such as a load balancer's. It always has those of node.advertise and http.advertise, and localhost.",
		kind: many(func(c *Config) *[]string { return &c.TLS.Hosts }, parseHost, itself, "a host name, which may begin with *., or an IP address", 16),
	},
	{
		name: "tls.cert", own: true, mandatory: true, unless: "tls.ca_key", example: "bordeaux.pem",
		doc:  "PEM file with this node's certificate. It has the URI licet:node:<node.id>, and licet-site:<node.site> if it is only valid at that site. `licet cluster tls check` finds mistakes.",
		kind: fileName(func(c *Config) *string { return &c.TLS.Cert }, publicFile, true),
	},
	{
		name: "tls.key", own: true, mandatory: true, unless: "tls.ca_key", example: "bordeaux-key.pem",
		doc:  "PEM file with the private key of tls.cert. Only its owner may read it.",
		kind: fileName(func(c *Config) *string { return &c.TLS.Key }, secretFile, true),
	},

	{
		name: "cluster.expect", own: true, mandatory: true, example: "3",
		doc:  "Number of nodes that form the cluster at the first start, the same on all of them. It has no effect afterwards. With 0 the node only joins, and never founds a cluster. There is no default, because a wrong 1 would create two clusters.",
		kind: formation(func(c *Config) *int { return &c.Cluster.Expect }),
	},
	{
		name: "cluster.peers", own: true, example: "127.0.0.1:7101, 127.0.0.1:7102, 127.0.0.1:7103",
		doc:  "Addresses of nodes (their node.advertise) to find the cluster. The list can include this node, so that all nodes can have the same list.",
		kind: addresses(func(c *Config) *[]HostPort { return &c.Cluster.Peers }),
	},
	{
		name: "cluster.gossip_seeds", own: true, example: "127.0.0.1:7201, 127.0.0.1:7202, 127.0.0.1:7203",
		doc:  "Addresses for gossip (their gossip.advertise) to find the cluster. All nodes can have the same list.",
		kind: addresses(func(c *Config) *[]HostPort { return &c.Cluster.GossipSeeds }),
	},
	{
		name: "cluster.vendor_keys", own: true, example: "vendor.pub",
		doc:  "Files with the public keys of one vendor, the most senior first. They count only when the nodes form the cluster. Admit other vendors, or all, with `licet vendors add`.",
		kind: fileNames(func(c *Config) *[]string { return &c.Cluster.VendorKeys }, 16),
	},
	{
		name: "cluster.join_token_file", own: true,
		doc:  "File with this node's join token from `licet cluster join-token`. Only its owner may read it. The node needs it once: remove this key and the file afterwards.",
		kind: fileName(func(c *Config) *string { return &c.Cluster.JoinTokenFile }, secretFile, true),
	},
	{
		name: "cluster.require_join_token", def: "false", reload: true,
		doc:  "Whether a new node needs a join token, besides its certificate. Use the same value on all nodes, because the leader decides.",
		kind: truth(func(c *Config) *bool { return &c.Cluster.RequireJoinToken }),
	},
	{
		name: "cluster.rejoin", def: "false",
		doc:  "Whether nodes come back by themselves. If this node's data directory is a copy, or a removed member's, the node joins as a new member and keeps only its audit trail. If most voters are copies, they go on with their data. As the leader, it takes such nodes in without `licet cluster replace`, and those that lost their data.",
		kind: truth(func(c *Config) *bool { return &c.Cluster.Rejoin }),
	},
	{
		name: "cluster.preferred_sites", reload: true,
		doc:  "Sites that should have the leader, the best first. If the list is empty, the leader can be at any site. Use the same list on all nodes: leadership only moves to a node with the same list.",
		kind: many(func(c *Config) *[]string { return &c.Cluster.PreferredSites }, parseName, itself, nameAllowed, 16),
	},

	{
		name: "autopilot.stabilisation", def: "3s", reload: true,
		doc:  "How long a new node must be healthy before it becomes a voter.",
		kind: duration(func(c *Config) *time.Duration { return &c.Autopilot.Stabilisation }, 100*time.Millisecond, time.Hour),
	},
	{
		name: "autopilot.preferred_after", def: "30s", reload: true,
		doc:  "How long a voter at a better site must be healthy, and the leader must have led, before leadership moves there.",
		kind: duration(func(c *Config) *time.Duration { return &c.Autopilot.PreferredAfter }, time.Second, 24*time.Hour),
	},
	{
		name: "autopilot.remove_dead_after", def: "0s", reload: true,
		doc:  "How long a member must be silent before the leader removes it for good. 0s: never. Removal reduces the number of voters, so leave this off unless new nodes start by themselves.",
		kind: durationOrNever(func(c *Config) *time.Duration { return &c.Autopilot.RemoveDeadAfter }, time.Minute, 30*24*time.Hour),
	},
	{
		name: "autopilot.min_voters", def: "3", reload: true,
		doc:  "The leader removes no silent voter if fewer voters would remain.",
		kind: number(func(c *Config) *int { return &c.Autopilot.MinVoters }, 1, 9, "voters"),
	},

	{
		name: "auth.operator_token_file", mandatory: true, example: "token",
		doc:  "File with a token that may do everything. Only its owner may read it. Use it for `licet token bootstrap`, and if you have lost all other tokens. Keep it on the nodes, and give other people and programs a token with a role (`licet token create`).",
		kind: fileName(func(c *Config) *string { return &c.Auth.OperatorTokenFile }, secretFile, false),
	},
	{
		name: "auth.metrics_token_file",
		doc:  "File with a token that only opens /metrics, for Prometheus. Only its owner may read it.",
		kind: fileName(func(c *Config) *string { return &c.Auth.MetricsTokenFile }, secretFile, true),
	},

	{
		name: "oidc.issuer",
		doc:  "URL of the issuer, exactly as in its tokens and its discovery document. Nodes fetch its keys when they need them. If the issuer is down, everything else still works.",
		kind: issuerName(func(c *Config) *string { return &c.OIDC.Issuer }),
	},
	{
		name: "oidc.audience",
		doc:  "Who the tokens must be for (aud). Choose a name that the issuer uses only for licet. Otherwise licet would accept tokens for other programs.",
		kind: claimText(func(c *Config) *string { return &c.OIDC.Audience }, true),
	},
	{
		name: "oidc.ca",
		doc:  "PEM file with the authorities of the issuer's certificate. Default: those of the system.",
		kind: fileName(func(c *Config) *string { return &c.OIDC.CA }, publicFile, true),
	},
	{
		name: "oidc.group_claim", def: "groups",
		doc:  "The claim with a person's groups: a text or a list. Dots lead into objects, as in realm_access.roles.",
		kind: claimText(func(c *Config) *string { return &c.OIDC.GroupClaim }, false),
	},
	{
		name: "oidc.user_claim", def: "email",
		doc:  "The claim with the name under which a person has seats. People see and return the seats of that name, so choose a claim that they can't change. email counts only with email_verified.",
		kind: claimText(func(c *Config) *string { return &c.OIDC.UserClaim }, false),
	},
	{
		name: "oidc.client_secret_file",
		doc:  "File with the secret of the client with which people sign in to the console; oidc.audience is its id. A public client has none.",
		kind: fileName(func(c *Config) *string { return &c.OIDC.ClientSecretFile }, secretFile, true),
	},
	{
		name: "oidc.login_client_id",
		doc:  "Id of a public client for licet login, if the client of oidc.audience needs a secret. Nodes then accept the tokens for this client too.",
		kind: claimText(func(c *Config) *string { return &c.OIDC.LoginClientID }, true),
	},
	{
		name: "oidc.roles",
		doc:  "Which group has which role: ROLE GROUP, or ROLE?SCOPE GROUP. A scope has site=, instance=, pool=, user= or user_claim=, joined by &. The first match counts. docs/roles.md has examples. In variables and with --set, a group can't have a comma.",
		kind: many(func(c *Config) *[]string { return &c.OIDC.Roles }, parseGrant, itself, grantAllowed, 64),
	},

	{
		name: "raft.heartbeat_timeout", def: "500ms",
		doc:  "If a follower does not hear from the leader for this time, it starts an election. A leader that does not reach a majority steps down after half of it.",
		kind: duration(func(c *Config) *time.Duration { return &c.Raft.HeartbeatTimeout }, 20*time.Millisecond, time.Minute),
	},
	{
		name: "raft.election_timeout", def: "500ms",
		doc:  "How long a candidate waits for votes before it tries again. At least raft.heartbeat_timeout.",
		kind: duration(func(c *Config) *time.Duration { return &c.Raft.ElectionTimeout }, 20*time.Millisecond, time.Minute),
	},
	{
		name: "raft.snapshot_threshold", def: "8192",
		doc:  "A new snapshot is due after so many log entries.",
		kind: number(func(c *Config) *uint64 { return &c.Raft.SnapshotThreshold }, 1, 10_000_000, "entries"),
	},
	{
		name: "raft.snapshot_interval", def: "30s",
		doc:  "How often the node checks whether a snapshot is due: at random between once and twice this time.",
		kind: duration(func(c *Config) *time.Duration { return &c.Raft.SnapshotInterval }, 50*time.Millisecond, 24*time.Hour),
	},
	{
		name: "raft.trailing_logs", def: "10240",
		doc:  "Log entries that the node keeps after a snapshot. A follower that missed fewer entries catches up from the log. Otherwise it needs the whole snapshot. Keep at least 10240 in production.",
		kind: number(func(c *Config) *uint64 { return &c.Raft.TrailingLogs }, 1, 10_000_000, "entries"),
	},

	{
		name: "limits.queue", def: "4096",
		doc:  "Writes that can wait on this node. If there are more, the node answers 503 with Retry-After.",
		kind: number(func(c *Config) *int { return &c.Limits.Queue }, 1, 1_000_000, "proposals"),
	},
	{
		name: "limits.batch_commands", def: "512",
		doc:  "The most writes in one Raft entry.",
		kind: number(func(c *Config) *int { return &c.Limits.BatchCommands }, 1, 4096, "commands"),
	},
	{
		name: "limits.batch_bytes", def: "1 MiB",
		doc:  "The largest Raft entry. Raft sends up to 64 entries at once, and heartbeats must not wait long for them.",
		kind: size(func(c *Config) *ByteSize { return &c.Limits.BatchBytes }, 4<<10, 4<<20),
	},
	{
		name: "limits.body_bytes", def: "1 MiB", reload: true,
		doc:  "The largest body of a request. It can't be above limits.batch_bytes, because one entry must hold it.",
		kind: size(func(c *Config) *ByteSize { return &c.Limits.BodyBytes }, 1<<10, 4<<20),
	},
	{
		name: "limits.max_clock_skew", def: "5s", reload: true,
		doc:  "How far this node's clock may differ from the others'. Beyond that, the node decides no writes.",
		kind: duration(func(c *Config) *time.Duration { return &c.Limits.MaxClockSkew }, 10*time.Millisecond, 10*time.Minute),
	},
	{
		name: "limits.request_timeout", def: "10s",
		doc:  "How long a request may take if the client sets no limit. It must be above raft.election_timeout, so that requests survive an election.",
		kind: duration(func(c *Config) *time.Duration { return &c.Limits.RequestTimeout }, 100*time.Millisecond, 10*time.Minute),
	},
	{
		name: "limits.rate_principal", def: "2500", reload: true,
		doc:  "Requests per second for each API token or client certificate; 0 is no limit. Each item of a bulk request counts. If there are more, the node answers 429 with Retry-After. Each node counts its own requests. The token of auth.operator_token_file has no limit.",
		kind: number(func(c *Config) *int { return &c.Limits.RatePrincipal }, 0, 10_000_000, "requests a second"),
	},
	{
		name: "limits.rate_principal_burst", def: "10000", reload: true,
		doc:  "How many of these requests can come at once after a pause.",
		kind: number(func(c *Config) *int { return &c.Limits.RatePrincipalBurst }, 1, 10_000_000, "requests"),
	},
	{
		name: "limits.rate_address", def: "5000", reload: true,
		doc:  "Requests per second for each IPv4 address or IPv6 /64; 0 is no limit. A whole site can share one address. This machine has no limit, and neither have clients behind a proxy on it. This limit ignores X-Forwarded-For.",
		kind: number(func(c *Config) *int { return &c.Limits.RateAddress }, 0, 10_000_000, "requests a second"),
	},
	{
		name: "limits.rate_address_burst", def: "10000", reload: true,
		doc:  "How many of these requests can come at once after a pause.",
		kind: number(func(c *Config) *int { return &c.Limits.RateAddressBurst }, 1, 10_000_000, "requests"),
	},
	{
		name: "limits.rate_unknown", def: "20", reload: true,
		doc:  "Requests without a valid proof (401) per second for each address, also from this machine; 0 is no limit. If there are more, the node ignores the tokens of auth from that address. API tokens and certificates still work, because nobody can guess them.",
		kind: number(func(c *Config) *int { return &c.Limits.RateUnknown }, 0, 10_000_000, "requests a second"),
	},
	{
		name: "limits.rate_unknown_burst", def: "200", reload: true,
		doc:  "How many of these requests can come at once after a pause.",
		kind: number(func(c *Config) *int { return &c.Limits.RateUnknownBurst }, 1, 10_000_000, "requests"),
	},
	{
		name: "limits.writes_per_seat", def: "1000", reload: true,
		doc:  "Writes per day that a hosted customer may send to this node for each seat or user in its contracts, and for 100 at least; 0 is no limit. A tenth of them can come at once. It has a hundred times as many renewals.",
		kind: number(func(c *Config) *int { return &c.Limits.WritesPerSeat }, 0, 10_000_000, "writes a day"),
	},
	{
		name: "limits.connections", def: "8192",
		doc:  "Open connections to the API. From half of them on, the node closes each after its answer. On further ones it serves operators only, and tells others to try again.",
		kind: number(func(c *Config) *int { return &c.Limits.Connections }, 16, 1_000_000, "connections"),
	},
	{
		name: "limits.connections_each", def: "1024",
		doc:  "Open connections for each IPv4 address or IPv6 /64. A whole site can share one address.",
		kind: number(func(c *Config) *int { return &c.Limits.ConnectionsEach }, 1, 1_000_000, "connections"),
	},
	{
		name: "limits.waits", def: "1000",
		doc:  "Requests that wait for their ticket, follow events, or take a CPU profile. If there are more, the node answers 503 with Retry-After.",
		kind: number(func(c *Config) *int { return &c.Limits.Waits }, 1, 1_000_000, "requests"),
	},
	{
		name: "limits.waits_each", def: "250",
		doc:  "The same limit for each API token, certificate and address.",
		kind: number(func(c *Config) *int { return &c.Limits.WaitsEach }, 1, 1_000_000, "requests"),
	},

	{
		name: "audit.file_bytes", def: "64 MiB",
		doc:  "Size at which the node begins a new file of the audit trail.",
		kind: size(func(c *Config) *ByteSize { return &c.Audit.FileBytes }, 64<<10, 1<<30),
	},
	{
		name: "audit.total_bytes", def: "4 GiB",
		doc:  "Size of all files of the audit trail together. Then the node deletes the oldest file. A decision takes about 250 bytes once its file is compressed, and renewals take none. Use at least twice audit.file_bytes. To keep more, copy the files elsewhere: `licet audit verify` can still check them.",
		kind: size(func(c *Config) *ByteSize { return &c.Audit.TotalBytes }, 128<<10, 1<<40),
	},
	{
		name: "audit.copy_file", own: true,
		doc:  "File to which this node also writes each row of the audit trail, as a line of JSON. If logrotate moves it away, the node begins a new one. `licet audit verify --file` checks it.",
		kind: fileName(func(c *Config) *string { return &c.Audit.CopyFile }, notAFile, true),
	},
	{
		name: "audit.copy_syslog",
		doc:  "Syslog server to which this node sends the decisions in the audit trail (RFC 5424). Over tls and tcp the messages are counted (RFC 6587). With udp or a local socket, messages can get lost.",
		kind: syslog(func(c *Config) *string { return &c.Audit.CopySyslog }),
	},
	{
		name: "audit.copy_syslog_ca",
		doc:  "PEM file with the authorities of the syslog server's certificate. Default: those of the system.",
		kind: fileName(func(c *Config) *string { return &c.Audit.CopySyslogCA }, publicFile, true),
	},
	{
		name: "audit.copy_syslog_heartbeats", def: "false",
		doc:  "Whether the syslog server also gets renewals, kept tickets and each repeat of a refused request.",
		kind: truth(func(c *Config) *bool { return &c.Audit.CopySyslogHeartbeats }),
	},

	{
		name: "backup.dir", own: true,
		doc:  "Directory for the backups; without it, backups in node.data_dir. licet creates it. Nodes and clusters can share one: each deletes only its own files.",
		kind: fileName(func(c *Config) *string { return &c.Backup.Dir }, directory, true),
	},
	{
		name: "backup.every", def: "24h",
		doc:  "Time between two backups. 0s: the node writes none.",
		kind: durationOrNever(func(c *Config) *time.Duration { return &c.Backup.Every }, time.Minute, 7*24*time.Hour),
	},
	{
		name: "backup.copy_dir", reload: true,
		doc:  "Directory on another machine's share, which gets a copy of each backup and keeps the same generations. licet does not create it: name one inside the share, so that the copy fails if that is not mounted. The Debian service can write below /mnt.",
		kind: one(func(c *Config) *string { return &c.Backup.CopyDir }, optional(parseAbsolute), itself, "a directory's full name, which begins with /"),
	},
	{
		name: "backup.copy_command", reload: true,
		doc:  "Command for /bin/sh that takes a backup off the machine. It finds the file's name in $1, has an hour, and must end with 0. It runs as the node's user.",
		kind: claimText(func(c *Config) *string { return &c.Backup.CopyCommand }, true),
	},

	{
		name: "mail.server",
		doc:  "The mail server (SMTP) with its port: 587 with starttls, 465 with tls.",
		kind: address(func(c *Config) *HostPort { return &c.Mail.Server }, optional(parseReachable), reachableAllowed),
	},
	{
		name: "mail.security", def: "starttls",
		doc:  "How the connection is encrypted. starttls: licet sends nothing if the server refuses encryption. tls: encrypted from the start. none: only for a server on this machine.",
		kind: choice(func(c *Config) *string { return &c.Mail.Security }, "starttls", "tls", "none"),
	},
	{
		name: "mail.user",
		doc:  "User name, if the server needs a login.",
		kind: claimText(func(c *Config) *string { return &c.Mail.User }, true),
	},
	{
		name: "mail.password_file",
		doc:  "File with the password of mail.user.",
		kind: fileName(func(c *Config) *string { return &c.Mail.PasswordFile }, secretFile, true),
	},
	{
		name: "mail.oauth_token_url",
		doc:  "Where nodes get OAuth 2.0 tokens for mail.user, instead of a password. Microsoft 365: https://login.microsoftonline.com/TENANT/oauth2/v2.0/token.",
		kind: issuerName(func(c *Config) *string { return &c.Mail.OAuthTokenURL }),
	},
	{
		name: "mail.oauth_client_id",
		doc:  "Id of the application that gets these tokens.",
		kind: claimText(func(c *Config) *string { return &c.Mail.OAuthClientID }, true),
	},
	{
		name: "mail.oauth_secret_file",
		doc:  "File with the client secret of that application.",
		kind: fileName(func(c *Config) *string { return &c.Mail.OAuthSecretFile }, secretFile, true),
	},
	{
		name: "mail.oauth_scope", def: "https://outlook.office365.com/.default",
		doc:  "Scope of these tokens. The default is for Microsoft 365.",
		kind: claimText(func(c *Config) *string { return &c.Mail.OAuthScope }, false),
	},
	{
		name: "mail.from",
		doc:  "The sender's address, such as licet@example.com.",
		kind: mailAddress(func(c *Config) *string { return &c.Mail.From }),
	},
	{
		name: "mail.hello", own: true,
		doc:  "Name with which this node greets the mail server (EHLO), such as node1.example.com. Default: the machine's full name, or its address in brackets.",
		kind: mailHello(func(c *Config) *string { return &c.Mail.Hello }),
	},
	{
		name: "mail.ca",
		doc:  "PEM file with the authorities of the certificates of the mail server and of mail.oauth_token_url. Default: those of the system.",
		kind: fileName(func(c *Config) *string { return &c.Mail.CA }, publicFile, true),
	},

	{
		name: "webhooks.ca",
		doc:  "PEM file with the authorities of the webhooks' certificates. Default: those of the system.",
		kind: fileName(func(c *Config) *string { return &c.Webhooks.CA }, publicFile, true),
	},

	{
		name: "log.level", def: "info", reload: true,
		doc:  "Lowest level in the log.",
		kind: choice(func(c *Config) *string { return &c.Log.Level }, "trace", "debug", "info", "warn", "error"),
	},
	{
		name: "log.format", def: "text",
		doc:  "text is for people; json writes one object per line.",
		kind: choice(func(c *Config) *string { return &c.Log.Format }, "text", "json"),
	},

	{
		name: "tracing.endpoint",
		doc:  "Address of the collector (OTLP over HTTP). licet adds /v1/traces if the address has no path. For headers and the authority, set OTEL_EXPORTER_OTLP_HEADERS and OTEL_EXPORTER_OTLP_CERTIFICATE.",
		kind: collector(func(c *Config) *string { return &c.Tracing.Endpoint }),
	},
	{
		name: "tracing.ratio", def: "1",
		doc:  "Share of the requests that licet traces. If a request has a traceparent header, that header decides.",
		kind: ratio(func(c *Config) *float64 { return &c.Tracing.Ratio }),
	},
}

// keyNamed finds a row; the table is short enough to walk.
func keyNamed(name string) *key {
	for i := range keys {
		if keys[i].name == name {
			return &keys[i]
		}
	}
	return nil
}

// knownOrNone is name if that is a key.
func knownOrNone(name string) string {
	if keyNamed(name) == nil {
		return ""
	}
	return name
}

// needed reports whether the key must have a value in this configuration.
func (k *key) needed(c *Config) bool {
	return k.mandatory && (k.unless == "" || keyNamed(k.unless).get(c)[0] == "")
}

func (k *key) section() string { s, _, _ := strings.Cut(k.name, "."); return s }
func (k *key) short() string   { _, s, _ := strings.Cut(k.name, "."); return s }

// env is the variable that overrides the key.
func (k *key) env() string { return envPrefix + strings.ToUpper(strings.ReplaceAll(k.name, ".", "_")) }

// split takes a value apart as it stands in the environment or an override. An empty list has no items.
func (k *key) split(text string) []string {
	if !k.list {
		return []string{text}
	}
	if strings.TrimSpace(text) == "" {
		return nil
	}
	items := strings.Split(text, ",")
	for i := range items {
		items[i] = strings.TrimSpace(items[i])
	}
	return items
}

// within lists a section's keys, for errors.
func within(section string) string {
	var names []string
	for i := range keys {
		if keys[i].section() == section {
			names = append(names, keys[i].short())
		}
	}
	return strings.Join(names, ", ")
}

func sectionNames() string {
	names := make([]string, 0, len(sections))
	for _, s := range sections {
		names = append(names, s.name)
	}
	return strings.Join(names, ", ")
}

// unknown says what is allowed instead of section.key.
func unknown(section string) string {
	if names := within(section); names != "" {
		return fmt.Sprintf("unknown key; allowed in %s: %s", section, names)
	}
	return "unknown section; allowed: " + sectionNames()
}

func parseNetwork(text string) (netip.Prefix, bool) {
	if ip, err := netip.ParseAddr(text); err == nil {
		return netip.PrefixFrom(ip.Unmap(), ip.Unmap().BitLen()), true
	}
	network, err := netip.ParsePrefix(text)
	return network.Masked(), err == nil && !network.Addr().Is4In6()
}
