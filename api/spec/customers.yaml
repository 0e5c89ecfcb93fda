routes:
  - route: GET /v1/customers
    operationId: listCustomers
    kinds: [read, MayRead]
    summary: Lists the hosted customers, by when they are due for renewal.
    description: Those for whom everything has ended come last, the latest first.
    parameters:
      - Search
      - {name: after, in: query, description: "Use `next` of the previous page.", schema: Line}
      - Limit
    responses:
      200: {description: A page of customers., schema: CustomerList}

  - route: POST /v1/customers
    operationId: addCustomer
    kinds: [write, MayAdminister]
    summary: Loads a contract, and gives its customer a pool, a sign-in and a token for desktops.
    description: >-
      All steps are tried before the first is taken, and each can be refused like its own request. You can repeat the request at any time, with any
      `Idempotency-Key`. It then completes what was interrupted, and brings back nothing that was changed, deleted or revoked since. Whoever made
      the tokens gets their secrets again. A further contract or revision makes only the tokens that the customer lacks.
    body: {schema: CustomerOrder}
    responses:
      200: {description: What the customer has of this contract., schema: CustomerSetup}
    problems: [customer_exists, customer_differs, document_invalid, revision_conflict, revision_stale, contract_ended, pool_exists, pool_name_taken,
      person_has_role, unsupported]
    client: |
      // AddCustomer loads a contract, and gives its customer a pool, a sign-in and a token for desktops. You can repeat it
      // at any time: it completes what was interrupted, and returns the same secrets to the same caller.
      AddCustomer(order apiv1.CustomerOrder)

schemas:
  CustomerOrder:
    required: [document]
    properties:
      document: {like: ContractImport}
      existing: {type: boolean, description: "The contract is a further purchase of the customer who already has its name. Without this, such a contract is refused."}
      pool: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The name of a new pool; absent: the contract's id."}
      size: {type: integer, format: uint64, minimum: 1, maximum: 1000000000, description: "The pool's size; absent: all that the contract grants."}
      valid_until: {type: string, format: date-time, minLength: 20, maxLength: 35, description: "When the pool ends; absent: a new pool ends with the contract."}
      fixed: {type: boolean, description: Only operators may change the pool's size and end (rule M5).}
      person: {type: string, minLength: 1, maxLength: 254, description: "The company account of the customer's first administrator, who then gets no secret."}
    example: {document: "licet-contract-v1.9f86d081884c7d65.eyJpZCI6ImFjbWUtMjAyNiJ9.c2lnbmF0dXJl", fixed: true}

  CustomerSetup:
    description: >-
      `administrator` signs in to the console, and `desktops` goes into the connection file. Each is absent unless you made it with this document.
    required: [customer, contract, repeated, pools]
    properties:
      customer: {type: string}
      contract: ContractName
      repeated: {type: boolean, description: "An earlier request has done everything, and this one changed nothing."}
      pools: {type: array, items: Pool, description: The pools of the contract.}
      without_pool: {type: array, items: Name, description: The document's products that none of these pools has.}
      administrator: Token
      desktops: Token
    example: {customer: Acme SA, contract: acme-2026, repeated: true, pools: []}

  Customer:
    description: Seats and accounts are those of the contracts in force. Units count as seats.
    required: [name, due, ended, contract, trial, seats, used, accounts, active, refusals]
    properties:
      name: {type: string}
      due: {type: string, format: date-time, description: "The next expiry of a contract, after the renewals that are loaded, or `valid_until` of a pool. With `ended`, the last one."}
      ended: {type: boolean, description: "Everything has ended, with its grace."}
      contract: ContractName
      pool: {type: string, description: "The pool that is due, if it ends before its contract."}
      trial: {type: boolean, description: The contract that is due is a trial.}
      seats: {type: integer, format: uint64, minimum: 0}
      used: {type: integer, format: uint64, minimum: 0, description: Seats in use now.}
      accounts: {type: integer, format: uint64, minimum: 0}
      active: {type: integer, format: uint64, minimum: 0, description: Active accounts.}
      refusals: {type: integer, format: uint64, minimum: 0, description: "Checkouts that its pools denied in the last 30 days, as far as the settings `usage_hours` and `usage_limit` keep them."}
    example: {name: Acme SA, due: "2027-01-01T00:00:00Z", ended: false, contract: acme-2026, trial: false, seats: 10, used: 7, accounts: 0, active: 0, refusals: 3}

  CustomerList:
    required: [customers]
    properties:
      customers: {type: array, items: Customer}
      next: {type: string, description: The `after` of the next page; absent on the last one.}
