routes:
  - route: GET /v1/pools
    operationId: listPools
    kinds: [read, MayList]
    summary: Lists pools, sorted by name.
    parameters: [PoolContractFilter, CustomerFilter, WithProduct, Search, OnlyFull, Attention, AfterPool, Limit]
    responses:
      200: {description: A page of pools., schema: PoolList}
    problems: [contract_ambiguous]
    client: |
      // Pools lists one page of pools.
      Pools(page PoolPage)?contract=page.Contract&after=page.After&limit=page.Limit

      // AllPools iterates over a contract's pools, or over all pools if contract is empty.
      AllPools(contract string)?contract=contract&after=""

  - route: POST /v1/pools
    operationId: createPool
    kinds: [write, large, MayManagePools]
    summary: Creates a pool.
    description: >-
      Omitted fields get their default values. A new pool is inactive until you activate it (rules P1 to P7). To create
      a resource pool for shared resources such as test rigs, set `contract` to `own:NAME`, where NAME is the pool's
      name. A resource pool has one product and is active at once, unless you pass `inactive` (rule V4).
    parameters:
      - name: inactive
        in: query
        description: Creates a resource pool inactive, like any other pool.
        schema: {type: boolean, default: false}
    body: {schema: PoolRequest}
    responses:
      200: {description: The pool that a dry run would create., schema: PoolChange}
      201:
        description: The new pool. It is inactive unless it is a resource pool (rule P6).
        schema: PoolChange
        headers: [Location]
    problems: [contract_ambiguous, contract_not_found, contract_ended, terms_exceeded, contract_exhausted, pool_exists, product_not_granted, share_exceeded,
      pool_name_taken, pool_fixed, customer_differs, customer_limit_reached, group_not_found, unsupported, seat_name_in_use]
    client: |
      // CreatePool creates a pool, which is inactive until it is activated (rules P1 to P7).
      CreatePool(definition apiv1.PoolRequest)

      // CreateInactivePool is like CreatePool, but also leaves a resource pool inactive.
      CreateInactivePool(definition apiv1.PoolRequest)?inactive=true

  - route: GET /v1/pools/{pool}
    operationId: getPool
    kinds: [read, MayReadPool, scoped]
    summary: Returns a pool and its current usage.
    parameters: [PoolName]
    responses:
      200: {description: The pool., schema: Pool, headers: [ETag]}
    problems: [pool_not_found]
    client: Pool(pool string)

  - route: GET /v1/pools/{pool}/limits
    operationId: getLimitUse
    kinds: [read, MayReadUse, scoped]
    summary: Returns how much of each of a pool's limits is in use (rule W3).
    parameters: [PoolName]
    responses:
      200: {description: The use of the pool's limits., schema: PoolLimitUse}
    problems: [pool_not_found]
    client: PoolLimitUse(pool string)

  - route: GET /v1/pools/{pool}/history
    operationId: getPoolHistory
    kinds: [read, MayReadUse, scoped]
    summary: Lists the changes to a pool, the newest first (rule P14).
    description: >-
      A request searches only a part of the audit trail, so a page may be short or empty although it has `previous`.
      Hosted customers can't read a pool's history.
    parameters: [PoolName, BeforeRow, Limit]
    responses:
      200: {description: A page of changes., schema: PoolHistory}
    problems: [pool_not_found]
    client: |
      // PoolHistory lists one page of a pool's changes before an audit entry, or the latest ones if before is 0.
      PoolHistory(pool string, before uint64, limit int)?before=before&limit=limit

  - route: GET /v1/pools/{pool}/undo
    operationId: getPoolUndo
    kinds: [read, MayManagePools, scoped]
    summary: Returns the definitions that would undo a change to a pool (rule P14).
    description: The request changes nothing. To undo the change, send `pools` to `POST /v1/pool-changes`.
    parameters:
      - PoolName
      - name: entry
        in: query
        description: The change's `seq` in the pool's history. By default, the latest change, and never an earlier one.
        schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    responses:
      200: {description: The definitions., schema: PoolUndo}
    problems: [pool_not_found, not_undoable]
    client: |
      // PoolUndo returns what ApplyPools needs to undo an entry of a pool's history, or the latest change if entry is 0.
      PoolUndo(pool string, entry uint64)?entry=entry

  - route: PUT /v1/pools/{pool}
    operationId: replacePool
    kinds: [write, large, MayManagePools, scoped]
    summary: Replaces the definition of a pool.
    description: >-
      Omitted fields are reset to their default values, except `seats`, `fixed`, `guests` and `trust_caller_groups`.
      The pool stays active or inactive, and existing leases continue. Queued tickets that the pool could never serve
      are dropped. A dry run also lists the users who have seats now but could not check them out again (rules P1 to
      P7). With `If-Match`, the request is rejected if the pool has changed since you read it (rule E4).
    parameters: [PoolName, DryRun, IfMatch]
    body: {schema: PoolRequest}
    responses:
      200: {description: The pool and the effects of the change., schema: PoolChange}
    problems: [vendor_differs, contract_ambiguous, contract_not_found, pool_not_found, contract_ended, terms_exceeded, contract_exhausted, contract_not_started, pool_exists, product_not_granted,
      borrow_not_returnable, share_exceeded, contract_in_use, pool_changed, seat_name_in_use, pool_fixed, customer_differs, group_not_found]

  - route: DELETE /v1/pools/{pool}
    operationId: deletePool
    kinds: [write, MayManagePools, scoped]
    summary: Deletes a pool.
    description: >-
      If the pool has seats in use or queued tickets, you must set `force`, which ends those leases and tickets.
    parameters: [PoolName, Force]
    responses:
      200: {description: "The deleted pool, and the leases and tickets that were ended.", schema: PoolChange}
    problems: [pool_not_found, borrow_not_returnable, pool_in_use, pool_fixed]
    client: |
      // DeletePool deletes a pool. With force, it also ends the pool's leases and tickets.
      DeletePool(pool string, force bool)?force=force

  - route: POST /v1/pools/{pool}/activate
    operationId: activatePool
    kinds: [write, MayManagePools, scoped]
    summary: Activates a pool, so that it starts granting seats (rule P6).
    parameters: [PoolName]
    responses:
      200: {description: The pool., schema: PoolChange}
    problems: [pool_not_found]
    client: |
      // ActivatePool lets a pool start granting seats (rule P6).
      ActivatePool(pool string)

  - route: POST /v1/pools/{pool}/deactivate
    operationId: deactivatePool
    kinds: [write, MayManagePools, scoped]
    summary: Deactivates a pool, so that it stops granting and offering seats (rule P6).
    description: >-
      Existing leases continue until they are checked in or expire. Open offers are withdrawn, and their tickets keep
      their positions in the queue.
    parameters: [PoolName]
    responses:
      200: {description: The pool., schema: PoolChange}
    problems: [pool_not_found]
    client: |
      // DeactivatePool stops new checkouts and offers in a pool. Existing leases continue (rule P6).
      DeactivatePool(pool string)

  - route: POST /v1/pools/{pool}/maintenance
    operationId: planMaintenance
    kinds: [write, MayManagePools, scoped]
    summary: Plans a time in which a pool, or some of its shared resources, are out of service (rule V14).
    description: Existing leases continue, and requests that may queue wait until the window ends.
    parameters: [PoolName]
    body: {schema: MaintenancePlan}
    responses:
      200: {description: The pool. Its new window has the highest `id`., schema: PoolChange}
    problems: [pool_not_found, seat_not_found]
    client: PlanMaintenance(pool string, plan apiv1.MaintenancePlan)

  - route: DELETE /v1/pools/{pool}/maintenance/{window}
    operationId: cancelMaintenance
    kinds: [write, MayManagePools, scoped]
    summary: Cancels a maintenance window, or ends it early (rule V14).
    parameters:
      - PoolName
      - name: window
        in: path
        required: true
        description: The window's `id`.
        schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
        example: 12
    responses:
      200: {description: The pool., schema: PoolChange}
    problems: [pool_not_found]
    client: CancelMaintenance(pool string, window uint64)

  - route: POST /v1/pools/{pool}/faults
    operationId: reportFault
    kinds: [write, MayHaveSeats, scoped]
    summary: Takes a shared resource out of service for the job that is using it (rule V15).
    description: You need a client token with `reports_faults`, and one of its leases must hold the resource.
    parameters: [PoolName]
    body: {schema: FaultReport}
    responses:
      200: {description: The report., schema: FaultReport}
    problems: [pool_not_found, fault_not_allowed]
    client: ReportFault(pool string, seat string, reason string)

  - route: POST /v1/pool-changes
    operationId: applyPools
    kinds: [write, large, MayManagePools]
    summary: Creates or replaces several pools in one step.
    description: >-
      Either all pools change or none does (rule P12). Their order doesn't matter, and one pool can take the seats that
      another gives up. New pools are active at once, and existing ones stay active or inactive. You need permission to
      change every pool. If a rule rejects a definition, the fact `definition` names its pool. The old and new
      definitions may have 512 KiB together; the error for a larger request has the fact `limit`.
    body: {schema: PoolBatch}
    responses:
      200: {description: The pools and the effects of the changes., schema: PoolBatchResult}
    problems: [vendor_differs, contract_ambiguous, contract_not_found, pool_not_found, contract_ended, terms_exceeded,
      contract_exhausted, contract_not_started, pool_exists, product_not_granted, borrow_not_returnable, share_exceeded,
      contract_in_use, pool_changed, seat_name_in_use, pool_fixed, customer_differs, group_not_found, pool_name_taken,
      customer_limit_reached, unsupported]
    client: |
      // ApplyPools creates or replaces all the pools or none, and activates the new ones (rule P12).
      ApplyPools(pools ...apiv1.PoolBatchItem)

  - route: POST /v1/seat-moves
    operationId: moveSeats
    kinds: [write, MayManagePools]
    summary: Moves seats of a product between pools of one contract.
    description: >-
      Either all moves succeed or none does (rule P10). Existing leases continue. If a pool has several products, licet
      sets caps so that the other products keep their number of seats. You need permission to change every pool
      involved.
    body: {schema: SeatMoves}
    responses:
      200: {description: "The updated pools, starting with the source pools.", schema: PoolList}
    problems: [pool_not_found, product_not_in_pool, contract_exhausted, share_exceeded, pool_changed, pool_fixed]
    client: |
      // MoveSeats moves seats of a product between pools of a contract, and returns those pools. It makes
      // all the moves or none (rule P10).
      MoveSeats(product string, moves ...apiv1.SeatMove)

  - route: GET /v1/pools/{pool}/usage
    operationId: getUsage
    kinds: [read, MayReadUse, scoped]
    summary: Returns a pool's peak usage and denials for each hour.
    description: >-
      You can request up to 1,000 hours. The response omits hours before the pool was created, and hours that are older
      than the `usage_hours` setting.
    parameters: [PoolName, UsageProduct, From, To]
    responses:
      200: {description: "The usage for each hour, oldest first.", schema: Usage}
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
    description: Lists only the pools of this contract.
    schema: ContractName
  AfterPool:
    name: after
    in: query
    description: Starts the page after the pool with this name. Use `next` from the previous page.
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
    description: >-
      The start of the period. The first hour returned is the hour that contains this time. Defaults to 24 hours before
      `to`.
    schema: Time
  To:
    name: to
    in: query
    description: The end of the period. Only hours that begin before this time are returned. Defaults to now.
    schema: Time
  WithProduct:
    name: product
    in: query
    description: Lists only what has this product, or counts its units.
    schema: Name
  OnlyFull:
    name: full
    in: query
    description: >-
      Lists only pools that are full, that have queued requests, or that are active but have no free seat of one of
      their products.
    schema: {type: boolean, default: false}

schemas:
  Restriction:
    noun: true
    description: >-
      Access rules that say who may check out seats. Without any rules, everybody may. As soon as there is one include
      rule, a request that matches no include rule is denied. Exclude rules override include rules, with one exception:
      a user who is included by name is allowed even if their domain is excluded. The same entry can't be both included
      and excluded. Each list holds up to 1,000 entries and is empty by default (rule P5).
    properties:
      include_domains:
        is: Entries
        description: >-
          Allows users whose e-mail address is in one of these domains, such as `acme.example`. Subdomains don't match
          unless you add an entry such as `*.acme.example`.
        label: Allowed domains
      exclude_domains:
        is: Entries
        description: >-
          Denies users whose e-mail address is in one of these domains, unless they are included by name. Subdomains
          don't match unless you add an entry such as `*.acme.example`.
        label: Excluded domains
      include_emails:
        is: Entries
        description: Allows the users with these e-mail addresses.
        label: Allowed e-mail addresses
      exclude_emails:
        is: Entries
        description: Denies the users with these e-mail addresses.
        label: Excluded e-mail addresses
      include_users:
        is: Entries
        description: Allows the users with these login names, such as `ann`. See also the pool's `login_domain`.
        label: Allowed logins
      exclude_users:
        is: Entries
        description: Denies the users with these login names. See also the pool's `login_domain`.
        label: Excluded logins
      include_groups: {is: Entries, kind: Group, description: Allows the members of these groups., label: Allowed groups}
      exclude_groups:
        is: Entries
        kind: Group
        description: Denies the members of these groups.
        label: Excluded groups
      include_machines:
        is: Entries
        description: >-
          Allows requests from these machines. An entry is a host name (`ws-17`), a prefix (`lab-*`) or a domain
          (`*.lab.example`).
        label: Allowed hosts
        hint: "For example ws-17, lab-* or *.lab.example."
      exclude_machines:
        is: Entries
        description: >-
          Denies requests from these machines. An entry is a host name (`ws-17`), a prefix (`lab-*`) or a domain
          (`*.lab.example`).
        label: Excluded hosts
      include_networks:
        is: Entries
        description: >-
          Allows requests from these networks. An entry is an IP address or a CIDR range, such as `192.0.2.0/24`.
        label: Allowed networks
        hint: For example 192.0.2.0/24.
      exclude_networks:
        is: Entries
        description: >-
          Denies requests from these networks. An entry is an IP address or a CIDR range, such as `192.0.2.0/24`.
        label: Excluded networks
    example: {include_domains: [acme.example, "*.acme.example"], exclude_emails: [mallory@acme.example]}

  Entries:
    description: A list of up to 1,000 domains, e-mail addresses, users, groups, machines or networks (rule W1).
    type: array
    maxItems: 1000
    items: Line
    x-go-type: "[]string"
    x-go-type-skip-optional-pointer: true

  Guests:
    noun: true
    description: >-
      The guests of one product. They may use it even if they are on no allow list, or their domain is excluded. Other
      exclusions still apply. A guest is denied all other products of the pool, including those that it gains later,
      unless they are a guest of those too (rule P13).
    required: [product, users]
    properties:
      product: {is: Name, description: The product that the guests may use.}
      users: {is: Entries, description: "The guests, as login names or e-mail addresses."}

  Reservation:
    noun: true
    description: >-
      Seats of a product that only certain users can check out. A reservation must list at least one user, domain,
      group, machine or network. A user can use all reservations that have an entry for them, so the order doesn't
      matter. Everybody else shares the remaining seats (rule P7).
    required: [name, seats]
    properties:
      name: {is: Name, description: "The name of the reservation, unique within the product."}
      seats:
        type: integer
        format: uint64
        minimum: 1
        maximum: 1000000000
        description: >-
          The number of seats to reserve, or units if the pool counts units. All reservations together must fit within
          the product's cap and the pool's size.
      users:
        is: Entries
        description: The users who can use the reserved seats, as login names or e-mail addresses.
        label: For these users
        hint: One per line.
      domains:
        is: Entries
        description: >-
          The e-mail domains whose users can use the reserved seats, such as `acme.example` or `*.acme.example`.
        label: For these domains
      groups:
        is: Entries
        kind: Group
        description: The groups whose members can use the reserved seats.
        label: For these groups
      machines:
        is: Entries
        description: "The machines that can use the reserved seats, such as `ws-17`, `lab-*` or `*.lab.example`."
        label: For these hosts
      networks:
        is: Entries
        description: The networks that can use the reserved seats, as IP addresses or CIDR ranges.
        label: For these networks

  SeatLimit:
    noun: true
    description: >-
      The maximum number of seats that certain users can have at once, counting both leases and offers. A limit that
      lists no users, domains, groups, machines or networks applies to everybody, and must then have `each` set to
      `person` or `machine` (rule W3). For a counted product, a limit has `uses` in place of `seats` (rule X6).
    required: [name]
    properties:
      name: {is: Name, description: "The name of the limit, unique within the pool."}
      seats: {type: integer, format: uint64, minimum: 1, maximum: 1000000000,
        description: "The maximum number of seats, or units if the pool counts units."}
      uses: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, label: Uses a month,
        description: "The maximum number of uses of the counted `product` in a calendar month, in place of `seats`."}
      product:
        type: string
        minLength: 1
        maxLength: 64
        pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$"
        description: >-
          The product that the limit applies to. By default, the limit counts all of the pool's products together.
      each:
        type: string
        minLength: 1
        maxLength: 7
        pattern: "^(person|machine|group)$"
        kind: Name
        description: >-
          Set to `person`, `machine` or `group` to apply the limit to each user, machine or group separately. By
          default, everybody who matches shares one total. With `group`, the limit must list groups and nothing else. If
          several limits have the same `each` and `product`, the first one that matches applies, so put exceptions
          first.
      users:
        is: Entries
        description: The users that the limit applies to, as login names or e-mail addresses.
        label: For these users
        hint: One per line.
      domains:
        is: Entries
        description: "The e-mail domains whose users the limit applies to, such as `acme.example` or `*.acme.example`."
        label: For these domains
      groups:
        is: Entries
        kind: Group
        description: The groups whose members the limit applies to.
        label: For these groups
      machines:
        is: Entries
        description: "The machines that the limit applies to, such as `ws-17`, `lab-*` or `*.lab.example`."
        label: For these hosts
      networks:
        is: Entries
        description: The networks that the limit applies to, as IP addresses or CIDR ranges.
        label: For these networks

  PoolProduct:
    noun: true
    description: The settings of one product in a pool. All of them are optional.
    properties:
      cap:
        type: integer
        format: uint64
        minimum: 0
        maximum: 1000000000
        description: >-
          The maximum number of seats of this product that can be in use at once, or units if the pool counts units. The
          default, 0, means that only the pool's size limits the product (rule P2).
        label: Maximum seats of PRODUCT
        hint: Leave empty to allow all seats of the pool.
      max_checkout_days:
        type: integer
        format: uint32
        minimum: 0
        maximum: 3650
        description: >-
          The maximum number of days for which a seat of this product can be borrowed for offline use. The default, 0,
          turns borrowing off (rule P4).
        label: Maximum days to borrow PRODUCT
        hint: Leave empty to turn borrowing off.
      low_water:
        type: integer
        format: uint64
        minimum: 0
        maximum: 1000000000
        description: >-
          The number of seats of this product that can't be borrowed, so that they stay available to users who are
          online. The default, 0, lets users borrow all seats (rule K4).
        label: Seats of PRODUCT that can't be borrowed
        hint: These seats stay available to users who are online. Leave empty to let users borrow all seats.
      standby:
        type: object
        maxProperties: 64
        additionalProperties: {type: integer, format: uint64, minimum: 0, maximum: 1000}
        description: >-
          The number of standby seats for each site, such as `{lyon: 3}`. The site's node keeps that many free seats,
          and grants them while a network partition isolates it. At other times, anybody who needs them gets them. The
          pool needs a partition grace period (`ride_out`). By default there are none (rule S8).
        label: Standby seats of PRODUCT
        hint: >-
          For example lyon=3, paris=2. Users at these sites can start that many programs during a network outage. At
          other times, the seats are available to everybody.
      seat:
        type: string
        minLength: 1
        maxLength: 64
        pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$"
        description: >-
          What counts as one seat: `session` (each running program), `person_machine` (one user on one machine),
          `person` or `machine`. Defaults to what the contract says. A pool can count more strictly than its contract,
          but never more generously (rule H2).
        label: What counts as one seat of PRODUCT
        hint: Leave empty to follow the contract. To count more strictly, enter session or person_machine.
      sessions:
        type: integer
        format: uint32
        minimum: 0
        maximum: 10000
        description: >-
          The maximum number of sessions (running programs) that can share one seat. It can't exceed what the contract
          allows. The default, 0, uses the contract's limit (rule H2).
        label: Maximum sessions per seat of PRODUCT
        hint: Leave empty to follow the contract.
      idle_after:
        type: integer
        format: uint32
        minimum: 10
        maximum: 31622400
        description: >-
          The idle timeout for this product, in seconds: how long a program can go unused before licet may reclaim its
          seat. Defaults to the pool's `idle_after`.
        label: Idle timeout for PRODUCT
        hint: For example 30 minutes. Leave empty to use the pool's idle timeout, below.
      restriction:
        is: Restriction
        description: >-
          Access rules that say who may use this product. They apply in addition to the pool's `restriction`. By
          default, everybody who may use the pool may use the product.
      borrow_restriction:
        is: Restriction
        description: >-
          Access rules that say who may borrow this product. By default, everybody who may use the product may also
          borrow it, if `max_checkout_days` allows borrowing.
      reservations:
        type: array
        maxItems: 64
        items: Reservation
        description: >-
          Up to 64 reservations, each of which sets seats of this product aside for certain users. By default, no seats
          are reserved.

  OwnSeat:
    noun: true
    description: One shared resource in a resource pool, such as a test rig. It needs a name or a number (rules V6, V7).
    properties:
      number:
        type: integer
        format: uint32
        minimum: 1
        maximum: 10000
        description: >-
          The resource's number, starting at 1. By default, a resource that the pool already has under this name keeps
          its number, and a new one gets the lowest free number.
      name:
        type: string
        minLength: 1
        maxLength: 64
        pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$"
        description: >-
          The resource's name, which requests can use to ask for it. The name can't consist of digits only. By default,
          the resource has only a number.
      values:
        type: object
        maxProperties: 32
        additionalProperties: {type: string, minLength: 1, maxLength: 500}
        description: >-
          Up to 32 key-value pairs that are passed to the job that gets the resource, such as its address. A key starts
          with a letter and contains only letters, digits and underscores. Keys must differ by more than case, and
          `name` is not allowed as a key. A checkout can select by them with `where`. A client token sees the values
          only when it checks out the resource. By default, there are none.
      out_of_service:
        type: string
        minLength: 0
        maxLength: 500
        pointer: true
        description: >-
          The reason why the resource is out of service. While this is set, licet grants the resource to nobody. An
          empty string puts the resource back into service. If you omit the field, the resource keeps its current state.
      id:
        type: integer
        format: uint64
        minimum: 1
        maximum: 281474976710656
        description: >-
          The permanent id that licet gives a resource with a name or values (rule V12). You need it only to rename the
          resource, since one with another name is otherwise a new resource.

  PoolDefinition:
    noun: true
    description: >-
      The definition of a pool: how many seats it has, of which products, and who may use them (rules P1 to P7).
      Durations are in seconds. In a pool file, you can also write them with a unit, such as `90s`, `30m`, `4h` or `7d`.
    required: [name, contract, size, products]
    properties:
      name:
        is: Name
        description: The name of the pool, unique within the cluster.
      contract:
        is: ContractName
        description: >-
          The contract that the pool's seats are charged to: its id, or `VENDOR:ID` if several vendors use that id. For
          a resource pool, use `own:NAME`, where NAME is the pool's name.
        flag: "`CONTRACT` that the seats are charged to"
      more_contracts:
        type: array
        maxItems: 255
        items: ContractName
        description: >-
          Up to 255 additional contracts from the same vendor. Their seats are added to the seats of `contract`, in
          whatever order you list them. By default, there are none (rule U1).
      size:
        type: integer
        format: uint64
        minimum: 1
        maximum: 1000000000
        description: >-
          The maximum number of seats that can be in use at once, across all products. If the products cost units, the
          size is a number of units (rule U2). With `follow`, you can leave it out.
        flag: allow `N` seats to be in use at once
        label: Seats
        hint: How many seats can be in use at once, across all products. If the products cost units, enter units.
        about: [contract_exhausted, quantity_reached]
        setting: custom
      shared:
        type: boolean
        default: false
        description: >-
          If true, no seats are allocated to this pool. It uses whatever seats of the contract are neither allocated to
          other pools nor in use. Defaults to false, which allocates the pool's seats to it, so that no other pool can
          use them (rule P1).
        flag: allocate no seats to this pool; use the seats that the contract's other pools leave free
        label: Use only seats that other pools leave free
        setting:
          since: 0
          show: {name: shared, text: "yes"}
          example:
            value: true
            comment: a shared pool has no seats allocated; it uses what the other pools leave free
          draw: [true, false]
          replay: zero
      valid_until:
        type: string
        format: date-time
        description: >-
          When the pool expires, as an RFC 3339 time. A pool file also accepts a date, which includes that whole day. By
          default, and at the latest, the pool expires with its contract. Other pools can then have its seats (rule P3).
        minLength: 20
        maxLength: 35
        flag: "`TIME` when the pool expires, such as 30d, 2026-12-31T18:00:00Z, or 2026-12-31 for the end of that day"
        label: Expiry date
        hint: Optional. The pool expires with its contract at the latest.
      follow:
        type: boolean
        pointer: true
        description: >-
          If true, licet keeps the pool's size, contracts and products equal to what the customer has bought from the
          vendor. Send 0 as the `size`, or leave it out. Any other definition ends following if it changes the size,
          the contracts or the list of products. If an API request omits the field, an existing pool keeps its setting
          (rule P11).
        flag: keep the pool's size, contracts and products equal to what you have bought
        label: Follow the contracts
        setting: custom
      fixed:
        type: boolean
        pointer: true
        description: >-
          If true, only operators may change the pool's size, expiry and contracts, or delete it. Use it for the pools
          of hosted customers. Defaults to false for a new pool. If an API request omits the field, an existing pool
          keeps its setting (rule M5).
        flag: allow only operators to change the pool's size and expiry, or to delete it
        words: only operators may change the size and expiry date
        setting: custom
      site:
        type: string
        minLength: 1
        maxLength: 64
        pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$"
        description: >-
          The site that the pool or instance belongs to. Site operators of this site may then manage it. By default, it
          belongs to no site, and a token that is limited to a site can't access it.
        flag: "`SITE` whose site operators may manage it; an empty SITE removes the site"
        label: Site
        hint: Optional. The operators of this site can then manage it.
      note:
        type: string
        minLength: 1
        maxLength: 500
        description: A one-line note for administrators, up to 500 bytes. Empty by default.
        flag: a one-line note with this `TEXT`; an empty TEXT removes the note
        label: Note
      order:
        type: integer
        format: uint32
        minimum: 0
        maximum: 1000000
        description: >-
          The pool's position in the search order for checkouts that don't name a pool. licet tries position 1 first.
          The default, 0, puts the pool after all pools that have a position (rule K8).
        flag: position `N` in the search order for requests that name no pool; 1 is tried first, 0 last
        label: Position in the pool search order
        hint: For programs that don't name a pool. Position 1 is tried first. Leave empty to try this pool last.
        setting:
          since: 4
          show: none
          example:
            value: 1
            comment: "requests that name no pool try the lowest order first (default: last)"
          draw: [0, 1, 2]
          replay: neutral
      products:
        type: object
        minProperties: 1
        maxProperties: 4000
        additionalProperties: PoolProduct
        description: >-
          The products that the pool serves, as a map from product name to that product's settings. A pool has between 1
          and 4,000 products.
      seats:
        type: array
        maxItems: 1000
        items: OwnSeat
        description: >-
          For a resource pool, the list of its shared resources, up to 1,000. If any resource has a name or values,
          `size` must equal the length of the list. By default, the resources are only numbered, from 1 to `size`. If an
          API request omits the field, an existing pool keeps its list (rule V6).
      restriction:
        is: Restriction
        description: >-
          Access rules that say who may use the pool. By default, everybody whose token covers the pool may use it.
      guests:
        type: array
        maxItems: 1000
        items: Guests
        x-omitempty: false
        x-omitzero: true
        description: >-
          The users who may use only certain products, such as contractors. By default, there are none. If an API
          request omits the field, an existing pool keeps its guests, and an empty list removes them (rule P13).
      limits:
        type: array
        maxItems: 1000
        items: SeatLimit
        description: >-
          Up to 1,000 limits on how many seats certain users, machines or groups can have at once. By default, there are
          no limits.
      trust_caller_groups:
        type: boolean
        pointer: true
        description: >-
          If true, the pool trusts the groups that a client sends with its request. Otherwise, only the groups stored in
          the cluster and the groups in the caller's token or sign-in count. Defaults to false for a new pool. If an API
          request omits the field, an existing pool keeps its setting (rule W2).
        flag: trust the groups that clients send; a new pool ignores them by default
        words: trust the groups sent by clients
        setting: custom
      login_domain:
        type: string
        minLength: 1
        maxLength: 254
        kind: Line
        description: >-
          The e-mail domain of your users' login names. With `acme.example`, licet treats the login `ann` and the
          address `ann@acme.example` as the same user. It defaults to the login domain of the cluster or the hosted
          customer. Without any, `ann` admits only that login, but excludes `ann` at any domain (rule W1).
        flag: treat the login ann as the user ann@`DOMAIN`; an empty DOMAIN removes the setting
      queue_limit:
        type: integer
        format: uint32
        minimum: 0
        maximum: 10000
        description: >-
          The maximum number of requests that can wait in the pool's queue. 0 turns the queue off. The default is 1,000
          for a pool file, `licet pool create` and the console, and 0 in the HTTP API.
        flag: at most `N` requests may wait in the queue; 0 turns the queue off
        heading: Queue
        label: Maximum queued requests
        hint: Leave empty to turn the queue off.
        setting:
          since: 0
          show: none
          example:
            value: 100
            comment: how many requests can be queued (default 1000; 0 turns the queue off)
            enabled: true
          draw: none
          replay: neutral
      queue_limit_each:
        type: integer
        format: uint32
        minimum: 0
        maximum: 10000
        description: >-
          The maximum number of requests that one user can have in the queue. The default, 0, means that only
          `queue_limit` applies (rule Q5).
        flag: at most `N` requests per user may wait in the queue
        label: Maximum queued requests per user
        hint: Leave empty for no limit per user.
        setting:
          since: 0
          show: {name: queue limit, plain: waiting each, text: at most %d requests per user}
          example:
            value: 5
            comment: "how many requests each user can have queued (default: no limit)"
            enabled: true
          draw: none
      pass_for:
        type: integer
        format: uint32
        minimum: 0
        maximum: 2592000
        description: >-
          How long smaller requests may overtake a queued request that needs more seats than are free, in seconds. Once
          a request has waited this long, nobody overtakes it. The default, 0, serves the queue strictly in order
          (rule Q6).
        flag: let smaller requests overtake a queued request until it has waited for `DURATION`
        label: Time that small requests may overtake a large one
        hint: For example 10 minutes. Leave empty to serve the queue strictly in order.
        unit: seconds
        setting:
          since: 4
          show: {name: queue overtaking, plain: passing, text: smaller requests may overtake a waiting request for %d s}
          example:
            value: 30m
            comment: smaller requests may overtake a queued request until it has waited this long
          draw: [0, 30, 0, 10]
      max_head_start:
        type: integer
        format: uint32
        minimum: 0
        maximum: 2592000
        description: >-
          The highest priority that any caller may request, in seconds. A request with a priority (`head_start`) is
          queued as if it had arrived that many seconds earlier. The default, 0, allows no priority. A client token can
          have a higher maximum of its own (rule Q8).
        flag: "maximum priority: an urgent request may be queued as if it had arrived up to `DURATION` earlier"
        label: Maximum priority for urgent requests
        hint: >-
          An urgent request is queued as if it had arrived this much earlier, for example 30 minutes. Leave empty to
          allow a priority only for tokens that have their own maximum.
        unit: seconds
        setting:
          since: 5
          show: {name: priority, text: any user may ask for up to %d s}
          example:
            value: 30m
            comment: "maximum priority: an urgent request can queue as if it had arrived this much earlier"
          draw: [600, 0, 20, 600]
          replay: maximum
      offer_ttl:
        type: integer
        format: uint32
        minimum: 1
        maximum: 2592000
        description: >-
          How long licet holds the seats that it offers to a queued request, in seconds. If the offer isn't claimed in
          time, the seats go to the next request. Defaults to 60.
        label: Time to claim an offered seat
        hint: Leave empty for 1 minute.
        unit: seconds
        setting:
          since: 0
          show: none
          example:
            value: 1m
            comment: how long an offered seat is held for a queued request
            enabled: true
          draw: none
          replay: neutral
      ticket_ttl:
        type: integer
        format: uint32
        minimum: 10
        maximum: 2592000
        description: >-
          How long a request stays in the queue after its client last kept the ticket alive, in seconds. Defaults to
          120.
        unit: seconds
        words: ticket timeout
        setting:
          since: 0
          show: none
          example:
            value: 2m
            comment: how long a ticket stays in the queue without `licet queue keep`
            enabled: true
          draw: none
          replay: maximum
      mail_offers:
        type: boolean
        default: false
        description: >-
          If true, licet e-mails users when it offers them a seat, provided that their user name is an e-mail address.
          This requires an `offer_ttl` of at least 600 seconds. Defaults to false.
        label: E-mail users when it is their turn
        hint: The time to claim an offered seat must then be at least 10 minutes.
        setting:
          since: 0
          show: none
          example:
            value: false
            comment: e-mail users when they are offered a seat; needs an offer_ttl of at least 10m
            enabled: true
          draw: none
          replay: neutral
      ttl_default:
        type: integer
        format: uint32
        minimum: 10
        maximum: 2592000
        description: >-
          The lease time (TTL) for checkouts that don't request one, in seconds. A lease expires unless it is renewed
          within this time, which frees the seat of a crashed program. Defaults to 300, or to `ttl_min` or `ttl_max` if
          300 is outside that range.
        heading: When a program closes
        label: Time until a crashed program's seat is freed
        hint: Leave empty for 5 minutes.
        unit: seconds
        setting: custom
      ttl_min:
        type: integer
        format: uint32
        minimum: 10
        maximum: 2592000
        description: The shortest lease time (TTL) that a checkout or renewal may request, in seconds. Defaults to 30.
        unit: seconds
        words: minimum lease time
        setting: custom
      ttl_max:
        type: integer
        format: uint32
        minimum: 10
        maximum: 2592000
        description: >-
          The longest lease time (TTL) that a checkout or renewal may request, in seconds. Defaults to 86400 (one day).
        unit: seconds
        words: maximum lease time
        setting: custom
      linger:
        type: integer
        format: uint32
        minimum: 0
        maximum: 86400
        description: >-
          How long a seat stays reserved for its user after check-in, in seconds. The default, 0, frees the seat at
          once.
        label: Time that a checked-in seat is kept for its user
        hint: For example 2 minutes. Leave empty to free the seat at once.
        unit: seconds
        setting:
          since: 0
          show: {name: linger, text: "%d s", always: true}
          example:
            value: 0
            comment: how long a seat stays reserved for its user after it is checked in
            enabled: true
          draw: [0, 60, 20]
      ride_out:
        type: integer
        format: uint32
        minimum: 0
        maximum: 604800
        description: >-
          The partition grace period, in seconds: how long users keep their seats while a network partition isolates
          their site. If the site loses power instead, its seats stay in use for the same time. With 0, users keep their
          seats only until their leases expire. The default is 4 hours for a pool file, `licet pool create` and the
          console if the cluster has several sites. Otherwise, and in the HTTP API, it is 0 (rule S1).
        flag: "partition grace period: users at an isolated site keep their seats for `DURATION`; 0 turns it off"
        heading: During a network outage
        label: Time that users at an isolated site keep working
        hint: >-
          For example 4 hours. If the site loses power, its seats stay in use for just as long. Leave empty to allow
          only a few minutes.
        unit: seconds
        setting:
          since: 4
          show: {name: partition grace period, plain: ride out, text: "%d s"}
          example:
            value: 4h
            comment: |-
              partition grace period: how long a site that is isolated, or without power, keeps
              its seats (default: 4h if the cluster has several sites)
            enabled: true
          draw: [0, 120]
          replay: neutral
      idle_after:
        type: integer
        format: uint32
        minimum: 0
        maximum: 31622400
        description: >-
          The idle timeout, in seconds: how long a program can go unused before licet reclaims its seat for a queued
          request. The user is warned first. The timeout must be at least 10 seconds, and a longer `idle_minutes` in the
          contract overrides it. The default, 0, never reclaims seats (rule L1).
        flag: reclaim a seat for a queued request once its program has been idle for `DURATION`; 0 turns this off
        heading: Idle seats
        label: Idle timeout
        hint: >-
          How long a program can go unused before it loses its seat, for example 30 minutes. The user is warned first.
          Leave empty to never reclaim seats.
        unit: seconds
        setting: custom
      idle_always:
        type: boolean
        default: false
        description: >-
          If true, licet reclaims idle seats even if no request is waiting for them. This requires `idle_after` on the
          pool or on one of its products. Defaults to false (rule L3).
        flag: reclaim idle seats even if nobody is waiting
        label: Reclaim idle seats even if nobody is waiting
        setting:
          since: 4
          show: none
          example:
            value: true
            comment: reclaim idle seats even if nobody is waiting
          draw: none
          replay: neutral
    example:
      name: design
      contract: acme-2026
      size: 10
      products: {cad: {cap: 3, max_checkout_days: 7}, viewer: {}}
      queue_limit: 100

  PoolRequest:
    extends: PoolDefinition
    x-go-type: PoolDefinition
    description: The definition of a pool in a request, with all fields of `PoolDefinition`. It needs a size, unless `follow` is true.
    required: [name, contract, products]
    properties:
      size: {like: PoolDefinition, minimum: 0}

  PoolState:
    description: >-
      The state of a pool. An `active` pool grants seats. An `inactive` pool grants none until you activate it
      (rule P6). An `ended` pool has expired, and grants none until you extend `valid_until` or the contract. A
      `deleting` pool disappears once its leases and tickets have ended.
    type: string
    enum: [inactive, active, ended, deleting]

  StandbySeats:
    description: The standby seats of one product at one site (rule S8).
    required: [product, site, ready, unconfirmed]
    properties:
      product: {type: string, description: The product's name.}
      site: {type: string, description: The site's name.}
      ready: {type: integer, format: uint64, minimum: 0,
        description: The seats that the site's node could grant if it were isolated now.}
      unconfirmed: {type: integer, format: uint64, minimum: 0,
        description: "The seats that may be in use, because their node is unreachable or has just restarted."}
    example: {product: cad, site: lyon, ready: 3, unconfirmed: 0}

  ProductUse:
    description: The current usage of one product in a pool.
    required: [used, offered, borrowed, waiting]
    properties:
      used: {type: integer, format: uint64, minimum: 0,
        description: "The seats in use, including offered and lingering seats."}
      offered: {type: integer, format: uint64, minimum: 0,
        description: The seats that are offered to queued requests and not claimed yet.}
      lingering: {type: integer, format: uint64, minimum: 0,
        description: "The seats that were checked in, and are kept for their users. Omitted in responses to writes."}
      borrowed: {type: integer, format: uint64, minimum: 0, description: The seats that are borrowed.}
      cost: {type: integer, format: uint64, minimum: 1,
        description: "The number of units that a new seat costs, if the product costs units (rule U2)."}
      waiting: {type: integer, format: uint64, minimum: 0, description: The number of queued requests.}
      free:
        type: integer
        format: uint64
        minimum: 0
        pointer: true
        description: >-
          The number of seats that a user without a reservation could check out now (rule P9). Omitted in responses to
          writes.
      reserved: {type: integer, format: uint64, minimum: 0,
        description: The reserved seats that are not in use. Omitted in responses to writes.}
      none_free: NoneFree
      dropped:
        type: boolean
        description: >-
          True if the pool follows its contracts, and none of them grants the product any more. The pool keeps the
          product's rules for a later purchase. Omitted in responses to writes.
      counted: {type: boolean,
        description: True if the product is sold by uses and has no seats. Omitted in responses to writes.}
      capacity:
        type: integer
        format: uint64
        minimum: 0
        pointer: true
        description: >-
          The number of seats or units of this product that can be in use while other pools keep what they have
          (rule P9). Omitted in responses to writes.
      limited_by: LimitedBy

  NoneFree:
    description: >-
      The reason why `free` is 0. `inactive`: the pool is not active. `not_started`: the contract hasn't started.
      `ended`: the pool or contract has expired. `not_granted`: the contract doesn't include the product. `promised`:
      the seats are allocated to other pools. `too_small`: the pool has fewer units than one seat costs. `reserved`,
      `offered` or `in_use`: the seats are reserved, offered or in use. `standby`: they are standby seats of an
      unreachable or restarted node. `other_pools`: other pools are using the
      contract's seats. `overdrawn`: more seats are in use than the contract grants. `share`: the site's quota is used
      up. `out_of_service`: the resources are out of service. `stale`: the data from the monitored server is out of
      date. `queue`: the seats are held for a queued request. `suspended`: the pool's customer is suspended. Later
      versions may add other values.
    type: string
    pattern: "^[a-z][a-z_]*$"
    x-go-type: string
    x-go-type-skip-optional-pointer: true

  LimitedBy:
    description: >-
      The reason why `capacity` is less than the pool's size or the product's cap. `not_started`, `ended`,
      `not_granted`, `promised`, `other_pools`, `share` and `out_of_service` mean the same as in `none_free`. `caps`
      means that the products' caps add up to less than the size. Later versions may add other values.
    type: string
    pattern: "^[a-z][a-z_]*$"
    x-go-type: string
    x-go-type-skip-optional-pointer: true

  PoolLoss:
    description: >-
      A pool that would lose capacity, or be left without a free seat, because of a change (rule P9). A pool that is
      changed itself is listed only if more seats are in use than it would have afterwards.
    required: [pool, from, to, used, stops]
    properties:
      pool: Name
      product: {type: string, description: The affected product. Omitted if the entry is about the whole pool.}
      at:
        type: string
        format: date-time
        description: >-
          When the loss takes effect, which is the start of a pending contract revision. Omitted if it takes effect at
          once.
      from: {type: integer, format: uint64, minimum: 0, description: The capacity before the change.}
      to: {type: integer, format: uint64, minimum: 0,
        description: "The capacity after the change, assuming that usage in all pools stays the same."}
      used: {type: integer, format: uint64, minimum: 0, description: The seats or units in use now.}
      units: {type: boolean, description: True if the numbers count units instead of seats (rule U2).}
      stops: {type: boolean, description: True if no seat would be free after the change.}
      why:
        type: string
        description: >-
          The reason, with the same values as `limited_by` and `none_free`. Omitted if the reason is the pool's size or
          cap.

  PoolLimitUse:
    required: [limits]
    properties:
      limits: {type: object, additionalProperties: SeatLimitUse, description: "The use of each limit, by its name."}

  SeatLimitUse:
    description: The use of a limit. If the limit has `each`, this is the use of its fullest user, host or group.
    required: [used, full]
    properties:
      used: {type: integer, format: uint64, minimum: 0, description: The seats or units that are in use or offered.}
      fullest: {type: string, description: "That user, host or group."}
      full: {type: integer, format: uint64, minimum: 0,
        description: "The number of users, hosts or groups that have reached the limit."}

  PoolUse:
    description: The current usage of a pool.
    required: [used, offered, waiting, products]
    properties:
      used: {type: integer, format: uint64, minimum: 0,
        description: "The seats in use, including offered and lingering seats."}
      offered: {type: integer, format: uint64, minimum: 0,
        description: The seats that are offered to queued requests and not claimed yet.}
      offered_seats: {type: array, items: {type: integer, format: uint32, minimum: 1}, x-go-type: "[]uint32",
        description: "The numbers of the shared resources that are offered (rule V10). Omitted in responses to writes."}
      held_back_seats: {type: array, items: {type: integer, format: uint32, minimum: 1}, x-go-type: "[]uint32",
        description: "The numbers of the unused resources that are kept for waiting requests. Omitted in responses to writes."}
      waiting: {type: integer, format: uint64, minimum: 0, description: The number of queued requests.}
      free:
        type: integer
        format: uint64
        minimum: 0
        pointer: true
        description: >-
          The largest number of seats of any one product that a user without a reservation could check out now
          (rule P9). Omitted in responses to writes.
      capacity:
        type: integer
        format: uint64
        minimum: 0
        pointer: true
        description: >-
          The number of seats or units that can be in use while other pools keep what they have (rule P9). Omitted in
          responses to writes.
      limited_by: LimitedBy
      standby: {type: array, items: StandbySeats,
        description: "The standby seats, which don't count as in use. Omitted in lists and in responses to writes."}
      products: {type: object, additionalProperties: ProductUse,
        description: "The usage of each product, by product name."}

  Pool:
    description: A pool, with its definition, state and current usage.
    required: [definition, revision, state, created, use]
    properties:
      definition: PoolDefinition
      revision:
        description: >-
          The pool's revision, for `If-Match` (rule E4). It is the number of the audit entry that last changed the
          definition, or 0 if that change was made by a version of licet without revisions.
        type: integer
        format: uint64
        minimum: 0
      company_domain: {type: string,
        description: "The login domain of the cluster or the hosted customer, which `login_domain` overrides."}
      sold_to: {type: string,
        description: "The name of the pool's hosted customer. Only the vendor's staff get it. Omitted in responses to writes."}
      state: PoolState
      created: {type: string, format: date-time}
      ends: {type: string, format: date-time,
        description: "The latest time at which the pool's leases expire (rules C5, P3). Omitted in responses to writes."}
      expiry:
        type: string
        format: date-time
        description: >-
          The expiry date of the contract with which the pool expires. The grace period follows it, until `ends` at the
          latest. Omitted in responses to writes.
      units:
        type: string
        description: >-
          The product whose units the pool counts. If this is set, the pool's size, caps, reservations and usage are in
          units (rule U2).
      supply: PoolSupply
      shrinks: PoolShrinking
      watch: Watch
      maintenance: {type: array, items: Maintenance, x-go-type: "[]Maintenance",
        description: "The maintenance windows that are planned or in progress, by their beginning (rule V14)."}
      use: PoolUse
    example:
      definition: {name: design, contract: acme-2026, size: 10, products: {cad: {cap: 3}}}
      revision: 1742
      state: active
      created: "2026-09-01T08:00:00Z"
      ends: "2027-01-14T00:00:00Z"
      use: {used: 2, offered: 1, waiting: 0, products: {cad: {used: 2, offered: 1, borrowed: 0, waiting: 0}}}

  Maintenance:
    description: >-
      A time in which a pool, or some of its shared resources, are out of service (rule V14). A single checkout, claim or
      renewal returns the first window that concerns its lease from 24 hours beforehand, without `where` and `seat_numbers`.
    required: [id, from, until, reason]
    properties:
      id: {type: integer, format: uint64, minimum: 1}
      from: {type: string, format: date-time}
      until: {type: string, format: date-time}
      reason: {type: string}
      in_progress: {type: boolean}
      whole_pool: {type: boolean, description: True unless the window covers only certain resources.}
      where: {type: string, description: "The selection that it covers, such as `site=lyon`."}
      seat_numbers: {type: array, items: {type: integer, format: uint32, minimum: 1}, x-go-type: "[]uint32",
        description: The numbers of the resources that it covers. Omitted for the whole pool.}

  MaintenancePlan:
    description: A maintenance window. Without `where` or `seat`, it covers the whole pool.
    required: [until, reason]
    properties:
      from: {type: string, format: date-time, minLength: 20, maxLength: 35, description: The default is now.}
      until: {type: string, format: date-time, minLength: 20, maxLength: 35}
      reason: Line
      where: {type: object, maxProperties: 16, additionalProperties: {type: string, minLength: 1, maxLength: 500},
        description: "Covers the shared resources that match, as in a checkout."}
      seat: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$",
        description: Covers only the shared resource with this name or number.}
    example: {from: "2030-03-02T18:00:00Z", until: "2030-03-02T22:00:00Z", reason: new firmware}

  FaultReport:
    description: A broken shared resource, by name or number.
    required: [seat, reason]
    properties:
      seat: Name
      reason: Line
    example: {seat: rig-a, reason: does not boot}

  PoolSupply:
    description: >-
      For a pool with several contracts, what each contract contributes (rule U1). Omitted in responses to writes.
    required: [now, contracts]
    properties:
      now: {type: integer, format: uint64, minimum: 0,
        description: "The seats or units that the contracts currently provide, up to the pool's size."}
      contracts: {type: array, items: PoolContract,
        description: "The contracts, in the order in which the pool uses them."}
      shrinks: PoolShrinking

  PoolContract:
    description: One of the contracts of a pool.
    required: [contract, start, ends, proven, allotted, used]
    properties:
      contract: {type: string}
      start: {type: string, format: date-time}
      expiry: {type: string, format: date-time}
      ends: {type: string, format: date-time, description: "The end of the contract, including its grace period."}
      proven: {type: boolean,
        description: "True if the cluster can prove to programs that this contract's seats are genuine (rule C6)."}
      allotted:
        type: object
        additionalProperties: {type: integer, format: uint64, minimum: 1}
        description: >-
          The contract's seats that are allocated to the pool, by product. For a shared pool, the seats that it could
          grant.
      used: {type: object, additionalProperties: {type: integer, format: uint64, minimum: 1},
        description: "The contract's seats that are in use in the pool, by product."}
      unlike:
        type: array
        items: {type: string}
        description: >-
          The products for which this contract adds no seats, because a revision has changed what counts as a seat.

  PoolShrinking:
    description: >-
      The next time that a pool loses seats or units, because one of its contracts expires without a renewal, or because
      its contracts then grant less than is in use now (rule C11).
    required: [contract, product, at, from, to]
    properties:
      contract: {type: string}
      product: Name
      at: {type: string, format: date-time}
      from: {type: integer, format: uint64, minimum: 1, description: The seats or units until then.}
      to: {type: integer, format: uint64, minimum: 0, description: The seats or units afterwards.}

  PoolList:
    required: [pools]
    properties:
      pools: {type: array, items: Pool}
      warnings: {type: array, items: {type: string},
        description: Effects that may not be intended. Only returned by a move of seats.}
      routine: RoutinePools
      next: {type: string, description: "The value of `after` for the next page. Omitted on the last page."}

  RoutinePools:
    description: All pools that `attention` leaves out, whatever the other filters. Only the first page has this summary.
    required: [pools, full, used, no_ride_out]
    properties:
      pools: {type: integer, format: uint64}
      full: {type: integer, format: uint64, description: The active pools whose seats are all in use.}
      used: {type: integer, format: uint64, description: The seats in use.}
      no_ride_out: {type: integer, format: uint64, description: The pools without a partition grace period.}
      no_ride_out_names: {type: array, items: Name, description: The first 100 of those.}
      products: {type: array, items: RoutineProduct, description: Sorted by name and vendor.}

  RoutineProduct:
    description: A product's totals over the hosted customers that `attention` leaves out.
    required: [name, vendor, customers, sold, pools, capacity, used, free, reserved, offered, borrowed]
    properties:
      name: Name
      vendor: Name
      customers: {type: integer, format: uint64, description: The customers whose contracts grant seats now.}
      sold: {type: integer, format: uint64, description: The seats that those contracts grant.}
      pools: {type: integer, format: uint64, description: The pools that have the product. The other fields add them up.}
      capacity: {type: integer, format: uint64}
      used: {type: integer, format: uint64}
      free: {type: integer, format: uint64}
      reserved: {type: integer, format: uint64}
      offered: {type: integer, format: uint64}
      borrowed: {type: integer, format: uint64}

  PoolChange:
    description: >-
      The result of changing a pool. Each list has at most 1,000 entries, and its `_total` field has the full count.
    required: [pool, deleted, tickets, tickets_total, leases, leases_total, users, users_total]
    properties:
      pool: Pool
      deleted: {type: boolean, description: True if the pool was deleted.}
      tickets: {type: array, items: {type: integer, format: uint64, minimum: 1},
        description: The tickets that were dropped from the queue.}
      tickets_total: {type: integer, format: uint64, minimum: 0}
      leases: {type: array, items: {type: integer, format: uint64, minimum: 1},
        description: "The leases that were ended. In a dry run, the leases that their users could no longer check out."}
      leases_total: {type: integer, format: uint64, minimum: 0}
      users: {type: array, description: The users of those leases. Only set in a dry run., items: {type: string}}
      users_total: {type: integer, format: uint64, minimum: 0}
      warnings: {type: array, items: {type: string},
        description: "Effects that may not be intended. Only in the response to a change, or to its dry run."}
      no_client: {type: boolean, description: True if the pool is new and no client token may use it yet.}
      losses: {type: array, items: PoolLoss,
        description: The capacity that this pool and other pools would lose with the new definition. Only set in a dry run.}
      at_risk: SeatsAtRisk
    example:
      pool: {definition: {name: design, contract: acme-2026, size: 10, products: {cad: {cap: 3}}}, revision: 1742, state: inactive, created: "2026-09-01T08:00:00Z", use: {used: 0, offered: 0, waiting: 0, products: {cad: {used: 0, offered: 0, borrowed: 0, waiting: 0}}}}
      deleted: false
      tickets: []
      tickets_total: 0
      leases: []
      leases_total: 0
      users: []
      users_total: 0

  PoolBatch:
    required: [pools]
    properties:
      pools: {type: array, minItems: 1, maxItems: 200, items: PoolBatchItem}
    example: {pools: [{definition: {name: design, contract: acme-2026, size: 10, products: {cad: {}}}, create: true}]}

  PoolBatchItem:
    description: A pool to create or replace.
    required: [definition]
    properties:
      definition: PoolRequest
      create: {type: boolean, description: "True if the pool is new. Otherwise, the pool must exist."}
      revision: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991,
        description: "If set, nothing is changed unless the existing pool has this revision (rule E4)."}

  PoolBatchResult:
    required: [pools]
    properties:
      pools: {type: array, items: PoolChange, description: "The result for each pool, in the order of the request."}
      losses: {type: array, items: PoolLoss,
        description: The capacity that pools outside the request would lose. Only set in a dry run.}

  PoolHistory:
    required: [entries]
    properties:
      entries: {type: array, items: PoolHistoryEntry}
      previous: {type: integer, format: uint64, minimum: 1,
        description: "The value of `before` for the earlier changes. Omitted if there are none."}
      incomplete: {type: boolean, description: True if this node lacks some of the audit entries.}

  PoolHistoryEntry:
    description: What an audit entry has changed in a pool.
    required: [seq, time, kind]
    properties:
      seq: {type: integer, format: uint64, minimum: 1, description: The number of the audit entry.}
      time: {type: string, format: date-time}
      kind: {type: string, description: "The kind of the audit entry, such as `put_pool`."}
      actor: {type: string, description: The name of the person or token that made the change.}
      created: {type: boolean, description: True if the entry created the pool.}
      changes: {type: array, items: AuditChange}
      undoable: {type: boolean, description: "True if somebody changed the pool's settings, which can be undone."}

  PoolUndo:
    required: [entry, pools, changes]
    properties:
      entry: {type: integer, format: uint64, minimum: 1, description: The change that would be undone.}
      pools: {type: array, items: PoolBatchItem, description: A move of seats has several pools.}
      changes: {type: array, items: AuditChange,
        description: "What the undo would change, in fields such as `pools.lab.size`."}

  SeatMoves:
    required: [product, moves]
    properties:
      product: Name
      moves: {type: array, minItems: 1, maxItems: 100, items: SeatMove}
    example: {product: cad, moves: [{from: paris, to: lyon, seats: 6}]}

  SeatMove:
    description: >-
      A number of seats to move to another pool of the same contract. If the product grants units, the number is in
      units.
    required: [to, seats]
    properties:
      from: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$",
        description: The source pool. Omit it to take seats that are not allocated to any pool.}
      to: Name
      seats: {type: integer, format: uint64, minimum: 1, maximum: 1000000000,
        description: The number of seats or units to move.}
      from_revision: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991,
        description: "If set, nothing is moved unless the source pool has this revision (rule E4)."}
      to_revision: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991,
        description: "If set, nothing is moved unless the destination pool has this revision."}

  UsageHour:
    required: [hour, high_water, denials]
    properties:
      hour: {type: string, format: date-time, description: The start of the hour.}
      high_water: {type: integer, format: uint64, minimum: 0,
        description: The peak number of concurrent seats in this hour.}
      denials: {type: object, additionalProperties: {type: integer, format: uint64, minimum: 1},
        description: "The number of denied checkouts, by error code."}

  Usage:
    required: [pool, hours]
    properties:
      pool: Name
      product: {type: string, description: The product. Omitted if the usage is that of the whole pool.}
      hours: {type: array, items: UsageHour}
      kept_from: {type: string, format: date-time,
        description: The first hour that is still stored. Only set if you requested earlier hours that have been deleted.}
    example:
      pool: design
      hours: [{hour: "2026-09-01T08:00:00Z", high_water: 9, denials: {}}, {hour: "2026-09-01T09:00:00Z", high_water: 10, denials: {pool_full: 4}}]
