routes:
  - route: GET /healthz
    operationId: getHealth
    kinds: [open, whileDraining]
    summary: Checks whether the node's process is running.
    description: This liveness check tests nothing else. Use it to decide whether to restart the process.
    responses:
      200: {description: The process is running., schema: Health}

  - route: GET /readyz
    operationId: getReadiness
    kinds: [open]
    summary: Checks whether the node is ready to serve requests.
    description: >-
      Use this readiness check to decide whether to send requests to the node, and whether the next node may be stopped.
      A node that is meant to vote is ready only once it is a voter, although it serves requests earlier.
    responses:
      200: {description: The node is ready., schema: Health}
    problems: [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down]

  - route: GET /v1/openapi.yaml
    operationId: getDocument
    kinds: [open, whileDraining]
    summary: Returns the OpenAPI document of this API.
    responses:
      200: {description: The OpenAPI document., mediaType: application/yaml, schema: {type: string}}

  - route: GET /v1/login
    operationId: getLoginProvider
    kinds: [open]
    summary: Returns the OpenID Connect identity provider that `licet login` signs in with.
    responses:
      200: {description: "The identity provider, or an empty object if none is configured.", schema: LoginProvider}
    client: |
      // LoginProvider names the OpenID Connect provider whose tokens the node accepts. It needs no token.
      LoginProvider()

  - route: POST /v1/login/token
    operationId: completeLogin
    kinds: [open]
    summary: Exchanges the identity provider's tokens for a bearer token with the same role as in the console.
    description: >-
      If the ID token lacks the user's groups or name, the node gets them from the provider's UserInfo endpoint, and
      returns a token that every node accepts until the ID token expires. Otherwise it returns the ID token. If that
      endpoint is busy, the request fails with `not_ready`.
    body: {schema: ProviderTokens}
    responses:
      200: {description: The bearer token., schema: CompletedLogin}
    problems: [unauthorized, not_ready]

  - route: POST /v1/login/relay
    operationId: relayLogin
    kinds: [open]
    summary: Adds the client's secret to a request of `licet login`, and sends it to the identity provider.
    description: >-
      The node relays only the device flow, authorization codes for `http://127.0.0.1:PORT/callback`, refreshes and
      revocations, and only if `GET /v1/login` returns `relays`. Other requests get the OAuth error `invalid_request`.
    body: {schema: ProviderRequest}
    responses:
      200: {description: "The provider's response, which may be an error.", schema: ProviderResponse}
    problems: [unauthorized, not_ready]

  - route: GET /metrics
    operationId: getMetrics
    kinds: [local, MayReadMetrics, whileDraining]
    summary: Returns this node's metrics for Prometheus.
    description: >-
      The response is in the Prometheus text format, version 0.0.4, and docs/reference/metrics.md lists the metrics. The node
      responds from its local data. You need the `operator` or `auditor` role, or the token in
      `auth.metrics_token_file`, which gives access to this route only.
    responses:
      200: {description: All metrics., mediaType: text/plain, schema: {type: string}}
    problems: [overloaded]

  - route: GET /debug/pprof/{profile}
    operationId: getProfile
    kinds: [local, MayAdminister, waits]
    summary: Returns a pprof profile of this node's process.
    description: >-
      Profiling must be enabled with `http.profiling` in the node's configuration. A node profiles only itself, and
      records one profile at a time. A CPU profile counts towards the limit on waiting requests, and ends early if the
      request is about to time out or the node is shutting down.
    parameters:
      - name: profile
        in: path
        required: true
        description: The kind of profile. `profile` records CPU time, and the others are snapshots.
        schema: {type: string, enum: [profile, allocs, goroutine, heap]}
      - name: seconds
        in: query
        description: How long to record a CPU profile, in seconds. Not allowed for the other kinds.
        schema: {type: integer, format: uint32, minimum: 1, maximum: 60, default: 30}
      - Timeout
    responses:
      200:
        description: The profile in pprof format, compressed with gzip.
        mediaType: application/octet-stream
        schema: {type: string, format: binary}
    problems: [profiling_off, overloaded, shutting_down, timeout]

  - route: GET /v1/status
    operationId: getStatus
    kinds: [local, MaySelf, whileDraining]
    summary: Returns this node's status.
    description: The node responds at once from its local data, even during a network partition.
    responses:
      200: {description: "The node's status.", schema: NodeStatus}

schemas:
  LoginProvider:
    properties:
      issuer: {type: string, description: The issuer URL of the identity provider.}
      client_id: {type: string,
        description: The id of the client to sign in with. You can use its ID tokens as bearer tokens for this API.}
      relays: {type: boolean, description: "True if the client has a secret, which `POST /v1/login/relay` adds."}
    example: {issuer: "https://id.acme.example/realms/acme", client_id: licet}

  ProviderTokens:
    description: The tokens from one response of the identity provider's token endpoint.
    required: [id_token, access_token]
    properties:
      id_token: {type: string, minLength: 1, maxLength: 262144}
      access_token: {type: string, minLength: 1, maxLength: 262144}
    example: {id_token: an.id.token, access_token: an-access-token}

  CompletedLogin:
    required: [token]
    properties:
      token: {type: string, description: The bearer token.}
      warning: {type: string, description: Why the token may lack a role that the user has in the console.}
    example: {token: a.bearer.token}

  ProviderRequest:
    required: [endpoint, form]
    properties:
      endpoint: {type: string, minLength: 1, maxLength: 64,
        description: "`token_endpoint`, `device_authorization_endpoint` or `revocation_endpoint`."}
      form: {type: string, minLength: 1, maxLength: 262144, description: The URL-encoded body of the request.}
    example: {endpoint: device_authorization_endpoint, form: scope=openid}

  ProviderResponse:
    required: [status, body]
    properties:
      status: {type: integer, description: The HTTP status.}
      body: {type: string}
    example: {status: 400, body: '{"error":"invalid_scope"}'}

  Health:
    required: [status]
    properties:
      status: {type: string, enum: [ok]}
      home:
        type: boolean
        description: >-
          True if the caller is in a network that belongs to this node's site, and should therefore renew its leases
          here (rule S6). Only set by `/healthz`.
    example: {status: ok}

  Consensus:
    description: The progress of a node's Raft log.
    required: [term, last_index, commit_index, applied_index, snapshot_index]
    properties:
      term: {type: integer, format: uint64, minimum: 0}
      last_index: {type: integer, format: uint64, minimum: 0,
        description: "The index of the last entry in the node's log."}
      commit_index: {type: integer, format: uint64, minimum: 0}
      applied_index: {type: integer, format: uint64, minimum: 0,
        description: The index of the last entry that the node has applied to its state.}
      snapshot_index: {type: integer, format: uint64, minimum: 0}
      last_contact_ms: {type: integer, format: int64, minimum: 0, pointer: true,
        description: "On a follower, the time since it last heard from the leader, in milliseconds."}

  StateSummary:
    description: A summary of a node's copy of the replicated state.
    required: [index, term, digest, clock, lease_clock_ms, requests]
    properties:
      index: {type: integer, format: uint64, minimum: 0,
        description: The index of the last log entry that the digest includes.}
      term: {type: integer, format: uint64, minimum: 0}
      digest: {type: string, pattern: "^[0-9a-f]{64}$",
        description: A hash of the state. Nodes at the same index have the same digest.}
      clock: {type: string, format: date-time,
        description: "The cluster's time, which is used for dates such as contract expiry (rule D2)."}
      lease_clock_ms:
        type: integer
        format: int64
        description: >-
          The lease clock in milliseconds. It is used for lease expiry, and runs only while the cluster has a leader
          (rule D2).
      requests: {type: integer, format: uint64, minimum: 0,
        description: The number of write outcomes that the cluster remembers for retries (rule E1).}

  Queue:
    description: The writes that are waiting to go into the leader's next log entry.
    required: [waiting, limit]
    properties:
      waiting: {type: integer, minimum: 0}
      limit: {type: integer, minimum: 0}

  Role:
    description: A node's current role in the cluster.
    type: string
    enum: [leader, follower, candidate, nonvoter, starting, stopping]

  StrandedClients:
    description: >-
      A warning about clients that were given an address or a CA with which they can no longer reach a node.
    required: [detail, next, file]
    properties:
      detail: {type: string, description: Which clients are affected and why.}
      next: {type: string, description: What the operator can do.}
      file: {type: string, description: The node's record of the address and the CA. Deleting it ends the warning.}

  NodeStatus:
    required: [id, version, role, ready, started, address, http, consensus, state, queue]
    properties:
      id: NodeID
      site: {type: string}
      version: {type: string, description: The version of licet that the node runs.}
      cluster: {type: string, description: "The cluster's id. Omitted until the cluster has been created."}
      role: Role
      ready: {type: boolean}
      not_ready: {type: string, description: Why the node is not ready.}
      brief:
        type: boolean
        description: >-
          True if the caller belongs to a hosted customer, and may only see whether the node is serving. The other
          fields are then omitted or zero (rule M7).
      lost_data:
        type: boolean
        description: >-
          True if the node has the id of a current or former member, but no data. It is waiting to be replaced.
      quorum_lost:
        type: boolean
        description: >-
          True if so many voters have lost their data that the others can't elect a leader. The cluster then needs
          `licet cluster recover`.
      leader: {type: string,
        description: "The id of the leader, as this node sees it. Omitted if the node knows of no leader."}
      leader_http: {type: string, description: The URL at which the leader serves the API.}
      started: {type: string, format: date-time, description: When the process started.}
      address: {type: string, description: The address at which other nodes reach this node., example: "127.0.0.1:7101"}
      http: {type: string, description: The URL at which this node serves the API., example: "http://127.0.0.1:7001"}
      public_url:
        type: string
        description: >-
          The cluster's public address (`http.public_url`), such as a load balancer's. Omitted if there is none.
          Connection files contain this address instead of the members' own.
      connection_ca:
        type: string
        pointer: true
        description: >-
          The CA certificates, as PEM, that clients need at `public_url`, or else at `http`. It is empty for the
          system's CAs. Omitted if the caller's own address has a certificate from the same CA.
      stranded:
        type: array
        items: StrandedClients
        pointer: true
        description: Warnings about clients that a new address or certificate has stranded. Omitted if there are none.
      consensus: Consensus
      state: StateSummary
      queue: Queue
      disk: DiskSpace
      history: HistoryReach
      certificate_ends:
        type: string
        format: date-time
        description: >-
          When the certificate that the node presents to other nodes expires, or a certificate in its chain if that is
          earlier.
      http_certificate_ends:
        type: string
        format: date-time
        description: >-
          When the node's HTTPS certificate expires, or a certificate in its chain if that is earlier. Omitted with
          plain HTTP.
      clock: ClockStatus
      time_ahead_ms:
        type: integer
        format: int64
        description: >-
          How far the cluster's time is ahead of this node's clock, in milliseconds. It is negative while the cluster is
          holding back a clock jump (rule D3). Omitted if the time is correct.
      set_back: {type: string, format: date-time,
        description: When a client last detected that the cluster had been restarted from an older copy of its data.}
      alone_seconds: {type: integer, format: uint64, minimum: 10,
        description: "How long the node has been without a leader, in seconds. Omitted if less than 10."}
      riding:
        type: array
        items: RidingSite
        pointer: true
        description: >-
          The isolated sites whose seats are in the partition grace period, as far as this node knows. Omitted if there
          are none.
      erased: {type: integer, format: uint64, minimum: 0,
        description: The log index of the last erasure of personal data that this node has completed on its disk.}
    example:
      id: bordeaux
      site: bordeaux
      version: 0.1.0
      cluster: 01J9ZQ4T3M8Y6V0R5W2K7C1XBN
      role: follower
      ready: true
      leader: lyon
      leader_http: "http://127.0.0.1:7002"
      started: "2026-09-01T08:00:00Z"
      address: "127.0.0.1:7101"
      http: "http://127.0.0.1:7001"
      consensus: {term: 3, last_index: 1742, commit_index: 1742, applied_index: 1742, snapshot_index: 0, last_contact_ms: 12}
      state:
        index: 1742
        term: 3
        digest: 6ad1f2a4a2d0c3c1b8a7de2f0a93b3c06cba4dff7e9de0bb1b0d4b4f5b0c9a11
        clock: "2026-09-01T09:12:44.120Z"
        lease_clock_ms: 1788253964120
        requests: 318
      queue: {waiting: 0, limit: 4096}
      disk: {free_bytes: 51539607552, size_bytes: 107374182400}
      certificate_ends: "2027-09-01T08:00:00Z"

  HistoryReach:
    description: How far back the node's audit trail goes. Omitted while the node is starting.
    required: [reach_days, wanted_days]
    properties:
      since: {type: string, format: date-time, description: The time of the oldest audit entry.}
      reach_days: {type: integer, format: uint64, minimum: 0,
        description: "How many days of history will fit into `audit.total_bytes`, at the rate of the last week."}
      wanted_days: {type: integer, format: uint64, minimum: 1,
        description: "How many days of history should be kept: the `retention_days` setting, or 365 if that isn't set."}
      keeps_renewals: {type: boolean,
        description: "Always omitted, because renewals take up no space in the audit trail."}

  DiskSpace:
    description: The space on the file system that holds the node's data. Omitted if it is unknown.
    required: [free_bytes, size_bytes]
    properties:
      free_bytes: {type: integer, format: uint64, minimum: 0,
        description: "The space that is still available to the node, in bytes."}
      size_bytes: {type: integer, format: uint64, minimum: 0}

  ClockStatus:
    description: >-
      How the node's clock compares with the clocks of the other nodes (rule D3). Omitted until the first comparison.
    required: [believed, limit_ms, age_ms]
    properties:
      believed: {type: boolean,
        description: "False if the node's clock is so far off that the node won't timestamp writes."}
      reason: {type: string, description: "Why the clock isn't trusted."}
      limit_ms: {type: integer, format: int64, minimum: 0,
        description: "The maximum allowed difference between clocks, in milliseconds."}
      age_ms: {type: integer, format: int64, minimum: 0,
        description: "The time since the clocks were last compared, in milliseconds."}
      worst: {type: string,
        description: "The node whose clock differs most from this node's. Omitted if no node responded."}
      worst_ms:
        type: integer
        format: int64
        description: >-
          How far that node's clock is ahead of this node's, in milliseconds. It is negative if that clock is behind.
    example: {believed: true, limit_ms: 5000, age_ms: 400, worst: lyon, worst_ms: -3}
