package config

import "time"

// The maximum lengths of the settings that are lists.
const (
	maxTrustedProxies = 64
	maxTLSHosts       = 16
	maxAddresses      = 64
	maxVendorKeyFiles = 16
	maxPreferredSites = 16
)

// nodeKeys are the settings for a node's addresses, certificates and membership.
func (c *Config) nodeKeys() keyTable { //nolint:funlen // it is a table
	return keyTable{
		{
			name: "node.id", perNode: true, mandatory: true, example: "bordeaux",
			doc:  "Name of the node. It must be unique in the cluster, and match the name in the node's certificate.",
			kind: scalar(&c.Node.ID, parseNodeName, nodeNameAllowed),
		},
		{
			name: "node.site", perNode: true, derivedFrom: "node.id",
			doc:  "Name of the site, such as an office or a data centre, where the node runs.",
			kind: scalar(&c.Node.Site, orEmpty(parseNodeName), nodeNameAllowed),
		},
		{
			name: "node.voter", perNode: true, defaultText: "true",
			doc: "Whether the node is a voter. If false, it is a read replica: it joins the cluster, serves reads " +
				"and forwards writes, but doesn't count towards the quorum (the majority of voters that must confirm " +
				"each write). Changing false to true makes the node a voter. To turn a voter into a replica, run " +
				"`licet cluster leave`, empty its data directory, start it and run `licet cluster replace`.",
			kind: boolean(&c.Node.Voter),
		},
		{
			name: "node.data_dir", perNode: true, mandatory: true, example: "/var/lib/licet",
			doc: "Directory for the node's Raft log, snapshots, audit trail and identity. " +
				"licet creates it if it doesn't exist. Only one process can use it at a time.",
			kind: scalar(&c.Node.DataDir, parsePath, fileAllowed).naming(directory),
		},
		{
			name: "node.listen", perNode: true, defaultText: "127.0.0.1:7101",
			doc:  "Address on which the node listens for other nodes.",
			kind: scalar(&c.Node.Listen, parseListen, listenAllowed),
		},
		{
			name: "node.advertise", perNode: true, derivedFrom: "node.listen",
			doc:  "Address at which other nodes reach this node.",
			kind: scalar(&c.Node.Advertise, orEmpty(parseReachable), reachableAllowed),
		},

		{
			name: "http.listen", perNode: true, defaultText: "127.0.0.1:7001",
			doc:  "Address on which the API listens for clients.",
			kind: scalar(&c.HTTP.Listen, parseListen, listenAllowed),
		},
		{
			name: "http.advertise", perNode: true,
			derivedFrom: "http.listen, with https if the API has a certificate and http otherwise",
			doc:         "URL at which clients reach this node. Other nodes pass this URL on to clients.",
			kind:        baseURL(&c.HTTP.Advertise),
		},
		{
			name: "http.public_url",
			doc: "The cluster's public address: the URL of a load balancer or a Kubernetes service in front of the " +
				"nodes. If it is set, new connection files contain only this address. Use the same value on all nodes.",
			kind: baseURL(&c.HTTP.PublicURL),
		},
		{
			name: "http.cert", perNode: true,
			doc: "PEM file with the API's certificate chain, for the host names and addresses that it includes. " +
				"Under its other names, the node keeps using its certificate from the cluster's CA. Connection " +
				"files and shipped programs that trust only that CA can't connect to a name that this certificate " +
				"includes. You can reuse tls.cert. If neither http.cert nor tls.ca_key is set, the API uses plain " +
				"HTTP, which is only allowed on a loopback address or with http.insecure.",
			kind: fileName(&c.HTTP.Cert, publicFile),
		},
		{
			name: "http.key", perNode: true,
			doc:  "PEM file with the private key of http.cert. It must be readable only by its owner.",
			kind: fileName(&c.HTTP.Key, secretFile),
		},
		{
			name: "http.console_cert",
			doc: "PEM file with a certificate chain that your browsers trust, for a name such as " +
				"licenses.example.com that points to the nodes. For its own names, the node keeps using the " +
				"certificate that it issues with tls.ca_key, so desktops need no change.",
			kind: fileName(&c.HTTP.ConsoleCert, publicFile),
		},
		{
			name: "http.console_key",
			doc:  "PEM file with the private key of http.console_cert. It must be readable only by its owner.",
			kind: fileName(&c.HTTP.ConsoleKey, secretFile),
		},
		{
			name: "http.client_ca",
			doc: "PEM file with CA certificates for client authentication. If it is set, every API client needs a " +
				"certificate from one of these CAs (`licet cluster tls client`) in addition to its token. " +
				"This also applies to health checks.",
			kind: fileName(&c.HTTP.ClientCA, publicFile),
		},
		{
			name: "http.insecure", defaultText: "false",
			doc: "Whether to allow plain HTTP on an address that other machines can reach. " +
				"Anyone on the network can then read tokens and license keys, and use them.",
			kind: boolean(&c.HTTP.Insecure),
		},
		{
			name: "http.console", defaultText: "true",
			doc:  "Whether to serve the web console at /, where people manage licenses and release their own seats.",
			kind: boolean(&c.HTTP.Console),
		},
		{
			name: "http.profiling", defaultText: "false",
			doc: "Whether to serve Go profiles at /debug/pprof/ to operators. " +
				"Profiles show functions and memory use, but no user data.",
			kind: boolean(&c.HTTP.Profiling),
		},
		{
			name: "http.trusted_proxies",
			doc: "Networks of your reverse proxies. For a request from one of them, a pool's network rules use the " +
				"client address in X-Forwarded-For. Use the same list on all nodes.",
			kind: listOf(&c.HTTP.TrustedProxies,
				parseNetwork, "an IP address, or a network such as 192.0.2.0/24", maxTrustedProxies),
		},

		{
			name: "gossip.listen", perNode: true, defaultText: "127.0.0.1:7201",
			doc: "Address on which the node listens for gossip.",
			kind: scalar(&c.Gossip.Listen, rejectHostNames(parseListen),
				"ip:port with a port from 1 to 65535; gossip doesn't accept host names"),
		},
		{
			name: "gossip.advertise", perNode: true, derivedFrom: "gossip.listen",
			doc: "Address at which other nodes reach this node's gossip port.",
			kind: scalar(&c.Gossip.Advertise,
				orEmpty(rejectHostNames(parseReachable)),
				"ip:port with a port from 1 to 65535 and a specific address, not 0.0.0.0 or ::; "+
					"gossip doesn't accept host names"),
		},
		{
			name: "gossip.key_file",
			doc: "File with the key that encrypts gossip (16, 24 or 32 bytes, in base64). Use the same key on all " +
				"nodes. The file must be readable only by its owner. `licet cluster tls init` and `licet cluster " +
				"gossip-key create` generate one. This is only the initial key: after a key rotation, the node uses " +
				"the keys in node.data_dir. Without a key, gossip is not encrypted, which is only allowed on a " +
				"loopback address or with gossip.insecure.",
			kind: fileName(&c.Gossip.KeyFile, secretFile),
		},
		{
			name: "gossip.insecure", defaultText: "false",
			doc: "Whether to allow unencrypted gossip on an address that other machines can reach. " +
				"Anyone on the network can then make a node appear alive or down, but can't join the cluster.",
			kind: boolean(&c.Gossip.Insecure),
		},

		{
			name: "tls.ca", mandatory: true, example: "ca.pem",
			doc: "PEM file with the cluster's own certificate authority (CA). " +
				"The cluster accepts any node that has a node certificate from this CA.",
			kind: scalar(&c.TLS.CA, parsePath, fileAllowed).naming(publicFile),
		},
		{
			name: "tls.ca_key",
			doc: "PEM file with the private key of a CA in tls.ca. It must be readable only by its owner. With this " +
				"key, the node issues its own certificate, renews it every day, and can add machines that run `licet " +
				"join`. The API also uses that certificate, except for the names in http.cert, or with http.insecure.",
			kind: fileName(&c.TLS.CaKey, secretFile),
		},
		{
			name: "tls.hosts",
			doc: "Additional host names and addresses for the certificate that the node " +
				"issues with tls.ca_key. The certificate always includes localhost and the hosts of node.advertise, " +
				"http.advertise and http.public_url, and the earlier values of the last two on this node.",
			kind: listOf(&c.TLS.Hosts,
				parseCertificateHost, "a host name, which may begin with *., or an IP address", maxTLSHosts),
		},
		{
			name: "tls.cert", perNode: true, mandatory: true, alternativeKey: "tls.ca_key", example: "bordeaux.pem",
			doc: "PEM file with this node's certificate. It must contain the URI licet:node:<node.id>, and can " +
				"contain licet-site:<node.site> to restrict it to that site. Check it with `licet cluster tls check`.",
			kind: fileName(&c.TLS.Cert, publicFile),
		},
		{
			name: "tls.key", perNode: true, mandatory: true, alternativeKey: "tls.ca_key", example: "bordeaux-key.pem",
			doc:  "PEM file with the private key of tls.cert. It must be readable only by its owner.",
			kind: fileName(&c.TLS.Key, secretFile),
		},

		{
			name: "cluster.expect", perNode: true, mandatory: true, example: "3",
			doc: "Number of nodes that create the cluster together when they first start. Use the same value on all " +
				"of them. It has no effect once the cluster exists. With 0, the node only joins an existing cluster " +
				"and never creates one. There is no default, because a mistaken 1 would create a second cluster.",
			kind: scalar(&c.Cluster.Expect, parseClusterSize,
				"0, 1, 3, 5, 7 or 9 (an even number tolerates no more failures than the odd number below it, and more than 9 "+
					"nodes only slow down writes)"),
		},
		{
			name: "cluster.peers", perNode: true, example: "127.0.0.1:7101, 127.0.0.1:7102, 127.0.0.1:7103",
			doc: "Addresses of other nodes (their node.advertise), which this node contacts to find the cluster. " +
				"The list can include this node, so all nodes can use the same list.",
			kind: listOf(&c.Cluster.Peers, parseReachable, reachableAllowed, maxAddresses),
		},
		{
			name: "cluster.gossip_seeds", perNode: true, example: "127.0.0.1:7201, 127.0.0.1:7202, 127.0.0.1:7203",
			doc: "Gossip addresses of other nodes (their gossip.advertise), which this node contacts to find the " +
				"cluster. All nodes can use the same list.",
			kind: listOf(&c.Cluster.GossipSeeds, parseReachable, reachableAllowed, maxAddresses),
		},
		{
			name: "cluster.vendor_keys", perNode: true, example: "vendor.pub",
			doc: "Files with the public keys of one vendor, the most senior key first (a senior key can revoke the " +
				"keys after it). They are only used when the cluster is created. " +
				"To add vendors later, use `licet contract vendor add`.",
			kind: listOf(&c.Cluster.VendorKeys, parsePath, fileAllowed, maxVendorKeyFiles).naming(publicFile),
		},
		{
			name: "cluster.join_token_file", perNode: true,
			doc: "File with this node's join token from `licet cluster join-token`. It must be readable only by its " +
				"owner. The node needs the token only once, so remove this setting and the file after it has joined.",
			kind: fileName(&c.Cluster.JoinTokenFile, secretFile),
		},
		{
			name: "cluster.require_join_token", defaultText: "false", reloadable: true,
			doc: "Whether a new node needs a join token in addition to its certificate. " +
				"Use the same value on all nodes, because the leader's value applies.",
			kind: boolean(&c.Cluster.RequireJoinToken),
		},
		{
			name: "cluster.rejoin", defaultText: "false",
			doc: "Whether nodes rejoin the cluster automatically. If this node's data directory is a copy or belongs " +
				"to a removed member, the node joins as a new member and keeps only its audit trail. If a quorum of " +
				"the voters have copied directories, they continue with their data instead. While this node is the " +
				"leader, it adds such nodes, and nodes that have lost their data, without `licet cluster replace`.",
			kind: boolean(&c.Cluster.Rejoin),
		},
		{
			name: "cluster.preferred_sites", reloadable: true,
			doc: "Sites where the leader should be, in order of preference. If the list is empty, the leader can be " +
				"at any site. Use the same list on all nodes, because leadership only moves to a node that has the " +
				"same list.",
			kind: listOf(&c.Cluster.PreferredSites, parseNodeName, nodeNameAllowed, maxPreferredSites),
		},

		{
			name: "autopilot.stabilisation", defaultText: "3s", reloadable: true,
			doc:  "How long a new node must be healthy before it becomes a voter.",
			kind: duration(&c.Autopilot.Stabilisation, 100*time.Millisecond, time.Hour),
		},
		{
			name: "autopilot.preferred_after", defaultText: "30s", reloadable: true,
			doc: "How long a voter at a more preferred site (cluster.preferred_sites) must be healthy, and the " +
				"current leader must have been the leader, before leadership moves to that voter.",
			kind: duration(&c.Autopilot.PreferredAfter, time.Second, 24*time.Hour),
		},
		{
			name: "autopilot.remove_dead_after", defaultText: "0s", reloadable: true,
			doc: "How long a member must be unreachable before the leader removes it permanently; 0s means never. " +
				"Removal reduces the number of voters, so leave this off unless replacement nodes start automatically.",
			kind: durationOrNever(&c.Autopilot.RemoveDeadAfter, 30*24*time.Hour),
		},
		{
			name: "autopilot.min_voters", defaultText: "3", reloadable: true,
			doc: "Minimum number of voters. The leader doesn't remove an unreachable voter " +
				"(autopilot.remove_dead_after) if fewer than this would remain.",
			kind: number(&c.Autopilot.MinVoters, 1, 9, "voters"),
		},
	}
}
