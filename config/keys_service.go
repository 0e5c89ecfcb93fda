package config

import "time"

// maxOIDCRoleMappings limits the number of items in oidc.roles.
const maxOIDCRoleMappings = 64

// serviceKeys configure how a node serves requests: the sections auth, oidc, raft and limits.
func (c *Config) serviceKeys() keyTable { //nolint:funlen // it is a table
	return keyTable{
		{
			name: "auth.operator_token_file", mandatory: true, example: "token",
			doc: "File with a token that has all permissions. It must be readable only by its owner. Use this token " +
				"for `licet token bootstrap`, and if you have lost all other tokens. Keep it on the nodes, and give " +
				"people and programs their own tokens with a role (`licet token create`).",
			kind: scalar(&c.Auth.OperatorTokenFile, parsePath, fileAllowed).naming(secretFile),
		},
		{
			name: "auth.metrics_token_file",
			doc: "File with a token for Prometheus, which only gives access to /metrics. " +
				"It must be readable only by its owner.",
			kind: fileName(&c.Auth.MetricsTokenFile, secretFile),
		},

		{
			name: "oidc.issuer",
			doc: "Issuer URL of the identity provider, exactly as it appears in its tokens and its discovery " +
				"document. Nodes fetch the provider's keys when they need them. " +
				"If the provider is down, everything except sign-in keeps working.",
			kind: httpsURL(&c.OIDC.Issuer),
		},
		{
			name: "oidc.audience",
			doc: "Audience (aud) that the identity provider's tokens must have. Choose a value that the provider " +
				"uses only for licet, or licet would also accept tokens meant for other applications.",
			kind: shortText(&c.OIDC.Audience),
		},
		{
			name: "oidc.ca",
			doc: "PEM file with the CAs that verify the identity provider's certificate. " +
				"If empty, the system's CAs are used.",
			kind: fileName(&c.OIDC.CA, publicFile),
		},
		{
			name: "oidc.group_claim", defaultText: "groups",
			doc: "Token claim that holds a person's groups, as a string or a list. " +
				"Use dots for nested claims, as in realm_access.roles.",
			kind: scalar(&c.OIDC.GroupClaim, parseShortText, shortTextAllowed),
		},
		{
			name: "oidc.user_claim", defaultText: "email",
			doc: "Token claim that holds the user name under which a person checks out seats. " +
				"People can see and release the seats of that name, so choose a claim that they can't change. " +
				"The email claim is only accepted together with email_verified.",
			kind: scalar(&c.OIDC.UserClaim, parseShortText, shortTextAllowed),
		},
		{
			name: "oidc.client_secret_file",
			doc: "File with the client secret for signing in. The client's id is oidc.audience. " +
				"Leave it empty for a public client.",
			kind: fileName(&c.OIDC.ClientSecretFile, secretFile),
		},
		{
			name: "oidc.login_client_id",
			doc: "Client id of a separate, public client for `licet login`. " +
				"If empty, `licet login` uses the client in oidc.audience. Nodes accept tokens for both clients.",
			kind: shortText(&c.OIDC.LoginClientID),
		},
		{
			name: "oidc.roles",
			doc: "Maps the identity provider's groups to licet roles. Each item is ROLE GROUP, or ROLE?SCOPE GROUP. " +
				"A scope consists of site=, instance=, pool=, user= or user_claim=, joined by &. The first match " +
				"applies. docs/reference/roles.md has examples. " +
				"In environment variables and with --set, a group name can't contain a comma.",
			kind: listOf(&c.OIDC.Roles, parseRoleMapping, roleMappingAllowed, maxOIDCRoleMappings),
		},

		{
			name: "raft.heartbeat_timeout", defaultText: "1s",
			doc: "How long a follower waits without hearing from the leader before it starts an election. " +
				"A leader that can't reach a quorum steps down after this time. " +
				"The round trip between nodes may be up to 0.6 times this value.",
			kind: duration(&c.Raft.HeartbeatTimeout, 20*time.Millisecond, time.Minute),
		},
		{
			name: "raft.election_timeout", defaultText: "2s",
			doc: "How long a candidate waits for votes before it starts another election. " +
				"It must be at least raft.heartbeat_timeout. Unless you set it, it is twice that value.",
			kind: duration(&c.Raft.ElectionTimeout, 20*time.Millisecond, time.Minute),
		},
		{
			name: "raft.snapshot_threshold", defaultText: "8192",
			doc: "Number of new Raft log entries after which the node takes a snapshot. " +
				"It takes one sooner if the log has grown by both 64 MiB and twice the size of the last snapshot.",
			kind: number(&c.Raft.SnapshotThreshold, 1, 10_000_000, "entries"),
		},
		{
			name: "raft.snapshot_interval", defaultText: "30s",
			doc: "How often the node checks whether a snapshot is due. " +
				"Each wait is random, between one and two times this value.",
			kind: duration(&c.Raft.SnapshotInterval, 50*time.Millisecond, 24*time.Hour),
		},
		{
			name: "raft.trailing_logs", defaultText: "10240",
			doc: "Number of Raft log entries that the node keeps after a snapshot. " +
				"A follower that has missed fewer entries catches up from the log; " +
				"otherwise it needs the whole snapshot. Keep at least 10240 in production. " +
				"The node keeps at most the bytes that make a snapshot due (see raft.snapshot_threshold). " +
				"While a follower is catching up, it keeps twice those bytes, however many entries they hold.",
			kind: number(&c.Raft.TrailingLogs, 1, 10_000_000, "entries"),
		},

		{
			name: "limits.queue", defaultText: "4096",
			doc: "Maximum number of writes that can wait on this node. Beyond that, the node responds with 503 and " +
				"Retry-After.",
			kind: number(&c.Limits.Queue, 1, 1_000_000, "proposals"),
		},
		{
			name: "limits.batch_commands", defaultText: "512",
			doc:  "Maximum number of writes in one Raft entry.",
			kind: number(&c.Limits.BatchCommands, 1, 4096, "commands"),
		},
		{
			name: "limits.batch_bytes", defaultText: "1 MiB",
			doc: "Maximum size of a Raft entry. Raft sends up to 64 entries at once, so large entries can delay " +
				"heartbeats.",
			kind: size(&c.Limits.BatchBytes, 4<<10, 4<<20),
		},
		{
			name: "limits.body_bytes", defaultText: "1 MiB", reloadable: true,
			doc: "Maximum size of a request body. It can't exceed limits.batch_bytes. A contract, a pool or a group " +
				"may be eight times as large, and then gets a Raft entry of its own.",
			kind: size(&c.Limits.BodyBytes, 1<<10, 4<<20),
		},
		{
			name: "limits.max_clock_skew", defaultText: "5s", reloadable: true,
			doc: "Maximum difference between this node's clock and those of the other nodes. " +
				"Beyond that, the node accepts no writes as the leader.",
			kind: duration(&c.Limits.MaxClockSkew, 10*time.Millisecond, 10*time.Minute),
		},
		{
			name: "limits.request_timeout", defaultText: "10s",
			doc: "Timeout for requests for which the client sets none. " +
				"It must be longer than raft.election_timeout, so that requests survive an election.",
			kind: duration(&c.Limits.RequestTimeout, 100*time.Millisecond, 10*time.Minute),
		},
		{
			name: "limits.rate_principal", defaultText: "2500", reloadable: true,
			doc: "Maximum requests per second for each API token or client certificate; 0 means no limit. " +
				"Each item of a bulk request counts as a request. Beyond the limit, the node responds with 429 and " +
				"Retry-After. Each node counts separately. The token in auth.operator_token_file is not limited.",
			kind: number(&c.Limits.RatePrincipal, 0, 10_000_000, "requests per second"),
		},
		{
			name: "limits.rate_principal_burst", defaultText: "10000", reloadable: true,
			doc: "Burst size for limits.rate_principal: how many requests a token or certificate can send at once " +
				"after a quiet period.",
			kind: number(&c.Limits.RatePrincipalBurst, 1, 10_000_000, "requests"),
		},
		{
			name: "limits.rate_address", defaultText: "5000", reloadable: true,
			doc: "Maximum requests per second for each IPv4 address or IPv6 /64; 0 means no limit. " +
				"A whole site may share one address. Requests from the node's own machine are not limited, including " +
				"those through a proxy on that machine. This limit ignores X-Forwarded-For.",
			kind: number(&c.Limits.RateAddress, 0, 10_000_000, "requests per second"),
		},
		{
			name: "limits.rate_address_burst", defaultText: "10000", reloadable: true,
			doc: "Burst size for limits.rate_address: how many requests " +
				"an address can send at once after a quiet period.",
			kind: number(&c.Limits.RateAddressBurst, 1, 10_000_000, "requests"),
		},
		{
			name: "limits.rate_unknown", defaultText: "20", reloadable: true,
			doc: "Maximum unauthenticated requests (401) per second for each address, including the node's own " +
				"machine; 0 means no limit. Beyond the limit, the node ignores the tokens in " +
				"auth.operator_token_file and auth.metrics_token_file from that address. API tokens and certificates " +
				"keep working, because they can't be guessed. The same limit applies separately to requests that " +
				"need no token, such as those of company sign-ins, but not to health probes.",
			kind: number(&c.Limits.RateUnknown, 0, 10_000_000, "requests per second"),
		},
		{
			name: "limits.rate_unknown_burst", defaultText: "200", reloadable: true,
			doc: "Burst size for limits.rate_unknown: how many unauthenticated requests " +
				"an address can send at once after a quiet period.",
			kind: number(&c.Limits.RateUnknownBurst, 1, 10_000_000, "requests"),
		},
		{
			name: "limits.writes_per_seat", defaultText: "1000", reloadable: true,
			doc: "Maximum writes per day that a hosted customer can send to this node, for each seat or user in its " +
				"contracts; 0 means no limit. A customer with fewer than 100 seats or users counts as having 100. A " +
				"tenth of the daily quota can be used at once. " +
				"Renewals have a separate quota that is 100 times as large.",
			kind: number(&c.Limits.WritesPerSeat, 0, 10_000_000, "writes per day"),
		},
		{
			name: "limits.connections", defaultText: "8192",
			doc: "Maximum number of open connections to the API. Once half of them are in use, the node closes each " +
				"connection after its response. Beyond the limit, it serves only operators and tells other clients " +
				"to try again.",
			kind: number(&c.Limits.Connections, 16, 1_000_000, "connections"),
		},
		{
			name: "limits.connections_each", defaultText: "1024",
			doc: "Maximum number of open connections for each IPv4 address or IPv6 /64. " +
				"A whole site may share one address.",
			kind: number(&c.Limits.ConnectionsEach, 1, 1_000_000, "connections"),
		},
		{
			name: "limits.waits", defaultText: "1000",
			doc: "Maximum number of long-running requests: those that wait for a queued ticket, follow events or " +
				"take a CPU profile. Beyond that, the node responds with 503 and Retry-After.",
			kind: number(&c.Limits.Waits, 1, 1_000_000, "requests"),
		},
		{
			name: "limits.waits_each", defaultText: "250",
			doc: "Maximum number of long-running requests (see limits.waits) for each API token, client certificate " +
				"and address.",
			kind: number(&c.Limits.WaitsEach, 1, 1_000_000, "requests"),
		},
	}
}
