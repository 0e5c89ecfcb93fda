routes:
  - route: GET /v1/customers
    operationId: listCustomers
    kinds: [read, MayRead]
    summary: Lists hosted customers, sorted by renewal date.
    description: Customers whose contracts have all expired come last, starting with the most recently expired.
    parameters:
      - Search
      - name: only
        in: query
        description: >-
          Lists only some customers: those who have a purchase to renew, those whose trial is running, those with open
          license requests, or the suspended ones.
        schema: {type: string, enum: [renewals, trials, requests, suspended]}
      - {name: removed, in: query, description: "Also lists the customers that were removed.", schema: {type: boolean, default: false}}
      - {name: after, in: query, description: "Where the page starts. Use `next` from the previous page.", schema: Line}
      - Limit
    responses:
      200: {description: A page of customers., schema: CustomerList}
    client: |
      // Customers lists up to n hosted customers, ordered by renewal date. after is the Next field of the
      // previous page, or empty for the first page. If n is 0, the node uses its default page size.
      Customers(after string, n int)?after=after&limit=n

  - route: POST /v1/customers
    operationId: addCustomer
    kinds: [write, large, MaySell]
    summary: Sets up a hosted customer from a signed contract, or adds a further order.
    description: >-
      This imports the contract, and creates a pool, a sign-in for the customer's administrator and a token for
      desktops. licet checks all steps before it runs the first one, and each step can fail with the same errors as its
      own route. You can repeat the request at any time, with any `Idempotency-Key`. A repeat completes an interrupted
      setup, but doesn't restore anything that has since been changed, deleted or revoked. The caller who created the
      tokens gets their secrets again, and a full operator gets the token for desktops (rule M13). A further contract or
      revision adds its seats to the pool that the customer already has (rule M11), and licet creates only the tokens
      that the customer doesn't have yet. It never replaces a revoked administrator's token. A shop can revise only the
      contracts that it has sold, and gets no token for a customer who has any other (rule M10).
    body: {schema: CustomerOrder}
    responses:
      200: {description: "The customer's pools and tokens for this contract.", schema: CustomerSetup}
    problems: [customer_exists, customer_differs, document_invalid, revision_conflict, revision_stale, contract_ended, pool_exists, pool_name_taken,
      order_overtaken, person_has_role, unsupported]
    client: |
      // AddCustomer imports a contract, and creates a pool, a sign-in and a token for desktops for its
      // customer. You can repeat it at any time: it completes an interrupted setup, and returns the same
      // secrets to the same caller.
      AddCustomer(order apiv1.CustomerOrder)

  - route: GET /v1/customers/{customer}
    operationId: getCustomer
    kinds: [read, MayReadContracts]
    summary: Returns a hosted customer, and whether they can work now (rule M15).
    description: A customer's administrator can read only their own customer.
    parameters: [CustomerName]
    responses:
      200: {description: The customer., schema: Customer, headers: [ETag]}
    problems: [customer_not_found]
    client: Customer(name string)

  - route: GET /v1/customers/{customer}/contracts
    operationId: getCustomerContracts
    kinds: [read, MaySell]
    summary: Returns a customer's contracts, from which a seller prepares the next order (rule M10).
    description: >-
      A new customer has no contracts. For a shop, the signature of each `document` is replaced by zeros, because a
      signed contract is what gets an order's secrets again.
    parameters: [CustomerName]
    responses:
      200: {description: The contracts., schema: CustomerContracts}
    client: CustomerContracts(name string)

  - route: PATCH /v1/customers/{customer}
    operationId: updateCustomer
    kinds: [replace, MayAdminister]
    summary: Changes a hosted customer's name or settings (rule M1).
    description: The customer's id stays the same, and its tokens, connections and contracts keep working.
    parameters: [CustomerName]
    body: {schema: CustomerUpdate}
    responses:
      200: {description: The customer., schema: Customer}
    problems: [customer_not_found, customer_name_taken]
    client: UpdateCustomer(name string, change apiv1.CustomerUpdate)

  - route: POST /v1/customers/{customer}/suspend
    operationId: suspendCustomer
    kinds: [write, MaySell]
    summary: Suspends a hosted customer (rule M8).
    description: >-
      The customer's checkouts, renewals and logins are denied until it is resumed. Borrowed seats work while offline, and
      keep counting. Suspending a suspended customer changes only the contact. If a later event has overtaken
      `event_time`, nothing changes, and the response has `event_ignored`. A shop must have sold all of the customer's
      contracts.
    parameters: [CustomerName]
    body: {schema: CustomerSuspension, optional: true}
    responses:
      200: {description: The customer., schema: Customer}
    problems: [customer_not_found, customer_removed, unsupported]
    client: SuspendCustomer(name string, suspension apiv1.CustomerSuspension)

  - route: POST /v1/customers/{customer}/resume
    operationId: resumeCustomer
    kinds: [write, MaySell]
    summary: Resumes a suspended customer (rule M8).
    description: >-
      An active customer stays active. If a later event has overtaken `event_time`, nothing changes, and the response
      has `event_ignored`. A shop must have sold all of the customer's contracts, and can't end an operator's suspension.
    parameters: [CustomerName]
    body: {schema: CustomerResumption, optional: true}
    responses:
      200: {description: The customer., schema: Customer}
    problems: [customer_not_found, customer_removed, unsupported]
    client: |
      // ResumeCustomer resumes a suspended customer (rule M8).
      ResumeCustomer(name string)

  - route: GET /v1/customers/{customer}/export
    operationId: exportCustomer
    kinds: [read, streams, MayReadPeople]
    summary: Exports a hosted customer's data (rule M9).
    description: >-
      The export contains no secrets, and is recorded in the audit trail. A customer's administrator can export only
      their own customer.
    parameters: [CustomerName]
    responses:
      200: {description: The customer's data., schema: CustomerExport}
    problems: [customer_not_found]

  - route: DELETE /v1/customers/{customer}
    operationId: removeCustomer
    kinds: [write, MayAdminister]
    summary: Removes a hosted customer (rule M9).
    description: >-
      This revokes the customer's tokens, deletes its pools, instances, groups, license requests and notifications, and
      stops all further notifications. The response says what remains. You can repeat the request at any time. A repeat
      completes an interrupted removal, and deletes the pools that borrowed seats had kept.
    parameters: [CustomerName]
    responses:
      200: {description: What was removed and what remains., schema: CustomerRemoval}
    problems: [customer_not_found]
    client: RemoveCustomer(name string)

parameters:
  CustomerName:
    name: customer
    in: path
    required: true
    description: The customer's id or current name. An e-mail address may be in any case.
    schema: Line
    example: Acme SA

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
        description: "The pool that gets the seats, which licet creates if necessary. By default, a further order goes to the
          pool that the customer already has, and a new pool is named after the contract's id."}
      size: {type: integer, format: uint64, minimum: 1, maximum: 1000000000,
        description: "The size of the pool, or the seats that a further contract adds to it. Defaults to all seats that the contract grants."}
      valid_until: {type: string, format: date-time, minLength: 20, maxLength: 35,
        description: "When the pool expires. By default, a new pool expires with the contract."}
      reference: {type: string, minLength: 1, maxLength: 254,
        description: "Your reference for this order. The contract lists it under `references`, so that you can recognise a repeat before you sign another revision."}
      prepared_from: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991,
        description: "The `revision` of the customer's contracts that you have read. If they have changed since, the order fails with `order_overtaken`."}
      purchase: Purchase
      refund: {type: boolean, description: "If true, the order creates no token, and doesn't bring back a removed customer."}
      license_key: {type: boolean, description: "If true, a new token `desktops` comes with a license key."}
      fixed: {type: boolean, description: "If true, only operators may change the pool's size and expiry (rule M5)."}
      person:
        type: string
        minLength: 1
        maxLength: 254
        description: >-
          The company account of the customer's first administrator. They then sign in with that account instead of a
          secret token.
    example: {document: "licet-contract-v1.9f86d081884c7d65.eyJpZCI6ImFjbWUtMjAyNiJ9.c2lnbmF0dXJl", fixed: true}

  SignedOrder:
    description: What one payment, or one change by hand, has bought (rule M14).
    required: [product, placed, start, state]
    properties:
      reference: {like: CustomerOrder}
      product: Name
      placed: {type: string, format: date-time, description: When the order arrived.}
      start: {type: string, format: date-time, description: When its period starts.}
      end: {type: string, format: date-time, description: "When its period ends. Omitted if it lasts as long as the license."}
      seats: {type: integer, format: uint64, minimum: 0, description: "The total of seats for its period, if it states one."}
      added_seats: {type: integer, format: uint64, minimum: 0, description: The seats that it adds to the total.}
      added_uses: {type: integer, format: uint64, minimum: 0, description: The uses that it adds to a counted product.}
      spent_uses: {type: integer, format: uint64, minimum: 0, description: "How many of them were spent, which no refund takes back."}
      reserved_uses: {type: integer, format: uint64, minimum: 0, description: "How many of them are reserved, and can still be settled."}
      values: {type: object, additionalProperties: {type: string}, description: "The custom values that it sets. An empty one is removed."}
      trial: {type: boolean, description: "If true, the order began or extended a trial."}
      state: {type: string, enum: [paid, withheld, refunded], description: "Only a `paid` order counts."}
    example: {reference: pay-2, product: cad, placed: "2027-01-31T09:00:00Z", start: "2027-02-01T00:00:00Z",
      end: "2027-03-01T00:00:00Z", seats: 2, state: paid}

  Purchase:
    description: >-
      What an order has added to a contract without signed orders (rule M14). It is unsigned, so it only limits what
      `licet customer add --refund` takes away. In an order, it has the order's `reference`.
    properties:
      reference: {like: CustomerOrder}
      opens: {type: boolean, description: "If true, the order began the license, or began it afresh after a trial or a refund."}
      seats: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: The seats that the order added.}
      total_seats: {type: integer, format: uint64, minimum: 0, maximum: 1000000000,
        description: "The seats that a subscription's payment is for, including those that the license had before."}
      seconds: {type: integer, format: uint64, minimum: 0, maximum: 250271596800, description: The time that the order added.}
      former_terms: {type: array, maxItems: 40, items: {type: string, minLength: 1, maxLength: 300},
        description: "`NAME=VALUE` for each term that the order set, with the value from before."}
    example: {reference: pay-2, seconds: 31536000}

  CustomerSetup:
    description: >-
      The result of setting up a customer. `administrator` is the token for signing in to the console, and `desktops` is
      the token for the connection file. Each is returned only if you created it with this contract document. An
      operator who has no expiry and is not limited to a shop also gets `desktops` if somebody else created it.
      `in_force` is the contract as the cluster has it after the order.
    required: [customer, contract, repeated, pools]
    properties:
      customer: {type: string, description: "The customer's id, which never changes."}
      name: {type: string, description: The customer's current name.}
      state: CustomerState
      contract: ContractName
      repeated: {type: boolean,
        description: "True if an earlier request had already completed the setup, so this one changed nothing."}
      in_force: Contract
      pools: {type: array, items: Pool, description: The pools of the contract.}
      without_pool: {type: array, items: Name, description: "The contract's products that are in none of these pools."}
      new_products: {type: array, items: Name, description: "The order's products that no contract had before, which may be mistyped."}
      warnings:
        type: array
        items: {type: string}
        description: >-
          Sentences about what a person should look at, such as seats that no active pool can grant. Omitted if all is
          well.
      administrator: Token
      desktops: Token
      connection_string:
        type: string
        description: >-
          The connection of the customer's desktops as one line, which a buyer can paste into the application. It
          contains the token `desktops`, and is returned with it.
    example: {customer: Acme SA, contract: acme-2026, repeated: true, pools: []}

  Customer:
    description: A hosted customer. The numbers cover the customer's active contracts, and units count as seats.
    required: [name, due, ended, contract, trial, seats, used, accounts, active, refusals]
    properties:
      id: {type: string, description: "The customer name in its first contract. It never changes."}
      name: {type: string}
      contact_address: {type: string, description: The e-mail address that receives the customer's notifications.}
      state: CustomerState
      condition:
        type: string
        description: >-
          The result of the checks in `details`: `ok`, `problem` if the customer can work in spite of one, `unlicensed`
          if no license is in force, or else `blocked`. Later versions may add other values. Omitted in responses to writes.
      state_since: {type: string, format: date-time, description: "When the customer was last suspended, resumed or removed."}
      event_time: {type: string, format: date-time,
        description: "The time of the latest event that set the state. licet ignores older events (rule M8)."}
      event_ignored: {type: boolean,
        description: "True if this suspension or resumption changed nothing, because a later event had overtaken it."}
      vendor_contact: {type: string, description: Whom the users of a suspended customer are told to contact.}
      recommend_fewer_seats: {type: boolean, description: "True if recommendations may suggest giving up the customer's seats."}
      login_domain: {type: string, description: "The e-mail domain of the customer's logins (rule W1)."}
      shop: {type: string, description: "The name of the shop that has all of the customer's contracts, if one does (rule M10)."}
      merged: {type: array, items: {type: string}, pointer: true,
        description: "Further names: former e-mail addresses, and those of merged customers (rule M16)."}
      warnings: {like: Settings, pointer: true}
      details: CustomerDetails
      open_requests: {type: integer, format: uint64, minimum: 0, description: The number of the customer's open license requests.}
      revision: Revision
      due:
        type: string
        format: date-time
        description: >-
          The next time that a contract expires, taking imported renewals into account, or that a pool reaches its
          `valid_until`. If `ended` is true, the last such time.
      ended: {type: boolean, description: "True if everything has expired, including grace periods."}
      contract: ContractName
      products: {type: array, items: {type: string}, pointer: true, description: The products of `contract`.}
      pool: {type: string, description: "The pool that expires at `due`, if it expires before its contract."}
      lapsed:
        type: boolean
        description: >-
          True if `pool` was sold for a limited time and has expired in the last 30 days, while the customer has other
          licenses. `due` is then in the past.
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

  CustomerDetails:
    description: What a support desk needs to know about a customer. Only `GET /v1/customers/{customer}` returns it.
    required: [can_work, summary, problems, contracts, keys, leases, denials]
    properties:
      can_work: {type: boolean, description: "False if no license or no key works, or a computer without a seat would be denied again."}
      summary: {type: string, description: The same as a sentence.}
      problems: {type: array, items: {type: string}, description: "Sentences about what doesn't work, and why."}
      contracts: {type: array, items: Contract, description: "All contracts, with their orders and the moves that were used."}
      keys: {type: array, items: Token,
        description: "The client tokens, including revoked ones, if you may list tokens. `used` includes failed attempts."}
      leases: {type: array, items: Lease, description: The first 50 leases.}
      denials: {type: array, items: Denial, description: "Up to 50 denials of the last 24 hours, newest first."}
      more: {type: boolean, description: True if the customer has further leases or denials.}

  CustomerContracts:
    required: [customer, contracts]
    properties:
      customer: {type: string, description: "The customer's id. Empty if there is no such customer."}
      contact_address: {type: string, description: The e-mail address that receives the customer's notifications.}
      contracts: {type: array, items: Contract, description: "All contracts, with their documents."}
      revision: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991,
        description: "Changes with each order of the customer. Send it in `prepared_from`."}
      keeps_purchases: {type: boolean,
        description: "Always true: the cluster records the `purchase` of each order."}
    example: {customer: Acme SA, contracts: []}

  CustomerState:
    description: "`active`, `suspended` or `removed`. Later versions may add other values."
    type: string
    pattern: "^[a-z][a-z_]*$"
    x-go-type: string
    x-go-type-skip-optional-pointer: true

  CustomerUpdate:
    description: The fields to change. Omitted fields stay as they are.
    properties:
      name: {type: string, minLength: 1, maxLength: 200, pointer: true,
        description: "The new name. Further contracts can have either this name or the customer's id as their customer.
          An e-mail address also becomes the contact address, unless you have set a different one."}
      contact_address:
        type: string
        maxLength: 254
        pattern: "^([^@]+@[^@]+)?$"
        pointer: true
        description: >-
          The e-mail address for the customer's notifications. An empty string restores the addresses in its contracts.
      recommend_fewer_seats: {type: boolean, pointer: true,
        description: "Whether recommendations may suggest giving up the customer's seats."}
      login_domain: {type: string, maxLength: 253, pointer: true,
        description: "The e-mail domain of the customer's logins (rule W1). An empty string removes it."}
      shop: {type: string, maxLength: 64, pointer: true,
        description: "The name of a shop's token. That shop gets all of the customer's present contracts, as if it had sold them.
          An empty string takes them from all shops."}
      merge: {type: string, minLength: 1, maxLength: 254, pointer: true,
        description: "Another private buyer, who is the same person. This customer gets their contracts, keys and names.
          You can't undo this (rule M16)."}
    example: {name: Acme Group}

  CustomerSuspension:
    properties:
      contact:
        type: string
        minLength: 1
        maxLength: 254
        description: >-
          Whom the customer's users should contact, such as an e-mail address or a web page. Defaults to the setting
          `operator_address`.
      event_time:
        type: string
        format: date-time
        maxLength: 40
        description: >-
          When the shop's event happened, such as a chargeback. It may be up to 5 minutes ahead of the cluster's time.
          If a suspension and a resumption have the same time, the resumption wins. A request without a time always
          takes effect.
    example: {contact: billing@north.example}

  CustomerResumption:
    properties:
      event_time:
        type: string
        format: date-time
        maxLength: 40
        description: >-
          When the shop's event happened, such as a payment. It may be up to 5 minutes ahead of the cluster's time.
          If a suspension and a resumption have the same time, the resumption wins. A request without a time always
          takes effect.
    example: {event_time: "2026-01-01T08:00:00Z"}

  CustomerRemoval:
    required: [customer, name, tokens, pools, instances, groups, remains]
    properties:
      customer: {type: string, description: The customer's id.}
      name: {type: string}
      tokens: {type: integer, format: uint64, minimum: 0, description: The number of tokens that were revoked.}
      pools: {type: array, items: Name, description: The pools that were deleted.}
      instances: {type: integer, format: uint64, minimum: 0, description: The number of instances that were deleted.}
      groups: {type: integer, format: uint64, minimum: 0, description: The number of groups that were deleted.}
      remains: {type: array, items: CustomerRemainder}
    example: {customer: Acme SA, name: Acme SA, tokens: 2, pools: [acme], instances: 0, groups: 1, remains: []}

  CustomerRemainder:
    description: Something that remains of a removed customer.
    required: [kind, what, why]
    properties:
      kind: {type: string, description: "`pool`, `group`, `borrowed_seats`, `contracts` or `history`. Later versions may add other values."}
      what: {type: string, description: "What remains, in words."}
      why: {type: string, description: "Why it remains and for how long, in words."}

  CustomerExport:
    required: [exported, customer, contracts, pools, groups, instances, tokens, leases, requests, usage]
    properties:
      exported: {type: string, format: date-time}
      customer: Customer
      contracts: {type: array, items: Contract}
      pools: {type: array, items: Pool}
      groups: {type: array, items: Group}
      instances: {type: array, items: ExportedInstance}
      tokens: {type: array, items: Token}
      leases: {type: array, items: Lease, description: The seats in use now.}
      requests: {type: array, items: LicenseRequest}
      usage:
        type: object
        additionalProperties: true
        description: The usage report by pool and day, for all the history that the node has.

  ExportedInstance:
    required: [instance, accounts]
    properties:
      instance: Instance
      accounts: {type: array, items: Account}

  CustomerList:
    required: [customers]
    properties:
      customers: {type: array, items: Customer}
      next: {type: string, description: "The value of `after` for the next page. Omitted on the last page."}
