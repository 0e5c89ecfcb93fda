routes:
  - route: GET /v1/audit
    operationId: listAudit
    kinds: [read, MayRead]
    summary: Lists entries of the audit trail, which records every write and its outcome.
    description: >-
      By default, you get the newest matching entries. Use `before` to page backwards, or `after` to page forwards.
      Within a page, entries are always in chronological order. Entries that are no longer in the replicated state come
      from the responding node's files, if it has them, and `source` says where each entry came from. One request
      searches at most 20,000 entries, so a short page isn't necessarily the last one. If you set `pool`, `user`,
      `lease` or `renewals=false`, entries include `event` and `result`, as in the event stream.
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
      - name: from
        in: query
        description: Starts with the first entry at or after this time, and pages forwards like `after`.
        schema: Time
      - name: without
        in: query
        description: A comma-separated list of the kinds of write to omit.
        schema: {type: string, pattern: "^[a-z][a-z_]{0,63}(,[a-z][a-z_]{0,63})*$", maxLength: 1000}
      - name: results
        in: query
        description: Includes `event` and `result` in every entry.
        schema: {type: boolean, default: false}
    responses:
      200: {description: A page of audit entries., schema: AuditList}

  - route: GET /v1/audit/{seq}
    operationId: getAuditRow
    kinds: [read, MayRead]
    summary: Returns one audit entry, including the reason if the write was rejected.
    parameters: [Row]
    responses:
      200: {description: The audit entry., schema: AuditRow}
    problems: [audit_row_not_found]
    client: AuditRow(seq uint64)

  - route: GET /v1/events
    operationId: followEvents
    kinds: [cluster, MayRead, streams]
    summary: Streams each write as a server-sent event as soon as it is committed.
    description: >-
      Each event is an entry of the audit trail, and its `data` is an `AuditRow` with `event` and `result`, on one line
      of JSON. Every node sends the same events with the same ids, in the same order. A stream lasts until you
      disconnect, or for at most an hour. To resume it, send the last id to any node. Without an id, the stream starts
      with the next write. The node also sends the current id without an event, at the start and about every 15 seconds.


      A stream also ends if you don't read an event within 10 seconds, if the node stops or loses contact with the
      cluster, or if your token expires or is revoked. Streams count towards the limits on waiting requests
      (`limits.waits` and `limits.waits_each`). The node never skips entries: if it doesn't have the next one, it
      returns 404 `audit_row_not_found`.
    parameters: [LastEventID, AfterEvent, EventPool, EventUser, EventTicket, ActorFilter, KindFilter, OutcomeFilter]
    responses:
      200:
        description: The event stream.
        mediaType: text/event-stream
        schema: {type: string}
        headers: [Licet-Index, Licet-Term]
    problems: [audit_row_not_found, not_initialised]

  - route: POST /v1/people/search
    operationId: showPerson
    kinds: [read, MayReadPeople, streams]
    summary: Exports all data that is stored about a person (rule R4).
    parameters: [OfCustomer]
    description: >-
      The node searches its whole audit trail and streams the response as it goes. Other people's names are omitted. You
      send the name in the body so that proxies don't log it.
    body: {schema: PersonName}
    responses:
      200: {description: "The person's data.", schema: PersonFile}

  - route: POST /v1/people/forget
    operationId: forgetPerson
    kinds: [write, MayForget, waits]
    summary: Erases a person's data from the whole cluster, or from the data of one customer (rule R4).
    parameters: [OfCustomer, Everywhere]
    description: >-
      The node first searches its history for the person's former names and machines, which takes up to a minute. The
      data is then erased from the replicated state at once, and each node erases it from its disk afterwards. A node
      has finished when `erased` in its status is at least the `Licet-Index` of this response.
    body: {schema: PersonName}
    responses:
      200: {description: A summary of what was erased., schema: PersonForgotten}
    problems: [person_has_seats, person_ambiguous, erasure_readmits, last_operator_token, customer_limit_reached, unsupported]

  - route: GET /v1/reports/{report}
    operationId: getReport
    kinds: [read, MayReport, streams]
    summary: Generates a report from this node's audit trail.
    description: >-
      The response is newline-delimited JSON, and each line has the progress in `percent`. Some lines carry a part of
      `points`, `holders`, `verdicts`, `charges` or `sessions`. The last line has either `answer`, or a `fault` with
      `code` and `detail`. `sessions` has the monthly peaks in `points`, and the answer of `named-users` has
      `named_users`. For `seat-hours`, each priced charge has its `rate` per hour, and the answer has each product's `costs`
      and, by department, each department's `totals`. `resource` has a shared resource's jobs in `sessions`, and its
      `busy` share and `outages` in the answer's `resource`. docs/reports.md explains the statistics.
    parameters:
      - name: report
        in: path
        required: true
        description: The report to generate. `verdict` is the recommendation of how many seats you need.
        schema:
          type: string
          enum: [usage, denials, holders, forecast, what-if, verdict, week, seat-hours, sessions, named-users, resource]
      - name: pool
        in: query
        description: Limits the report to this pool. Required for `what-if` and `resource`, and not allowed for `verdict`.
        schema: Name
      - {name: product, in: query, description: Limits the report to this product., schema: Name}
      - {name: user, in: query, description: "Limits `denials` to this person. It requires `names`.", schema: Line}
      - {name: vendor, in: query, description: "Limits the report to this vendor's pools.", schema: Name}
      - {name: contract, in: query, description: "Limits `named-users` to this contract.", schema: ContractName}
      - name: resource
        in: query
        description: For `resource`, the `id` of the shared resource.
        schema: {type: integer, format: uint64, minimum: 1, maximum: 281474976710656}
      - {name: server, in: query, description: Limits the report to the pools of this monitored server., schema: Name}
      - name: own
        in: query
        description: Leaves out the pools and contracts of hosted customers, as `verdict` and `named-users` always do.
        schema: {type: boolean, default: false}
      - {name: from, in: query, description: "The start of the period, inclusive.", schema: Time}
      - {name: to, in: query, description: "The end of the period, exclusive.", schema: Time}
      - name: by
        in: query
        description: >-
          How to group the results. For `usage`: day, hour, month or all. For `denials`: reason, user, pool, product,
          site, hour, day or selection. For `seat-hours`: site, group, department, user, cost-centre or reservation.
        schema:
          type: string
          enum: [day, hour, month, all, reason, user, pool, product, site, group, department, cost-centre, reservation,
            selection]
      - name: per
        in: query
        description: >-
          What `usage` reports separately. `product` covers all of a product's pools, and `pool-product` each of them.
          `forecast` accepts only `pool` or `product`, and always reports on single pools.
        schema: {type: string, enum: [pool, product, pool-product, site, total]}
      - name: within
        in: query
        description: The time in seconds within which a request must get a seat to count as served. Defaults to 600.
        schema: {type: integer, minimum: 1, maximum: 31622400}
      - name: idle
        in: query
        description: The time in seconds after which a seat is reported as possibly idle. Defaults to 43200 (12 hours).
        schema: {type: integer, minimum: 1, maximum: 31622400}
      - name: seats
        in: query
        description: For `what-if`, up to nine changes in the number of seats to simulate, separated by commas.
        schema: {type: string, minLength: 1, maxLength: 120, pattern: "^[0-9,-]+$"}
      - name: zone
        in: query
        description: For `usage`, `denials` and `week`, the time zone of days, months and weekdays, such as Europe/Paris. Defaults to UTC. For a zone without a name, give the seconds by which it is ahead of UTC, and the Unix time and new offset of up to 99 changes, as in `3600,1774746000:7200`.
        schema: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9/_+-]+$"}
      - name: names
        in: query
        description: Shows real names instead of pseudonyms (rule R5).
        schema: {type: boolean, default: false}
    responses:
      200: {description: The report., mediaType: application/x-ndjson, schema: {type: string, format: binary}, example: "{\"percent\":40}"}

parameters:
  AfterRow:
    name: after
    in: query
    description: >-
      Lists the entries after the one with this number. Use `next` from the previous page. You can't combine this with
      `before`.
    schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991}
  LastEventID:
    name: Last-Event-ID
    in: header
    description: >-
      The id of the last event that you received. The stream resumes after it. This header overrides `after`, so that a
      browser can reconnect with the same URL.
    schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991}
  AfterEvent:
    name: after
    in: query
    description: >-
      The same as `Last-Event-ID`, for clients that can't set headers. Use 0 to start with the very first event.
    schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991}
  EventPool:
    name: pool
    in: query
    description: >-
      Sends only events about this pool and its leases and tickets. Entries written by earlier versions identify an
      ended lease only by its id, so after reconnecting you may also receive such events for other pools.
    schema: Name
  EventUser:
    name: user
    in: query
    description: >-
      Sends only events about this user's seats. As with `pool`, after reconnecting you may also receive events about
      other users' ended leases.
    schema: Line
  EventTicket:
    name: ticket
    in: query
    description: Sends only events about this ticket.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
  BeforeRow:
    name: before
    in: query
    description: >-
      Lists the entries before the one with this number. Use `previous` from the current page. You can't combine this
      with `after`.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
  ActorFilter:
    name: actor
    in: query
    description: Includes only the writes by this actor.
    schema: Line
  KindFilter:
    name: kind
    in: query
    description: Includes only the writes of this kind.
    schema: {type: string, pattern: "^[a-z][a-z_]*$", maxLength: 64}
    example: create_instance
  OutcomeFilter:
    name: outcome
    in: query
    description: "Includes only the writes with this outcome: `ok`, a specific error code, or `refused` for any error."
    schema: {type: string, pattern: "^[a-z][a-z_]*$", maxLength: 64}
    example: contract_exhausted
  WholeRow:
    name: row
    in: query
    description: Includes the raw entry in the `row` field. A page then ends after 4 MiB of entries.
    schema: {type: string, enum: ["false", "true"], default: "false"}
  RequestFilter:
    name: request_id
    in: query
    description: Includes only the write with this request id.
    schema: RequestID
  Row:
    name: seq
    in: path
    required: true
    description: The number of the audit entry.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    example: 42
  RowPool:
    name: pool
    in: query
    description: >-
      Lists only entries about this pool and its seats. Entries written by earlier versions identify an ended lease only
      by its id, without its pool.
    schema: Name
  RowUser:
    name: user
    in: query
    description: Lists only entries about this user, and the writes that they made while signed in.
    schema: Line
  RowLease:
    name: lease
    in: query
    description: Lists only entries about this lease.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
  Renewals:
    name: renewals
    in: query
    description: Set to false to omit the entries that only renew a lease or keep a ticket alive.
    schema: {type: boolean, default: true}

schemas:
  PersonName:
    required: [name]
    properties:
      name: {type: string, minLength: 1, maxLength: 254, description: A login name or an e-mail address.}
    example: {name: ann@acme.example}

  PersonRecord:
    description: One stored record or audit entry about a person.
    required: [kind]
    properties:
      kind: {type: string}
      row: {type: integer, format: uint64, minimum: 0, description: The number of the audit entry.}
      time: {type: string, format: date-time}
      outcome: {type: string}
      data: {description: "The stored record, or the request.", x-go-type: json.RawMessage}
      result: {description: The result of the request., x-go-type: json.RawMessage}
    example: {kind: account, data: {name: ann@acme.example}}

  PersonFile:
    description: All data that is stored about a person.
    required: [name, node, made, stored, history, missing]
    properties:
      name: {type: string}
      node: {type: string, description: The node that created the export.}
      made: {type: string, format: date-time, description: When the export was created.}
      stored: {type: array, items: PersonRecord, description: "The records in the cluster's current state."}
      history: {type: array, items: PersonRecord, description: The entries in the audit trail.}
      missing: {type: array, items: AuditRange, description: "The ranges of audit entries that this node doesn't have."}
    example: {name: ann@acme.example, node: lyon, made: "2026-09-01T08:00:00Z", stored: [], history: [], missing: []}

  TakenBackup:
    description: A backup that somebody downloaded.
    required: [time, actor, node]
    properties:
      time: {type: string, format: date-time}
      actor: {type: string}
      node: {type: string}
    example: {time: "2026-09-01T08:00:00Z", actor: token-3, node: lyon}

  KeptMachine:
    description: One of a person's machines that stays listed in a group or pool.
    required: [machine, kind, name]
    properties:
      machine: {type: string, description: "The machine's name, as it is spelled in the list."}
      kind: {type: string,
        description: "Where the machine is listed: `group`, or `pool` for a restriction, limit or reservation."}
      name: {type: string, description: The name of the group or pool.}
    example: {machine: ws-5, kind: group, name: lab}

  PersonForgotten:
    description: The result of erasing a person's data.
    required: [records, backups]
    properties:
      records: {type: integer, format: uint64, minimum: 0,
        description: "The number of records in the cluster's state that contained the person's name."}
      backups:
        type: array
        items: TakenBackup
        description: >-
          The backups that were downloaded earlier and may contain the name. The nodes' scheduled backups and their
          copies may contain it too, but are not listed.
      backups_withheld: {type: boolean,
        description: "True if the caller is a customer's administrator. `backups` is then always empty."}
      customer: {type: string, description: "The customer, if the erasure was limited to one customer's data."}
      erased_customer: {type: string,
        description: "Set if the person was a removed customer, whose contracts were erased too: the id that replaces theirs
          in the audit trail (rule M17)."}
      customers: {type: array, items: {type: string},
        description: "The hosted customers that had a person with this name, if there are several."}
      other_names:
        type: array
        items: {type: string}
        description: >-
          Names that were not erased: other logins and e-mail addresses in the person's named-user records, and former
          names that another named user may have today.
      tokens: {type: array, items: {type: string}, description: The names of the person's tokens that were revoked.}
      also_erased: {type: array, items: {type: string},
        description: "The person's former names, machines and tokens, which were erased too."}
      kept_machines:
        type: array
        items: KeptMachine
        description: >-
          The person's machines that stay listed in groups and pools, because removing them could change who gets a
          seat.
      warnings: {type: array, items: {type: string},
        description: Sentences about how the erasure changes who gets a seat or a named-user license.}
      not_erased: {type: array, items: {type: string},
        description: "Always omitted, because an erasure also covers the names of machines and tokens."}
      unsearched_from:
        type: integer
        format: uint64
        minimum: 1
        description: >-
          If the search timed out, the first audit entry that wasn't searched for former names and machines. The name
          itself is still erased from all entries.
    example: {records: 2, backups: []}

  AuditSeat:
    description: An event that affected a lease, a ticket or a request for seats.
    required: [event, pool, product, user, client]
    properties:
      event:
        type: string
        description: >-
          What happened: `lease_began`, `lease_seen`, `lease_lingers`, `lease_withdrawn`, `lease_ended`, `ticket_began`,
          `offer_made`, `offer_withdrawn`, `ticket_ended`, `cost_changed`, `project_converted` or `refused` (a denial).
          `borrow_shared` and `borrow_unshared` say that running programs have begun or ceased to share a borrowed seat.
          A monitored server's log adds `denial_seen`, `queueing_seen` and `dequeueing_seen`.
          A node that was isolated adds `standby_granted` and `outage_denial`. Later versions may add other values.
      cause:
        type: string
        description: >-
          Why the lease or ticket ended: `returned`, `revoked`, `idle`, `ran_out`, `lingered`, `replaced`, `pool_ended`,
          `impossible` or `claimed`. For a denial, the error code. Every event of a restore has `restored`.
      seats: {type: integer, format: int64,
        description: "The change in the number of the product's seats in use, including offered seats."}
      lease: {type: integer, format: uint64, minimum: 1}
      ticket: {type: integer, format: uint64, minimum: 1}
      pool: {type: string}
      product: {type: string}
      user: {type: string}
      client: {type: string}
      project: {type: string}
      cost_centre: {type: string}
      since: {type: string, format: date-time, description: When the lease or ticket began.}
      last_heard: {type: string, format: date-time,
        description: "For a lease that ended, when its holder last contacted the cluster."}
    example: {event: lease_ended, cause: ran_out, seats: -1, lease: 7, pool: design, product: cad, user: ann@acme.example, client: ws-17, last_heard: "2026-06-01T12:00:00Z"}

  AuditChange:
    description: >-
      A changed field, with its old and new value. For a list, `before` has the removed entries and `after` has the
      added ones.
    required: [field]
    properties:
      field: {type: string}
      before: {type: string, description: The old value. Omitted if there was none.}
      after: {type: string, description: The new value. Omitted if there is none.}
      list: {type: boolean, description: True if the field is a list.}
    example: {field: size, before: "5", after: "8"}

  AuditRow:
    description: >-
      An audit entry, which records one write and its outcome. Each entry contains a hash of all entries up to and
      including itself, so any change or omission can be detected.
    required: [seq, index, time, kind, outcome, chain, source]
    properties:
      seq: {type: integer, format: uint64, minimum: 1,
        description: "The entry's number. Entries are numbered from 1, without gaps."}
      index: {type: integer, format: uint64, minimum: 0,
        description: The Raft index of the log entry that recorded the write.}
      time: {type: string, format: date-time}
      actor: {type: string, description: Who sent the request. Omitted if the leader made the write itself.}
      request_id: {type: string, description: "The request id, from `Idempotency-Key`."}
      kind:
        type: string
        description: >-
          The kind of write, such as `create_instance`. A kind that only a newer version knows appears as `kind N`.
      subject:
        description: >-
          The fields of the request, without secrets. Omitted if they were too long or contained a signed document.
        type: object
        additionalProperties: true
        x-go-type: json.RawMessage
      outcome: {type: string, pattern: "^[a-z][a-z_]*$",
        description: "`ok`, or the error code if the write was rejected."}
      detail: {type: string, description: "Why the write was rejected, with the relevant numbers."}
      next: {type: string, description: What you can do about the error.}
      facts:
        description: The numbers and names from `detail`, in machine-readable form.
        type: object
        additionalProperties:
          oneOf:
            - {type: integer, format: int64}
            - {type: string}
        x-go-type: map[string]Fact
      chain: {type: string, pattern: "^[0-9a-f]{64}$",
        description: The SHA-256 hash chain over all entries up to and including this one.}
      event: {type: string,
        description: "The name of the event. Only set in the event stream, and in lists that include results."}
      result:
        description: The result of the write, such as the lease, without secrets. Only set together with `event`.
        type: object
        additionalProperties: true
        x-go-type: json.RawMessage
      row:
        type: string
        format: byte
        description: >-
          The raw entry as nodes store it on disk, from which you can recompute the hash chain. Only set if you request
          it.
      source: AuditSource
      actor_name: {type: string,
        description: "The name of the actor's API token, or of the person who signed in with a company account."}
      seats:
        type: array
        items: AuditSeat
        description: >-
          The seat events that the write caused, in order. A search by pool, user or lease includes only the matching
          events. Entries written by earlier versions have only denials.
      seats_omitted: {type: integer, format: uint64, minimum: 0,
        description: "The number of additional seat events that didn't fit into the entry."}
      changes: {type: array, items: AuditChange, description: The fields that the write changed.}
      changes_omitted: {type: integer, format: uint64, minimum: 0,
        description: "The number of additional changes, such as members of a group, that didn't fit into the entry."}
      erased: {type: boolean, description: True if personal data was erased from the entry.}
      folded:
        type: integer
        format: uint64
        minimum: 0
        description: >-
          The number of entries directly before this one that the node has compacted. They were renewals, ticket
          keep-alives and repeated denials, and don't count as missing.
      chain_before: {type: string, pattern: "^[0-9a-f]{64}$",
        description: The hash chain value after the last compacted entry.}
      repeats: {type: integer, format: uint64, minimum: 0,
        description: The number of repeats of this denial that were compacted since the last one that is listed.}
    example:
      seq: 42
      index: 1742
      time: "2026-06-01T12:00:00Z"
      actor: operator
      request_id: 01J9ZQ4T3M8Y6V0R5W2K7C1XBN
      kind: create_instance
      subject: {contract: acme-2026, name: lyon, allocation: [{name: primary, n: "5"}]}
      outcome: contract_exhausted
      detail: >-
        Contract acme-2026 does not have enough left for area primary: you asked for 5, but it has 0 available (30 of 30
        allocated).
      next: Ask for no more than is available, reduce other allocations, or ask the vendor for more.
      facts: {contract: acme-2026, area: primary, asked: 5, free: 0, allocated: 30, max: 30}
      chain: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
      source: state

  AuditSource:
    description: "Where an audit entry was read from: the replicated `state`, or a `file` on the responding node."
    type: string
    enum: [state, file]

  AuditRange:
    description: A range of audit entry numbers, including both ends.
    required: [from, to]
    properties:
      from: {type: integer, format: uint64, minimum: 1}
      to: {type: integer, format: uint64, minimum: 1}

  AuditList:
    required: [rows, last, chain, oldest]
    properties:
      rows: {type: array, items: AuditRow}
      last: {type: integer, format: uint64, minimum: 0, description: The number of the newest entry in the audit trail.}
      chain: {type: string, pattern: "^[0-9a-f]{64}$",
        description: The SHA-256 hash chain over all entries up to and including the newest one.}
      oldest: {type: integer, format: uint64, minimum: 1,
        description: The number of the oldest entry that is still in the replicated state.}
      missing:
        type: array
        items: AuditRange
        description: >-
          The ranges of entries that are neither in the replicated state nor in this node's files. Other nodes may have
          them.
      next: {type: integer, format: uint64, minimum: 1,
        description: "The value of `after` for the next page. Omitted on the last page."}
      previous: {type: integer, format: uint64, minimum: 1,
        description: "The value of `before` for the previous page. Omitted on the first page."}
      clock_setbacks:
        type: array
        items: ClockSetback
        description: >-
          The last 100 times that the cluster's time was set back. In a search by time, entries from before a setback
          count as no later than that setback's `to`.
      searched: {type: integer, format: uint64, minimum: 0,
        description: The number of entries that the node examined for this page.}
    example:
      rows: []
      last: 42
      chain: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
      oldest: 1
