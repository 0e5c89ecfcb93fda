routes:
  - route: GET /v1/me/seats
    operationId: getMySeats
    kinds: [read, personal]
    summary: Lists your own leases and tickets.
    description: >-
      The routes below `/v1/me` are for a person: anybody with a token of OpenID Connect, also without a role, and a client for one user, within its pools.
    responses:
      200: {description: Your seats., schema: MySeats}
    client: |
      // MySeats lists the caller's own leases and tickets. It needs an OpenID Connect token, or a client
      // token for one user.
      MySeats()

  - route: GET /v1/me/pools
    operationId: listMyPools
    kinds: [read, personal]
    summary: Lists the pools that you may use, and whether a seat is free for you.
    parameters: [AfterPool, Limit]
    responses:
      200: {description: A page of pools., schema: MyPoolList}

  - route: DELETE /v1/me/leases/{lease}
    operationId: returnMyLease
    kinds: [write, personal]
    summary: Returns a lease of your own without its handle. A borrow needs its token.
    parameters: [LeaseID]
    responses:
      200: {description: It has ended., schema: LeaseEnded}
    problems: [lease_not_found, borrow_token_needed, lease_outside]
    client: ReturnMine(lease uint64)

  - route: GET /v1/leases
    operationId: listLeases
    kinds: [read, MayListSeats]
    summary: Lists the leases, by id.
    parameters: [PoolFilter, UserFilter, ProjectFilter, Search, AfterLease, Limit]
    responses:
      200: {description: A page of leases., schema: LeaseList}

  - route: GET /v1/leases/{lease}
    operationId: getLease
    kinds: [read, MayReadSeats, scoped]
    summary: Returns a lease.
    parameters:
      - LeaseID
      - {name: Licet-Handle, in: header, description: "The secret handle. A client's token without a user needs it to read a lease, and to see whose a ticket is.", schema: {type: string, minLength: 1, maxLength: 128, pattern: "^[A-Za-z0-9_-]+$"}}
    responses:
      200: {description: "The lease, without its handle.", schema: Lease}
    problems: [lease_not_found, lease_ended]
    client: |
      // Lease returns a lease, without its handle.
      Lease(id uint64)

  - route: DELETE /v1/leases/{lease}
    operationId: revokeLease
    kinds: [write, MayEndSeats, scoped]
    summary: Lets an operator end a lease without its handle (rule K6).
    description: The company's own seats stay taken until the holder returns them, or the lease's time is up (rule V8).
    parameters:
      - LeaseID
      - Reason
      - {name: force, in: query, description: "Frees own seats at once, although their job may still run.", schema: {type: boolean, default: false}}
    responses:
      200: {description: It has ended., schema: LeaseEnded}
    problems: [lease_not_found, borrow_not_returnable, lease_ended, lease_outside]

  - route: POST /v1/leases/{lease}/renew
    operationId: renewLease
    kinds: [write, MayHaveSeats, scoped]
    summary: Renews a lease (rule K2).
    description: You can't renew a lease that has ended. A shorter TTL never makes a lease end earlier than before. An extension by a node that is cut off has `cut_off`, and its index and term are 0 (rule S2).
    parameters: [LeaseID, DryRun, IdempotencyKey, Prove, ProofVersion, Seen, RideOut, MayWait]
    body: {schema: Renewal}
    responses:
      200: {description: Its new end., schema: Renewed, headers: [Licet-Proof]}
    problems: [not_holder, lease_not_found, borrow_not_renewable, ttl_out_of_bounds, lease_ended]

  - route: POST /v1/leases/{lease}/return
    operationId: returnLease
    kinds: [write, MayHaveSeats, scoped]
    summary: Returns a lease (rule K3).
    description: If the lease has already ended, that is no error; the answer says so. Own seats that waited for their holder are then free (rule V8).
    parameters: [LeaseID]
    body: {schema: Held}
    responses:
      200: {description: It has ended., schema: LeaseEnded}
    problems: [not_holder, lease_not_found, borrow_token_needed, lease_outside]

  - route: POST /v1/borrows/return
    operationId: returnBorrow
    kinds: [write, MayHaveSeats]
    summary: Returns a borrow early, with its token (rule K4).
    body: {schema: BorrowReturn}
    responses:
      200: {description: It has ended., schema: LeaseEnded}
    problems: [lease_not_found, borrow_not_returnable, borrow_token_invalid]
    client: ReturnBorrow(token string)

parameters:
  MayWait:
    name: Licet-May-Wait
    in: header
    description: >-
      `true` lets the renewal wait up to a second, so that it shares one write to disk with others (rule K2). It does not wait if the lease
      has less than 5 s left, or the request less than 2 s.
    schema: {type: boolean, default: false}
  LeaseID:
    name: lease
    in: path
    required: true
    description: The lease's id, which is also its fence.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    example: 42
  PoolFilter:
    name: pool
    in: query
    description: Lists the leases of this pool only.
    schema: Name
  UserFilter:
    name: user
    in: query
    description: Lists the leases of this user only.
    schema: Line
  ProjectFilter:
    name: project
    in: query
    description: Lists the connections to this project only.
    schema: Line
  AfterLease:
    name: after
    in: query
    description: Lists the leases after this id; use `next` of the previous page.
    schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}
  Reason:
    name: reason
    in: query
    description: The reason, for the holder and the audit trail.
    schema: Line

schemas:
  Lease:
    required: [id, pool, product, user, client, count, since, ends, borrow, lingering, renewals]
    properties:
      id: {type: integer, format: uint64, minimum: 1, description: "It is also the fence, a number that only grows (rule K6)."}
      seat_numbers: {type: array, items: {type: integer, format: uint32, minimum: 1}, pointer: true, description: "Which of the company's own seats it has (rule V5)."}
      own_seats: {type: array, items: LentSeat, pointer: true, description: "The same seats with their names, if the pool lists its seats (rule V6)."}
      pool: Name
      product: Name
      user: {type: string}
      client: {type: string}
      count: {type: integer, format: uint64, minimum: 0, description: "Seats that the lease holds or shares. 0 for a connection to a project, whose token holds the seat."}
      units: {type: integer, format: uint64, minimum: 1, description: "The units that its seats take, if they take some (rule U2)."}
      contracts: {type: string, description: "The contracts that bear its seats, with commas between them; only in a pool with several contracts or with units (rule U1)."}
      project: {type: string, description: The project of the connection.}
      cost_centre: {type: string, description: As in the checkout.}
      job: {type: string, description: As in the checkout.}
      reservation: {type: string, description: The reservation that seats came from.}
      reserved: {type: integer, format: uint64, minimum: 1, description: How many seats came from it.}
      ttl: {type: integer, format: uint32, minimum: 1, description: "In seconds; absent for a borrow or an outside lease."}
      since: {type: string, format: date-time}
      ends: {type: string, format: date-time, description: "When the lease ends unless it is renewed. An outage makes this later. Only a return, a revocation or the end of the pool or contract makes it earlier."}
      borrow: {type: boolean, description: "A borrow, bound to its user until it ends (rule K4)."}
      watched: {type: boolean, description: "Its pool mirrors another server. If it runs out while its program lives, name it in `replaces` (rule O4)."}
      outside: {type: boolean, description: "It stands for a holder at a watched server, and lasts until an observation lacks it (rule O2)."}
      lingering: {type: boolean, description: It was checked in and stays with its user for the pool's linger.}
      renewals: {type: integer, format: uint64, minimum: 0}
      seat: {type: string, description: "With whose sessions the lease shares its seats (rule H1): person_machine, person or machine."}
      idle: {type: integer, format: uint32, minimum: 1, description: The idle seconds that the last renewal reported.}
      idle_after: {type: integer, format: uint32, minimum: 1, description: "The pool may take the seat back after so many idle seconds; absent if it never does."}
      warned: {type: boolean, description: "It is idle, and ends at `ends` unless somebody uses the program (rule L2)."}
      anchor: {type: string, description: "The site whose node may extend it while that is cut off (rule S1)."}
      ride_until: {type: string, format: date-time, description: "With `anchor`: when it ends at the latest if that site is cut off."}
      riding: {type: boolean, description: "It has run out or was revoked, and keeps its seats until `anchor` is back."}
      revoked: {type: boolean, description: "It has ended for its holder. Its seats are free when `anchor` is back, at `ride_until` at the latest (rule S4). Own seats also wait for their return, until `ends` (rule V8). A borrow whose pool or contract has ended keeps its seats until `ends` (rule K10)."}
      handle: {type: string, description: The secret to renew and return it; only in the answer to the checkout.}
      token: {type: string, description: The signed token of a borrow; only in the answer to the checkout.}
      values: {type: object, additionalProperties: {type: string}, pointer: true, description: "The vendor's values for the product (rule C8); only in the answer to the checkout or claim."}
      proof: {type: string, description: "What leads from the vendor to the token; absent if the contract is for any cluster."}
      validity: Validity
      signed_validity: {type: string, description: "Signed documents to keep with a borrow's token, separated by a space: its `validity`, only with `Licet-Proof-Version: 2`, and its lock if it is `locked`."}
      locked: {type: boolean, description: "The borrow works only on the machine that asked for it (rule K12)."}
      replaced: {type: integer, format: uint64, minimum: 1, description: "The borrow whose place this one has taken without its handle (rules K11, K13); only in the answer to the checkout."}
      moved: {type: boolean, description: "`replaced` was on another machine."}
    example: {id: 42, pool: design, product: cad, user: ann@acme.example, client: ws-17, count: 1, ttl: 300, since: "2026-09-01T08:00:00Z", ends: "2026-09-01T08:05:00Z", borrow: false, lingering: false, renewals: 0}

  Validity:
    description: >-
      How long the contract behind the seats lasts (rule C10). Only in the answer to a single checkout, claim or renewal. Without
      `Licet-Prove`, a node that is behind may leave it out.
    properties:
      trial: {type: boolean, description: "The seats are a trial's."}
      ends: {type: string, format: date-time, description: "When the contract and its grace period end, or the pool if that is earlier; absent if neither does."}

  LentSeat:
    required: [number]
    properties:
      number: {type: integer, format: uint32, minimum: 1}
      name: {type: string}
      values: {type: object, additionalProperties: {type: string}, description: Only in the answer to the checkout or claim.}

  LeaseList:
    required: [leases]
    properties:
      leases: {type: array, items: Lease}
      next: {type: integer, format: uint64, minimum: 1, description: The `after` of the next page; absent on the last one.}

  Held:
    required: [handle]
    properties:
      handle: Handle
    example: {handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}

  Renewal:
    required: [handle]
    properties:
      handle: Handle
      ttl: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: "In seconds; as before if it is absent."}
      idle: {type: integer, format: uint32, minimum: 0, maximum: 31622400, description: "For how many seconds nobody has used the program (rule L1). Send it only if the lease has `idle_after`: earlier versions refuse it."}
    example: {handle: bm90LXNlY3JldC1qdXN0LWFuLWV4, ttl: 600}

  Renewed:
    required: [lease, ttl, renewals, ends]
    properties:
      lease: {type: integer, format: uint64, minimum: 1}
      ttl: {type: integer, format: uint32, minimum: 1, description: "For how many seconds the lease lasts from now on. With `warned`, it is 1 during the last second, too."}
      renewals: {type: integer, format: uint64, minimum: 1}
      idle_after: {type: integer, format: uint32, minimum: 1, description: "The pool may take the seat back after so many idle seconds; absent if it never does."}
      warned: {type: boolean, description: "The seat is idle, so the lease was not extended (rule L2). Renew it without `idle` as soon as somebody uses the program."}
      ends: {type: string, format: date-time}
      values: {type: object, additionalProperties: {type: string}, pointer: true, description: "The vendor's values, if the seats have moved to another contract (rule U1). They replace those of the checkout."}
      validity: Validity
      anchor: {like: Lease}
      cut_off: {type: string, description: "The site that is cut off. Its node extended the lease by itself (rule S2)."}
      ride_for: {type: integer, format: uint32, minimum: 1, description: "With `cut_off`: for how many seconds from now the node can go on doing so."}
      ride_until: {type: string, format: date-time, description: "With `cut_off`: the same as a time."}
      asked: {like: CheckoutDone}
    example: {lease: 42, ttl: 600, renewals: 3, ends: "2026-09-01T08:10:00Z"}

  LeaseEnded:
    required: [lease, already]
    properties:
      lease: {type: integer, format: uint64, minimum: 1}
      already: {type: boolean, description: It had ended before.}
      kept: {type: boolean, description: Other sessions keep the seat that it shared (rule H1).}
      waits_for: {type: string, description: "The seats are free only when this site is back (rule S4)."}
      ends_by: {type: string, format: date-time, description: "With `waits_for`: when they are free at the latest."}
      held_until: {type: string, format: date-time, description: "Its own seats stay taken until the holder returns them, or until this time (rule V8)."}
    example: {lease: 42, already: false}

  BorrowReturn:
    required: [token]
    properties:
      token: {type: string, minLength: 1, maxLength: 262144, description: The borrow's token.}
    example: {token: "licet-borrow-v1.9f86d081884c7d65.eyJjbHVzdGVyIjoiIn0.c2lnbmF0dXJl"}

  LeaseRenewal:
    required: [lease, handle]
    properties:
      lease: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      handle: Handle
      ttl: {type: integer, format: uint32, minimum: 1, maximum: 2592000}
      idle: {type: integer, format: uint32, minimum: 0, maximum: 31622400, description: "For how many seconds nobody has used the program (rule L1). Send it only if the lease has `idle_after`: earlier versions refuse it."}

  LeaseReturn:
    required: [lease, handle]
    properties:
      lease: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
      handle: Handle

  MySeats:
    required: [user, leases, tickets, more]
    properties:
      user: {type: string, description: The name under which you have seats.}
      leases: {type: array, items: Lease}
      tickets: {type: array, items: Ticket}
      more: {type: boolean, description: "You have more than the 1,000 leases or tickets that are listed."}
    example: {user: ann@acme.example, leases: [], tickets: [], more: false}

  MyPoolList:
    required: [pools]
    properties:
      pools: {type: array, items: MyPool}
      next: {type: string, description: "The `after` of the next page; absent on the last one."}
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
      free: {type: boolean, description: You would get a seat at once. Seats that are reserved for groups do not count.}
      used: {type: integer, format: uint64, minimum: 0}
      waiting: {type: integer, format: uint64, minimum: 0}
