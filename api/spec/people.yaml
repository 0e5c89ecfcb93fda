routes:
  - route: GET /v1/search
    operationId: find
    kinds: [read, MaySelf, personal]
    summary: Searches for customers, contracts, people, machines, groups, pools, products and shared resources by name.
    description: >-
      The results include only what your role may read. The search finds people through their seats, their requests in
      the last 31 days, their named-user records, and the lists in groups and pools. A person without a role finds only
      themselves and the pools and products that they may use. It finds a hosted customer also by an e-mail address, an
      order's reference or a host. With more than 1,000 hosted customers, it finds only the beginnings of names (rule M15).
    parameters:
      - name: q
        in: query
        required: true
        description: The words to search for. A name must contain all of them, ignoring case and accents.
        schema: Line
        example: ann
    responses:
      200: {description: The search results., schema: Found}

  - route: POST /v1/search
    operationId: findPrivately
    kinds: [read, MaySelf, personal]
    summary: Searches for a text that must not get into a URL, such as a license key (rule M15).
    description: A key finds its customer, even if it was revoked, provided that you may list that customer's tokens.
    body: {schema: SearchText}
    responses:
      200: {description: The search results., schema: Found}

  - route: GET /v1/denials
    operationId: listDenials
    kinds: [read, MayListSeats]
    summary: Lists who was denied a seat in the last 24 hours, newest first (rule K16).
    description: >-
      The list has one entry for each person, product and pool within your scope. If the setting `pseudonym_days` is 0,
      only callers who may read the audit trail get the fields that could identify other people.
    parameters:
      - name: pool
        in: query
        description: Lists only the denials in this pool.
        schema: Name
      - {name: user, in: query, description: Lists only the denials of this login or e-mail address., schema: Line}
      - name: unserved
        in: query
        description: Lists only the entries that `people_unserved` counts.
        schema: {type: boolean}
      - name: limit
        in: query
        description: The maximum number of entries. The cluster keeps at most 10,000.
        schema: {type: integer, minimum: 1, maximum: 10000, default: 100}
    responses:
      200: {description: The newest denials., schema: DenialList}

  - route: GET /v1/person
    operationId: getPerson
    kinds: [read, MayListSeats, personal]
    summary: Returns a person's seats, queued requests and recent events, and whether they would get a seat now.
    description: >-
      Anybody can look up themselves. If you may list leases, you can look up anybody within your scope. Events go back
      31 days. Unless you may read the audit trail, other people's events go back no further than the `pseudonym_days`
      setting.
    parameters:
      - name: name
        in: query
        required: true
        description: A login name or an e-mail address.
        schema: Line
        example: ann@acme.example
      - name: product
        in: query
        description: Also checks whether the person would get a seat of this product.
        schema: Name
      - BeforeRow
      - OfCustomer
    responses:
      200: {description: "The person's summary. For an unknown person, the lists are empty.", schema: PersonSummary}

  - route: POST /v1/people/block
    operationId: blockPerson
    kinds: [write, MayBlockPeople]
    summary: Blocks a person in all pools and instances, or in those of one customer (rule R7).
    description: >-
      This ends the person's leases, tickets and reservations, blocks them as a named user, and revokes their personal
      tokens. Borrowed seats keep working. You can block a name that licet doesn't know yet, or that is blocked already.
      With `starts`, all this happens at that time, and nothing that licet grants until then lasts longer (rule R8).
      Repeat the request to move the time, or lift the block to cancel it.
    parameters:
      - OfCustomer
      - name: starts
        in: query
        description: When the person's access ends. Without it, the block starts at once.
        schema: Time
      - name: exact
        in: query
        description: >-
          Blocks the name although licet knows another that may be the same person's: a similar login or address, if no
          login domain is set, or a former name that still has a seat. That other name keeps working.
        schema: {type: boolean}
      - Everywhere
    body: {schema: PersonName}
    responses:
      200: {description: What the block has changed., schema: BlockChange}
    problems: [block_of_self, last_operator_token, block_limit_reached, block_exists, person_ambiguous, login_ambiguous,
      invalid, unsupported]

  - route: POST /v1/people/unblock
    operationId: unblockPerson
    kinds: [write, MayBlockPeople]
    summary: Lifts or cancels a person's block, but doesn't give back their tokens, reservations or named-user licenses.
    parameters: [OfCustomer]
    body: {schema: PersonName}
    responses:
      200: {description: The block was lifted., schema: BlockChange}
    problems: [block_not_found, unsupported]
    client: UnblockPerson(name string)

  - route: POST /v1/people/rename
    operationId: renamePerson
    kinds: [write, MayBlockPeople]
    summary: Gives a person a new name in access rules, groups, tokens, instances and blocks (rule R9).
    description: >-
      Blocks and exclusions also keep the old name. Without `customer`, no hosted customer's objects change. A repeated
      request changes nothing.
    parameters: [OfCustomer]
    body: {schema: PersonRename}
    responses:
      200: {description: What has the new name., schema: PersonRenamed}
    problems: [person_exists, rename_needs_operator, person_has_role, person_blocked, block_of_self,
      last_operator_token, block_limit_reached, group_limit_reached, customer_limit_reached, invalid, unsupported]
    client: RenamePerson(rename apiv1.PersonRename)

  - route: GET /v1/people/blocked
    operationId: listBlocks
    kinds: [read, MayReadGroups]
    summary: Lists the people who are blocked or will be, in no particular order.
    parameters:
      - name: after
        in: query
        description: Starts the page after this position. Use `next` from the previous page.
        schema: Line
      - Limit
      - OfCustomer
    responses:
      200: {description: A page of blocks., schema: BlockList}
    client: |
      // Blocks lists one page of the people who are or will be blocked (rule R7). after is the previous page's Next,
      // or "".
      Blocks(after string)?after=after

parameters:
  Everywhere:
    name: everywhere
    in: query
    description: >-
      Confirms that you mean everybody with this name. Without it, the request fails with `person_ambiguous` if the name
      may be a different person's at several hosted customers or login domains.
    schema: {type: boolean}

schemas:
  Block:
    description: A person who is blocked, or will be.
    required: [name, since, by_operator]
    properties:
      name: {type: string, description: "The login or e-mail address, or a placeholder if the name was erased."}
      customer: {type: string, description: "The customer, if the block is limited to one."}
      since: {type: string, format: date-time, description: "When the block started, or will start."}
      scheduled: {type: boolean, description: True if the block has yet to start.}
      by_operator: {type: boolean, description: "True if only an operator can lift the block."}

  BlockList:
    required: [blocks]
    properties:
      blocks: {type: array, items: Block}
      next: {type: string, description: "The value of `after` for the next page. Omitted on the last page."}
    example: {blocks: [{name: zoe@acme.example, since: "2026-05-01T12:00:00Z", by_operator: true}]}

  BlockChange:
    description: The result of blocking or unblocking a person. Each list has up to 1,000 entries.
    required: [name, leases, tickets]
    properties:
      name: {type: string}
      customer: {type: string, description: "The customer, if the block is limited to one."}
      starts: {type: string, format: date-time,
        description: "When a scheduled block starts. `instances` and `tokens` then say what it will affect."}
      former_start: {type: string, format: date-time,
        description: "When the block was to start, if the request has moved, cancelled or replaced a scheduled one."}
      leases: {type: integer, format: uint64, minimum: 0, description: The number of revoked leases.}
      tickets: {type: integer, format: uint64, minimum: 0, description: The number of cancelled tickets and offers.}
      instances: {type: array, items: {type: string},
        description: The names of the instances in which the person is blocked as a named user.}
      named_users: {type: array, items: {type: string}, description: The names that the person has in those instances.}
      other_names: {type: array, items: {type: string},
        description: "The other logins and addresses that the block reaches, as far as licet knows them."}
      tokens: {type: array, items: {type: string}, description: The names of the revoked tokens.}
      pools: {type: array, items: {type: string}, description: The pools that had a reservation for the person.}
      kept_leases: {type: array, items: Lease,
        description: "Borrowed seats, and seats of monitored servers. They keep working, and stay counted."}
      at_risk: SeatsAtRisk
      warnings: {type: array, items: {type: string},
        description: "Sentences about what keeps working, and about what is left for you to do."}
    example: {name: zoe@acme.example, leases: 1, tickets: 0, pools: [design]}

  PersonRename:
    required: [name, new_name]
    properties:
      name: {type: string, minLength: 1, maxLength: 254, description: The old login or e-mail address.}
      new_name: {type: string, minLength: 1, maxLength: 254}
      same_person: {type: boolean, description: Confirms that whatever has the new name already is this person's.}
    example: {name: ann.lee@acme.example, new_name: ann.roy@acme.example}

  PersonRenamed:
    description: The names of the objects that a rename has changed. Each list has up to 1,000 entries.
    required: [name, new_name]
    properties:
      name: {type: string}
      new_name: {type: string}
      pools: {type: array, items: {type: string}}
      groups: {type: array, items: {type: string}}
      tokens: {type: array, items: {type: string}}
      instances: {type: array, items: {type: string}}
      blocked: {type: boolean, description: True if the new name has got the old one's block or last day.}
      tickets: {type: integer, format: uint64, minimum: 0, description: The number of tickets that have ended.}
      warnings: {like: BlockChange}
    example: {name: ann.lee@acme.example, new_name: ann.roy@acme.example, pools: [design]}

  Found:
    description: Search results. Each list has at most 25 entries, best match first.
    required: [people, machines, pools, products, more]
    properties:
      people: {type: array, items: FoundPerson}
      machines: {type: array, items: FoundMachine}
      pools: {type: array, items: {type: string}}
      products: {type: array, items: {type: string}}
      customers: {type: array, items: FoundCustomer}
      contracts: {type: array, items: ContractName}
      groups: {type: array, items: {type: string}, x-go-type: "[]string"}
      resources: {type: array, items: FoundResource, x-go-type: "[]FoundResource"}
      more: {type: boolean, description: True if at least one list was truncated.}
    example: {people: [{name: ann@acme.example, leases: 1}], machines: [], pools: [], products: [], more: false}

  DenialList:
    required: [denials, total, people_unserved, people_locked_out]
    properties:
      denials: {type: array, items: Denial}
      total: {type: integer, format: uint64, minimum: 0, description: "The number of entries, whatever the `limit`."}
      people_unserved:
        type: integer
        format: uint64
        minimum: 0
        description: >-
          The number of people who have neither got a seat nor joined a queue since their denial. It leaves out people
          whom an administrator has blocked. A mistake in a request, such as an unknown product, counts for an hour.
      people_locked_out:
        type: integer
        format: uint64
        minimum: 0
        description: How many of these people were denied in the last hour, and not for a mistake in their request.
      unavailable: {type: boolean, description: "Always omitted, because the list is always available."}
    example: {denials: [], total: 0, people_unserved: 0, people_locked_out: 0}

  Denial:
    description: One person's denials of a product in a pool. The host and the reason are those of the last denial.
    required: [product, code, first, last, times]
    properties:
      user: {type: string}
      client: {type: string, description: The host.}
      product: {type: string}
      pool: {type: string, description: Omitted if the request found no pool.}
      customer: {type: string, description: "The hosted customer's id, if the caller may list customers."}
      code: {type: string, description: "The reason, such as `pool_full`."}
      detail: {type: string, description: The reason as a sentence.}
      facts: {type: object, additionalProperties: {oneOf: [{type: integer, format: int64}, {type: string}]}, x-go-type: "map[string]Fact"}
      first: {type: string, format: date-time}
      last: {type: string, format: date-time}
      times: {type: integer, format: uint64, minimum: 1, description: The number of denials from `first` to `last`.}
      served: {type: string, format: date-time, description: When the person got a seat of the product afterwards.}
      queued: {type: boolean, description: True if the person joined a queue afterwards.}
      has_seat: {type: boolean,
        description: "True if the person was denied a further seat, and still has one of the product on that host."}

  SearchText:
    required: [q]
    properties:
      q: {type: string, minLength: 1, maxLength: 8000, description: "A license key, a customer's token, words to search for, or an e-mail that has a key, an address or an order in it."}
    example: {q: ann}

  FoundCustomer:
    required: [id, name]
    properties:
      id: {type: string}
      name: {type: string}
      match: {type: string, description: "What has matched, such as `order pay-1`, unless it is the name."}
      exact: {type: boolean, description: True if the text is the whole of what has matched.}
      key: {type: integer, format: uint64, minimum: 1, description: The id of the token that has matched.}

  FoundResource:
    required: [pool, name]
    properties:
      pool: {type: string}
      name: {type: string, description: "The shared resource's name, or else its number."}
      match: {type: string, description: "The value that has matched, such as `address=192.0.2.5`, unless the name has."}

  FoundPerson:
    required: [name]
    properties:
      name: {type: string}
      customer: {type: string, description: "The hosted customer whose login this is, if you may list customers."}
      display_name: {type: string, description: "The person's full name, from a directory."}
      leases: {type: integer, format: uint64, minimum: 0}
      tickets: {type: integer, format: uint64, minimum: 0}
      last_seen: {type: string, format: date-time,
        description: "The time of the latest event for one of the person's requests or seats."}
      has_account: {type: boolean, description: True if the person is a named user of an instance.}
      listed: {type: boolean, description: True if a group or a pool lists the person.}

  FoundMachine:
    required: [name, people]
    properties:
      name: {type: string}
      customer: {type: string, description: "The hosted customer whose machine this is, if you may list customers."}
      people: {type: array, items: {type: string},
        description: Up to 25 of the people who requested seats from this machine.}

  PersonSummary:
    required: [name, leases, tickets, more, events, since, chances]
    properties:
      name: {type: string}
      display_name: {type: string, description: "The person's full name, from a directory."}
      blocked_as: {type: string,
        description: "The login or address under which an administrator has blocked the person, if any (rule R7)."}
      blocked_from: {type: string, format: date-time,
        description: "When a scheduled block will end the person's access (rule R8)."}
      block_customer: {type: string, description: "The customer, if that block is limited to one."}
      customers: {type: array, items: {type: string},
        description: "Up to 25 of the hosted customers who have a user with this name, if you may list customers."}
      similar_names: {type: array, items: {type: string},
        description: "If the name has no seats or events: the logins or addresses with some that may be the same person's."}
      scheduled_as: {type: string, description: The login or address under which that block is scheduled.}
      groups: {type: array, items: {type: string},
        description: "The groups in the cluster that list the person, if you may read groups."}
      accounts: {type: array, items: PersonAccount,
        description: "The person's named-user records, in the instances that you may read."}
      leases: {type: array, items: Lease}
      tickets: {type: array, items: Ticket}
      more: {type: boolean,
        description: "True if the person has more than the 1,000 leases or tickets that are listed."}
      events: {type: array, items: PersonEvent, description: "About 20 of the most recent events, newest first."}
      since: {type: string, format: date-time, description: The earliest time for which you may see events.}
      previous: {type: integer, format: uint64, minimum: 1,
        description: "The value of `before` for older events. Omitted if there are none."}
      incomplete: {type: boolean, description: True if this node is missing some audit entries for the period.}
      chances:
        type: array
        items: PersonChance
        description: >-
          Whether the person would get a seat now, for the product that you named and for up to five products that they
          requested recently.
      products: {type: array, items: {type: string},
        description: "The products of all pools in your scope, if you may list leases."}
    example: {name: ann@acme.example, leases: [], tickets: [], more: false, events: [], since: "2026-05-01T12:00:00Z", chances: []}

  PersonAccount:
    required: [instance, account]
    properties:
      instance: {type: string, description: The instance's name.}
      account: Account

  PersonEvent:
    description: An event that affected one of a person's seats or requests. Repeated events are merged into one.
    required: [row, time, times, seat]
    properties:
      row: {type: integer, format: uint64, minimum: 1, description: The number of the newest audit entry for the event.}
      time: {type: string, format: date-time}
      times: {type: integer, format: uint64, minimum: 1, description: How many times the event occurred.}
      seat: AuditSeat
      by: {type: string, description: "The person or token that ended the lease or ticket, if it wasn't the holder."}
      note: {type: string, description: The reason that they gave for ending it.}
      detail: {type: string, description: Why the request was denied.}
      facts: {type: object, additionalProperties: {oneOf: [{type: integer, format: int64}, {type: string}]}, x-go-type: "map[string]Fact"}

  PersonChance:
    description: >-
      What would happen if the person repeated their last request for a product now (rule K7). If they have never
      requested the product, licet checks a request for one seat from any pool.
    required: [product, granted]
    properties:
      product: {type: string}
      pool:
        type: string
        description: >-
          The pool that would grant or deny the request. Omitted if none of the pools that you may see has the product.
      client: {type: string, description: The host that the last request came from.}
      project: {type: string}
      count: {type: integer, format: uint64, minimum: 0}
      borrow_days: {type: integer, format: uint32, minimum: 0}
      granted: {type: boolean, description: True if the request would be granted.}
      code: {type: string, description: The error code of the denial., pattern: "^[a-z][a-z_]*$", x-go-type: Code}
      detail: {type: string, description: Why the request would be denied.}
      facts: {type: object, additionalProperties: {oneOf: [{type: integer, format: int64}, {type: string}]}, x-go-type: "map[string]Fact"}
      other_pool: {type: string,
        description: "Another pool that has a seat for the person, if the pool that they requested has none."}
