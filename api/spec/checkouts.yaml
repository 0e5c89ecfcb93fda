routes:
  - route: POST /v1/checkouts
    operationId: checkout
    kinds: [write, MayHaveSeats]
    summary: Checks out seats, or queues the request if none are free.
    description: >-
      The response contains a secret `handle`, which you need to renew or check in the lease, or to keep alive or claim
      the ticket. A retry with the same `Idempotency-Key` returns the same handle. A borrowed seat also comes with a
      signed `token` (rules K1 to K6). If you set `queue`, each request that has to wait gets its own ticket (rules Q1,
      Q5). If you omit `pool`, licet chooses a pool and names it in the response (rule K8).
    parameters: [DryRun, IdempotencyKey, Prove, ProofVersion, Seen, RideOut, Resume]
    body: {schema: Checkout}
    responses:
      200:
        description: The lease or ticket that a dry run would create, without `handle` and `token`.
        schema: CheckoutDone
      201: {description: The new lease., schema: CheckoutDone, headers: [Licet-Proof, Location]}
      202: {description: "A ticket, because no seats are free and you set `queue`.", schema: CheckoutDone, headers: [Licet-Proof, Location]}
    problems: [head_start_too_long, lease_not_replaced, user_barred, person_blocked, borrow_barred, limit_reached, limit_too_small, no_pool, pool_not_found, product_ambiguous, product_counted, product_not_in_pool, borrow_beyond_terms, borrow_forbidden,
      borrow_needs_lock, borrow_not_movable, customer_suspended, customer_removed,
      borrow_low_water, borrow_not_allowed, borrow_too_long, cap_reached, customer_limit_reached,
      client_limit_reached, contract_ended, contract_not_started, count_above_limit, pool_ended, pool_full, pool_inactive, pool_stale, product_not_granted,
      project_busy, project_not_allowed, project_open_as_mono, project_open_as_team, project_required, quantity_reached, queue_ahead, queue_full,
      release_not_covered, seat_in_use, seat_not_found, seat_out_of_service, seats_reserved, token_is_one, ttl_out_of_bounds, user_queue_full]

  - route: POST /v1/checkouts/explain
    operationId: explainCheckout
    kinds: [read, MayReadSeats]
    summary: Explains whether a checkout would be granted, condition by condition.
    description: >-
      This request changes nothing (rule K7). A real checkout would be denied because of the first condition that fails.
      If you omit `pool`, the response has the result for each pool that licet would try.
    parameters:
      - name: address
        in: query
        description: The IP address to check network rules against. Defaults to the caller's address (rule W1).
        schema: {type: string, minLength: 2, maxLength: 45}
      - name: users_token
        in: query
        description: >-
          Checks the request against the client token of the user's last checkout on that host, instead of your own
          token. If the audit trail has no such checkout, the response has `denying_tokens`. It has no effect unless you
          may look up other people.
        schema: {type: boolean, default: false}
      - name: ticket
        in: query
        description: The user's ticket to explain in `waits_for`. By default, licet looks for one from the same host.
        schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    body: {schema: Checkout}
    responses:
      200: {description: "The conditions, in the order in which they are checked.", schema: Explanation}
    problems: [no_pool, product_ambiguous]

  - route: POST /v1/bulk
    operationId: bulk
    kinds: [write, MayHaveSeats]
    summary: Runs up to 1,000 checkouts, renewals and check-ins in one request.
    description: >-
      The items run in order, and each one succeeds or fails independently. If an item fails, its result says why. The
      whole request is a single write, so a retry returns the same results.
    body: {schema: Bulk}
    responses:
      200: {description: "A result for each item, in the same order.", schema: BulkDone}

parameters:
  Resume:
    name: Licet-Resume
    in: header
    description: >-
      The id and the handle of a lease whose program has stopped, separated by a full stop. If the lease's home node is
      isolated and you send `Licet-Ride-Out`, the node extends that lease and returns it with `riding` set, at index 0
      (rule S7). Use the `handle` of the response from then on: the earlier one can no longer renew, check in or replace
      the lease. A node that has a quorum ignores the header. Never name a lease that another program is using, or whose
      check-in or replacement may have been applied.
    schema: {type: string, minLength: 3, maxLength: 145, pattern: "^[1-9][0-9]{0,15}[.][A-Za-z0-9_-]{1,128}$"}
    example: 42.bm90LXNlY3JldC1qdXN0LWFuLWV4
  Lapsed:
    name: Licet-Lapsed
    in: header
    description: >-
      Set to `true` if the lease time has run out by your own clock. An isolated node that has restarted then extends
      the lease only if it is sure that nobody else has the seat (rule S7).
    schema: {type: boolean, default: false}
  Prove:
    name: Licet-Prove
    in: header
    description: >-
      Set to `true` to get a signed proof in the `Licet-Proof` header. If the pool has a contract that is signed for
      this cluster, a checkout then gets its seats from such a contract.
    schema: {type: boolean, default: false}
  ProofVersion:
    name: Licet-Proof-Version
    in: header
    description: >-
      The newest proof format that the client understands. With `2`, a proof also contains the key rotation records that
      lead to a newer vendor key, and a borrowed seat comes with its signed grant and `signed_validity`. With `3`, an
      offline permit has the format `licet-permit-v2`, and its proof may be for a later contract of the instance.
    schema: {type: integer, format: uint32, minimum: 1, maximum: 4294967295, default: 1}
  Seen:
    name: Licet-Seen
    in: header
    description: >-
      The highest `Licet-Index` that your earlier writes returned. If the cluster hasn't reached that index, it must
      have been restarted from an older copy of its data, and it records that fact.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    example: 1742

headers:
  Licet-Proof:
    description: >-
      A chain of signed documents that links this response to the vendor's key (rule C6). It is set if you sent
      `Licet-Prove` and the vendor signed the contract for this cluster.
    schema: {type: string, minLength: 1}

schemas:
  CheckoutPart:
    description: One kind of resource in a checkout.
    properties:
      count: {type: integer, format: uint64, minimum: 1, maximum: 32, description: The default is 1.}
      seat: {like: Checkout}
      where: {like: Checkout}

  Checkout:
    description: A request for seats (rule K1).
    required: [product, user, client]
    properties:
      pool:
        type: string
        minLength: 1
        maxLength: 64
        pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$"
        description: >-
          The pool to check out from. If you omit it, licet chooses among the pools that the token and the user may use
          (rule K8).
      product: Name
      vendor:
        type: string
        minLength: 1
        maxLength: 64
        pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$"
        description: >-
          The vendor of the product. You need it only if you omit `pool` and several vendors have a product with this
          name.
      vendor_keys:
        type: array
        maxItems: 64
        description: >-
          The ids of the vendor keys that the program trusts. licet then considers only the pools of those vendors. If
          these keys can verify the proofs of some contracts, licet uses only those contracts.
        items: KeyID
        x-go-type: "[]string"
      user: User
      client: ClientName
      count: {type: integer, format: uint64, minimum: 1, maximum: 1000000000,
        description: The number of seats. The request gets all of them or none (rule K5). Defaults to 1.}
      ttl:
        type: integer
        format: uint32
        minimum: 1
        maximum: 2592000
        description: >-
          The lease time in seconds. The lease expires unless you renew it within this time. Defaults to the pool's
          `ttl_default`.
      project:
        type: string
        minLength: 1
        maxLength: 254
        description: >-
          The project to connect to, for products that are licensed with `mono` or `team` project tokens (rule T1).
      groups:
        type: array
        maxItems: 64
        description: >-
          The groups that the user belongs to. They are ignored unless the pool has `trust_caller_groups` (rule W2).
        items: NameOfGroup
        x-go-type: "[]string"
      cost_centre:
        type: string
        minLength: 1
        maxLength: 64
        description: >-
          The cost centre that pays for the seats, for reports.
      seat:
        type: string
        minLength: 1
        maxLength: 64
        pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$"
        description: >-
          The name or number of one specific resource to check out from a resource pool (rule V6).
      where:
        type: object
        maxProperties: 16
        additionalProperties: {type: string, minLength: 1, maxLength: 500}
        description: >-
          The values that the resources from a resource pool must have, such as `{"bus": "can"}` (rule V9). Commas
          separate the items of a value, and a resource must have all that are listed here. If the key ends with `!`, it
          must have none of them, and with `~` at least one, as in `{"flaky!": "yes", "mcu~": "stm32,nrf52"}`.
      parts:
        type: array
        minItems: 2
        maxItems: 32
        items: CheckoutPart
        x-go-type: "[]CheckoutPart"
        description: >-
          In place of `seat` and `where`, asks for different resources of the pool, all or none (rule V13). The parts
          can have up to 32 resources together, which is then the `count`.
      job:
        type: string
        minLength: 1
        maxLength: 254
        description: >-
          A label for the job that appears in lists, such as the URL of its CI page.
      borrow_days:
        type: integer
        format: uint32
        minimum: 1
        maximum: 3650
        description: >-
          Borrows the seats for offline use for this many days (rule K4). Use 3650 to borrow for as long as the pool and
          the contract allow.
      replaces: Replaced
      fingerprint:
        type: string
        minLength: 64
        maxLength: 64
        pattern: "^[0-9a-f]{64}$"
        description: >-
          A hash that identifies this machine. The borrowed seat is locked to the machine, and replaces a seat that the
          user has already borrowed on it (rules K11, K12).
      portable:
        type: boolean
        default: false
        description: >-
          Set to true if the borrowed seat is for a different machine than the one in `fingerprint`. The seat is then
          locked only if the contract requires a lock.
      move:
        type: boolean
        default: false
        description: >-
          Moves the user's oldest borrowed seat from another machine to this one, which counts as an early return
          (rule K13). Requires `fingerprint`.
      move_from:
        type: string
        minLength: 1
        maxLength: 254
        description: >-
          The host name of the machine that gives up its seat. Implies `move`.
      queue: {type: boolean, default: false,
        description: "Queues the request if no seats are free, instead of denying it (rule Q1)."}
      head_start:
        type: integer
        format: uint32
        minimum: 1
        maximum: 2592000
        description: >-
          The request's priority, in seconds. The request is queued as if it had arrived this much earlier. The
          `max_head_start` of the pool or the token must allow it (rule Q8).
      released:
        type: string
        format: date-time
        description: >-
          The release date of the program. licet checks it if the contract covers only releases up to a certain date
          (rule C7).
        minLength: 20
        maxLength: 35
    example: {pool: design, product: cad, user: ann@acme.example, client: ws-17}

  Replaced:
    description: >-
      An existing lease that the new lease replaces, taking over its seats without queueing (rule K9). It must be for
      the same user, machine and product. If the checkout is denied or queued, the existing lease continues.
    required: [lease, handle]
    properties:
      lease: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      handle: Handle
      seat_numbers: {type: array, maxItems: 1000, items: {type: integer, format: uint32, minimum: 1, maximum: 10000},
        pointer: true,
        description: "The shared resources that the lease had. If it has ended, the new lease gets those that are free."}
    example: {lease: 42, handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}

  User:
    description: >-
      The user who gets the seats. Differences in case and similar variations of the name don't matter (rule N1). Use an
      e-mail address if the pool's restrictions or reservations list domains or addresses.
    type: string
    minLength: 1
    maxLength: 254
    x-go-type: string

  ClientName:
    description: The host or device on which the seats are used.
    type: string
    minLength: 1
    maxLength: 254
    x-go-type: string

  Handle:
    description: The secret that was returned with a lease or ticket, and proves that you hold it (rule K6).
    type: string
    minLength: 1
    maxLength: 128
    x-go-type: string

  CheckoutDone:
    description: "The result of a checkout: a lease if the seats were granted, or a ticket if the request was queued."
    properties:
      lease: Lease
      ticket: Ticket
      asked:
        type: string
        description: >-
          The hash of the request as the node received it. Only set if you sent `Licet-Prove` (rule C6). docs/internals/formats.md
          describes how it is computed.
    example: {lease: {id: 42, pool: design, product: cad, user: ann@acme.example, client: ws-17, count: 1, ttl: 300, since: "2026-09-01T08:00:00Z", ends: "2026-09-01T08:05:00Z", borrow: false, lingering: false, renewals: 0, handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}}

  Explanation:
    description: Whether a checkout would be granted, and the result of each condition.
    required: [granted, conditions]
    properties:
      granted: {type: boolean, description: True if the checkout would be granted now.}
      conditions: {type: array, items: Condition}
      pool:
        type: string
        description: >-
          If the request names no pool, the pool that would grant it, or whose denial it would get. `conditions` refers
          to this pool.
      pools: {type: array, items: PoolAnswer,
        description: "If the request names no pool, the result for each pool, in the order in which licet tries them."}
      balance: UseBalance
      ticket: Ticket
      waits_for:
        type: array
        items: Condition
        description: >-
          If the user already has a `ticket` for the product on that host, the conditions that keep it waiting. The
          other fields are about a further request, which would queue behind it.
      denying_tokens:
        type: array
        items: {type: string}
        description: >-
          With `users_token`, if the user's token is unknown: the names of the client tokens with which they would be
          denied.
    example:
      granted: false
      conditions: [{name: pool, outcome: holds}, {name: active, outcome: fails, code: pool_inactive, detail: "Pool design is not active.", facts: {pool: design}}, {name: seats, outcome: not_checked}]

  PoolAnswer:
    description: The result of a checkout in one pool.
    required: [pool, granted, conditions]
    properties:
      pool: Name
      granted: {type: boolean, description: True if this pool would grant the request.}
      conditions: {type: array, items: Condition}

  ConditionOutcome:
    description: >-
      The result of a condition. `holds`: it is met. `fails`: it is not met. `not_checked`: it was skipped because an
      earlier condition failed.
    type: string
    enum: [holds, fails, not_checked]

  Condition:
    description: One condition that a checkout must meet.
    required: [name, outcome]
    properties:
      name: {type: string}
      outcome: ConditionOutcome
      code: {type: string, pattern: "^[a-z][a-z_]*$", x-go-type: Code,
        description: "If the condition fails, the error code of the denial."}
      detail: {type: string, description: Why the condition fails.}
      next: {type: string, description: What you can do about it.}
      facts: {type: object, additionalProperties: {oneOf: [{type: integer, format: int64}, {type: string}]}, x-go-type: "map[string]Fact"}

  BulkItem:
    description: One operation of a bulk request. Set exactly one of the fields.
    minProperties: 1
    maxProperties: 1
    properties:
      checkout: Checkout
      renew: LeaseRenewal
      check_in: LeaseReturn

  Bulk:
    required: [items]
    properties:
      items: {type: array, minItems: 1, maxItems: 1000, items: BulkItem}
    example: {items: [{check_in: {lease: 41, handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}}, {checkout: {pool: design, product: cad, user: ann@acme.example, client: ws-17}}]}

  BulkResult:
    description: The result of one operation of a bulk request. Exactly one of the fields is set.
    minProperties: 1
    maxProperties: 1
    properties:
      lease: Lease
      ticket: Ticket
      renewed: Renewed
      returned: LeaseEnded
      problem: Problem

  BulkDone:
    required: [results]
    properties:
      results: {type: array, items: BulkResult}
    example: {results: [{returned: {lease: 41, already: false}}, {lease: {id: 42, pool: design, product: cad, user: ann@acme.example, client: ws-17, count: 1, ttl: 300, since: "2026-09-01T08:00:00Z", ends: "2026-09-01T08:05:00Z", borrow: false, lingering: false, renewals: 0, handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}}]}
