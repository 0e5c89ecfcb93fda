routes:
  - route: GET /v1/audit
    operationId: listAudit
    kinds: [read, MayRead]
    summary: Lists rows of the audit trail, one for each decided write.
    description: >-
      Without `after`, you get the newest rows that match, or the newest ones before `before`. With `after`, you get the rows that follow it. Rows
      are always in the order of their decision. Those that the replicated state no longer has come from the answering node's files, if they are
      there; `source` tells them apart. One request searches at most 20,000 rows, so a short page is not always the last one. With `pool`, `user`,
      `lease` or `renewals=false`, rows have `event` and `result`, as in the event stream.
    parameters:
      - AfterRow
      - BeforeRow
      - Limit
      - ActorFilter
      - KindFilter
      - OutcomeFilter
      - RequestFilter
      - RowPool
      - RowUser
      - RowLease
      - Renewals
      - WholeRow
      - {name: from, in: query, description: "Begin with the first row from this time on, as with `after`.", schema: Time}
      - {name: without, in: query, description: "Leaves out these kinds, with commas between them.", schema: {type: string, pattern: "^[a-z][a-z_]{0,63}(,[a-z][a-z_]{0,63})*$", maxLength: 1000}}
      - {name: results, in: query, description: Gives every row its `event` and `result`., schema: {type: boolean, default: false}}
    responses:
      200: {description: A page of rows., schema: AuditList}

  - route: GET /v1/audit/{seq}
    operationId: getAuditRow
    kinds: [read, MayRead]
    summary: Returns a row of the audit trail, with the reason if the write was refused.
    parameters: [Row]
    responses:
      200: {description: The row., schema: AuditRow}
    problems: [audit_row_not_found]
    client: AuditRow(seq uint64)

  - route: GET /v1/events
    operationId: followEvents
    kinds: [cluster, MayRead, streams]
    summary: Sends each write as a server-sent event as soon as it is decided.
    description: >-
      Each event is a row of the audit trail. Every node sends the same events with the same ids, in the same order. The stream goes on until the
      client hangs up, for an hour at most. To continue it, send the last id to any node. Without an id, the stream begins now. Ids also come
      without an event, at the beginning and about every 15 s. `data` is one line of JSON, an AuditRow with `event` and `result`.


      A stream ends if you don't take an event within 10 s, when the node stops or has lost the cluster, and when the token ends. Streams count as
      waiting requests (`limits.waits`, `limits.waits_each`). The node never skips rows that it lacks, but answers 404 `audit_row_not_found`.
    parameters: [LastEventID, AfterEvent, EventPool, EventUser, EventTicket, ActorFilter, KindFilter, OutcomeFilter]
    responses:
      200: {description: The events., mediaType: text/event-stream, schema: {type: string}, headers: [Licet-Index, Licet-Term]}
    problems: [audit_row_not_found, not_initialised]

  - route: POST /v1/people/search
    operationId: showPerson
    kinds: [read, MayReadPeople, streams]
    summary: Returns all that is stored about a person (rule R4).
    parameters: [OfCustomer]
    description: >-
      The node searches its whole audit trail, and sends the answer as it goes. Other people's names are left out. The name is in the body, so that proxies don't log it.
    body: {schema: PersonName}
    responses:
      200: {description: What is stored., schema: PersonFile}

  - route: POST /v1/people/forget
    operationId: forgetPerson
    kinds: [write, MayForget, waits]
    summary: Erases a person's name everywhere, or from what belongs to one customer (rule R4).
    parameters: [OfCustomer]
    description: The node first searches its history for former names and machines, for up to a minute. The state then forgets at once. A node has cleared its disk when `erased` in its status is at least this answer's Licet-Index.
    body: {schema: PersonName}
    responses:
      200: {description: What was erased., schema: PersonForgotten}
    problems: [person_has_seats, customer_limit_reached]

  - route: GET /v1/reports/{report}
    operationId: getReport
    kinds: [read, MayReport, streams]
    summary: Makes a report from this node's audit trail.
    description: >-
      The answer is lines of JSON, each with `percent`. Some have parts of `points`, `holders`, `verdicts` or `charges`. The last one has `answer`, or `fault` with `code` and `detail`. docs/reports.md explains the figures.
    parameters:
      - {name: report, in: path, required: true, description: "The report.", schema: {type: string, enum: [usage, denials, holders, forecast, what-if, verdict, week, seat-hours]}}
      - {name: pool, in: query, description: "Only this pool; required for what-if, and not allowed for verdict.", schema: Name}
      - {name: product, in: query, description: "Only this product.", schema: Name}
      - {name: vendor, in: query, description: "Only this vendor's pools.", schema: Name}
      - {name: from, in: query, description: "The first moment.", schema: Time}
      - {name: to, in: query, description: "The first moment that is too late.", schema: Time}
      - {name: by, in: query, description: "For usage: day, hour or all. For denials: reason, user, pool, product, site, hour or day. For seat-hours: site, group, user or cost-centre.", schema: {type: string, enum: [day, hour, all, reason, user, pool, product, site, group, cost-centre]}}
      - {name: per, in: query, description: "For usage; forecast takes pool or product. total adds up all pools.", schema: {type: string, enum: [pool, product, site, total]}}
      - {name: within, in: query, description: "Seconds within which asking again is the same need; default 600.", schema: {type: integer, minimum: 1, maximum: 31622400}}
      - {name: idle, in: query, description: "Seconds after which a seat seems idle; default 43200.", schema: {type: integer, minimum: 1, maximum: 31622400}}
      - {name: seats, in: query, description: "For what-if: up to nine numbers of further seats, with commas.", schema: {type: string, minLength: 1, maxLength: 120, pattern: "^[0-9,-]+$"}}
      - {name: zone, in: query, description: "For week: a time zone such as Europe/Paris; default UTC.", schema: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9/_+-]+$"}}
      - {name: names, in: query, description: "Show names in place of pseudonyms (rule R5).", schema: {type: boolean, default: false}}
    responses:
      200: {description: The report., mediaType: application/x-ndjson, schema: {type: string, format: binary}, example: "{\"percent\":40}"}

parameters:
  AfterRow:
    name: after
    in: query
    description: Lists the rows after this one; use `next` of the previous page. Not together with `before`.
    schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991}
  LastEventID:
    name: Last-Event-ID
    in: header
    description: The id of the last event that you got; the stream continues after it. It overrides `after`, so that a browser can repeat the URL.
    schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991}
  AfterEvent:
    name: after
    in: query
    description: The same as `Last-Event-ID`, for clients that can't set headers. 0 begins with the first event ever.
    schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991}
  EventPool:
    name: pool
    in: query
    description: >-
      Sends only events of this pool, its leases and its tickets. Rows of earlier versions name a lease that ends by its number alone, so after a break you may
      also get ends of other pools' leases.
    schema: Name
  EventUser:
    name: user
    in: query
    description: Sends only events about this user's seats, with the same exception.
    schema: Line
  EventTicket:
    name: ticket
    in: query
    description: Sends only events about this ticket.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
  BeforeRow:
    name: before
    in: query
    description: Lists the rows before this one; use `previous` of the page that you have. Not together with `after`.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
  ActorFilter:
    name: actor
    in: query
    description: Lists the writes of this actor only.
    schema: Line
  KindFilter:
    name: kind
    in: query
    description: Lists the writes of this kind only.
    schema: {type: string, pattern: "^[a-z][a-z_]*$", maxLength: 64}
    example: create_instance
  OutcomeFilter:
    name: outcome
    in: query
    description: Lists the writes with this outcome only, `ok`, `refused` for any refusal, or the code of one.
    schema: {type: string, pattern: "^[a-z][a-z_]*$", maxLength: 64}
    example: contract_exhausted
  WholeRow:
    name: row
    in: query
    description: Also returns `row`. A page then ends after 4 MiB of rows.
    schema: {type: string, enum: ["false", "true"], default: "false"}
  RequestFilter:
    name: request_id
    in: query
    description: Lists the write with this request id only.
    schema: RequestID
  Row:
    name: seq
    in: path
    required: true
    description: The row's number.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    example: 42
  RowPool:
    name: pool
    in: query
    description: Lists only rows about this pool and its seats. In rows of earlier versions, a lease's end has only its number.
    schema: Name
  RowUser:
    name: user
    in: query
    description: Lists only rows about this user or account, and those that they sent after signing in.
    schema: Line
  RowLease:
    name: lease
    in: query
    description: Lists only rows that name this lease.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
  Renewals:
    name: renewals
    in: query
    description: With false, leaves out the rows that only keep a lease or a ticket alive.
    schema: {type: boolean, default: true}

schemas:
  PersonName:
    required: [name]
    properties:
      name: {type: string, minLength: 1, maxLength: 254, description: A login or an e-mail address.}
    example: {name: ann@acme.example}

  PersonRecord:
    required: [kind]
    properties:
      kind: {type: string}
      row: {type: integer, format: uint64, minimum: 0}
      time: {type: string, format: date-time}
      outcome: {type: string}
      data: {description: What is stored or was asked., x-go-type: json.RawMessage}
      result: {description: What came of it., x-go-type: json.RawMessage}
    example: {kind: account, data: {name: ann@acme.example}}

  PersonFile:
    required: [name, node, made, stored, history, missing]
    properties:
      name: {type: string}
      node: {type: string}
      made: {type: string, format: date-time}
      stored: {type: array, items: PersonRecord}
      history: {type: array, items: PersonRecord}
      missing: {type: array, items: AuditRange, description: Rows that this node does not have.}
    example: {name: ann@acme.example, node: lyon, made: "2026-09-01T08:00:00Z", stored: [], history: [], missing: []}

  TakenBackup:
    required: [time, actor, node]
    properties:
      time: {type: string, format: date-time}
      actor: {type: string}
      node: {type: string}
    example: {time: "2026-09-01T08:00:00Z", actor: token-3, node: lyon}

  KeptMachine:
    required: [machine, kind, name]
    properties:
      machine: {type: string, description: As the list spells it.}
      kind: {type: string, description: "What lists it: `group`, or `pool` for a restriction, limit or reservation."}
      name: {type: string, description: The name of the group or pool.}
    example: {machine: ws-5, kind: group, name: lab}

  PersonForgotten:
    required: [records, backups]
    properties:
      records: {type: integer, format: uint64, minimum: 0, description: How many records of the state named the person.}
      backups: {type: array, items: TakenBackup, description: "Those that somebody took before, and may hold the name. So may the nodes' scheduled backups and their copies, which are not listed."}
      backups_withheld: {type: boolean, description: "The caller is a customer's administrator, so `backups` is empty whether or not there are any."}
      customer: {type: string, description: "Set if only this customer's person was meant."}
      customers: {type: array, items: {type: string}, description: "The hosted customers that lose somebody of this name, if there are several."}
      other_names: {type: array, items: {type: string}, description: "Further logins and addresses in the person's accounts, and former names that an account has today. They are not forgotten."}
      also_erased: {type: array, items: {type: string}, description: "The person's former names, machines and tokens, which are erased too."}
      kept_machines: {type: array, items: KeptMachine, description: "The person's machines that stay in groups and pools, because they may decide who gets a seat."}
      not_erased: {type: array, items: {type: string}, description: "Machines and tokens that stay in free text, because the cluster has not adopted this version's rules."}
      unsearched_from: {type: integer, format: uint64, minimum: 1, description: "If the time ran out, the first row that was not searched for former names and machines. The name itself goes from all rows."}
    example: {records: 2, backups: []}

  AuditSeat:
    description: One thing that happened to a lease, a ticket or a request for seats.
    required: [event, pool, product, user, client]
    properties:
      event:
        type: string
        description: >-
          lease_began, lease_seen, lease_lingers, lease_withdrawn, lease_ended, ticket_began, offer_made, offer_withdrawn, ticket_ended, cost_changed,
          project_converted or refused. Later
          versions may add others.
      cause: {type: string, description: "Why it ended: returned, revoked, idle, ran_out, lingered, replaced, pool_ended, impossible or claimed. For a refusal, its code."}
      seats: {type: integer, format: int64, description: "The change in the product's seats in use, which include offers."}
      lease: {type: integer, format: uint64, minimum: 1}
      ticket: {type: integer, format: uint64, minimum: 1}
      pool: {type: string}
      product: {type: string}
      user: {type: string}
      client: {type: string}
      project: {type: string}
      cost_centre: {type: string}
      since: {type: string, format: date-time, description: When the lease or ticket began.}
      last_heard: {type: string, format: date-time, description: When the holder of a lease that ends was last heard.}
    example: {event: lease_ended, cause: ran_out, seats: -1, lease: 7, pool: design, product: cad, user: ann@acme.example, client: ws-17, last_heard: "2026-06-01T12:00:00Z"}

  AuditChange:
    description: A field with its old and new value. For a list, they are the entries that went and those that came.
    required: [field]
    properties:
      field: {type: string}
      before: {type: string, description: Absent if there was no value.}
      after: {type: string, description: Absent if there is no value.}
    example: {field: size, before: "5", after: "8"}

  AuditRow:
    description: A decided write. Each row has the hash of all rows up to it, so nobody can change or leave out a row unnoticed.
    required: [seq, index, time, kind, outcome, chain, source]
    properties:
      seq: {type: integer, format: uint64, minimum: 1, description: Counts the writes from 1 without a gap.}
      index: {type: integer, format: uint64, minimum: 0, description: The Raft index of the entry that decided.}
      time: {type: string, format: date-time}
      actor: {type: string, description: Who asked; absent if the leader did so itself.}
      request_id: {type: string, description: The Idempotency-Key.}
      kind: {type: string, description: "The kind of write, such as create_instance; `kind N` if a newer version added it."}
      subject:
        description: The fields of the request, without secrets. Absent if they were long or had a document.
        type: object
        additionalProperties: true
        x-go-type: json.RawMessage
      outcome: {type: string, pattern: "^[a-z][a-z_]*$", description: "`ok`, or the code of the refusal."}
      detail: {type: string, description: "Why it was refused, with the numbers behind it."}
      next: {type: string, description: What to do about the refusal.}
      facts:
        description: The numbers and names behind the detail.
        type: object
        additionalProperties:
          oneOf:
            - {type: integer, format: int64}
            - {type: string}
        x-go-type: map[string]Fact
      chain: {type: string, pattern: "^[0-9a-f]{64}$", description: The SHA-256 over all rows up to this one.}
      event: {type: string, description: The event's name; only in events.}
      result:
        description: The result, such as the lease, without secrets; only in events.
        type: object
        additionalProperties: true
        x-go-type: json.RawMessage
      row: {type: string, format: byte, description: "The whole row as nodes store it in files, to compute the chain from; only if you ask for it."}
      source: AuditSource
      actor_name: {type: string, description: "The name of the API token that the actor stands for, or of the person who signed in with a company account."}
      seats:
        type: array
        items: AuditSeat
        description: What happened to seats, in order. A search by pool, user or lease shows only its own. Rows of earlier versions have only refusals.
      seats_omitted: {type: integer, format: uint64, minimum: 0, description: How many further seats did not fit into the row.}
      changes: {type: array, items: AuditChange, description: The fields that the write changed.}
      erased: {type: boolean, description: Names were taken out of the row.}
      folded: {type: integer, format: uint64, minimum: 0, description: "How many rows right before this one the node has folded: renewals, kept tickets and repeated refusals. They are not missing."}
      chain_before: {type: string, pattern: "^[0-9a-f]{64}$", description: The chain after the last of the folded rows.}
      repeats: {type: integer, format: uint64, minimum: 0, description: How many repeats of this refusal were folded since the last one that is listed.}
    example:
      seq: 42
      index: 1742
      time: "2026-06-01T12:00:00Z"
      actor: operator
      request_id: 01J9ZQ4T3M8Y6V0R5W2K7C1XBN
      kind: create_instance
      subject: {contract: acme-2026, name: lyon, allocation: [{name: primary, n: "5"}]}
      outcome: contract_exhausted
      detail: "Contract acme-2026, area primary: 5 asked, 0 free (30 of 30 allocated)."
      next: Ask for no more than is free, reduce what has been given out, or ask the vendor for more.
      facts: {contract: acme-2026, area: primary, asked: 5, free: 0, allocated: 30, max: 30}
      chain: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
      source: state

  AuditSource:
    description: "Where a row is: in the replicated state, or only in the files of the node that answered."
    type: string
    enum: [state, file]

  AuditRange:
    required: [from, to]
    properties:
      from: {type: integer, format: uint64, minimum: 1}
      to: {type: integer, format: uint64, minimum: 1}

  AuditList:
    required: [rows, last, chain, oldest]
    properties:
      rows: {type: array, items: AuditRow}
      last: {type: integer, format: uint64, minimum: 0, description: The number of the newest row of all.}
      chain: {type: string, pattern: "^[0-9a-f]{64}$", description: The SHA-256 over all rows up to the newest one.}
      oldest: {type: integer, format: uint64, minimum: 1, description: The oldest row that the replicated state still has.}
      missing: {type: array, items: AuditRange, description: Rows that are neither in the state nor in this node's files; other nodes may have them.}
      next: {type: integer, format: uint64, minimum: 1, description: The `after` of the next page; absent if there is none.}
      previous: {type: integer, format: uint64, minimum: 1, description: The `before` of the previous page; absent if there is none.}
      clock_setbacks: {type: array, items: ClockSetback, description: "The last 100. In a search by time, no earlier row counts as later than `to`."}
      searched: {type: integer, format: uint64, minimum: 0, description: "How many rows the node read for this page."}
    example:
      rows: []
      last: 42
      chain: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
      oldest: 1
