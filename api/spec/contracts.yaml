routes:
  - route: GET /v1/contracts
    operationId: listContracts
    kinds: [read, MayReadContracts]
    summary: Lists contracts, sorted by id.
    description: The list doesn't include the signed documents.
    parameters: [CustomerFilter, WithProduct, Attention, AfterContract, Limit]
    responses:
      200: {description: A page of contracts., schema: ContractList}
    client: |
      // Contracts lists one page of contracts, without their documents.
      Contracts(page ContractPage)?after=page.After&limit=page.Limit

      // AllContracts iterates over all contracts.
      AllContracts()?after=""

  - route: GET /v1/endings
    operationId: listEndings
    kinds: [read, MayReadContracts]
    summary: Lists what expires soon and whom that affects, the earliest first.
    description: >-
      The list covers contracts and their extra seats and updates, pools, the licenses of monitored servers, and API
      tokens. It leaves out the pools, people and tokens that you may not list.
    parameters:
      - name: days
        in: query
        description: How many days to look ahead.
        schema: {type: integer, minimum: 1, maximum: 3650, default: 90}
      - Attention
    responses:
      200: {description: What expires., schema: EndingList}
    client: |
      // Endings lists what expires within some days, and whom that affects. 0 means 90 days.
      Endings(days int)?days=days

  - route: POST /v1/contracts
    operationId: putContract
    kinds: [write, large, MayLoadContracts]
    summary: Imports a signed contract, or a new revision of one.
    description: >-
      A higher revision replaces a lower one. If its start date is in the future, it stays pending until then (rule C3).
      Importing the same revision with the same content changes nothing. However, if the key that signed a revision has
      been revoked, you can replace it with the same revision signed by an active key.
    body: {schema: ContractImport}
    responses:
      200: {description: The contract., schema: Contract}
    problems: [customer_differs, vendor_removed, contract_elsewhere, contract_unbound, revision_conflict, revision_stale, vendor_key_limited, vendor_key_revoked, document_invalid]
    client: |
      // PutContract imports a signed contract or its next revision (rules C2, C3).
      PutContract(document string)

  - route: GET /v1/contracts/{id}
    operationId: getContract
    kinds: [read, MayReadContracts, scoped]
    summary: Returns a contract.
    parameters: [ContractID]
    responses:
      200: {description: The contract., schema: Contract}
    problems: [contract_ambiguous, contract_not_found]
    client: |
      // Contract returns a contract with its document.
      Contract(id string)

  - route: GET /v1/contracts/{id}/usage
    operationId: getContractUsage
    kinds: [read, MayReadContracts, scoped]
    summary: Returns the signed usage report of a contract for one month, for billing.
    parameters: [ContractID, Month, ProofVersion]
    responses:
      200: {description: The seats and named users that were in use during the month., schema: ContractUsage}
    problems: [contract_ambiguous, contract_not_found]

  - route: GET /v1/contracts/{id}/shares
    operationId: listShares
    kinds: [read, MayReadSiteQuotas, scoped]
    summary: Lists the site quotas of a contract, and how much of each is used.
    parameters: [ContractID]
    responses:
      200: {description: "The quotas, sorted by site.", schema: ShareList}
    problems: [contract_ambiguous, contract_not_found]
    client: Shares(contract string)

  - route: PUT /v1/contracts/{id}/shares/{site}
    operationId: putShare
    kinds: [replace, MayAdminister]
    summary: Sets a site's quota, which limits how much of a contract its instances and pools can have.
    description: >-
      The quota is 0 for every area and product that you omit. A site that already has more than its quota keeps what it
      has (rule P8).
    parameters:
      - ContractID
      - {name: site, in: path, required: true, description: The name of the site., schema: Name}
    body: {schema: ShareChange}
    responses:
      200: {description: The quota., schema: Share}
    problems: [contract_ambiguous, contract_not_found]

  - route: DELETE /v1/contracts/{id}/shares/{site}
    operationId: removeShare
    kinds: [replace, MayAdminister]
    summary: Removes a site's quota.
    parameters:
      - ContractID
      - {name: site, in: path, required: true, description: The name of the site., schema: Name}
    responses:
      200: {description: The contract and site whose quota was removed., schema: Share}
    problems: [contract_ambiguous, contract_not_found]
    client: |
      // RemoveShare removes a site's quota, so that the site has no limit.
      RemoveShare(contract, site string)

parameters:
  AfterContract:
    name: after
    in: query
    description: Starts the page after the contract with this id. Use `next` from the previous page.
    schema: ContractName
  ContractID:
    name: id
    in: path
    required: true
    description: The contract's id, or `VENDOR:ID` if several vendors use that id.
    schema: ContractName
    example: acme-2026
  Month:
    name: month
    in: query
    description: The month to report on, as YYYY-MM in UTC. Defaults to the previous month.
    schema: {type: string, minLength: 7, maxLength: 7, pattern: "^[0-9]{4}-[0-9]{2}$"}
    example: 2026-06

schemas:
  ShareChange:
    description: A site's quota, as the maximum number of named users in each area and of seats of each product.
    required: [areas, products]
    properties:
      areas: Quantities
      products: Quantities
    example: {areas: {primary: 100}, products: {cad: 20}}

  ShareLine:
    description: A site's quota for one area or product.
    required: [of, name, share, taken]
    properties:
      of: {type: string, description: "What the quota applies to: `area` or `product`."}
      name: {type: string, description: The name of the area or product.}
      share: {type: integer, format: uint64, minimum: 0, description: The quota.}
      taken: {type: integer, format: uint64, minimum: 0, description: How much of the quota the site is using.}
    example: {of: product, name: cad, share: 20, taken: 12}

  Share:
    description: A site's quota of a contract.
    required: [contract, site, lines]
    properties:
      contract: {type: string}
      site: {type: string}
      lines: {type: array, items: ShareLine}
      revision: Revision
      warnings: {like: PoolChange}
    example: {contract: acme, site: lyon, lines: []}

  ShareList:
    required: [shares]
    properties:
      shares: {type: array, items: Share}
    example: {shares: []}

  ContractImport:
    required: [document]
    properties:
      document:
        description: >-
          The signed contract as `licet vendor sign` writes it, including its binding to this cluster if it has one.
        type: string
        minLength: 1
        maxLength: 2097152
    example: {document: "licet-contract-v1.9f86d081884c7d65.eyJpZCI6ImFjbWUtMjAyNiJ9.c2lnbmF0dXJl"}

  ContractArea:
    description: The named users that a contract grants in one area.
    required: [max, allocated, free, over]
    properties:
      max: Count
      overdraft: {type: integer, format: uint64, minimum: 0,
        description: "The number of users who may be active beyond `max`, and whom the vendor bills later (rule I15)."}
      allocated: {type: integer, format: uint64, minimum: 0,
        description: "The total that is allocated to instances. Contracts that add up each show their part of it."}
      free: Count
      over: {type: integer, format: uint64, minimum: 0,
        description: "The amount by which `allocated` exceeds `max` (rule C4)."}

  Model:
    description: >-
      How a product's seats are counted. `floating`: concurrent seats. `mono`: project tokens for one user at a time.
      `team`: project tokens for any number of users. `counted`: uses in place of seats.
    type: string
    enum: [floating, mono, team, counted]

  Product:
    description: A product of a contract, with its allocation and current usage.
    required: [quantity, overdraft, promised, used, over, overdrawn]
    properties:
      model:
        type: string
        enum: [floating, mono, team, counted]
        description: >-
          How the product's seats are counted. Omitted if pools still have the product but the contract no longer does.
        x-go-type: Model
      quantity: Count
      overdraft: Count
      promised: {type: integer, format: uint64, minimum: 0,
        description: The seats that are allocated to pools (rule P1).}
      used: {type: integer, format: uint64, minimum: 0, description: The seats in use across all pools.}
      over: {type: integer, format: uint64, minimum: 0,
        description: "The amount by which `promised` exceeds `quantity` (rule C4)."}
      overdrawn: {type: integer, format: uint64, minimum: 0,
        description: "The amount by which `used` exceeds `quantity` (rule P7)."}
      moves_used: {type: integer, format: uint64, minimum: 0,
        description: "Only in a customer's `details`: the moves of the last 12 calendar months (rule C8)."}
      updates_until:
        type: string
        format: date-time
        description: >-
          The contract covers only program versions that were released before this time (rule C7). Omitted if it covers
          all versions.
      extra: {type: array, items: ExtraSeats, pointer: true,
        description: "Additional seats for a limited period. `quantity` includes the ones that are valid now."}
      terms: Terms
      uses: Allowance
      balance: UseBalance

  Allowance:
    description: The uses that a contract grants of a counted product, apart from those of its orders (rule X1).
    required: [quantity, overdraft]
    properties:
      quantity: Count
      overdraft: Count
      every: {type: string, description: "`month` if the uses return each month."}
      unsettled: {type: string, description: "`spent` if a reservation that is never settled costs all its uses."}

  Terms:
    description: The license terms that the vendor has set for a product (rule C8).
    properties:
      seat:
        type: string
        description: >-
          What counts as one seat: `person_machine`, `person` or `machine`. Omitted if each session counts as a seat.
      sessions: {type: integer, format: uint32, minimum: 1,
        description: The maximum number of sessions that can share one seat.}
      uses: {type: string, description: The product whose units a seat costs.}
      cost: {type: integer, format: uint64, minimum: 1, description: The number of units that a seat costs.}
      idle_minutes: {type: integer, format: uint32, minimum: 1,
        description: "The shortest idle time, in minutes, after which a pool may reclaim a seat."}
      borrow_days:
        type: integer
        format: uint32
        minimum: 0
        pointer: true
        description: >-
          The maximum number of days for which a seat can be borrowed. 0 forbids borrowing. Omitted if the vendor sets
          no limit.
      early_return: {type: boolean,
        description: "If `borrow_days` is set, whether a borrowed seat can be returned early."}
      moves:
        type: integer
        format: uint32
        minimum: 0
        pointer: true
        description: >-
          The number of borrowed seats that can be moved, returned early or revoked within 12 calendar months. If this
          is set, every borrowed seat is locked to its machine.
      values: {type: object, additionalProperties: {type: string},
        description: "Custom values, which the program receives with its seat."}

  ExtraSeats:
    description: Additional seats of a product for a limited period.
    required: [quantity, start, expiry]
    properties:
      quantity: Count
      start: {type: string, format: date-time}
      expiry: {type: string, format: date-time}

  UserWarning:
    description: A problem with the named users of an area.
    required: [area]
    properties:
      area: Name
      shrinks: AreaShrinking
      unallocated: {type: integer, format: uint64, minimum: 1,
        description: The purchased licenses that an administrator has yet to allocate to an instance.}

  Shortfall:
    description: A product of which a customer has bought more than all their pools together can grant.
    required: [product, bought, usable, cause]
    properties:
      product: Name
      bought: {type: integer, format: uint64, minimum: 1,
        description: "The seats in the customer's current contracts, without trials and overdrafts."}
      usable: {type: integer, format: uint64, minimum: 0, description: How many of them the pools can grant.}
      units: {type: boolean, description: True if the numbers count units.}
      cause:
        type: string
        description: >-
          The first thing to change: `no_pool` if no pool takes the product from this contract; `inactive`, `expired`,
          `cap` or `size` for that property of the pool; `supply` if a quota or other pools limit a following pool; or
          `fixed` if an operator has fixed the size or the expiry. Later versions may add other values.
      pool: {type: string, description: The pool that `cause` is about.}
      pools: {type: integer, format: uint64, minimum: 2,
        description: "How many pools have this cause, if several do. `pool` is then the one with the fewest free seats."}

  Contract:
    description: A contract, with its current allocation and usage.
    required: [id, revision, customer, email, start, expiry, grace_days, ends, ended, over_allocated, areas, products, vendor_key, vendor_key_revoked]
    properties:
      id: ContractName
      vendor: {type: string,
        description: The name of the vendor. Omitted if the cluster has only its unnamed first vendor.}
      revision: {type: integer, format: uint64, minimum: 1}
      customer: {type: string}
      customer_id: {type: string, description: "The id of the contract's customer, if the cluster hosts it."}
      sold_to: {type: string, description: "The current name of that customer. Only the vendor's staff and shops get it."}
      email: {type: string, description: "The contract's contact address."}
      start: {type: string, format: date-time}
      expiry: {type: string, format: date-time}
      grace_days: {type: integer, format: uint32, minimum: 0, maximum: 3650,
        description: "The grace period: the number of days for which everything keeps working after `expiry`."}
      ends: {type: string, format: date-time,
        description: "When the grace period is over, and all instances and pools stop working (rule C5)."}
      ended: {type: boolean, description: True if the contract has expired and its grace period is over (rule C5).}
      application: {type: string,
        description: "The application that the named users are for, if the vendor has named it."}
      values: {type: object, additionalProperties: {type: string},
        description: "Custom values, which that application receives with its offline permit (rule I11)."}
      adds_up_with: {type: array, items: ContractName,
        description: "The other contracts whose named users add up with this one's, for the same instances (rule I8)."}
      replaced:
        type: boolean
        description: >-
          True if the contract needs no renewal, because other contracts take over all that it grants, or because it is
          a hosted customer's trial that a purchase has followed.
      renewal_due:
        type: string
        format: date-time
        description: The expiry after the pending revisions that follow without a gap, except refunds (rule C11).
        pointer: true
      user_warnings:
        type: array
        items: UserWarning
        description: >-
          Named users who will soon lose their licenses, and purchased licenses that no instance has. Only in lists,
          where one of the contracts that add up has them, and in the response to loading a contract.
      customer_differs_from:
        type: array
        items: ContractName
        description: >-
          If no instance can use this contract's named users yet, the contracts that would add up with it if they had
          the same `customer`. Omitted in lists, and for hosted customers.
      separate_from:
        type: array
        items: ContractName
        description: >-
          If no instance can use this contract's named users yet, the contracts whose instances could if the vendor gave
          both the same `application`. Omitted in lists.
      trial_days: {type: integer, format: uint32, minimum: 1, maximum: 3650,
        description: "For a trial, the number of days that it lasts from when the cluster first imported it."}
      waits:
        type: boolean
        description: >-
          True if this revision hasn't started yet. Until it does, the current revision stays active, if there is one
          (rule C3).
      next: NextRevision
      later: {type: array, items: NextRevision,
        description: "The pending revisions that follow `next`, sorted by start date."}
      dropped: {type: array, items: {type: integer, format: uint64, minimum: 1},
        description: The pending or running renewals that this revision replaced. Only returned by an import.}
      losses:
        type: array
        items: PoolLoss
        description: >-
          The capacity that pools would lose with this revision, for the pools that you may list. Only returned by the
          dry run of an import.
      must_remove:
        type: object
        additionalProperties: {type: integer, format: uint64, minimum: 1}
        description: >-
          The number of active named users beyond what the contracts grant once this revision starts, by area. Only
          returned by the dry run of an import, if you may list instances.
      shortfalls:
        type: array
        items: Shortfall
        description: >-
          The purchased seats that no pool can grant. Each product appears under only one of the customer's contracts.
          Only returned in the list of contracts, if you may list pools.
      over_allocated:
        type: boolean
        description: >-
          True if more named users or seats are allocated than the contract grants, in any area or product (rule C4).
      areas: {type: object, additionalProperties: ContractArea,
        description: "All areas that are granted or allocated, by area name."}
      products: {type: object, additionalProperties: Product, description: "The contract's products, by product name."}
      vendor_key: {type: string, description: The id of the vendor key that signed the contract.}
      vendor_key_revoked: {type: boolean, description: True if that key has been revoked. The contract stays valid.}
      cluster_key:
        type: string
        description: >-
          The id of the cluster key that the vendor bound the contract to (rule C6). Omitted if the contract isn't bound
          to a cluster.
      unproven:
        type: boolean
        description: >-
          True if the cluster can't prove that it holds `cluster_key` or one of its successors. Programs that require a
          proof then reject the contract's seats.
      document: {type: string, description: The signed contract. Omitted in lists.}
      references: {type: array, items: {type: string},
        description: "The references of the contract's last 250 orders that had one. Only returned with a customer's contracts."}
      orders: {type: array, items: SignedOrder,
        description: "The orders of a contract that a sale has written, in the sequence of their arrival. Omitted in lists."}
      purchases: {type: array, items: Purchase,
        description: "The `purchase` of each order, until a sale signs the contract's `orders`. Only returned with a customer's contracts."}
      highest_revision: {type: integer, format: uint64, minimum: 1,
        description: "The number that the next revision must exceed. Only returned with a customer's contracts."}
      read_only: {type: boolean,
        description: "True if you are a shop that hasn't sold this contract, and can't revise it. Only returned with a customer's contracts."}
      warnings: {like: PoolChange}
    example:
      id: acme-2026
      revision: 1
      customer: Acme SA
      email: licenses@acme.example
      start: "2026-01-01T00:00:00Z"
      expiry: "2026-12-31T00:00:00Z"
      grace_days: 14
      ends: "2027-01-14T00:00:00Z"
      ended: false
      over_allocated: false
      areas: {primary: {max: 30, allocated: 25, free: 5, over: 0}}
      products: {cad: {model: floating, quantity: 10, overdraft: 0, promised: 10, used: 2, over: 0, overdrawn: 0}}
      vendor_key: 9f86d081884c7d65
      vendor_key_revoked: false

  ContractUsage:
    description: The signed usage report of a contract for one month.
    required: [contract, from, until, products, document]
    properties:
      contract: ContractName
      from: {type: string, format: date-time,
        description: "The start of the month, or the time when the cluster began recording usage if that is later."}
      until: {type: string, format: date-time,
        description: "The end of the month, or the current time if the month isn't over."}
      products: {type: object, additionalProperties: PeakUsage,
        description: "The usage of each product, by product name."}
      set_back:
        type: string
        format: date-time
        description: >-
          Set if the cluster's time was set back, or if a client detected that the cluster was restarted from an older
          copy of its data. The report may then be missing some usage.
      clock_setbacks: {type: array, items: ClockSetback,
        description: "The clock setbacks that affect this month. The signed document contains only `set_back`."}
      detailed_from:
        type: string
        format: date-time
        description: >-
          The time from which `seat_seconds` and `areas` were recorded. All three are omitted for months before the
          cluster began recording them.
      areas: {type: object, additionalProperties: PeakUsage,
        description: "The active named users in each area, across all instances."}
      uses: {type: object, additionalProperties: MonthOfUses, description: "The uses of each counted product, by product name."}
      uses_may_be_low: {type: boolean,
        description: "True if the cluster was rebuilt or recovered, so that `uses` may be too low (rule X5)."}
      document:
        type: string
        description: >-
          The peak usage of each product, signed by the cluster. Every version of licet can verify this document.
      full_document:
        type: string
        description: >-
          The same report with seat hours and named users added. Send it to the vendor together with `document` and
          `proof`.
      proof:
        type: string
        description: >-
          The signed documents that link the report to the vendor's key (rule C6). Omitted if the contract isn't bound
          to a cluster.
    example: {contract: acme-2026, from: "2026-06-01T00:00:00Z", until: "2026-07-01T00:00:00Z", products: {cad: {peak: 12, overdraft: 2}}, document: "licet-usage-v1.6a3803d5f059902a.e30.c2lnbmF0dXJl"}

  PeakUsage:
    description: The usage of one product or area during a month.
    required: [peak, overdraft]
    properties:
      peak: {type: integer, format: uint64, minimum: 0,
        description: "The peak number of concurrent seats, or of active named users in an area."}
      overdraft: {type: integer, format: uint64, minimum: 0,
        description: "The largest amount by which usage exceeded the contract's quantity, up to the overdraft that the contract allowed."}
      excess: {type: integer, format: uint64, minimum: 0,
        description: "How far usage went beyond that overdraft too, by an application's own count or after a reduction. Omitted if 0."}
      seat_seconds: {type: integer, format: uint64, minimum: 0,
        description: "The total time for which seats were in use, in seconds. 3,600 is one seat hour. Omitted if 0."}
      peak_units: {type: integer, format: uint64, minimum: 0,
        description: "The peak number of units that the product's seats used at once (rule U2). Omitted if 0."}
      unit_seconds: {type: integer, format: uint64, minimum: 0,
        description: "The total time for which those units were in use, in seconds. Omitted if 0."}
      early_returns: {type: integer, format: uint64, minimum: 0,
        description: The number of borrowed seats that were returned before their tokens expired. Omitted if 0.}
      freed_dark:
        type: integer
        format: uint64
        minimum: 0
        description: >-
          The number of seats that were freed because an operator marked their site as down (rule S5). Omitted if 0.
      returned_seconds:
        type: integer
        format: uint64
        minimum: 0
        description: >-
          The total time that was left on borrowed seats that were returned early, in seconds. Copies of their tokens
          keep working for that time. Omitted if 0.

  NextRevision:
    description: A pending contract revision, which becomes active on its start date (rule C3).
    required: [revision, start, expiry, ends]
    properties:
      revision: {type: integer, format: uint64, minimum: 1}
      start: {type: string, format: date-time}
      expiry: {type: string, format: date-time}
      ends: {type: string, format: date-time}

  EndingList:
    required: [endings]
    properties:
      endings: {type: array, items: Ending}

  Ending:
    description: Something that expires, or that will grant less.
    required: [kind, name, expiry, ends]
    properties:
      kind:
        type: string
        enum: [contract, updates, pool, server, token]
        x-go-type: string
        description: >-
          `contract`: a contract grants less, or nothing. `updates`: a contract stops covering new releases. `pool`: a
          pool reaches its `valid_until`. `server`: licenses of a monitored server expire. `token`: an API token
          expires.
      name: {type: string, description: "The name of the contract, pool, server or token."}
      customer: {type: string, description: The hosted customer to whom it belongs.}
      expiry: {type: string, format: date-time}
      ends: {type: string, format: date-time, description: "When it takes effect, after any grace period."}
      replaced: {type: boolean, description: "True if other contracts take over, so that nobody is affected."}
      losses: {type: array, items: EndingLoss}
      pools: {type: array, items: {type: string}, description: The pools that are affected.}
      instances: {type: array, items: {type: string}, description: The instances that are affected.}
      named_users: {type: integer, format: uint64, minimum: 1,
        description: The active named users that those instances have in the affected areas.}
      users: {type: array, items: {type: string},
        description: "The users who have affected seats now, or the user of a token."}

  EndingLoss:
    description: What an ending does to one product or area. For `updates`, it has only the product.
    properties:
      product: {type: string}
      area: {type: string}
      from: {type: integer, format: uint64, minimum: 1, description: "The seats, units or named users until then."}
      lost: {type: integer, format: uint64, minimum: 1, description: How many of them end.}

  ContractList:
    required: [contracts]
    properties:
      contracts: {type: array, items: Contract}
      next: {type: string, description: "The value of `after` for the next page. Omitted on the last page."}
