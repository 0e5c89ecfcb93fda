# What routes have in common. A route names its kinds, and gets all that they and their own kinds list.
# Among them it names the right that it needs, such as MayRead of fsm/roles/roles.go, unless it is open or personal.
# `serve` sets fields of the type route in api/route.go, which explains them.
kinds:
  # All routes.
  any:
    headers: [Licet-Request-Id, Licet-Node]
    problems: [bad_request, internal]
    mediaType: application/json
  # Needs no token.
  open:
    kinds: [any]
    open: true
  # The node answers by itself.
  local:
    kinds: [any]
    problems: [unauthorized, forbidden, not_ready]
  # The node needs the leader.
  cluster:
    kinds: [local]
    parameters: [Timeout]
    problems: [no_leader, overloaded, shutting_down, timeout]
  # Reads the state.
  read:
    kinds: [cluster]
    serve: ["kind: read"]
    parameters: [Consistency, MinIndex]
    headers: [Licet-Index, Licet-Term, Licet-Age-Ms]
    problems: [not_initialised, index_timeout]
  # Proposes a command.
  write:
    kinds: [cluster]
    serve: ["kind: write"]
    parameters: [DryRun, IdempotencyKey]
    headers: [Licet-Index, Licet-Term, Licet-Repeated, Licet-Dry-Run, Licet-Warning, Idempotency-Key]
    problems: [idempotency_mismatch, invalid, clock_skew, not_initialised, superseded, outcome_unknown]
  # Replaces something, and can name the revision that it is based on.
  replace:
    kinds: [write]
    parameters: [IfMatch]
    problems: [changed_meanwhile]
  # Every route that has a body gets this kind.
  body:
    problems: [body_too_large, unsupported_media_type]
  # The first parameter of the path is checked against the caller's scope.
  scoped: {serve: ["scopeParam: FIRST"]}
  personal: {serve: ["personal: true"]}
  held: {serve: ["held: true"]}
  large: {serve: ["large: true"]}
  waits: {serve: ["waits: true"]}
  streams: {serve: ["streams: true"]}
  whileDraining: {serve: ["whileDraining: true"]}

parameters:
  Consistency:
    name: consistency
    in: query
    description: >-
      How up to date the data must be. A `linearizable` read sees every write that completed before the read began. A
      `stale` read returns this node's local data, reports its age in `Licet-Age-Ms`, and works without a leader.
    schema: Consistency
  MinIndex:
    name: min_index
    in: query
    description: >-
      Makes the node wait until it has applied this log index. To read your own write, pass the `Licet-Index` from its
      response.
    schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}
    example: 1742
  DryRun:
    name: dry_run
    in: query
    description: >-
      Shows what would happen without changing anything (rule K7). The response contains no license key, handle or
      token.
    schema: {type: boolean, default: false}
  IdempotencyKey:
    name: Idempotency-Key
    in: header
    description: >-
      The request id, which makes the write safe to retry: a retry with the same id returns the first outcome (rule E1).
      The id may be in double quotes, as in a structured field (RFC 9651). If you omit the header, the node generates an
      id.
    schema: {type: string, minLength: 1, maxLength: 200, pattern: '^([A-Za-z0-9._:-]{1,64}|"[A-Za-z0-9._:-]{1,64}"(;.*)?)$'}
    example: 01J9ZQ4T3M8Y6V0R5W2K7C1XBN
  IfMatch:
    name: If-Match
    in: header
    description: >-
      Applies the change only if the object still has this revision, which you get from `ETag` or `revision` in an
      earlier read (rule E4, RFC 9110). Send exactly one tag. Use `"1"` to require that a group, quota or webhook does
      not exist yet. `*` accepts any revision, which is the same as omitting the header.
    schema: {type: string, maxLength: 18, pattern: '^(\*|"[1-9][0-9]{0,15}")$'}
    example: '"1742"'
  Timeout:
    name: Licet-Timeout-Ms
    in: header
    description: >-
      How long you are willing to wait for the response, in milliseconds. It can only shorten the node's own timeout.
    schema: {type: integer, minimum: 1, maximum: 3600000}
    example: 2500

headers:
  ETag:
    description: >-
      The object's revision in double quotes, for use in `If-Match` (rule E4). Usage and activity don't change it.
    schema: {type: string, pattern: '^"[1-9][0-9]{0,15}"$'}
  Licet-Request-Id:
    description: The id of this HTTP request in the node's log.
    required: true
    schema: {type: string, pattern: "^[0-9A-HJKMNP-TV-Z]{26}$"}
  Licet-Node:
    description: The id of the node that sent the response.
    required: true
    schema: {type: string, minLength: 1}
  Licet-Index:
    description: The Raft index of the state that was read, or of the log entry that recorded the write.
    required: true
    schema: {type: integer, format: uint64, minimum: 0}
  Licet-Term:
    description: The Raft term of the state that was read.
    required: true
    schema: {type: integer, format: uint64, minimum: 0}
  Licet-Age-Ms:
    description: The maximum age of the data, in milliseconds. Only set for stale reads.
    schema: {type: integer, format: int64, minimum: 0}
  Licet-Repeated:
    description: Set if the response is the recorded outcome of an earlier request with the same request id.
    schema: {type: boolean}
  Licet-Dry-Run:
    description: Set if the request was a dry run, so nothing was changed.
    schema: {type: boolean}
  Licet-Warning:
    description: A sentence for the user, if the write has changed an object that was last set from files (rule G4).
    schema: {type: string}
  Idempotency-Key:
    description: The request id of the write.
    required: true
    schema: RequestID

schemas:
  Revision:
    description: >-
      A checksum of the object's editable fields, for use in `If-Match` (rule E4). Compare revisions only for equality.
    type: integer
    format: uint64
    minimum: 1
    x-go-type: uint64
    x-go-type-skip-optional-pointer: true

  RequestID:
    description: A request id.
    type: string
    minLength: 1
    maxLength: 64
    pattern: "^[A-Za-z0-9._:-]+$"
    x-go-type: string

  Consistency:
    description: How up to date the result of a read must be.
    type: string
    enum: [linearizable, stale]
    default: linearizable
