routes:
  - route: GET /v1/me/seats
    operationId: getMySeats
    kinds: [read, personal]
    summary: Lists your own leases and tickets.
    description: >-
      The routes under `/v1/me` act for one person. They accept any OpenID Connect token, even one without a role. They
      also accept a client token that is limited to one user, and then cover only that token's pools.
    responses:
      200: {description: Your leases and tickets., schema: MySeats}
    client: |
      // MySeats lists the caller's own leases and tickets. It needs an OpenID Connect token, or a client
      // token for one user.
      MySeats()

  - route: GET /v1/me/pools
    operationId: listMyPools
    kinds: [read, personal]
    summary: Lists the pools that you may use, and whether a seat is free for you.
    description: The node doesn't know your host, so it leaves out a pool that only your host's name gives you access to.
    parameters: [AfterPool, Limit]
    responses:
      200: {description: A page of pools., schema: MyPoolList}
    client: |
      // MyPools lists one page of the pools that the caller may use, and whether each has a free seat.
      // The page starts after the given name. A pageSize of 0 means the node's default.
      MyPools(after string, pageSize int)?after=after&limit=pageSize

  - route: DELETE /v1/me/leases/{lease}
    operationId: returnMyLease
    kinds: [write, personal]
    summary: Checks in one of your own leases without its handle.
    description: This doesn't work for a borrowed seat, which you return with its token.
    parameters: [LeaseID]
    responses:
      200: {description: The lease has ended., schema: LeaseEnded}
    problems: [lease_not_found, borrow_token_needed, lease_outside]
    client: ReturnMine(lease uint64)

  - route: GET /v1/leases
    operationId: listLeases
    kinds: [read, MayListSeats]
    summary: Lists leases, sorted by id.
    parameters: [PoolFilter, UserFilter, ProjectFilter, Search, AfterLease, Limit]
    responses:
      200: {description: A page of leases., schema: LeaseList}
    client: |
      // Leases lists one page of leases, without their handles.
      Leases(page LeasePage)?pool=page.Pool&user=page.User&project=page.Project&after=page.After&limit=page.Limit

      // AllLeases iterates over the leases that match page, starting after page.After. A page has page.Limit leases.
      AllLeases(page LeasePage)?pool=page.Pool&user=page.User&project=page.Project&after=page.After&limit=page.Limit

  - route: GET /v1/leases/{lease}
    operationId: getLease
    kinds: [read, MayReadSeats, scoped]
    summary: Returns a lease.
    parameters:
      - LeaseID
      - name: Licet-Handle
        in: header
        description: The lease's secret handle. It is required if you use a client token that isn't limited to one user.
        schema: {type: string, minLength: 1, maxLength: 128, pattern: "^[A-Za-z0-9_-]+$"}
    responses:
      200: {description: "The lease, without its handle.", schema: Lease}
    problems: [lease_not_found, lease_ended]
    client: |
      // Lease returns a lease, without its handle.
      Lease(id uint64)

  - route: DELETE /v1/leases/{lease}
    operationId: revokeLease
    kinds: [write, MayEndSeats, scoped]
    summary: Revokes a lease, without needing its handle (rule K6).
    description: >-
      In a resource pool, the resources stay in use until the holder checks them in or the lease expires, because the
      job may still be running (rule V8).
    parameters:
      - LeaseID
      - Reason
      - name: force
        in: query
        description: >-
          Frees shared resources at once, even though their job may still be running or the lease's home node is
          isolated. It has no effect on a vendor's seats (rule S4).
        schema: {type: boolean, default: false}
    responses:
      200: {description: The lease has ended., schema: LeaseEnded}
    problems: [lease_not_found, borrow_not_returnable, lease_ended, lease_outside]
    client: |
      // Revoke ends a lease without its handle (rule K6). The holder is shown the reason, which may be
      // empty. A shared resource stays in use until its holder releases it or the lease expires
      // (rule V8).
      Revoke(id uint64, reason string)?reason=reason

      // RevokeByForce is like Revoke, but frees a shared resource immediately, even though its job may
      // still be running, and even if a network partition has isolated the lease's home node (rule S4).
      // A vendor's seat still waits for its home node; the response then has WaitsFor set.
      RevokeByForce(id uint64, reason string)?reason=reason&force=true

  - route: POST /v1/leases/{lease}/renew
    operationId: renewLease
    kinds: [write, MayHaveSeats, scoped, held]
    summary: Renews a lease, so that it doesn't expire (rule K2).
    description: >-
      You can't renew a lease that has ended. Renewing with a shorter TTL never moves the expiry earlier. If the cluster
      gives no decision and the home node extends the lease on its own, the response contains `cut_off`, and its index
      and term are 0 (rule S2). If `lease_ended` has the fact `cause` with the value `forgotten`, a restore or a
      recovery has lost the lease, and you should check out again (rule K14). With the value `resumed`, a later program
      has taken the lease over (rule S7).
    parameters: [LeaseID, DryRun, IdempotencyKey, Prove, ProofVersion, Seen, RideOut, Lapsed, MayWait]
    body: {schema: Renewal}
    responses:
      200: {description: "The renewed lease, with its new expiry.", schema: Renewed, headers: [Licet-Proof]}
    problems: [not_holder, lease_not_found, borrow_not_renewable, ttl_out_of_bounds, lease_ended, customer_suspended]

  - route: POST /v1/leases/{lease}/return
    operationId: returnLease
    kinds: [write, MayHaveSeats, scoped, held]
    summary: Checks in a lease, which releases its seats (rule K3).
    description: >-
      The request also succeeds if the lease has already ended, and the response then has `already` set. Checking in a
      revoked lease frees the shared resources that were still held for it (rule V8).
    parameters: [LeaseID]
    body: {schema: Held}
    responses:
      200: {description: The lease has ended., schema: LeaseEnded}
    problems: [not_holder, lease_not_found, borrow_token_needed, lease_outside]

  - route: POST /v1/borrows/return
    operationId: returnBorrow
    kinds: [write, MayHaveSeats]
    summary: Returns a borrowed seat early, using its token (rule K4).
    body: {schema: BorrowReturn}
    responses:
      200: {description: The lease has ended., schema: LeaseEnded}
    problems: [lease_not_found, borrow_not_returnable, borrow_token_invalid]
    client: ReturnBorrow(token string)

  - route: POST /v1/borrows/confirm
    operationId: confirmBorrow
    kinds: [write, MayHaveSeats]
    summary: Reports the state of a borrowed seat, and counts the seat again if a restore has lost it (rule K15).
    body: {schema: BorrowConfirmation}
    responses:
      200: {description: The state of the borrowed seat., schema: BorrowStatus}
    problems: [borrow_token_invalid]
    client: ConfirmBorrow(borrow apiv1.BorrowConfirmation)

parameters:
  MayWait:
    name: Licet-May-Wait
    in: header
    description: >-
      Set to `true` to let the node delay the renewal by up to a second, so that it can write several renewals to disk
      together (rule K2). The node doesn't delay it if the lease expires in less than 5 seconds or the request times out
      in less than 2.
    schema: {type: boolean, default: false}
  LeaseID:
    name: lease
    in: path
    required: true
    description: The lease's id, which is also its fencing number.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    example: 42
  PoolFilter:
    name: pool
    in: query
    description: Lists only the leases in this pool.
    schema: Name
  UserFilter:
    name: user
    in: query
    description: Lists only the leases of this user.
    schema: Line
  ProjectFilter:
    name: project
    in: query
    description: Lists only the connections to this project.
    schema: Line
  AfterLease:
    name: after
    in: query
    description: Starts the page after the lease with this id. Use `next` from the previous page.
    schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}
  Reason:
    name: reason
    in: query
    description: The reason for revoking the lease. It is shown to the holder and recorded in the audit trail.
    schema: Line

schemas:
  Lease:
    description: A granted checkout. The holder keeps the seats by renewing the lease before it expires.
    required: [id, pool, product, user, client, count, since, ends, borrow, lingering, renewals]
    properties:
      id: {type: integer, format: uint64, minimum: 1,
        description: "The lease's id. It is also a fencing number: a later lease always has a higher id (rule K6)."}
      seat_numbers: {type: array, items: {type: integer, format: uint32, minimum: 1}, pointer: true,
        description: "In a resource pool, the numbers of the resources that the lease holds (rule V5)."}
      own_seats: {type: array, items: LentSeat, pointer: true,
        description: "The same resources with their names, if the pool lists its resources (rule V6)."}
      part_numbers: {type: array, items: {type: integer, format: uint32, minimum: 1}, x-go-type: "[]uint32", pointer: true,
        description: "`seat_numbers` in the order of the checkout's `parts`. Only returned by the checkout or claim."}
      pool: Name
      product: Name
      user: {type: string}
      client: {type: string, description: The host on which the seats are used.}
      count:
        type: integer
        format: uint64
        minimum: 0
        description: >-
          The number of seats that the lease holds or shares. It is 0 for a connection to a project, because the project
          token holds the seat.
      units: {type: integer, format: uint64, minimum: 1,
        description: "The number of units that the seats cost, if the product costs units (rule U2)."}
      contracts:
        type: string
        description: >-
          The contracts that the seats are charged to, separated by commas. Only set if the pool has several contracts
          or counts units (rule U1).
      project: {type: string, description: The project that the lease is connected to.}
      cost_centre: {type: string, description: The cost centre from the checkout.}
      job: {type: string, description: The job label from the checkout.}
      reservation: {type: string, description: "The reservation that the lease uses now, or the first of several."}
      reserved: {type: integer, format: uint64, minimum: 1,
        description: The number of its seats that are in reservations.}
      ttl: {type: integer, format: uint32, minimum: 1,
        description: The lease time in seconds. Omitted for a borrowed seat or an external lease.}
      since: {type: string, format: date-time, description: When the lease was granted.}
      ends:
        type: string
        format: date-time
        description: >-
          When the lease expires unless it is renewed. A cluster outage postpones this time. The lease ends earlier only
          if it is checked in or revoked, or if its pool or contract expires.
      borrow: {type: boolean,
        description: True if the seats are borrowed. They are then bound to the user until the lease ends (rule K4).}
      watched:
        type: boolean
        description: >-
          True if the lease is in a monitored pool, which mirrors another license server. If the lease expires while its
          program is still running, check out again with the lease in `replaces` (rule O4).
      outside:
        type: boolean
        description: >-
          True for an external lease, which represents a checkout on a monitored server. It lasts until an observation
          no longer reports that checkout (rule O2).
      lingering:
        type: boolean
        description: >-
          True if the lease was checked in, and its seats stay reserved for the user for the pool's `linger` time.
      renewals: {type: integer, format: uint64, minimum: 0, description: How many times the lease has been renewed.}
      seat:
        type: string
        description: >-
          Which sessions share the lease's seats: those of the same `person_machine`, `person` or `machine` (rule H1).
      idle: {type: integer, format: uint32, minimum: 1,
        description: "How long the program had been idle at the last renewal, in seconds."}
      idle_after:
        type: integer
        format: uint32
        minimum: 1
        description: >-
          The idle timeout in seconds, after which the pool may reclaim the seat. Omitted if the pool never reclaims
          seats.
      warned:
        type: boolean
        description: >-
          True if the seat is idle, and the lease will expire at `ends` unless the program is used again (rule L2).
      anchor: {type: string,
        description: "The site of the lease's home node, which can extend the lease during a network partition (rule S1)."}
      ride_until: {type: string, format: date-time,
        description: "If `anchor` is set, the latest time at which the lease ends if that site is isolated."}
      riding:
        type: boolean
        description: >-
          True if the lease has expired or was revoked, but keeps its seats until the site in `anchor` is reachable
          again.
      revoked:
        type: boolean
        description: >-
          True if the lease has ended for its holder, but its seats are not free yet. They are freed when the site in
          `anchor` is reachable again, or at `ride_until` at the latest (rule S4). Shared resources also stay in use
          until they are checked in, or until `ends` (rule V8). A borrowed seat whose pool or contract has expired stays
          in use until `ends` (rule K10).
      handle: {type: string,
        description: The secret that you need to renew and check in the lease. Only returned by the checkout.}
      token: {type: string, description: The signed token of a borrowed seat. Only returned by the checkout.}
      values: {type: object, additionalProperties: {type: string}, pointer: true,
        description: "The contract's custom values for the product (rule C8). Only returned by the checkout or claim."}
      proof:
        type: string
        description: >-
          The signed documents that link `token` to the vendor's key. Omitted if the contract isn't bound to a cluster.
      validity: Validity
      maintenance: Maintenance
      signed_validity:
        type: string
        description: >-
          Signed documents to store with a borrowed seat's token, separated by a space. They are the seat's `validity`,
          if you sent `Licet-Proof-Version: 2`, and its machine lock, if the seat is `locked`.
      locked: {type: boolean,
        description: True if the borrowed seat works only on the machine that borrowed it (rule K12).}
      replaced:
        type: integer
        format: uint64
        minimum: 1
        description: >-
          The id of an earlier borrowed seat that this lease replaced without its handle (rules K11, K13). Only returned
          by the checkout.
      shared_with:
        type: array
        pointer: true
        items: {type: integer, format: uint64}
        description: >-
          For a running program's lease, the id of the borrowed seat that it shares (rule H4). For a borrowed seat whose
          contract limits `sessions`, the ids of those leases, which count towards that limit.
      moved: {type: boolean, description: "True if the lease in `replaced` was on another machine."}
      moved_from: {type: string, description: The host name of the machine that gave up its seat.}
      other_machines: {type: string,
        description: "The other machines that a move without `move_from` could have chosen, separated by commas."}
      all_logins: {type: boolean,
        description: True if a new borrowed seat is shared by all logins of its machine (rule K11).}
    example: {id: 42, pool: design, product: cad, user: ann@acme.example, client: ws-17, count: 1, ttl: 300, since: "2026-09-01T08:00:00Z", ends: "2026-09-01T08:05:00Z", borrow: false, lingering: false, renewals: 0}

  Validity:
    description: >-
      How long the contract behind the seats is valid (rule C10). Only returned by a single checkout, claim or renewal.
      Unless you send `Licet-Prove`, a node that is lagging may omit it.
    properties:
      trial: {type: boolean, description: True if the seats come from a trial contract.}
      ends:
        type: string
        format: date-time
        description: >-
          When the contract expires, including its grace period, or when the pool expires if that is earlier. Omitted if
          neither expires. In a pool with several contracts, it is later for as long as the others have room for all
          seats that are in use, so it can change at a renewal.

  LentSeat:
    description: A shared resource that a lease holds.
    required: [number]
    properties:
      number: {type: integer, format: uint32, minimum: 1}
      name: {type: string}
      values: {type: object, additionalProperties: {type: string},
        description: "The resource's values, such as its address. Only returned by the checkout or claim."}

  LeaseList:
    required: [leases]
    properties:
      leases: {type: array, items: Lease}
      next: {type: integer, format: uint64, minimum: 1,
        description: "The value of `after` for the next page. Omitted on the last page."}

  Held:
    required: [handle]
    properties:
      handle: Handle
    example: {handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}

  Renewal:
    required: [handle]
    properties:
      handle: Handle
      ttl: {type: integer, format: uint32, minimum: 1, maximum: 2592000,
        description: The new lease time in seconds. Defaults to the current lease time.}
      idle:
        type: integer
        format: uint32
        minimum: 0
        maximum: 31622400
        description: >-
          How long the program has been idle, in seconds (rule L1). It is needed only if the lease has `idle_after`.
    example: {handle: bm90LXNlY3JldC1qdXN0LWFuLWV4, ttl: 600}

  Renewed:
    description: The result of a renewal.
    required: [lease, ttl, renewals, ends]
    properties:
      lease: {type: integer, format: uint64, minimum: 1}
      ttl:
        type: integer
        format: uint32
        minimum: 1
        description: >-
          The number of seconds from now until the lease expires. If `warned` is set, the value is still 1 during the
          last second.
      renewals: {type: integer, format: uint64, minimum: 1, description: How many times the lease has been renewed.}
      idle_after:
        type: integer
        format: uint32
        minimum: 1
        description: >-
          The idle timeout in seconds, after which the pool may reclaim the seat. Omitted if the pool never reclaims
          seats.
      warned:
        type: boolean
        description: >-
          True if the lease was not extended because the seat is idle (rule L2). Renew it without `idle` as soon as the
          program is used again.
      ends: {type: string, format: date-time, description: When the lease expires unless it is renewed again.}
      values:
        type: object
        additionalProperties: {type: string}
        pointer: true
        description: >-
          The custom values of the new contract, if the seats have moved to another contract (rule U1). They replace the
          values from the checkout.
      validity: Validity
      maintenance: Maintenance
      anchor: {like: Lease}
      cut_off:
        type: string
        description: >-
          The site of the node, if it extended the lease on its own because the cluster gave no decision (rule S2).
      slow: {type: boolean,
        description: "If `cut_off` is set, true if the servers are in trouble, and not the network between them."}
      ride_for: {type: integer, format: uint32, minimum: 1,
        description: "If `cut_off` is set, the number of seconds for which the node can keep extending the lease."}
      ride_until: {type: string, format: date-time,
        description: "If `cut_off` is set, the time until which the node can keep extending the lease."}
      asked: {like: CheckoutDone}
    example: {lease: 42, ttl: 600, renewals: 3, ends: "2026-09-01T08:10:00Z"}

  LeaseEnded:
    description: The result of checking in, returning or revoking a lease.
    required: [lease, already]
    properties:
      lease: {type: integer, format: uint64, minimum: 1}
      already: {type: boolean, description: True if the lease had already ended.}
      kept: {type: boolean, description: "True if the seat is shared, and other sessions are still using it (rule H1)."}
      waits_for: {type: string,
        description: An isolated site that must be reachable again before the seats are freed (rule S4).}
      ends_by: {type: string, format: date-time,
        description: "If `waits_for` is set, the latest time at which the seats are freed."}
      held_until: {type: string, format: date-time,
        description: "The shared resources stay in use until the holder checks them in, or until this time (rule V8)."}
      at_risk: SeatsAtRisk
    example: {lease: 42, already: false}

  SeatsAtRisk:
    description: >-
      The seats that an operator's action frees although their programs may still be running, so that they can be in use
      twice. A dry run shows them beforehand. The field is omitted if there are none.
    required: [seats, leases, leases_total]
    properties:
      seats: {type: integer, format: uint64, minimum: 0, description: The number of seats in all of the leases.}
      leases: {type: array, items: LeaseAtRisk, description: "Up to 100 leases, those with the latest `until` first."}
      leases_total: {type: integer, format: uint64, minimum: 1}

  LeaseAtRisk:
    description: A lease whose seats can be in use twice.
    required: [lease, pool, product, seats]
    properties:
      lease: {type: integer, format: uint64, minimum: 1}
      pool: {type: string}
      product: {type: string}
      seats: {type: integer, format: uint64, minimum: 0,
        description: "The number of seats, or 0 if the lease shares the seat of another one."}
      user: {type: string, description: "Omitted for a standby seat, whose user is not known."}
      client: {type: string, description: The user's host.}
      site: {type: string, description: An unreachable site whose node may be extending the lease.}
      until:
        type: string
        format: date-time
        description: >-
          The end of the site's partition grace period, or of the borrowing period. If it is omitted, the risk lasts
          until the program's next renewal.

  BorrowConfirmation:
    description: A borrowed seat, with the parts of its checkout that its token doesn't state.
    required: [token, handle]
    properties:
      token: {type: string, minLength: 1, maxLength: 262144,
        description: "The lease's `token` and `signed_validity`, separated by white space."}
      handle: Handle
      fingerprint: {type: string, minLength: 64, maxLength: 64, pattern: "^[0-9a-f]{64}$",
        description: The fingerprint from the checkout. Ignored if the seat is locked.}
      groups: {type: array, maxItems: 64, items: NameOfGroup, x-go-type: "[]string",
        description: The groups from the checkout.}
      cost_centre: {type: string, minLength: 1, maxLength: 64, description: The cost centre from the checkout.}
      seat_numbers: {type: array, maxItems: 1000, items: {type: integer, format: uint32, minimum: 1, maximum: 10000},
        pointer: true, description: The lease's shared resources.}
    example:
      token: "licet-borrow-v1.9f86d081884c7d65.eyJjbHVzdGVyIjoiIn0.c2lnbmF0dXJl"
      handle: bm90LXNlY3JldC1qdXN0LWFuLWV4

  BorrowState:
    description: >-
      `counted`: the cluster has the lease. `extended`: the machine has a later lease instead. `uncounted`: the cluster
      has lost the lease and can't count it again, but the token is still valid. `ended`: delete the token.
    type: string
    enum: [counted, extended, uncounted, ended]

  BorrowStatus:
    required: [lease, state]
    properties:
      lease: {type: integer, format: uint64, minimum: 1, description: The lease of the token.}
      state: BorrowState
      unpaid:
        type: boolean
        description: >-
          True if the cluster knows that the seat is no longer paid for (rule K18). If it also denies an extension, stop
          using the token until it grants one.
    example: {lease: 42, state: counted}

  BorrowReturn:
    required: [token]
    properties:
      token: {type: string, minLength: 1, maxLength: 262144, description: The signed token of the borrowed seat.}
    example: {token: "licet-borrow-v1.9f86d081884c7d65.eyJjbHVzdGVyIjoiIn0.c2lnbmF0dXJl"}

  LeaseRenewal:
    required: [lease, handle]
    properties:
      lease: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      handle: Handle
      ttl: {type: integer, format: uint32, minimum: 1, maximum: 2592000,
        description: The new lease time in seconds. Defaults to the current lease time.}
      idle:
        type: integer
        format: uint32
        minimum: 0
        maximum: 31622400
        description: >-
          How long the program has been idle, in seconds (rule L1). It is needed only if the lease has `idle_after`.

  LeaseReturn:
    required: [lease, handle]
    properties:
      lease: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      handle: Handle

  MySeats:
    required: [user, leases, tickets, more]
    properties:
      user: {type: string, description: The user name under which you hold seats.}
      leases: {type: array, items: Lease}
      tickets: {type: array, items: Ticket}
      more: {type: boolean, description: "True if you have more than the 1,000 leases or tickets that are listed."}
    example: {user: ann@acme.example, leases: [], tickets: [], more: false}

  MyPoolList:
    required: [pools]
    properties:
      pools: {type: array, items: MyPool}
      next: {type: string, description: "The value of `after` for the next page. Omitted on the last page."}
    example: {pools: [{name: design, products: [{name: cad, free: true, used: 2, waiting: 0}]}]}

  MyPool:
    required: [name, products]
    properties:
      name: Name
      products: {type: array, items: MyProduct}

  MyProduct:
    required: [name, free, used, waiting]
    properties:
      name: Name
      free: {type: boolean,
        description: "True if you would get a seat at once. Seats that are reserved for groups don't count."}
      used: {type: integer, format: uint64, minimum: 0, description: The seats in use.}
      waiting: {type: integer, format: uint64, minimum: 0, description: The number of queued requests.}
