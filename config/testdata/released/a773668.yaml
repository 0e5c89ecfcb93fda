# The example of a773668. Files like it stay valid.
# Configuration of a licet node. Every key stands here with its default; mandatory keys and the two lists of
# addresses, which have none, with an example.
#
# LICET_<SECTION>_<KEY> in the environment overrides a key (LICET_RAFT_TRAILING_LOGS), and --set section.key=value
# overrides both. Lists are comma-separated there. Relative file names begin at this file's directory.
# Unknown keys are errors. "licet config check" says what is wrong with a file.

# This node: its name, its data, and the TLS port for other nodes.
node:
  # Name of the node, unique in the cluster. The certificate carries it.
  # Mandatory. Allowed: 1 to 63 of a-z, 0-9 and -, not beginning with -.
  id: bordeaux

  # Name of the place where the node runs.
  # Default: node.id. Allowed: 1 to 63 of a-z, 0-9 and -, not beginning with -.
  site: ""

  # Whether the node votes. With false it is a read replica: it joins the cluster, answers reads and forwards
  # writes, but does not count for majorities. If you change false to true, the node becomes a voter. To turn
  # a voter into a replica, let it leave and come back with an empty data directory (`licet cluster replace`).
  # Default: true. Allowed: true or false.
  voter: true

  # Directory for the node's log, snapshots and identity. licet creates it. Only one process can use it at a
  # time.
  # Mandatory. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  data_dir: /var/lib/licet

  # Address to listen on for other nodes.
  # Default: 127.0.0.1:7101. Allowed: host:port with a port from 1 to 65535 and a name or an IP address (IPv6
  # in brackets); no host means every address.
  listen: 127.0.0.1:7101

  # Address at which other nodes reach this node.
  # Default: node.listen. Allowed: host:port with a port from 1 to 65535 and a name or an IP address (IPv6 in
  # brackets), not 0.0.0.0 or ::.
  advertise: ""

# The HTTP API.
http:
  # Address to listen on for clients.
  # Default: 127.0.0.1:7001. Allowed: host:port with a port from 1 to 65535 and a name or an IP address (IPv6
  # in brackets); no host means every address.
  listen: 127.0.0.1:7001

  # URL at which clients reach this node. Other nodes give it to clients.
  # Default: http.listen, with https if the API has a certificate and http if not. Allowed: http:// or
  # https:// with a host and perhaps a port, nothing after it, and not 0.0.0.0 or ::.
  advertise: ""

  # PEM file with the API's certificate chain. It must have the host names or addresses that clients use;
  # tls.cert will do if it has them. Without http.cert and tls.ca_key the API uses plain HTTP, which only
  # works on a loopback address.
  # Default: empty. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  cert: ""

  # PEM file with the private key of http.cert. Only its owner may read it.
  # Default: empty. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  key: ""

  # PEM file with a certificate chain that your browsers trust, for a name such as licenses.example.com that
  # leads to the nodes. Under its own names, the node keeps the certificate of tls.ca_key, so desktops need no
  # change.
  # Default: empty. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  console_cert: ""

  # PEM file with the private key of http.console_cert. Only its owner may read it.
  # Default: empty. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  console_key: ""

  # PEM file with authorities. If you set it, every client of the API needs a certificate from one of them
  # (`licet tls client`), besides the token. This also applies to health checks.
  # Default: empty. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  client_ca: ""

  # Allows plain HTTP on an address that other machines can reach. Others on the network can then read tokens
  # and license keys, and use them.
  # Default: false. Allowed: true or false.
  insecure: false

  # Serves web pages at /, on which people manage licenses and return their own seats.
  # Default: true. Allowed: true or false.
  console: true

  # Serves profiles of the process at /debug/pprof/ to operators. They show functions and memory, not users.
  # Default: false. Allowed: true or false.
  profiling: false

  # Networks of your proxies. For a request from there, a pool's rules about networks take the client's
  # address from X-Forwarded-For. Give all nodes the same list.
  # Default: empty. Allowed: a list of at most 64: an IP address, or a network such as 192.0.2.0/24.
  trusted_proxies: []

# Gossip tells nodes which others are alive. It uses one port, UDP and TCP, and admits nobody to the cluster.
gossip:
  # Address to listen on for gossip.
  # Default: 127.0.0.1:7201. Allowed: ip:port with a port from 1 to 65535; memberlist takes no names here.
  listen: 127.0.0.1:7201

  # Address at which other nodes reach this node's gossip.
  # Default: gossip.listen. Allowed: ip:port with a port from 1 to 65535, one address and not 0.0.0.0 or ::;
  # memberlist takes no names here.
  advertise: ""

  # File with a key in base64 (16, 24 or 32 bytes), the same on all nodes. Only its owner may read it. `licet
  # tls init` and `licet gossip key make` create one. This is only the first key: after a rotation, the keys
  # in node.data_dir count. Without a key gossip is not encrypted, which only works on a loopback address.
  # Default: empty. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  key_file: ""

  # Allows unencrypted gossip on an address that other machines can reach. Others can then make nodes believe
  # that a node is alive or gone, but they can't join the cluster.
  # Default: false. Allowed: true or false.
  insecure: false

# Certificates with which nodes prove who they are (mutual TLS 1.3). Every node needs them.
tls:
  # PEM file with the cluster's own authority. The cluster admits every node with a certificate from it.
  # Mandatory. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  ca: ca.pem

  # PEM file with the private key of an authority in tls.ca. Only its owner may read it. With it, the node
  # issues its own certificate, renews it every day, and takes in the machines of `licet join`. The API uses
  # that certificate unless http.cert or http.insecure is set.
  # Default: empty. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  ca_key: ""

  # Further names and addresses for the certificate that the node issues, such as a load balancer's. It always
  # has those of node.advertise and http.advertise, and localhost.
  # Default: empty. Allowed: a list of at most 16: a host name, which may begin with *., or an IP address.
  hosts: []

  # PEM file with this node's certificate. It has the URI licet:node:<node.id>, and licet-site:<node.site> if
  # it is only valid at that site. `licet tls check` finds mistakes.
  # Mandatory without tls.ca_key. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer
  # spaces or a leading ~.
  cert: bordeaux.pem

  # PEM file with the private key of tls.cert. Only its owner may read it.
  # Mandatory without tls.ca_key. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer
  # spaces or a leading ~.
  key: bordeaux-key.pem

# How nodes find each other, and how they form the cluster at the first start.
cluster:
  # Number of nodes that form the cluster at the first start, the same on all of them. It has no effect
  # afterwards. With 0 the node only joins, and never founds a cluster. There is no default, because a wrong 1
  # would create two clusters.
  # Mandatory. Allowed: 0, 1, 3, 5, 7 or 9 (an even number survives no more failures than the odd one below
  # it, and more than 9 only slow every write).
  expect: 3

  # Addresses of nodes (their node.advertise) to find the cluster. The list can include this node, so that all
  # nodes can have the same list.
  # Default: empty. Allowed: a list of at most 64: host:port with a port from 1 to 65535 and a name or an IP
  # address (IPv6 in brackets), not 0.0.0.0 or ::.
  peers: [127.0.0.1:7101, 127.0.0.1:7102, 127.0.0.1:7103]

  # Addresses for gossip (their gossip.advertise) to find the cluster. All nodes can have the same list.
  # Default: empty. Allowed: a list of at most 64: host:port with a port from 1 to 65535 and a name or an IP
  # address (IPv6 in brackets), not 0.0.0.0 or ::.
  gossip_seeds: [127.0.0.1:7201, 127.0.0.1:7202, 127.0.0.1:7203]

  # Files with the public keys of one vendor, the most senior first. They count only when the nodes form the
  # cluster. Admit other vendors, or all, with `licet vendors admit`.
  # Default: empty. Allowed: a list of at most 16: a file's name of 1 to 4096 bytes, without control
  # characters, outer spaces or a leading ~.
  vendor_keys: [vendor.pub]

  # File with this node's join token from `licet cluster join-token`. Only its owner may read it. The node
  # needs it once: remove this key and the file afterwards.
  # Default: empty. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  join_token_file: ""

  # Whether a new node needs a join token, besides its certificate. Use the same value on all nodes, because
  # the leader decides.
  # Default: false. Allowed: true or false. Taken over at SIGHUP.
  require_join_token: false

  # Whether nodes come back by themselves. If this node's data directory is a copy, or a removed member's, the
  # node joins as a new member and keeps only its audit trail. If most voters are copies, they go on with
  # their data. As the leader, it takes such nodes in without `licet cluster replace`, and those that lost
  # their data.
  # Default: false. Allowed: true or false.
  rejoin: false

  # Sites that should have the leader, the best first. If the list is empty, the leader can be at any site.
  # Use the same list on all nodes: leadership only moves to a node with the same list.
  # Default: empty. Allowed: a list of at most 16: 1 to 63 of a-z, 0-9 and -, not beginning with -. Taken over
  # at SIGHUP.
  preferred_sites: []

# What the leader does with members by itself. Use the same values on all nodes.
autopilot:
  # How long a new node must be healthy before it becomes a voter.
  # Default: 3s. Allowed: a duration with its unit (ms, s, m, h), from 100ms to 1h. Taken over at SIGHUP.
  stabilisation: 3s

  # How long a voter at a better site must be healthy, and the leader must have led, before leadership moves
  # there.
  # Default: 30s. Allowed: a duration with its unit (ms, s, m, h), from 1s to 24h. Taken over at SIGHUP.
  preferred_after: 30s

  # How long a member must be silent before the leader removes it for good. 0s: never. Removal reduces the
  # number of voters, so leave this off unless new nodes start by themselves.
  # Default: 0s. Allowed: 0s, or a duration with its unit (ms, s, m, h), from 1m to 720h. Taken over at
  # SIGHUP.
  remove_dead_after: 0s

  # The leader removes no silent voter if fewer voters would remain.
  # Default: 3. Allowed: a whole number from 1 to 9 (voters). Taken over at SIGHUP.
  min_voters: 3

# Who may use the API.
auth:
  # File with a token that may do everything. Only its owner may read it. Use it for `licet token bootstrap`,
  # and if you have lost all other tokens. Keep it on the nodes, and give other people and programs a token
  # with a role (`licet token create`).
  # Mandatory. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  operator_token_file: token

  # File with a token that only opens /metrics, for Prometheus. Only its owner may read it.
  # Default: empty. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  metrics_token_file: ""

# People can use their accounts at an issuer of OpenID Connect. Use the same values on all nodes. Without
# oidc.issuer this is off.
oidc:
  # URL of the issuer, exactly as in its tokens and its discovery document. Nodes fetch its keys when they
  # need them. If the issuer is down, everything else still works.
  # Default: empty. Allowed: https:// with a host, and perhaps a port and a path, of at most 256 bytes.
  issuer: ""

  # Who the tokens must be for (aud). Choose a name that the issuer uses only for licet. Otherwise licet would
  # accept tokens for other programs.
  # Default: empty. Allowed: 1 to 256 bytes of text, without control characters or outer spaces.
  audience: ""

  # PEM file with the authorities of the issuer's certificate. Default: those of the system.
  # Default: empty. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  ca: ""

  # The claim with a person's groups: a text or a list. Dots lead into objects, as in realm_access.roles.
  # Default: groups. Allowed: 1 to 256 bytes of text, without control characters or outer spaces.
  group_claim: groups

  # The claim with the name under which a person has seats. People see and return the seats of that name, so
  # choose a claim that they can't change. email counts only with email_verified.
  # Default: email. Allowed: 1 to 256 bytes of text, without control characters or outer spaces.
  user_claim: email

  # File with the secret of the client with which people sign in to the console; oidc.audience is its id. A
  # public client has none.
  # Default: empty. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  client_secret_file: ""

  # Which group has which role: ROLE GROUP, or ROLE?SCOPE GROUP. A scope has site=, instance=, pool=, user= or
  # user_claim=, joined by &. The first match counts. docs/roles.md has examples. In variables and with --set,
  # a group can't have a comma.
  # Default: empty. Allowed: a list of at most 64: a role, a space and a group (1 to 256 bytes of text,
  # without control characters or outer spaces), such as `operator licet-admins`.
  roles: []

# How nodes agree. The defaults suit sites up to 50 ms apart. For longer distances, raise both timeouts.
raft:
  # If a follower does not hear from the leader for this time, it starts an election. A leader that does not
  # reach a majority steps down after half of it.
  # Default: 500ms. Allowed: a duration with its unit (ms, s, m, h), from 20ms to 1m.
  heartbeat_timeout: 500ms

  # How long a candidate waits for votes before it tries again. At least raft.heartbeat_timeout.
  # Default: 500ms. Allowed: a duration with its unit (ms, s, m, h), from 20ms to 1m.
  election_timeout: 500ms

  # A new snapshot is due after so many log entries.
  # Default: 8192. Allowed: a whole number from 1 to 10000000 (entries).
  snapshot_threshold: 8192

  # How often the node checks whether a snapshot is due: at random between once and twice this time.
  # Default: 30s. Allowed: a duration with its unit (ms, s, m, h), from 50ms to 24h.
  snapshot_interval: 30s

  # Log entries that the node keeps after a snapshot. A follower that missed fewer entries catches up from the
  # log. Otherwise it needs the whole snapshot. Keep at least 10240 in production.
  # Default: 10240. Allowed: a whole number from 1 to 10000000 (entries).
  trailing_logs: 10240

# Limits for this node. If a limit is reached, the node refuses requests at once instead of slowing down.
limits:
  # Writes that can wait on this node. If there are more, the node answers 503 with Retry-After.
  # Default: 4096. Allowed: a whole number from 1 to 1000000 (proposals).
  queue: 4096

  # The most writes in one Raft entry.
  # Default: 512. Allowed: a whole number from 1 to 4096 (commands).
  batch_commands: 512

  # The largest Raft entry. Raft sends up to 64 entries at once, and heartbeats must not wait long for them.
  # Default: 1 MiB. Allowed: bytes, or a whole number of KiB or MiB, from 4 KiB to 4 MiB.
  batch_bytes: 1 MiB

  # The largest body of a request. It can't be above limits.batch_bytes, because one entry must hold it.
  # Default: 1 MiB. Allowed: bytes, or a whole number of KiB or MiB, from 1 KiB to 4 MiB. Taken over at
  # SIGHUP.
  body_bytes: 1 MiB

  # How far this node's clock may differ from the others'. Beyond that, the node decides no writes.
  # Default: 5s. Allowed: a duration with its unit (ms, s, m, h), from 10ms to 10m. Taken over at SIGHUP.
  max_clock_skew: 5s

  # How long a request may take if the client sets no limit. It must be above raft.election_timeout, so that
  # requests survive an election.
  # Default: 10s. Allowed: a duration with its unit (ms, s, m, h), from 100ms to 10m.
  request_timeout: 10s

  # Requests per second for each API token or client certificate; 0 is no limit. Each item of a bulk request
  # counts. If there are more, the node answers 429 with Retry-After. Each node counts its own requests. The
  # token of auth.operator_token_file has no limit.
  # Default: 2500. Allowed: a whole number from 0 to 10000000 (requests a second). Taken over at SIGHUP.
  rate_principal: 2500

  # How many of these requests can come at once after a pause.
  # Default: 10000. Allowed: a whole number from 1 to 10000000 (requests). Taken over at SIGHUP.
  rate_principal_burst: 10000

  # Requests per second for each IPv4 address or IPv6 /64; 0 is no limit. A whole site can share one address.
  # This machine has no limit, and neither have clients behind a proxy on it. This limit ignores
  # X-Forwarded-For.
  # Default: 5000. Allowed: a whole number from 0 to 10000000 (requests a second). Taken over at SIGHUP.
  rate_address: 5000

  # How many of these requests can come at once after a pause.
  # Default: 10000. Allowed: a whole number from 1 to 10000000 (requests). Taken over at SIGHUP.
  rate_address_burst: 10000

  # Requests without a valid proof (401) per second for each address, also from this machine; 0 is no limit.
  # If there are more, the node ignores the tokens of auth from that address. API tokens and certificates
  # still work, because nobody can guess them.
  # Default: 20. Allowed: a whole number from 0 to 10000000 (requests a second). Taken over at SIGHUP.
  rate_unknown: 20

  # How many of these requests can come at once after a pause.
  # Default: 200. Allowed: a whole number from 1 to 10000000 (requests). Taken over at SIGHUP.
  rate_unknown_burst: 200

  # Writes per day that a hosted customer may send to this node for each seat or user in its contracts, and
  # for 100 at least; 0 is no limit. A tenth of them can come at once. It has a hundred times as many
  # renewals.
  # Default: 1000. Allowed: a whole number from 0 to 10000000 (writes a day). Taken over at SIGHUP.
  writes_per_seat: 1000

  # Open connections to the API. From half of them on, the node closes each after its answer. On further ones
  # it serves operators only, and tells others to try again.
  # Default: 8192. Allowed: a whole number from 16 to 1000000 (connections).
  connections: 8192

  # Open connections for each IPv4 address or IPv6 /64. A whole site can share one address.
  # Default: 1024. Allowed: a whole number from 1 to 1000000 (connections).
  connections_each: 1024

  # Requests that wait for their ticket, follow events, or take a CPU profile. If there are more, the node
  # answers 503 with Retry-After.
  # Default: 1000. Allowed: a whole number from 1 to 1000000 (requests).
  waits: 1000

  # The same limit for each API token, certificate and address.
  # Default: 250. Allowed: a whole number from 1 to 1000000 (requests).
  waits_each: 250

# This node's files with the audit trail, below node.data_dir. They keep rows that the cluster has forgotten.
audit:
  # Size at which the node begins a new file of the audit trail.
  # Default: 64 MiB. Allowed: bytes, or a whole number of KiB, MiB or GiB, from 64 KiB to 1 GiB.
  file_bytes: 64 MiB

  # Size of all files of the audit trail together. Then the node deletes the oldest file. A decision takes
  # about 250 bytes once its file is compressed, and renewals take none. Use at least twice audit.file_bytes.
  # To keep more, copy the files elsewhere: `licet audit verify` can still check them.
  # Default: 4 GiB. Allowed: bytes, or a whole number of KiB, MiB or GiB, from 128 KiB to 1024 GiB.
  total_bytes: 4 GiB

  # File to which this node also writes each row of the audit trail, as a line of JSON. If logrotate moves it
  # away, the node begins a new one. `licet audit verify --file` checks it.
  # Default: empty. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  copy_file: ""

  # Syslog server to which this node sends the decisions in the audit trail (RFC 5424). Over tls and tcp the
  # messages are counted (RFC 6587). With udp or a local socket, messages can get lost.
  # Default: empty. Allowed: tls://host:port, tcp://host:port, udp://host:port or unix:///path/of/socket.
  copy_syslog: ""

  # PEM file with the authorities of the syslog server's certificate. Default: those of the system.
  # Default: empty. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  copy_syslog_ca: ""

  # Whether the syslog server also gets renewals, kept tickets and each repeat of a refused request.
  # Default: false. Allowed: true or false.
  copy_syslog_heartbeats: false

# Backups that this node writes by itself. It reads each one back, and keeps the 3 newest, one of each of the
# last 7 days, and one of each of the last 5 weeks.
backup:
  # Directory for the backups; without it, backups in node.data_dir. licet creates it. Nodes and clusters can
  # share one: each deletes only its own files.
  # Default: empty. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  dir: ""

  # Time between two backups. 0s: the node writes none.
  # Default: 24h. Allowed: 0s, or a duration with its unit (ms, s, m, h), from 1m to 168h.
  every: 24h

  # Directory on another machine's share, which gets a copy of each backup and keeps the same generations.
  # licet does not create it: name one inside the share, so that the copy fails if that is not mounted. The
  # Debian service can write below /mnt.
  # Default: empty. Allowed: a directory's full name, which begins with /. Taken over at SIGHUP.
  copy_dir: ""

  # Command for /bin/sh that takes a backup off the machine. It finds the file's name in $1, has an hour, and
  # must end with 0. It runs as the node's user.
  # Default: empty. Allowed: 1 to 256 bytes of text, without control characters or outer spaces. Taken over at
  # SIGHUP.
  copy_command: ""

# The mail server for notices. The leader sends them, so set this on all nodes. Without mail.server there are
# no mails.
mail:
  # The mail server (SMTP) with its port: 587 with starttls, 465 with tls.
  # Default: empty. Allowed: host:port with a port from 1 to 65535 and a name or an IP address (IPv6 in
  # brackets), not 0.0.0.0 or ::.
  server: ""

  # How the connection is encrypted. starttls: licet sends nothing if the server refuses encryption. tls:
  # encrypted from the start. none: only for a server on this machine.
  # Default: starttls. Allowed: starttls, tls or none.
  security: starttls

  # User name, if the server needs a login.
  # Default: empty. Allowed: 1 to 256 bytes of text, without control characters or outer spaces.
  user: ""

  # File with the password of mail.user.
  # Default: empty. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  password_file: ""

  # Where nodes get OAuth 2.0 tokens for mail.user, instead of a password. Microsoft 365:
  # https://login.microsoftonline.com/TENANT/oauth2/v2.0/token.
  # Default: empty. Allowed: https:// with a host, and perhaps a port and a path, of at most 256 bytes.
  oauth_token_url: ""

  # Id of the application that gets these tokens.
  # Default: empty. Allowed: 1 to 256 bytes of text, without control characters or outer spaces.
  oauth_client_id: ""

  # File with the client secret of that application.
  # Default: empty. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  oauth_secret_file: ""

  # Scope of these tokens. The default is for Microsoft 365.
  # Default: https://outlook.office365.com/.default. Allowed: 1 to 256 bytes of text, without control
  # characters or outer spaces.
  oauth_scope: "https://outlook.office365.com/.default"

  # The sender's address, such as licet@example.com.
  # Default: empty. Allowed: an e-mail address without a name, such as licet@example.com.
  from: ""

  # Name with which this node greets the mail server (EHLO), such as node1.example.com. Default: the machine's
  # full name, or its address in brackets.
  # Default: empty. Allowed: a full domain name, such as node1.example.com, or an address in brackets, such as
  # [192.0.2.1].
  hello: ""

  # PEM file with the authorities of the certificates of the mail server and of mail.oauth_token_url. Default:
  # those of the system.
  # Default: empty. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  ca: ""

# How notices reach the webhooks of `licet webhook add`.
webhooks:
  # PEM file with the authorities of the webhooks' certificates. Default: those of the system.
  # Default: empty. Allowed: a file's name of 1 to 4096 bytes, without control characters, outer spaces or a
  # leading ~.
  ca: ""

# The node's own log, on standard error.
log:
  # Lowest level in the log.
  # Default: info. Allowed: trace, debug, info, warn or error. Taken over at SIGHUP.
  level: info

  # text is for people; json writes one object per line.
  # Default: text. Allowed: text or json.
  format: text

# Traces of requests across nodes, for an OpenTelemetry collector. Without tracing.endpoint this is off.
tracing:
  # Address of the collector (OTLP over HTTP). licet adds /v1/traces if the address has no path. For headers
  # and the authority, set OTEL_EXPORTER_OTLP_HEADERS and OTEL_EXPORTER_OTLP_CERTIFICATE.
  # Default: empty. Allowed: http:// or https:// with a host, and perhaps a port and a path, and not 0.0.0.0
  # or ::.
  endpoint: ""

  # Share of the requests that licet traces. If a request has a traceparent header, that header decides.
  # Default: 1. Allowed: a number from 0 to 1, such as 0.05.
  ratio: 1
