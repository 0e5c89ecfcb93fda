routes:
  - route: GET /v1/customers
    operationId: listCustomers
    kinds: [read, MayRead]
    summary: Lists hosted customers, sorted by renewal date.
    description: Customers whose contracts have all expired come last, starting with the most recently expired.
    parameters:
      - Search
      - {name: after, in: query, description: "Where the page starts. Use `next` from the previous page.", schema: Line}
      - Limit
    responses:
      200: {description: A page of customers., schema: CustomerList}

  - route: POST /v1/customers
    operationId: addCustomer
    kinds: [write, MayAdminister]
    summary: Sets up a hosted customer from a signed contract.
    description: >-
      This imports the contract, and creates a pool, a sign-in for the customer's administrator and a token for
      desktops. licet checks all steps before it runs the first one, and each step can fail with the same errors as its
      own route. You can repeat the request at any time, with any `Idempotency-Key`. A repeat completes an interrupted
      setup, but doesn't restore anything that has since been changed, deleted or revoked. The caller who created the
      tokens gets their secrets again. For an additional contract or revision, licet creates only the tokens that the
      customer doesn't have yet.
    body: {schema: CustomerOrder}
    responses:
      200: {description: "The customer's pools and tokens for this contract.", schema: CustomerSetup}
    problems: [customer_exists, customer_differs, document_invalid, revision_conflict, revision_stale, contract_ended, pool_exists, pool_name_taken,
      person_has_role, unsupported]
    client: |
      // AddCustomer imports a contract, and creates a pool, a sign-in and a token for desktops for its
      // customer. You can repeat it at any time: it completes an interrupted setup, and returns the same
      // secrets to the same caller.
      AddCustomer(order apiv1.CustomerOrder)

schemas:
  CustomerOrder:
    required: [document]
    properties:
      document: {like: ContractImport}
      existing:
        type: boolean
        description: >-
          Set to true if the contract is an additional purchase by an existing customer with the same name. Otherwise,
          such a contract is rejected.
      pool: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$",
        description: "The name of the new pool. Defaults to the contract's id."}
      size: {type: integer, format: uint64, minimum: 1, maximum: 1000000000,
        description: The size of the pool. Defaults to all seats that the contract grants.}
      valid_until: {type: string, format: date-time, minLength: 20, maxLength: 35,
        description: "When the pool expires. By default, a new pool expires with the contract."}
      fixed: {type: boolean, description: "If true, only operators may change the pool's size and expiry (rule M5)."}
      person:
        type: string
        minLength: 1
        maxLength: 254
        description: >-
          The company account of the customer's first administrator. They then sign in with that account instead of a
          secret token.
    example: {document: "licet-contract-v1.9f86d081884c7d65.eyJpZCI6ImFjbWUtMjAyNiJ9.c2lnbmF0dXJl", fixed: true}

  CustomerSetup:
    description: >-
      The result of setting up a customer. `administrator` is the token for signing in to the console, and `desktops` is
      the token for the connection file. Each is returned only if you created it with this contract document.
    required: [customer, contract, repeated, pools]
    properties:
      customer: {type: string}
      contract: ContractName
      repeated: {type: boolean,
        description: "True if an earlier request had already completed the setup, so this one changed nothing."}
      pools: {type: array, items: Pool, description: The pools of the contract.}
      without_pool: {type: array, items: Name, description: "The contract's products that are in none of these pools."}
      administrator: Token
      desktops: Token
    example: {customer: Acme SA, contract: acme-2026, repeated: true, pools: []}

  Customer:
    description: A hosted customer. The numbers cover the customer's active contracts, and units count as seats.
    required: [name, due, ended, contract, trial, seats, used, accounts, active, refusals]
    properties:
      name: {type: string}
      due:
        type: string
        format: date-time
        description: >-
          The next time that a contract expires, taking imported renewals into account, or that a pool reaches its
          `valid_until`. If `ended` is true, the last such time.
      ended: {type: boolean, description: "True if everything has expired, including grace periods."}
      contract: ContractName
      pool: {type: string, description: "The pool that expires at `due`, if it expires before its contract."}
      trial: {type: boolean, description: "True if the contract that expires at `due` is a trial."}
      seats: {type: integer, format: uint64, minimum: 0, description: The seats that the contracts grant.}
      used: {type: integer, format: uint64, minimum: 0, description: The seats in use now.}
      accounts: {type: integer, format: uint64, minimum: 0, description: The named users that the contracts grant.}
      active: {type: integer, format: uint64, minimum: 0, description: The number of active named users.}
      refusals:
        type: integer
        format: uint64
        minimum: 0
        description: >-
          The number of checkouts that the customer's pools denied in the last 30 days, as far back as the `usage_hours`
          and `usage_limit` settings keep usage.
    example: {name: Acme SA, due: "2027-01-01T00:00:00Z", ended: false, contract: acme-2026, trial: false, seats: 10, used: 7, accounts: 0, active: 0, refusals: 3}

  CustomerList:
    required: [customers]
    properties:
      customers: {type: array, items: Customer}
      next: {type: string, description: "The value of `after` for the next page. Omitted on the last page."}
