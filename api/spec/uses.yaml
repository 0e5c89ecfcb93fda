routes:
  - route: POST /v1/uses
    operationId: use
    kinds: [write, MayHaveSeats]
    summary: Spends or reserves uses of a counted product.
    description: >-
      The request gets all of its uses or none (rule X2). The `Idempotency-Key` must be a ULID or a version 7 UUID,
      because the time in it tells the cluster whether it would still recognise a retry (rule X3). With `reserve`, the
      response has a secret `reservation`, which you need to settle the uses (rule X4).
    parameters: [DryRun, IdempotencyKey, Prove, ProofVersion, Seen]
    body: {schema: Use}
    responses:
      200: {description: "The uses, and what is left.", schema: UsesDone, headers: [Licet-Proof]}
    problems: [uses_exhausted, use_limit_reached, use_capacity_reached, product_not_counted, proof_unavailable, request_too_old, request_too_new,
      user_barred, person_blocked, no_pool, pool_not_found, product_ambiguous, product_not_in_pool, product_not_granted, customer_suspended,
      contract_ended, contract_not_started, pool_ended, pool_inactive, release_not_covered, seat_out_of_service]

  - route: POST /v1/uses/settle
    operationId: settleUses
    kinds: [write, MayHaveSeats]
    summary: Spends some of the reserved uses, and releases the others.
    description: >-
      A reservation can be settled once (rule X4). The `Idempotency-Key` must be a ULID or a version 7 UUID (rule X3).
    parameters: [DryRun, IdempotencyKey, Prove, ProofVersion, Seen]
    body: {schema: Settlement}
    responses:
      200: {description: "The uses that were spent, and what is left.", schema: UsesDone, headers: [Licet-Proof]}
    problems: [reservation_ended, request_too_old, request_too_new]

  - route: GET /v1/uses
    operationId: reportUses
    kinds: [read, MayReport]
    summary: Reports the uses of counted products, and when they will run out.
    parameters:
      - {name: product, in: query, description: Limits the report to this product., schema: Name}
      - {name: customer, in: query, description: Limits the report to this hosted customer., schema: Line}
      - name: by
        in: query
        description: What each entry adds up.
        schema: {type: string, enum: [day, user, department], default: day}
      - name: from
        in: query
        description: A time in the report's first day, in UTC. Defaults to the start of this month.
        schema: Time
      - name: to
        in: query
        description: The report has the days that begin before this time. Defaults to now.
        schema: Time
      - name: names
        in: query
        description: Shows users' names instead of pseudonyms, if you may see them (rule R5).
        schema: {type: boolean, default: false}
    responses:
      200: {description: The report., schema: UseReport}
    problems: [customer_not_found]

schemas:
  Use:
    description: A request for uses of a counted product (rule X2).
    required: [product, user, client]
    properties:
      pool: {like: Checkout}
      product: Name
      vendor: {like: Checkout}
      vendor_keys: {like: Checkout}
      user: User
      client: ClientName
      count: {type: integer, format: uint64, minimum: 1, maximum: 1000000000,
        description: The number of uses. Defaults to 1.}
      groups: {like: Checkout}
      released: {like: Checkout}
      reserve: {type: boolean, default: false,
        description: "Sets the uses aside until you settle them, instead of spending them (rule X4)."}
      ttl: {type: integer, format: uint32, minimum: 1, maximum: 2592000,
        description: "Only with `reserve`: the reservation's lease time in seconds. Defaults to 3,600."}
    example: {product: export, user: ann@acme.example, client: ws-17, count: 3}

  Settlement:
    description: The end of a reservation of uses.
    required: [reservation, count]
    properties:
      reservation: {type: string, minLength: 1, maxLength: 128, description: The secret from the reservation's response.}
      count: {type: integer, format: uint64, minimum: 0, maximum: 1000000000,
        description: "The uses to spend, at most as many as were reserved. Send 0 if the work has failed."}
    example: {reservation: bm90LXNlY3JldC1qdXN0LWFuLWV4, count: 2}

  UsesDone:
    description: Uses that were spent or reserved.
    required: [pool, product, count, balance]
    properties:
      pool: Name
      product: Name
      count: Count
      reservation: {type: string, description: The secret with which you settle reserved uses. Omitted in a dry run.}
      reserved_until: {type: string, format: date-time, description: When the reservation ends unless it is settled.}
      balance: UseBalance
      asked: {like: CheckoutDone}
    example:
      pool: exports
      product: export
      count: 3
      balance: {quantity: 500, used: 3, reserved: 0, left: 497, overage: 0, overdraft_left: 0}

  UseBalance:
    description: >-
      The uses of a counted product that are valid now (rule X1). A monthly allowance counts with its current month.
    required: [quantity, used, reserved, left, overage, overdraft_left]
    properties:
      quantity: {type: integer, format: uint64, minimum: 0, description: "The uses that were sold, without the overdraft."}
      used: {type: integer, format: uint64, minimum: 0, description: "The uses that were spent, including `overage`."}
      reserved: {type: integer, format: uint64, minimum: 0, description: The uses that wait to be settled.}
      left: {type: integer, format: uint64, minimum: 0, description: The part of `quantity` that is neither spent nor reserved.}
      overage: {type: integer, format: uint64, minimum: 0, description: The uses that were spent from the overdraft.}
      overdraft_left: {type: integer, format: uint64, minimum: 0, description: The further uses that the overdraft allows.}
      returns: {type: string, format: date-time, description: "When the next month's uses, or those of a later order, arrive."}
      expires: {type: string, format: date-time, description: When the first of the uses that are left expire.}
      may_be_low: {type: boolean,
        description: "True if the cluster was rebuilt or recovered, so that `used` may be too low (rule X5)."}

  MonthOfUses:
    description: The uses of a counted product in a calendar month.
    required: [used, overage]
    properties:
      used: {like: UseBalance}
      overage: {like: UseBalance}
      left: {type: integer, format: uint64, minimum: 0, pointer: true,
        description: "The uses that are left now, or in a past month after its last use. Omitted for a past month without one."}

  UseReport:
    description: The uses of counted products in a period, and their present balances.
    required: [from, to, by, products, entries]
    properties:
      from: {type: string, format: date-time}
      to: {type: string, format: date-time}
      by: {type: string, description: "What each entry adds up: `day`, `user` or `department`."}
      products: {type: array, items: UseForecast}
      entries: {type: array, items: UseEntry}
      more: {type: boolean, description: "True if a list was cut at 10,000 items. Ask for one product, one customer or fewer days."}
    example: {from: "2026-09-01T00:00:00Z", to: "2026-09-08T00:00:00Z", by: day, products: [], entries: []}

  UseForecast:
    description: The balance of a customer's counted product, over all their contracts.
    required: [product, balance, recent, recent_days]
    properties:
      customer: {type: string, description: The hosted customer.}
      vendor: {type: string, description: The name of the vendor.}
      product: Name
      balance: UseBalance
      recent: {type: integer, format: uint64, minimum: 0, description: The uses that were spent in the last `recent_days`.}
      recent_days: {type: integer, format: uint64, minimum: 0,
        description: "The days since the first use of the last 30 days, including today."}
      runs_out: {type: string, format: date-time,
        description: "The day on which nothing is left at the recent rate. Omitted if uses return first, or last for over ten years."}

  UseEntry:
    description: The uses of one product on a day, by a user or by a department.
    required: [product, of, used, overage, denied]
    properties:
      customer: {like: UseForecast}
      vendor: {like: UseForecast}
      product: Name
      of: {type: string, description: "The day, the user or the department. Empty for the uses that have none."}
      used: {like: UseBalance}
      overage: {like: UseBalance}
      denied: {type: integer, format: uint64, minimum: 0,
        description: The requests that were denied for lack of uses or by a limit.}
