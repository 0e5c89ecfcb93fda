routes:
  - route: GET /v1/search
    operationId: find
    kinds: [read, MaySelf, personal]
    summary: Finds people, machines, pools and products by a part of their names.
    description: >-
      You find only what your role may read. People are found by their seats, their requests of the last 31 days, their accounts, and the lists of
      groups and pools. A person without a role finds themselves, and what they may use.
    parameters:
      - {name: q, in: query, required: true, description: "Words that the name must all contain. Capitals and accents don't count.", schema: Line, example: ann}
    responses:
      200: {description: What was found., schema: Found}

  - route: GET /v1/person
    operationId: getPerson
    kinds: [read, MayListSeats, personal]
    summary: Says what a person holds and waits for, what happened to them, and whether they would get a seat.
    description: >-
      Whoever may list leases may ask about anybody, within their own scope. Any person may ask about themselves. The events reach back 31 days.
      If you may not read the audit trail, those of other people also end at `pseudonym_days`.
    parameters:
      - {name: name, in: query, required: true, description: A login or an e-mail address., schema: Line, example: ann@acme.example}
      - {name: product, in: query, description: Also answer for this product., schema: Name}
      - BeforeRow
    responses:
      200: {description: "The person. Somebody unknown has empty lists.", schema: PersonSummary}

schemas:
  Found:
    description: Each list has 25 entries at most, the best match first.
    required: [people, machines, pools, products, more]
    properties:
      people: {type: array, items: FoundPerson}
      machines: {type: array, items: FoundMachine}
      pools: {type: array, items: {type: string}}
      products: {type: array, items: {type: string}}
      more: {type: boolean, description: A list was cut.}
    example: {people: [{name: ann@acme.example, leases: 1}], machines: [], pools: [], products: [], more: false}

  FoundPerson:
    required: [name]
    properties:
      name: {type: string}
      display_name: {type: string, description: The full name that a directory sent.}
      leases: {type: integer, format: uint64, minimum: 0}
      tickets: {type: integer, format: uint64, minimum: 0}
      last_seen: {type: string, format: date-time, description: When something last happened to a request or seat of theirs.}
      has_account: {type: boolean}
      listed: {type: boolean, description: A group or a pool names them.}

  FoundMachine:
    required: [name, people]
    properties:
      name: {type: string}
      people: {type: array, items: {type: string}, description: Up to 25 of those who asked from it.}

  PersonSummary:
    required: [name, leases, tickets, more, events, since, chances]
    properties:
      name: {type: string}
      display_name: {type: string, description: The full name that a directory sent.}
      groups: {type: array, items: {type: string}, description: "The cluster's groups that list the person, if you may read them."}
      accounts: {type: array, items: PersonAccount, description: Those that you may read.}
      leases: {type: array, items: Lease}
      tickets: {type: array, items: Ticket}
      more: {type: boolean, description: "There are more than the 1,000 leases or tickets that are listed."}
      events: {type: array, items: PersonEvent, description: "About 20, the newest first."}
      since: {type: string, format: date-time, description: Events before this time are not shown to you.}
      previous: {type: integer, format: uint64, minimum: 1, description: The `before` of earlier events; absent if there are none.}
      incomplete: {type: boolean, description: This node lacks some rows of the time.}
      chances: {type: array, items: PersonChance, description: "For the product that you named, and for up to five that the person asked for lately."}
      products: {type: array, items: {type: string}, description: "Those of the pools in your scope, if you may list leases."}
    example: {name: ann@acme.example, leases: [], tickets: [], more: false, events: [], since: "2026-05-01T12:00:00Z", chances: []}

  PersonAccount:
    required: [instance, account]
    properties:
      instance: {type: string, description: The instance's name.}
      account: Account

  PersonEvent:
    description: Something that happened to a person's seat or request. Repeats are one event.
    required: [row, time, times, seat]
    properties:
      row: {type: integer, format: uint64, minimum: 1, description: The newest audit row that tells of it.}
      time: {type: string, format: date-time}
      times: {type: integer, format: uint64, minimum: 1}
      seat: AuditSeat
      by: {type: string, description: "Who ended the seat or the wait, if another did: a person, or the name of a token."}
      note: {type: string, description: The reason that they gave.}
      detail: {type: string, description: Why the request was refused.}
      facts: {type: object, additionalProperties: {oneOf: [{type: integer, format: int64}, {type: string}]}, x-go-type: "map[string]Fact"}

  PersonChance:
    description: What the person's last request for a product would come to now (rule K7). Without one, it is a request for one seat from any pool.
    required: [product, granted]
    properties:
      product: {type: string}
      pool: {type: string, description: Absent if no pool that you may see has the product.}
      client: {type: string, description: The machine of the last request.}
      project: {type: string}
      count: {type: integer, format: uint64, minimum: 0}
      borrow_days: {type: integer, format: uint32, minimum: 0}
      granted: {type: boolean}
      code: {type: string, description: The code of the refusal., pattern: "^[a-z][a-z_]*$", x-go-type: Code}
      detail: {type: string}
      facts: {type: object, additionalProperties: {oneOf: [{type: integer, format: int64}, {type: string}]}, x-go-type: "map[string]Fact"}
      other_pool: {type: string, description: "A pool that has a seat for them, if the request names one that has none."}
