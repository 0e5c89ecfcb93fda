routes:
  - route: GET /v1/pools
    operationId: listPools
    kinds: [read]
    summary: Lists the pools, by name.
    parameters: [PoolContractFilter, Search, OnlyFull, AfterPool, Limit]
    responses:
      200: {description: A page of pools., schema: PoolList}

  - route: POST /v1/pools
    operationId: createPool
    kinds: [write]
    summary: Creates a pool (rules P1 to P7).
    description: Fields that you leave out get their default values.
    body: {schema: PoolDefinition}
    responses:
      200: {description: What a dry run would create., schema: PoolChange}
      201: {description: The pool; it is inactive (rule P6)., schema: PoolChange, headers: [Location]}
    problems: [contract_not_found, contract_ended, contract_exhausted, pool_exists, product_not_granted, share_exceeded]

  - route: GET /v1/pools/{pool}
    operationId: getPool
    kinds: [read]
    summary: Returns a pool and its use.
    parameters: [PoolName]
    responses:
      200: {description: The pool., schema: Pool, headers: [PoolETag]}
    problems: [pool_not_found]

  - route: PUT /v1/pools/{pool}
    operationId: replacePool
    kinds: [write]
    summary: Replaces the definition of a pool (rules P1 to P7).
    description: >-
      Fields that you leave out go back to their default values. The pool stays active or inactive, and its leases stay. Tickets that it could never
      serve are dropped. A dry run also names users who have seats now but could not get them any more. With `If-Match`, the request is refused if
      the pool has changed since you read it (rule E4).
    parameters: [PoolName, DryRun, IfMatch]
    body: {schema: PoolDefinition}
    responses:
      200: {description: "The pool, and what the change affects.", schema: PoolChange}
    problems: [contract_not_found, pool_not_found, contract_ended, contract_exhausted, contract_not_started, pool_exists, product_not_granted,
      share_exceeded, pool_changed]

  - route: DELETE /v1/pools/{pool}
    operationId: deletePool
    kinds: [write]
    summary: Deletes a pool.
    description: A pool with seats in use or tickets waiting is deleted only with `force`, which ends them.
    parameters: [PoolName, Force]
    responses:
      200: {description: "The pool as it was, and what was ended.", schema: PoolChange}
    problems: [pool_not_found, pool_in_use]

  - route: POST /v1/pools/{pool}/activate
    operationId: activatePool
    kinds: [write]
    summary: Activates a pool (rule P6).
    parameters: [PoolName]
    responses:
      200: {description: The pool., schema: PoolChange}
    problems: [pool_not_found]

  - route: POST /v1/pools/{pool}/deactivate
    operationId: deactivatePool
    kinds: [write]
    summary: Stops new checkouts and offers of a pool (rule P6).
    description: Leases in use run on until check-in or expiry. Offers are withdrawn; their tickets keep their places.
    parameters: [PoolName]
    responses:
      200: {description: The pool., schema: PoolChange}
    problems: [pool_not_found]

  - route: GET /v1/pools/{pool}/usage
    operationId: getUsage
    kinds: [read]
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
    schema: Name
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
    description: Lists only pools that are full, or in which somebody waits.
    schema: {type: boolean, default: false}
  IfMatch:
    name: If-Match
    in: header
    description: >-
      Changes the pool only if it still has the revision of this entity tag, from an earlier read (rule E4, RFC 9110). Send one tag. `*` accepts any
      revision, like a request without this header.
    schema: {type: string, maxLength: 18, pattern: '^(\*|"[1-9][0-9]{0,15}")$'}
    example: '"1742"'

headers:
  PoolETag:
    name: ETag
    description: >-
      The revision of the pool's definition, in quotes, for `If-Match` (rule E4). It does not change with the pool's use and activity.
    schema: {type: string, pattern: '^"[1-9][0-9]{0,15}"$'}

schemas:
  Restriction:
    noun: true
    description: >-
      The users who may have seats (rule P5). An e-mail rule beats every domain rule; of the same kind, excluded beats included. With any include
      rule, users who match none are refused. Domains match whole labels; subdomains need `*.`.
    properties:
      include_domains: {is: Entries, label: Allowed domains}
      exclude_domains: {is: Entries, label: Domains that are kept out}
      include_emails: {is: Entries, label: Allowed addresses}
      exclude_emails: {is: Entries, label: Addresses that are kept out}
    example: {include_domains: [acme.example, "*.acme.example"], exclude_emails: [mallory@acme.example]}

  Entries:
    description: Domains, e-mail addresses, users or groups.
    type: array
    maxItems: 1000
    items: Line
    x-go-type: "[]string"
    x-go-type-skip-optional-pointer: true

  Reservation:
    noun: true
    description: Seats kept for users, domains or groups, at least one of them (rule P7).
    required: [name, seats]
    properties:
      name: Name
      seats: {type: integer, format: uint64, minimum: 1, maximum: 1000000000}
      users: {is: Entries, label: For these people, hint: One on each line.}
      domains: {is: Entries, label: For these domains}
      groups: {is: Entries, kind: Name, label: For these groups}

  PoolProduct:
    noun: true
    properties:
      cap: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: "How many seats of this product can be in use at once (rule P2); 0, the default: the pool's size.",
        label: Most seats of PRODUCT, hint: "Empty: all seats of the pool."}
      max_checkout_days: {type: integer, format: uint32, minimum: 0, maximum: 3650, description: "The longest borrow (rule P4); 0, the default: nobody can borrow it.",
        label: Days for which PRODUCT may be borrowed, hint: "Empty: nobody takes it offline."}
      low_water: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: Seats that nobody can borrow (rule K4).}
      restriction: Restriction
      reservations: {type: array, maxItems: 64, items: Reservation}

  PoolDefinition:
    noun: true
    description: The definition of a pool (rules P1 to P7). Times are in seconds.
    required: [name, contract, size, products]
    properties:
      name: {is: Name, flag: "`NAME` of the pool"}
      contract: {is: Name, flag: "`CONTRACT` of the pool"}
      size: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: How many seats of all products can be in use at once.,
        flag: "`N` seats at a time", label: Seats, hint: "How many can be in use at once, of all products together.", about: [contract_exhausted, quantity_reached]}
      shared: {type: boolean, default: false, description: "The pool promises nothing, and uses what the contract's other pools leave (rule P1).",
        flag: "reserve no seats, but use those that the contract's other pools leave", label: Use only seats that other pools leave free}
      valid_until: {type: string, format: date-time, description: "When the pool ends; at the latest, and by default, with the contract (rule P3).", minLength: 20, maxLength: 35,
        flag: "`TIME` when the pool ends: 2026-12-31T18:00:00Z, or 2026-12-31 for the end of that day", label: Valid until, hint: Optional. The pool ends with its contract at the latest.}
      site: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The site whose site-operators may change it; absent: only operators.",
        flag: "`SITE` whose site-operators may change it; an empty SITE removes it", label: Site, hint: Optional. The people who look after this site may then change it.}
      note: {type: string, minLength: 1, maxLength: 500, description: One line for people.,
        flag: "one line of `TEXT` for people; an empty TEXT removes it", label: Note}
      products: {type: object, minProperties: 1, maxProperties: 256, additionalProperties: PoolProduct, description: By name; at most 256.}
      restriction: Restriction
      queue_limit: {type: integer, format: uint32, minimum: 0, maximum: 10000, description: "How many tickets can wait; 0, the default: there is no queue.",
        flag: "at most `N` may wait in the queue", heading: Queue, label: People who may wait, hint: "Empty: there is no queue."}
      queue_limit_each: {type: integer, format: uint32, minimum: 0, maximum: 10000, description: "How many tickets one user can have; 0, the default: as many as there is room for (rule Q5).",
        flag: "at most `N` requests of one user may wait"}
      offer_ttl: {type: integer, format: uint32, minimum: 1, maximum: 2592000, description: How long offered seats are held; default 60.,
        label: Seconds to take a seat that is offered, hint: "Empty: 60."}
      ticket_ttl: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: How long a ticket waits if nobody keeps it; default 120.}
      mail_offers: {type: boolean, default: false, description: "licet mails users when seats are offered to them, if the user's name is an e-mail address. offer_ttl must be at least 600.",
        label: Mail people when it is their turn, hint: They need at least 600 seconds then.}
      ttl_default: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: "The TTL if a checkout names none; default 300, within the two bounds.",
        heading: When a program closes, label: Seconds until a crashed program's seat is free, hint: "Empty: 300."}
      ttl_min: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: The shortest TTL of a lease; default 30.}
      ttl_max: {type: integer, format: uint32, minimum: 10, maximum: 2592000, description: The longest TTL of a lease; default 86400.}
      linger: {type: integer, format: uint32, minimum: 0, maximum: 86400, description: How long a seat stays with its user after check-in.,
        label: Seconds for which a returned seat stays with its user}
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
      waiting: {type: integer, format: uint64, minimum: 0, description: Tickets that wait.}

  PoolUse:
    required: [used, offered, waiting, products]
    properties:
      used: {type: integer, format: uint64, minimum: 0}
      offered: {type: integer, format: uint64, minimum: 0}
      waiting: {type: integer, format: uint64, minimum: 0}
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
      use: PoolUse
    example:
      definition: {name: design, contract: acme-2026, size: 10, products: {cad: {cap: 3}}}
      revision: 1742
      state: active
      created: "2026-09-01T08:00:00Z"
      ends: "2027-01-14T00:00:00Z"
      use: {used: 2, offered: 1, waiting: 0, products: {cad: {used: 2, offered: 1, borrowed: 0, waiting: 0}}}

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
    example:
      pool: {definition: {name: design, contract: acme-2026, size: 10, products: {cad: {cap: 3}}}, revision: 1742, state: inactive, created: "2026-09-01T08:00:00Z", use: {used: 0, offered: 0, waiting: 0, products: {cad: {used: 0, offered: 0, borrowed: 0, waiting: 0}}}}
      deleted: false
      tickets: []
      tickets_total: 0
      leases: []
      leases_total: 0
      users: []
      users_total: 0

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
