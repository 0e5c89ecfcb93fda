routes:
  - route: GET /v1/contracts
    operationId: listContracts
    kinds: [read, MayReadContracts]
    summary: Lists the contracts, by id.
    description: Listed contracts have no `document`.
    parameters: [AfterContract, Limit]
    responses:
      200: {description: A page of contracts., schema: ContractList}

  - route: POST /v1/contracts
    operationId: putContract
    kinds: [write, MayLoadContracts]
    summary: Imports a contract or its next revision.
    description: >-
      A higher revision replaces a lower one (rule C3), at its start if that is still to come. The same revision with the same content changes nothing. But if the key that signed it was
      revoked, the same revision signed by a key in force replaces it.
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
    summary: Returns how many seats and accounts of a contract were in use in a month, signed for a bill.
    parameters: [ContractID, Month, ProofVersion]
    responses:
      200: {description: The use., schema: ContractUsage}
    problems: [contract_ambiguous, contract_not_found]

  - route: GET /v1/contracts/{id}/shares
    operationId: listShares
    kinds: [read, MayReadShares, scoped]
    summary: Lists what sites may have of a contract, and what they have.
    parameters: [ContractID]
    responses:
      200: {description: "The shares, by site.", schema: ShareList}
    problems: [contract_ambiguous, contract_not_found]
    client: Shares(contract string)

  - route: PUT /v1/contracts/{id}/shares/{site}
    operationId: putShare
    kinds: [replace, MayAdminister]
    summary: Limits what the instances and pools of a site may have of a contract (rule P8).
    description: The site gets nothing of what the share does not name. If it has more already, it keeps that.
    parameters:
      - ContractID
      - {name: site, in: path, required: true, description: "The site.", schema: Name}
    body: {schema: ShareChange}
    responses:
      200: {description: The share., schema: Share}
    problems: [contract_ambiguous, contract_not_found]

  - route: DELETE /v1/contracts/{id}/shares/{site}
    operationId: removeShare
    kinds: [replace, MayAdminister]
    summary: Removes a site's limit.
    parameters:
      - ContractID
      - {name: site, in: path, required: true, description: "The site.", schema: Name}
    responses:
      200: {description: Contract and site., schema: Share}
    problems: [contract_ambiguous, contract_not_found]
    client: |
      // RemoveShare removes a site's share, so that the site has no limit.
      RemoveShare(contract, site string)

parameters:
  AfterContract:
    name: after
    in: query
    description: Lists the contracts after this id; use `next` of the previous page.
    schema: ContractName
  ContractID:
    name: id
    in: path
    required: true
    description: The contract.
    schema: ContractName
    example: acme-2026
  Month:
    name: month
    in: query
    description: In UTC; the last month if it is absent.
    schema: {type: string, minLength: 7, maxLength: 7, pattern: "^[0-9]{4}-[0-9]{2}$"}
    example: 2026-06

schemas:
  ShareChange:
    required: [areas, products]
    properties:
      areas: Quantities
      products: Quantities
    example: {areas: {primary: 100}, products: {cad: 20}}

  ShareLine:
    required: [of, name, share, taken]
    properties:
      of: {type: string, description: area or product.}
      name: {type: string}
      share: {type: integer, format: uint64, minimum: 0}
      taken: {type: integer, format: uint64, minimum: 0}
    example: {of: product, name: cad, share: 20, taken: 12}

  Share:
    required: [contract, site, lines]
    properties:
      contract: {type: string}
      site: {type: string}
      lines: {type: array, items: ShareLine}
      revision: Revision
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
        description: The signed contract, with the binding to this cluster if there is one, as `licet vendor sign` writes them.
        type: string
        minLength: 1
        maxLength: 262144
    example: {document: "licet-contract-v1.9f86d081884c7d65.eyJpZCI6ImFjbWUtMjAyNiJ9.c2lnbmF0dXJl"}

  ContractArea:
    required: [max, allocated, free, over]
    properties:
      max: Count
      allocated: {type: integer, format: uint64, minimum: 0, description: The total for the contract's instances.}
      free: Count
      over: {type: integer, format: uint64, minimum: 0, description: By how much `allocated` exceeds `max` (rule C4).}

  Model:
    description: How a product's seats are counted.
    type: string
    enum: [floating, mono, team]

  Product:
    required: [quantity, overdraft, promised, used, over, overdrawn]
    properties:
      model: {type: string, enum: [floating, mono, team], description: How its seats are counted; absent if pools have the product but the contract no longer does., x-go-type: Model}
      quantity: Count
      overdraft: Count
      promised: {type: integer, format: uint64, minimum: 0, description: Seats that pools promise (rule P1).}
      used: {type: integer, format: uint64, minimum: 0, description: Seats that pools have in use.}
      over: {type: integer, format: uint64, minimum: 0, description: By how much `promised` exceeds `quantity` (rule C4).}
      overdrawn: {type: integer, format: uint64, minimum: 0, description: By how much `used` exceeds `quantity` (rule P7).}
      updates_until: {type: string, format: date-time, description: Releases before this moment are covered (rule C7); absent if all are.}
      extra: {type: array, items: ExtraSeats, pointer: true, description: "More seats for a time. `quantity` includes those of the present."}
      terms: Terms

  Terms:
    description: The conditions under which the vendor sells a product (rule C8).
    properties:
      seat: {type: string, description: "What counts as one seat: person_machine, person or machine. Absent if each session does."}
      sessions: {type: integer, format: uint32, minimum: 1, description: The most sessions that share one seat.}
      uses: {type: string, description: The product whose units a seat takes.}
      cost: {type: integer, format: uint64, minimum: 1, description: How many units a seat takes.}
      idle_minutes: {type: integer, format: uint32, minimum: 1, description: The least idle time after which you may take a seat back.}
      borrow_days: {type: integer, format: uint32, minimum: 0, pointer: true, description: "The longest borrow. 0 forbids borrowing. Absent if the vendor leaves borrowing to you."}
      early_return: {type: boolean, description: "With `borrow_days`, whether a borrow can end early."}
      moves: {type: integer, format: uint32, minimum: 0, pointer: true, description: "How many borrowed seats can be moved, returned early or revoked in 12 calendar months. If it is present, each borrow is locked to its machine."}
      values: {type: object, additionalProperties: {type: string}, description: "The vendor's own, which reach the program with its seat."}

  ExtraSeats:
    required: [quantity, start, expiry]
    properties:
      quantity: Count
      start: {type: string, format: date-time}
      expiry: {type: string, format: date-time}

  Contract:
    required: [id, revision, customer, email, start, expiry, grace_days, ends, ended, over_allocated, areas, products, vendor_key, vendor_key_revoked]
    properties:
      id: ContractName
      vendor: {type: string, description: The name of its vendor; absent if the cluster has only its unnamed first one.}
      revision: {type: integer, format: uint64, minimum: 1}
      customer: {type: string}
      email: {type: string, description: The address of the one responsible person.}
      start: {type: string, format: date-time}
      expiry: {type: string, format: date-time}
      grace_days: {type: integer, format: uint32, minimum: 0, maximum: 3650, description: How many days everything still works after the expiry.}
      ends: {type: string, format: date-time, description: When everything stops (rule C5).}
      ended: {type: boolean, description: Expiry and grace have passed (rule C5).}
      trial_days: {type: integer, format: uint32, minimum: 1, maximum: 3650, description: "It is a trial, which lasts for so many days from when the cluster got it."}
      waits: {type: boolean, description: "It has not started yet. If an earlier revision is in force, that goes on until then (rule C3)."}
      next: NextRevision
      later: {type: array, items: NextRevision, description: "The revisions that wait behind `next`, by their start."}
      dropped: {type: array, items: {type: integer, format: uint64, minimum: 1}, description: "The waiting revisions that this one replaced; only in the answer to an import."}
      losses: {type: array, items: PoolLoss, description: "What the pools that you may list lose by this revision; only in the dry run of an import."}
      over_allocated: {type: boolean, description: "An area is allocated, or a product promised, beyond what the contract grants (rule C4)."}
      areas: {type: object, additionalProperties: ContractArea, description: "All areas that are granted or allocated, by name."}
      products: {type: object, additionalProperties: Product, description: By name.}
      vendor_key: {type: string, description: The id of the vendor's key that signed it.}
      vendor_key_revoked: {type: boolean, description: That key has been revoked. The contract goes on.}
      cluster_key: {type: string, description: The id of the cluster's key for which the vendor signed the contract (rule C6); absent if it is for any cluster.}
      unproven: {type: boolean, description: The cluster can't prove that it has that key or a later one. Programs that ask for proofs refuse its seats.}
      document: {type: string, description: The signed contract; not in lists.}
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
    required: [contract, from, until, products, document]
    properties:
      contract: ContractName
      from: {type: string, format: date-time, description: "The beginning of the month, or when the cluster began to count."}
      until: {type: string, format: date-time, description: "The end of the month, or the present."}
      products: {type: object, additionalProperties: PeakUsage, description: By name.}
      set_back: {type: string, format: date-time, description: "The cluster's time was set back, or a client noticed that the cluster had gone on from an older copy of its data. Seats may have been in use that the page does not count."}
      clock_setbacks: {type: array, items: ClockSetback, description: Those that concern this month. The document has only `set_back`.}
      detailed_from: {type: string, format: date-time, description: "When `seat_seconds` and `areas` begin. Absent, like them, for months before the cluster recorded them."}
      areas: {type: object, additionalProperties: PeakUsage, description: "The active accounts of each area, over all instances."}
      document: {type: string, description: "The peaks of the products, signed by the cluster. Verifiers of every version accept it."}
      full_document: {type: string, description: "The same with seat hours and accounts. Send it together with `document` and `proof`."}
      proof: {type: string, description: "Leads from the vendor's key to the document (rule C6); absent if the contract is for any cluster."}
    example: {contract: acme-2026, from: "2026-06-01T00:00:00Z", until: "2026-07-01T00:00:00Z", products: {cad: {peak: 12, overdraft: 2}}, document: "licet-usage-v1.6a3803d5f059902a.e30.c2lnbmF0dXJl"}

  PeakUsage:
    required: [peak, overdraft]
    properties:
      peak: {type: integer, format: uint64, minimum: 0, description: The most seats in use at the same time.}
      overdraft: {type: integer, format: uint64, minimum: 0, description: By how many they exceeded the contract's quantity at most.}
      seat_seconds: {type: integer, format: uint64, minimum: 0, description: "The seats of a product in use, multiplied by their time. 3,600 make one seat hour. Absent if 0."}
      peak_units: {type: integer, format: uint64, minimum: 0, description: "The most units that a product's seats took at the same time (rule U2). Absent if 0."}
      unit_seconds: {type: integer, format: uint64, minimum: 0, description: "Those units, multiplied by their time. Absent if 0."}
      early_returns: {type: integer, format: uint64, minimum: 0, description: "The borrowed seats that came back before their tokens expired. Absent if 0."}
      freed_dark: {type: integer, format: uint64, minimum: 0, description: "The seats that were freed because an operator declared their site dark (rule S5). Absent if 0."}
      returned_seconds: {type: integer, format: uint64, minimum: 0, description: "The time that these had left, for which copies of their tokens still work. Absent if 0."}

  NextRevision:
    description: A revision that waits for its start (rule C3).
    required: [revision, start, expiry, ends]
    properties:
      revision: {type: integer, format: uint64, minimum: 1}
      start: {type: string, format: date-time}
      expiry: {type: string, format: date-time}
      ends: {type: string, format: date-time}

  ContractList:
    required: [contracts]
    properties:
      contracts: {type: array, items: Contract}
      next: {type: string, description: The `after` of the next page; absent on the last one.}
