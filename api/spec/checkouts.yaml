routes:
  - route: POST /v1/checkouts
    operationId: checkout
    kinds: [write, MayHaveSeats]
    summary: Takes seats, or queues for them (rules K1 to K6, Q1).
    description: >-
      The answer has a secret `handle`. You need it to renew or return the lease, and to keep or claim the ticket. A repeat with the same
      `Idempotency-Key` gets the same handle. A borrow also has a signed `token`. With `queue`, each request that must wait gets a ticket of its
      own (rule Q5). Without `pool`, licet chooses one, and the answer names it (rule K8).
    parameters: [DryRun, IdempotencyKey, Prove, ProofVersion, Seen, RideOut]
    body: {schema: Checkout}
    responses:
      200: {description: "What a dry run would grant or queue, without `handle` and `token`.", schema: CheckoutDone}
      201: {description: The lease., schema: CheckoutDone, headers: [Licet-Proof, Location]}
      202: {description: "A ticket, because no seats are free and you set `queue`.", schema: CheckoutDone, headers: [Licet-Proof, Location]}
    problems: [head_start_too_long, lease_not_replaced, user_barred, borrow_barred, limit_reached, limit_too_small, no_pool, pool_not_found, product_ambiguous, product_not_in_pool, borrow_beyond_terms, borrow_forbidden,
      borrow_needs_lock, borrow_not_movable,
      borrow_low_water, borrow_not_allowed, borrow_too_long, cap_reached, customer_limit_reached,
      client_limit_reached, contract_ended, contract_not_started, count_above_limit, pool_ended, pool_full, pool_inactive, pool_stale, product_not_granted,
      project_busy, project_not_allowed, project_open_as_mono, project_open_as_team, project_required, quantity_reached, queue_ahead, queue_full,
      release_not_covered, seat_in_use, seat_not_found, seat_out_of_service, seats_reserved, token_is_one, ttl_out_of_bounds, unsupported, user_queue_full]

  - route: POST /v1/checkouts/explain
    operationId: explainCheckout
    kinds: [read, MayReadSeats]
    summary: Checks all conditions of a checkout and shows the result of each (rule K7).
    description: It changes nothing. A checkout would be denied for the first condition that fails. Without `pool`, it shows the answer of each pool.
    parameters:
      - {name: address, in: query, description: "The IP address to suppose instead of the caller's (rule W1).", schema: {type: string, minLength: 2, maxLength: 45}}
    body: {schema: Checkout}
    responses:
      200: {description: "The conditions, in the order in which they are checked.", schema: Explanation}
    problems: [no_pool, product_ambiguous, unsupported]

  - route: POST /v1/bulk
    operationId: bulk
    kinds: [write, MayHaveSeats]
    summary: Handles up to 1,000 checkouts, renewals and check-ins, one after the other and independently.
    description: They are one write, so a repeat returns the same results. If an item is refused, its result says why.
    body: {schema: Bulk}
    responses:
      200: {description: "A result for each item, in the same order.", schema: BulkDone}
    problems: [unsupported]

parameters:
  Prove:
    name: Licet-Prove
    in: header
    description: "`true` asks for `Licet-Proof`. A checkout then gets seats that can be proven, if its pool has a contract that is signed for this cluster."
    schema: {type: boolean, default: false}
  ProofVersion:
    name: Licet-Proof-Version
    in: header
    description: With `2`, a proof also has the statements that lead to an added vendor key, and a borrow has its grant and `signed_validity`.
    schema: {type: integer, format: uint32, minimum: 1, maximum: 4294967295, default: 1}
  Seen:
    name: Licet-Seen
    in: header
    description: >-
      The highest `Licet-Index` of your earlier writes. If the cluster has not come that far, it went on from an older copy of its data, and
      writes that down.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    example: 1742

headers:
  Licet-Proof:
    description: >-
      Signed documents that lead from the vendor to this answer (rule C6). Present if you set `Licet-Prove`, and the vendor signed the
      contract for this cluster.
    schema: {type: string, minLength: 1}

schemas:
  Checkout:
    description: A request for seats (rule K1).
    required: [product, user, client]
    properties:
      pool: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "Absent: licet chooses among the pools that the token and the user may use (rule K8). During an upgrade that is refused as `unsupported` until the cluster has adopted this version's rules."}
      product: Name
      vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "Whose product is meant, if the request names no pool and several vendors have one of this name."}
      vendor_keys: {type: array, maxItems: 64, description: "The ids of the vendor keys that the program trusts. licet chooses only among the pools of their vendors, and among the contracts whose seats they can prove, if there are any.", items: KeyID, x-go-type: "[]string"}
      user: User
      client: ClientName
      count: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: "How many seats, all or none (rule K5); default 1."}
      ttl: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: "In seconds; the pool's default if it is absent."}
      project: {type: string, minLength: 1, maxLength: 254, description: "The project, for products with mono or team tokens (rule T1)."}
      groups: {type: array, maxItems: 64, description: "The groups that the user is in. Only a pool with `trust_caller_groups` believes it (rule W2).", items: Name, x-go-type: "[]string"}
      cost_centre: {type: string, minLength: 1, maxLength: 64, description: "Who pays for the seats, for reports. During an upgrade it is refused as `unsupported` until the cluster has adopted this version's rules."}
      seat: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The name or number of the one own seat that will do (rule V6). During an upgrade it is refused like `cost_centre`."}
      job: {type: string, minLength: 1, maxLength: 254, description: "What lists call the job, such as the address of its page. During an upgrade it is refused like `cost_centre`."}
      borrow_days: {type: integer, format: uint32, minimum: 1, maximum: 3650, description: "Borrows the seats for this many days (rule K4). 3650 asks for as many as the pool and the contract allow."}
      replaces: Replaced
      fingerprint: {type: string, minLength: 64, maxLength: 64, pattern: "^[0-9a-f]{64}$", description: "A hash that identifies this machine. The borrow is locked to it, and replaces the borrow that the user already has here (rules K11, K12). During an upgrade it is refused like `cost_centre`."}
      portable: {type: boolean, default: false, description: "The borrow is for another machine than that of `fingerprint`. It is locked only if the contract demands that."}
      move: {type: boolean, default: false, description: "Takes the place of the user's oldest borrow on another machine, which counts as an early return (rule K13). It needs `fingerprint`."}
      queue: {type: boolean, default: false, description: Waits in the queue if no seats are free (rule Q1).}
      head_start: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: "A priority: the request stands in the queue as if it had come this many seconds earlier. The pool or the token must allow it (rule Q8)."}
      released: {type: string, format: date-time, description: "When the program that asks was released, for contracts that cover releases up to a day (rule C7).", minLength: 20, maxLength: 35}
    example: {pool: design, product: cad, user: ann@acme.example, client: ws-17}

  Replaced:
    description: >-
      A lease whose place the new one takes, ahead of the queue (rule K9). It must be for the same user, machine and product. If the checkout
      is refused, or has to wait, that lease stays.
    required: [lease, handle]
    properties:
      lease: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      handle: Handle
    example: {lease: 42, handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}

  User:
    description: The user of the seats, in any spelling (rule N1); an e-mail address if restrictions or reservations name domains or addresses.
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
    description: The secret that came with a lease or ticket (rule K6).
    type: string
    minLength: 1
    maxLength: 128
    x-go-type: string

  CheckoutDone:
    description: Either a lease or a ticket.
    properties:
      lease: Lease
      ticket: Ticket
      asked: {type: string, description: "The hash of the request as the node received it, if you set `Licet-Prove` (rule C6). docs/formats.md has its form."}
    example: {lease: {id: 42, pool: design, product: cad, user: ann@acme.example, client: ws-17, count: 1, ttl: 300, since: "2026-09-01T08:00:00Z", ends: "2026-09-01T08:05:00Z", borrow: false, lingering: false, renewals: 0, handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}}

  Explanation:
    required: [granted, conditions]
    properties:
      granted: {type: boolean, description: The checkout would be granted now.}
      conditions: {type: array, items: Condition}
      pool: {type: string, description: "If the request names no pool: the one that would serve it, or whose refusal it would get. `conditions` are this pool's."}
      pools: {type: array, items: PoolAnswer, description: "If the request names no pool: the answer of each, in the order in which licet tries them."}
    example:
      granted: false
      conditions: [{name: pool, outcome: holds}, {name: active, outcome: fails, code: pool_inactive, detail: "Pool design is not active.", facts: {pool: design}}, {name: seats, outcome: not_checked}]

  PoolAnswer:
    required: [pool, granted, conditions]
    properties:
      pool: Name
      granted: {type: boolean, description: This pool has the seats for the request.}
      conditions: {type: array, items: Condition}

  ConditionOutcome:
    description: "`not_checked`: the condition has no meaning because an earlier one failed."
    type: string
    enum: [holds, fails, not_checked]

  Condition:
    required: [name, outcome]
    properties:
      name: {type: string}
      outcome: ConditionOutcome
      code: {type: string, description: The code of the denial., pattern: "^[a-z][a-z_]*$", x-go-type: Code}
      detail: {type: string}
      next: {type: string}
      facts: {type: object, additionalProperties: {oneOf: [{type: integer, format: int64}, {type: string}]}, x-go-type: "map[string]Fact"}

  BulkItem:
    description: Exactly one of the three.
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
    description: The result of an item; exactly one of these.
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
