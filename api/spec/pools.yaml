routes:
  - route: GET /v1/pools
    operationId: listPools
    kinds: [read, MayList]
    summary: Lists the pools, by name.
    parameters: [PoolContractFilter, Search, OnlyFull, AfterPool, Limit]
    responses:
      200: {description: A page of pools., schema: PoolList}
    problems: [contract_ambiguous]

  - route: POST /v1/pools
    operationId: createPool
    kinds: [write, MayManagePools]
    summary: Creates a pool (rules P1 to P7).
    description: >-
      Fields that you leave out get their default values. With the contract `own:NAME`, where NAME is the pool's, the pool has the company's own
      seats of one product, and is active at once (rule V4).
    body: {schema: PoolDefinition}
    responses:
      200: {description: What a dry run would create., schema: PoolChange}
      201: {description: The pool; it is inactive (rule P6)., schema: PoolChange, headers: [Location]}
    problems: [contract_ambiguous, contract_not_found, contract_ended, terms_exceeded, contract_exhausted, pool_exists, product_not_granted, share_exceeded,
      pool_name_taken, pool_fixed, customer_differs, customer_limit_reached, group_not_found]
    client: |
      // CreatePool creates a pool, which is inactive until it is activated (rules P1 to P7).
      CreatePool(definition apiv1.PoolDefinition)

  - route: GET /v1/pools/{pool}
    operationId: getPool
    kinds: [read, MayReadPool, scoped]
    summary: Returns a pool and its use.
    parameters: [PoolName]
    responses:
      200: {description: The pool., schema: Pool, headers: [ETag]}
    problems: [pool_not_found]
    client: Pool(pool string)

  - route: PUT /v1/pools/{pool}
    operationId: replacePool
    kinds: [write, MayManagePools, scoped]
    summary: Replaces the definition of a pool (rules P1 to P7).
    description: >-
      Fields that you leave out go back to their default values, except `seats`. The pool stays active or inactive, and its leases stay. Tickets that it could never
      serve are dropped. A dry run also names users who have seats now but could not get them any more. With `If-Match`, the request is refused if
      the pool has changed since you read it (rule E4).
    parameters: [PoolName, DryRun, IfMatch]
    body: {schema: PoolDefinition}
    responses:
      200: {description: "The pool, and what the change affects.", schema: PoolChange}
    problems: [vendor_differs, contract_ambiguous, contract_not_found, pool_not_found, contract_ended, terms_exceeded, contract_exhausted, contract_not_started, pool_exists, product_not_granted,
      borrow_not_returnable, share_exceeded, contract_in_use, pool_changed, seat_name_in_use, pool_fixed, customer_differs, group_not_found]

  - route: DELETE /v1/pools/{pool}
    operationId: deletePool
    kinds: [write, MayManagePools, scoped]
    summary: Deletes a pool.
    description: A pool with seats in use or tickets waiting is deleted only with `force`, which ends them.
    parameters: [PoolName, Force]
    responses:
      200: {description: "The pool as it was, and what was ended.", schema: PoolChange}
    problems: [pool_not_found, borrow_not_returnable, pool_in_use, pool_fixed]

  - route: POST /v1/pools/{pool}/activate
    operationId: activatePool
    kinds: [write, MayManagePools, scoped]
    summary: Activates a pool (rule P6).
    parameters: [PoolName]
    responses:
      200: {description: The pool., schema: PoolChange}
    problems: [pool_not_found]
    client: |
      // ActivatePool lets a pool start lending seats (rule P6).
      ActivatePool(pool string)

  - route: POST /v1/pools/{pool}/deactivate
    operationId: deactivatePool
    kinds: [write, MayManagePools, scoped]
    summary: Stops new checkouts and offers of a pool (rule P6).
    description: Leases in use run on until check-in or expiry. Offers are withdrawn; their tickets keep their places.
    parameters: [PoolName]
    responses:
      200: {description: The pool., schema: PoolChange}
    problems: [pool_not_found]
    client: |
      // DeactivatePool stops new checkouts and offers in a pool. Existing leases continue (rule P6).
      DeactivatePool(pool string)

  - route: POST /v1/seat-moves
    operationId: moveSeats
    kinds: [write, MayManagePools]
    summary: Moves seats of a product between pools, all or none (rule P10).
    description: >-
      Leases stay. In a pool with several products, the others keep their numbers through caps. You need the right to change each of the pools.
    body: {schema: SeatMoves}
    responses:
      200: {description: "The pools as they are afterwards, those that gave first.", schema: PoolList}
    problems: [pool_not_found, product_not_in_pool, contract_exhausted, share_exceeded, pool_changed, pool_fixed]
    client: |
      // MoveSeats moves seats of a product between pools of a contract, and returns those pools. It makes
      // all the moves or none (rule P10).
      MoveSeats(product string, moves ...apiv1.SeatMove)

  - route: GET /v1/pools/{pool}/usage
    operationId: getUsage
    kinds: [read, MayReadUse, scoped]
    summary: Returns the high-water mark and the denials of each hour.
    description: You can ask for at most 1,000 hours. Hours before the pool was created, or too old to be kept (setting `usage_hours`), are left out.
    parameters: [PoolName, UsageProduct, From, To]
    responses:
      200: {description: "The hours, oldest first.", schema: Usage}
    problems: [pool_not_found, product_not_in_pool]

parameters:
  PoolName:
    name: pool
    in: path
    required: true
    description: The pool's name.
    schema: Name
    example: design
  PoolContractFilter:
    name: contract
    in: query
    description: Lists the pools of this contract only.
    schema: ContractName
  AfterPool:
    name: after
    in: query
    description: Lists the pools after this name; use `next` of the previous page.
    schema: Name
  Force:
    name: force
    in: query
    description: Ends all leases, offers and tickets of the pool.
    schema: {type: boolean, default: false}
  UsageProduct:
    name: product
    in: query
    description: Returns the usage of this product instead of the whole pool.
    schema: Name
  From:
    name: from
    in: query
    description: The first hour is the one with this time; by default, 24 hours before `to`.
    schema: Time
  To:
    name: to
    in: query
    description: Lists the hours that begin before this time, by default before now.
    schema: Time
  OnlyFull:
    name: full
    in: query
    description: Lists only pools that are full, have no free seat of a product although they are active, or in which somebody waits.
    schema: {type: boolean, default: false}

schemas:
  Restriction:
    noun: true
    description: >-
      The users who may have seats (rule P5). Excluded beats included, but an included user beats an excluded domain. With any include
      rule, requests that match none are refused. Domains match whole labels; subdomains need `*.`.
    properties:
      include_domains: {is: Entries, label: Allowed domains}
      exclude_domains: {is: Entries, label: Domains that are kept out}
      include_emails: {is: Entries, label: Allowed addresses}
      exclude_emails: {is: Entries, label: Addresses that are kept out}
      include_users: {is: Entries, label: Allowed logins}
      exclude_users: {is: Entries, label: Logins that are kept out}
      include_groups: {is: Entries, kind: Name, label: Allowed groups}
      exclude_groups: {is: Entries, kind: Name, label: Groups that are kept out}
      include_machines: {is: Entries, label: Allowed machines, hint: "Such as ws-17, lab-* or *.lab.example."}
      exclude_machines: {is: Entries, label: Machines that are kept out}
      include_networks: {is: Entries, label: Allowed networks, hint: "Such as 192.0.2.0/24."}
      exclude_networks: {is: Entries, label: Networks that are kept out}
    example: {include_domains: [acme.example, "*.acme.example"], exclude_emails: [mallory@acme.example]}

  Entries:
    description: Domains, e-mail addresses, users, groups, machines or networks (rule W1).
    type: array
    maxItems: 1000
    items: Line
    x-go-type: "[]string"
    x-go-type-skip-optional-pointer: true

  Reservation:
    noun: true
    description: Seats kept for users, domains, groups, machines or networks, at least one of them (rule P7).
    required: [name, seats]
    properties:
      name: Name
      seats: {type: integer, format: uint64, minimum: 1, maximum: 1000000000}
      users: {is: Entries, label: For these people, hint: One on each line.}
      domains: {is: Entries, label: For these domains}
      groups: {is: Entries, kind: Name, label: For these groups}
      machines: {is: Entries, label: For these machines}
      networks: {is: Entries, label: For these networks}

  SeatLimit:
    noun: true
    description: The most seats for those whom it names, or for everybody if it names nobody (rule W3).
    required: [name, seats]
    properties:
      name: Name
      seats: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: Units if the pool counts in units.}
      product: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "Absent: all products together."}
      each: {type: string, minLength: 1, maxLength: 7, pattern: "^(person|machine|group)$", kind: Name,
        description: "What has a count of its own; absent: all share one. Of such limits on one product, the first that matches applies."}
      users: {is: Entries, label: For these people, hint: One on each line.}
      domains: {is: Entries, label: For these domains}
      groups: {is: Entries, kind: Name, label: For these groups}
      machines: {is: Entries, label: For these machines}
      networks: {is: Entries, label: For these networks}

  PoolProduct:
    noun: true
    properties:
      cap: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "How many seats of this product can be in use at once (rule P2); 0, the default: the pool's size.",
        label: Most seats of PRODUCT, hint: "Empty: all seats of the pool."}
      max_checkout_days: {type: integer, format: uint32, minimum: 0, maximum: 3650, description: "The longest borrow (rule P4); 0, the default: nobody can borrow it.",
        label: Days for which PRODUCT may be borrowed, hint: "Empty: nobody takes it offline."}
      low_water: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: Seats that nobody can borrow (rule K4).,
        label: Seats of PRODUCT that nobody may borrow, hint: "They stay for those who are online. Empty: all can be borrowed."}
      seat: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "What counts as one seat, if stricter than the contract (rule H2): session, person_machine, person or machine.",
        label: What counts as one seat of PRODUCT, hint: "Empty: what the contract says. Stricter: session, or person_machine."}
      sessions: {type: integer, format: uint32, minimum: 0, maximum: 10000, description: "The most sessions for one seat, if fewer than the contract allows (rule H2).",
        label: Most sessions for one seat of PRODUCT, hint: "Empty: what the contract says."}
      idle_after: {type: integer, format: uint32, minimum: 10, maximum: 31622400, description: "Replaces the pool's idle_after for this product.",
        label: An unused PRODUCT loses its seat after, hint: "Such as 30 minutes. Empty: as for the pool, below."}
      restriction: Restriction
      borrow_restriction: Restriction
      reservations: {type: array, maxItems: 64, items: Reservation}

  OwnSeat:
    noun: true
    description: One of the company's own seats (rules V6, V7). It needs a name or a number.
    properties:
      number: {type: integer, format: uint32, minimum: 1, maximum: 10000, description: "Absent: the number that its name has, or else the lowest free one."}
      name: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: Not only digits.}
      values: {type: object, maxProperties: 32, additionalProperties: {type: string, minLength: 1, maxLength: 500},
        description: "What its job needs to know, such as an address. The names begin with a letter, have only letters, digits and underscores, and differ in more than case. None is `name`. A client's token sees them only with its lease."}
      out_of_service: {type: string, minLength: 0, maxLength: 500, pointer: true, description: "Why it is not lent. Absent: it stays as it is. Empty: it is in service again."}

  PoolDefinition:
    noun: true
    description: The definition of a pool (rules P1 to P7). Times are in seconds.
    required: [name, contract, size, products]
    properties:
      name: {is: Name, flag: "`NAME` of the pool, as in earlier releases: pool create then makes an inactive pool without a queue"}
      contract: {is: ContractName, flag: "`CONTRACT` that the seats are charged to"}
      more_contracts: {type: array, maxItems: 15, items: ContractName, description: "Further contracts of the same vendor, whose seats add to those of `contract` (rule U1)."}
      size: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: "How many seats of all products can be in use at once; units, if they take those (rule U2).",
        flag: "`N` seats can be in use at once", label: Seats, hint: "How many can be in use at once, of all products together. Units, if the products cost those.", about: [contract_exhausted, quantity_reached]}
      shared: {type: boolean, default: false, description: "The pool promises nothing, and uses what the contract's other pools leave (rule P1).",
        flag: "reserve no seats, but use those that the contract's other pools leave", label: Use only seats that other pools leave free}
      valid_until: {type: string, format: date-time, description: "When the pool ends; at the latest, and by default, with the contract (rule P3).", minLength: 20, maxLength: 35,
        flag: "`TIME` when the pool ends: 2026-12-31T18:00:00Z, or 2026-12-31 for the end of that day", label: Valid until, hint: Optional. The pool ends with its contract at the latest.}
      fixed: {type: boolean, pointer: true, description: "Only operators may change its size, end and contracts, or delete it (rule M5). Absent: unchanged, and false for a new pool.",
        flag: "only operators may change its size and end, or delete it"}
      site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The site whose site-operators may change it; absent: only operators.",
        flag: "`SITE` whose site-operators may change it; an empty SITE removes it", label: Site, hint: Optional. The people who look after this site may then change it.}
      note: {type: string, minLength: 1, maxLength: 500, description: One line for people.,
        flag: "one line of `TEXT` for people; an empty TEXT removes it", label: Note}
      order: {type: integer, format: uint32, minimum: 0, maximum: 1000000, description: "Its place among the pools of a product, for requests that name no pool: 1 is tried first; 0, the default: after all that have a place (rule K8).",
        flag: "requests without a pool try it in place `N`, 1 first; 0 is last", label: Place in the order of pools, hint: "For programs that name no pool: 1 is tried first. Empty: last."}
      products: {type: object, minProperties: 1, maxProperties: 256, additionalProperties: PoolProduct, description: By name; at most 256.}
      seats: {type: array, maxItems: 1000, items: OwnSeat, description: "The seats of a pool of own seats. If any has a name or values, `size` must be their number. Absent: an existing pool keeps them (rule V6)."}
      restriction: Restriction
      limits: {type: array, maxItems: 1000, items: SeatLimit}
      trust_caller_groups: {type: boolean, pointer: true, description: "The groups that a request names count (rule W2). Absent: false for a new pool, and unchanged for an existing one.",
        flag: "trust the groups that clients send; a new pool doesn't"}
      login_domain: {type: string, minLength: 1, maxLength: 254, kind: Line, description: "The login ann is the person ann@ this domain; absent: it matches ann@ any domain in the pool's lists (rule W1).",
        flag: "the login ann is the person ann@`DOMAIN`; an empty DOMAIN removes it"}
      queue_limit: {type: integer, format: uint32, minimum: 0, maximum: 10000, description: "How many tickets can wait; 0, the default: there is no queue.",
        flag: "at most `N` requests may wait in the queue; 0 turns the queue off", heading: Queue, label: Requests that may wait, hint: "Empty: there is no queue."}
      queue_limit_each: {type: integer, format: uint32, minimum: 0, maximum: 10000, description: "How many tickets one user can have; 0, the default: as many as there is room for (rule Q5).",
        flag: "at most `N` requests of one user may wait", label: Requests of one person that may wait, hint: "Empty: as many as the queue has room for."}
      pass_for: {type: integer, format: uint32, minimum: 0, maximum: 2592000, description: "Until a ticket has waited this long, later requests that fit may pass it; 0, the default: never (rule Q6).",
        flag: "smaller requests may pass a ticket until it has waited for `DURATION`", label: Small requests may pass a big one for, hint: "Such as 10 minutes. Empty: strictly in order."}
      max_head_start: {type: integer, format: uint32, minimum: 0, maximum: 2592000, description: "The longest `head_start` that any caller may claim; 0, the default: none. A token can allow more (rule Q8).",
        flag: "an urgent request may stand in the queue as if it had come up to `DURATION` earlier", label: Longest head start for urgent requests, hint: "Such as 30 minutes. Empty: only for tokens that allow one."}
      offer_ttl: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: How long offered seats are held; default 60.,
        label: Time to take a seat that is offered, hint: "Empty: 1 minute."}
      ticket_ttl: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: How long a ticket waits if nobody keeps it; default 120.}
      mail_offers: {type: boolean, default: false, description: "licet mails users when seats are offered to them, if the user's name is an e-mail address. offer_ttl must be at least 600.",
        label: Mail people when it is their turn, hint: They need at least 10 minutes then.}
      ttl_default: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: "The TTL if a checkout names none; default 300, within the two bounds.",
        heading: When a program closes, label: A crashed program's seat is free after, hint: "Empty: 5 minutes."}
      ttl_min: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: The shortest TTL of a lease; default 30.}
      ttl_max: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: The longest TTL of a lease; default 86400.}
      linger: {type: integer, format: uint32, minimum: 0, maximum: 86400, description: How long a seat stays with its user after check-in.,
        label: A returned seat stays with its user for, hint: "Such as 2 minutes. Empty: it is free at once."}
      ride_out: {type: integer, format: uint32, minimum: 0, maximum: 604800, description: "For how long people keep their seats while their site is cut off (rule S1); 0, the default: only until the lease ends. If the site loses power, its seats stay taken that long.",
        flag: "partition grace period: users at an isolated site keep their seats for `DURATION`; 0 turns it off", heading: When a site is cut off, label: People there keep working for, hint: "Such as 4 hours. The price: if the site loses power, its seats stay taken that long. Empty: only for a few minutes."}
      idle_after: {type: integer, format: uint32, minimum: 0, maximum: 31622400, description: "How long a program may be unused before its seat goes back (rule L1): at least 10, and not less than the contract says; 0, the default: for ever.",
        flag: "take a seat back when nobody has used its program for `DURATION` and somebody waits; 0 never does", heading: Idle seats, label: An unused program loses its seat after, hint: "Such as 30 minutes. Empty: never. The holder is warned first."}
      idle_always: {type: boolean, default: false, description: "Idle seats go back even if nobody waits for them (rule L3).",
        flag: "take idle seats back even if nobody waits", label: Take idle seats back even if nobody waits}
    example:
      name: design
      contract: acme-2026
      size: 10
      products: {cad: {cap: 3, max_checkout_days: 7}, viewer: {}}
      queue_limit: 100

  PoolState:
    description: >-
      `inactive` pools lend nothing until you activate them (rule P6), and `ended` ones until `valid_until` or the contract is extended. `deleting`
      ones are gone once their leases and tickets have ended.
    type: string
    enum: [inactive, active, ended, deleting]

  ProductUse:
    required: [used, offered, borrowed, waiting]
    properties:
      used: {type: integer, format: uint64, minimum: 0, description: "Seats in use, including offered and lingering ones."}
      offered: {type: integer, format: uint64, minimum: 0, description: Seats held for tickets.}
      borrowed: {type: integer, format: uint64, minimum: 0}
      cost: {type: integer, format: uint64, minimum: 1, description: "The units that a new seat takes, if it takes some (rule U2)."}
      waiting: {type: integer, format: uint64, minimum: 0, description: Tickets that wait.}
      free: {type: integer, format: uint64, minimum: 0, pointer: true, description: "How many seats somebody without a reservation could have now (rule P9); not in answers to changes."}
      reserved: {type: integer, format: uint64, minimum: 0, description: Reserved seats that nobody uses; not in answers to changes.}
      none_free: NoneFree
      capacity: {type: integer, format: uint64, minimum: 0, pointer: true, description: "How many seats or units of it can be in use while other pools keep what they have (rule P9); not in answers to changes."}
      limited_by: LimitedBy

  NoneFree:
    description: >-
      Why `free` is 0: `inactive`, `not_started`, `ended`, `not_granted` (by the contract), `promised` (to other pools), `too_small` (for the units of a seat), `reserved`, `offered`,
      `in_use`, `other_pools` (they use the contract's seats) `overdrawn` (more are in use than the contract grants), `share` (of the pool's site),
      `out_of_service`, `stale` or `queue` (seats are kept for a ticket). Later versions may add others.
    type: string
    pattern: "^[a-z][a-z_]*$"
    x-go-type: string
    x-go-type-skip-optional-pointer: true

  LimitedBy:
    description: >-
      Why `capacity` is less than the size or the cap: `not_started`, `ended`, `not_granted`, `promised`, `other_pools`, `share` or `out_of_service`, as in `none_free`;
      or `caps` (those of the products add up to less). Later versions may add others.
    type: string
    pattern: "^[a-z][a-z_]*$"
    x-go-type: string
    x-go-type-skip-optional-pointer: true

  PoolLoss:
    description: A change leaves a pool with less of a product, or with none to give (rule P9). A pool's own change counts only if more is in use than it then has.
    required: [pool, from, to, used, stops]
    properties:
      pool: Name
      product: {type: string, description: Absent for the whole pool.}
      at: {type: string, format: date-time, description: "The start of a revision that waits; absent: at once."}
      from: {type: integer, format: uint64, minimum: 0, description: The capacity before.}
      to: {type: integer, format: uint64, minimum: 0, description: "The capacity afterwards, if all pools use what they use now."}
      used: {type: integer, format: uint64, minimum: 0}
      units: {type: boolean, description: The numbers are units (rule U2).}
      stops: {type: boolean, description: No seat is free afterwards.}
      why: {type: string, description: "As `limited_by` or `none_free`; absent if the reason is the pool's size or cap."}

  PoolUse:
    required: [used, offered, waiting, products]
    properties:
      used: {type: integer, format: uint64, minimum: 0}
      offered: {type: integer, format: uint64, minimum: 0}
      waiting: {type: integer, format: uint64, minimum: 0}
      free: {type: integer, format: uint64, minimum: 0, pointer: true, description: "The most seats of one product that somebody without a reservation could have now (rule P9); not in answers to changes."}
      capacity: {type: integer, format: uint64, minimum: 0, pointer: true, description: "How many seats or units can be in use while other pools keep what they have (rule P9); not in answers to changes."}
      limited_by: LimitedBy
      products: {type: object, additionalProperties: ProductUse, description: By name.}

  Pool:
    required: [definition, revision, state, created, use]
    properties:
      definition: PoolDefinition
      revision:
        description: >-
          The audit trail's number of the write that last defined the pool (rule E4). 0 if a version without revisions did.
        type: integer
        format: uint64
        minimum: 0
      state: PoolState
      created: {type: string, format: date-time}
      ends: {type: string, format: date-time, description: "When its leases end at the latest (rules C5, P3); not in answers to changes."}
      expiry: {type: string, format: date-time, description: "The expiry of the contract with which it ends. Grace follows, until `ends` at the latest; not in answers to changes."}
      units: {type: string, description: "The product whose units the pool counts. Its size, caps, reservations and use are then in units (rule U2)."}
      supply: PoolSupply
      watch: Watch
      use: PoolUse
    example:
      definition: {name: design, contract: acme-2026, size: 10, products: {cad: {cap: 3}}}
      revision: 1742
      state: active
      created: "2026-09-01T08:00:00Z"
      ends: "2027-01-14T00:00:00Z"
      use: {used: 2, offered: 1, waiting: 0, products: {cad: {used: 2, offered: 1, borrowed: 0, waiting: 0}}}

  PoolSupply:
    description: What a pool with several contracts has of them (rule U1); not in answers to changes.
    required: [now, contracts]
    properties:
      now: {type: integer, format: uint64, minimum: 0, description: "The seats or units that its contracts give it now, at most its size."}
      contracts: {type: array, items: PoolContract, description: In the order in which it draws on them.}
      shrinks: PoolShrinking

  PoolContract:
    required: [contract, start, ends, proven, allotted, used]
    properties:
      contract: {type: string}
      start: {type: string, format: date-time}
      expiry: {type: string, format: date-time}
      ends: {type: string, format: date-time, description: With its grace.}
      proven: {type: boolean, description: The cluster can prove its seats (rule C6).}
      allotted: {type: object, additionalProperties: {type: integer, format: uint64, minimum: 1}, description: "What the pool promises of it or, if it is shared, could lend; by product."}
      used: {type: object, additionalProperties: {type: integer, format: uint64, minimum: 1}, description: "What is in use, by product."}
      unlike: {type: array, items: {type: string}, description: "Products that it adds no seats of, because a revision has changed what a seat is."}

  PoolShrinking:
    description: The next time that a pool loses seats or units because one of its contracts ends.
    required: [contract, product, at, from, to]
    properties:
      contract: {type: string}
      product: Name
      at: {type: string, format: date-time}
      from: {type: integer, format: uint64, minimum: 1}
      to: {type: integer, format: uint64, minimum: 0}

  PoolList:
    required: [pools]
    properties:
      pools: {type: array, items: Pool}
      next: {type: string, description: The `after` of the next page; absent on the last one.}

  PoolChange:
    description: The result of changing a pool. Each list has at most 1,000 entries; the totals count all.
    required: [pool, deleted, tickets, tickets_total, leases, leases_total, users, users_total]
    properties:
      pool: Pool
      deleted: {type: boolean}
      tickets: {type: array, description: The tickets that were dropped., items: {type: integer, format: uint64, minimum: 1}}
      tickets_total: {type: integer, format: uint64, minimum: 0}
      leases: {type: array, description: "The leases that were ended; in a dry run, those that users could not get any more.", items: {type: integer, format: uint64, minimum: 1}}
      leases_total: {type: integer, format: uint64, minimum: 0}
      users: {type: array, description: The users of those leases; only in a dry run., items: {type: string}}
      users_total: {type: integer, format: uint64, minimum: 0}
      no_client: {type: boolean, description: "Only for a new pool: no client's token may use it yet."}
      losses: {type: array, items: PoolLoss, description: "What this pool and others lose by a definition; only in a dry run."}
    example:
      pool: {definition: {name: design, contract: acme-2026, size: 10, products: {cad: {cap: 3}}}, revision: 1742, state: inactive, created: "2026-09-01T08:00:00Z", use: {used: 0, offered: 0, waiting: 0, products: {cad: {used: 0, offered: 0, borrowed: 0, waiting: 0}}}}
      deleted: false
      tickets: []
      tickets_total: 0
      leases: []
      leases_total: 0
      users: []
      users_total: 0

  SeatMoves:
    required: [product, moves]
    properties:
      product: Name
      moves: {type: array, minItems: 1, maxItems: 100, items: SeatMove}
    example: {product: cad, moves: [{from: paris, to: lyon, seats: 6}]}

  SeatMove:
    description: Seats that go to another pool of the same contract; units, if the product grants those.
    required: [to, seats]
    properties:
      from: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The pool that gives them; absent: they are in no pool."}
      to: Name
      seats: {type: integer, format: uint64, minimum: 1, maximum: 1000000000}
      from_revision: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "Nothing moves unless `from` has this revision (rule E4)."}
      to_revision: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "Nothing moves unless `to` has this revision."}

  UsageHour:
    required: [hour, high_water, denials]
    properties:
      hour: {type: string, format: date-time, description: When the hour begins.}
      high_water: {type: integer, format: uint64, minimum: 0, description: The most seats in use at once.}
      denials: {type: object, additionalProperties: {type: integer, format: uint64, minimum: 1}, description: "How many checkouts were denied, by code."}

  Usage:
    required: [pool, hours]
    properties:
      pool: Name
      product: {type: string, description: Absent for the whole pool.}
      hours: {type: array, items: UsageHour}
      kept_from: {type: string, format: date-time, description: "If earlier hours were asked for and are forgotten: the first hour that is known."}
    example:
      pool: design
      hours: [{hour: "2026-09-01T08:00:00Z", high_water: 9, denials: {}}, {hour: "2026-09-01T09:00:00Z", high_water: 10, denials: {pool_full: 4}}]
