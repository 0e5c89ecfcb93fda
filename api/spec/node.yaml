routes:
  - route: GET /healthz
    operationId: getHealth
    kinds: [open, whileDraining]
    summary: Checks whether the process answers.
    description: It checks nothing else. Use it to decide whether to restart the process.
    responses:
      200: {description: The process answers., schema: Health}

  - route: GET /readyz
    operationId: getReadiness
    kinds: [open]
    summary: Checks whether this node can serve now.
    description: Use it to decide whether to send this node requests.
    responses:
      200: {description: The node can serve., schema: Health}
    problems: [clock_skew, no_leader, not_initialised, not_ready, overloaded, shutting_down]

  - route: GET /v1/openapi.yaml
    operationId: getDocument
    kinds: [open, whileDraining]
    summary: Returns this document.
    responses:
      200: {description: This document., mediaType: application/yaml, schema: {type: string}}

  - route: GET /v1/login
    operationId: getLoginProvider
    kinds: [open]
    summary: Names the OpenID Connect provider at which a command line can sign in.
    responses:
      200: {description: "The provider, or an empty object if the node has none.", schema: LoginProvider}
    client: |
      // LoginProvider names the OpenID Connect provider whose tokens the node accepts. It needs no token.
      LoginProvider()

  - route: GET /metrics
    operationId: getMetrics
    kinds: [local, MayMeasure, whileDraining]
    summary: Returns this node's metrics for Prometheus.
    description: >-
      The format is Prometheus text, version 0.0.4; docs/metrics.md lists the names. The node answers from its own data. You need the role operator
      or auditor, or the token in `auth.metrics_token_file`, which opens nothing else.
    responses:
      200: {description: All metrics., mediaType: text/plain, schema: {type: string}}
    problems: [overloaded]

  - route: GET /debug/pprof/{profile}
    operationId: getProfile
    kinds: [local, MayAdminister, waits]
    summary: Takes a profile of this node's process for pprof.
    description: >-
      The node's configuration must have `http.profiling`. A node takes one profile at a time, only of itself. A CPU profile counts as a waiting
      request, and ends early when the request's time is up or the node is about to stop.
    parameters:
      - name: profile
        in: path
        required: true
        description: "`profile` records CPU time; the others show the present moment."
        schema: {type: string, enum: [profile, allocs, goroutine, heap]}
      - name: seconds
        in: query
        description: How long `profile` takes; not for the others.
        schema: {type: integer, format: uint32, minimum: 1, maximum: 60, default: 30}
      - Timeout
    responses:
      200: {description: "The profile in pprof's format, packed with gzip.", mediaType: application/octet-stream, schema: {type: string, format: binary}}
    problems: [profiling_off, overloaded, shutting_down, timeout]

  - route: GET /v1/status
    operationId: getStatus
    kinds: [local, MaySelf, whileDraining]
    summary: Returns this node's status.
    description: The node answers quickly and by itself, even when it is cut off.
    responses:
      200: {description: The node., schema: NodeStatus}

schemas:
  LoginProvider:
    properties:
      issuer: {type: string, description: The provider's issuer URL.}
      client_id: {type: string, description: The public client to sign in with. Its ID tokens are bearer tokens for this API.}
    example: {issuer: "https://id.acme.example/realms/acme", client_id: licet}

  Health:
    required: [status]
    properties:
      status: {type: string, enum: [ok]}
      home: {type: boolean, description: "From `/healthz`: the caller is in a network of this node's site, and should renew here (rule S6)."}
    example: {status: ok}

  Consensus:
    description: The progress of a node's Raft log.
    required: [term, last_index, commit_index, applied_index, snapshot_index]
    properties:
      term: {type: integer, format: uint64, minimum: 0}
      last_index: {type: integer, format: uint64, minimum: 0, description: The last entry in the node's log.}
      commit_index: {type: integer, format: uint64, minimum: 0}
      applied_index: {type: integer, format: uint64, minimum: 0, description: The last entry that the state machine applied.}
      snapshot_index: {type: integer, format: uint64, minimum: 0}
      last_contact_ms: {type: integer, format: int64, minimum: 0, pointer: true, description: How long ago a follower heard from the leader.}

  StateSummary:
    description: A node's replicated state.
    required: [index, term, digest, clock, lease_clock_ms, requests]
    properties:
      index: {type: integer, format: uint64, minimum: 0, description: The last entry that the digest includes.}
      term: {type: integer, format: uint64, minimum: 0}
      digest: {type: string, pattern: "^[0-9a-f]{64}$", description: Replicas at the same index have the same digest.}
      clock: {type: string, format: date-time, description: The state's wall clock (rule D2).}
      lease_clock_ms: {type: integer, format: int64, description: The state's lease clock (rule D2).}
      requests: {type: integer, format: uint64, minimum: 0, description: How many outcomes of requests are remembered (rule E1).}

  Queue:
    description: The writes that wait for the leader's next entry.
    required: [waiting, limit]
    properties:
      waiting: {type: integer, minimum: 0}
      limit: {type: integer, minimum: 0}

  Role:
    description: What a node is in its cluster.
    type: string
    enum: [leader, follower, candidate, nonvoter, starting, stopping]

  NodeStatus:
    required: [id, version, role, ready, started, address, http, consensus, state, queue]
    properties:
      id: NodeID
      site: {type: string}
      version: {type: string, description: The version of the program.}
      cluster: {type: string, description: The cluster's id; absent until it is formed.}
      role: Role
      ready: {type: boolean}
      not_ready: {type: string, description: Why the node is not ready.}
      brief: {type: boolean, description: "The caller is a customer's, and learns only whether the node serves. Other fields are absent or zero (rule M7)."}
      lost_data: {type: boolean, description: "The node has no data, but the name of a present or former member. It waits to be replaced."}
      leader: {type: string, description: The id of the leader as this node sees it; absent if it sees none.}
      leader_http: {type: string, description: Where the leader serves this interface.}
      started: {type: string, format: date-time, description: When the process started.}
      address: {type: string, description: Where other nodes reach this one., example: "127.0.0.1:7101"}
      http: {type: string, description: Where this node serves this interface., example: "http://127.0.0.1:7001"}
      consensus: Consensus
      state: StateSummary
      queue: Queue
      disk: DiskSpace
      history: HistoryReach
      certificate_ends: {type: string, format: date-time, description: "When its certificate for other nodes expires, or one in its chain."}
      http_certificate_ends: {type: string, format: date-time, description: The same for the certificate of this interface; absent with plain HTTP.}
      clock: ClockStatus
      time_ahead_ms: {type: integer, format: int64, description: "How far the cluster's time is ahead of this node's clock; negative while the cluster holds back a jump (rule D3), and absent if the time is right."}
      set_back: {type: string, format: date-time, description: When a client noticed last that the cluster had gone on from an older copy of its data.}
      alone_seconds: {type: integer, format: uint64, minimum: 10, description: "For how long the node has known no leader; absent below 10 seconds."}
      riding: {type: array, items: RidingSite, pointer: true, description: "The sites whose seats ride out a cut, as far as this node knows; absent if there are none."}
      erased: {type: integer, format: uint64, minimum: 0, description: "The index of the last erasure that is done on this node's disk."}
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
    description: How far back the node's audit trail goes; absent while the node starts.
    required: [reach_days, wanted_days]
    properties:
      since: {type: string, format: date-time, description: The time of its oldest row.}
      reach_days: {type: integer, format: uint64, minimum: 0, description: "How far back it will go once `audit.total_bytes` is used up, at the rate of the last week."}
      wanted_days: {type: integer, format: uint64, minimum: 1, description: "`retention_days`, or 365 if that is not set."}
      keeps_renewals: {type: boolean, description: "The cluster has not adopted this version's rules yet, so renewals still take room."}

  DiskSpace:
    description: Space on the file system with the node's data; absent if it is not known.
    required: [free_bytes, size_bytes]
    properties:
      free_bytes: {type: integer, format: uint64, minimum: 0, description: Space that the node can still use.}
      size_bytes: {type: integer, format: uint64, minimum: 0}

  ClockStatus:
    description: How the node's clock compares with the others' (rule D3). Absent until the first comparison.
    required: [believed, limit_ms, age_ms]
    properties:
      believed: {type: boolean, description: False if the node sets no times for writes because its clock is off.}
      reason: {type: string, description: Why the clock is not believed.}
      limit_ms: {type: integer, format: int64, minimum: 0, description: How far apart clocks may be.}
      age_ms: {type: integer, format: int64, minimum: 0, description: How long ago the clocks were compared.}
      worst: {type: string, description: The node whose clock differs most; absent if none answered.}
      worst_ms: {type: integer, format: int64, description: How far that clock is ahead of this node's; negative if it is behind.}
    example: {believed: true, limit_ms: 5000, age_ms: 400, worst: lyon, worst_ms: -3}
