routes:
  - route: DELETE /v1/me/tickets/{ticket}
    operationId: leaveMyTicket
    kinds: [write, personal]
    summary: Gives up a ticket of your own without its handle.
    parameters: [TicketID]
    responses:
      200: {description: It has ended., schema: TicketLeft}
    problems: [ticket_not_found]
    client: LeaveMine(ticket uint64)

  - route: GET /v1/pools/{pool}/tickets
    operationId: listTickets
    kinds: [read, MayReadUse, scoped]
    summary: Lists the tickets of a pool in the order of the queue, including those with an offer.
    description: The pages follow the tickets' numbers, so a ticket with a head start moves forward only within its page.
    parameters: [PoolName, AfterTicket, Limit]
    responses:
      200: {description: A page of tickets., schema: TicketList}
    problems: [pool_not_found]

  - route: GET /v1/tickets/{ticket}
    operationId: getTicket
    kinds: [read, MayReadSeats, scoped, waits]
    summary: Returns a ticket, or waits until it changes (rule Q3).
    description: >-
      With `wait`, the node answers as soon as seats are offered, or when the number ahead has changed (after one second at the earliest), or when
      that many seconds are over. By default, 1,000 requests can wait on a node, 250 of them from one token or address; others get `overloaded`.
      Waiting does not keep the ticket; see keepTicket.
    parameters:
      - TicketID
      - Wait
      - {name: Licet-Handle, in: header, description: "The secret handle. A client's token without a user needs it to read a lease, and to see whose a ticket is.", schema: {type: string, minLength: 1, maxLength: 128, pattern: "^[A-Za-z0-9_-]+$"}}
    responses:
      200: {description: "The ticket, without its handle.", schema: Ticket}
    problems: [ticket_not_found, ticket_gone]
    client: |
      // Ticket returns a ticket, without its handle.
      Ticket(id uint64)

  - route: POST /v1/tickets/{ticket}/keep
    operationId: keepTicket
    kinds: [write, MayHaveSeats, scoped]
    summary: Keeps a ticket whose holder still waits (rule Q3).
    description: A ticket that nobody keeps is dropped when its time is up. This does not extend an offer.
    parameters: [TicketID]
    body: {schema: Held}
    responses:
      200: {description: The ticket., schema: Ticket}
    problems: [not_ticket_holder, ticket_not_found, ticket_gone]
    client: KeepTicket(id uint64, handle string)

  - route: POST /v1/tickets/{ticket}/claim
    operationId: claimOffer
    kinds: [write, MayHaveSeats, scoped]
    summary: Turns a ticket's offer into a lease (rule Q2).
    parameters: [TicketID, DryRun, IdempotencyKey, Prove, ProofVersion, Seen, RideOut]
    body: {schema: Held}
    responses:
      200: {description: What a dry run would grant., schema: CheckoutDone}
      201: {description: "The lease, with the ticket's handle.", schema: CheckoutDone, headers: [Licet-Proof, Location]}
    problems: [not_ticket_holder, ticket_not_found, client_limit_reached, limit_reached, not_offered, project_busy, project_open_as_mono, project_open_as_team,
      ticket_gone, customer_limit_reached]

  - route: POST /v1/tickets/{ticket}/leave
    operationId: leaveQueue
    kinds: [write, MayHaveSeats, scoped]
    summary: Gives up a ticket, or declines its offer (rule Q2).
    description: If the ticket is already gone, that is no error; the answer says so.
    parameters: [TicketID]
    body: {schema: Held}
    responses:
      200: {description: It is gone., schema: TicketLeft}
    problems: [not_ticket_holder, ticket_not_found]
    client: |
      // LeaveQueue gives up a ticket or declines its offer (rule Q2). It also succeeds if the ticket is
      // already gone.
      LeaveQueue(id uint64, handle string)

parameters:
  TicketID:
    name: ticket
    in: path
    required: true
    description: The ticket's id.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    example: 7
  AfterTicket:
    name: after
    in: query
    description: Lists the tickets after this id; use `next` of the previous page.
    schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}
  Wait:
    name: wait
    in: query
    description: How many seconds to wait for a change.
    schema: {type: integer, minimum: 0, maximum: 60, default: 0}

schemas:
  Ticket:
    description: A place in the queue of a pool, or the seats that are offered to it. Position and number ahead are exact; `estimated_wait` depends on the pace of the last offers.
    required: [id, pool, product, user, client, count, state, position, ahead, since, ends]
    properties:
      id: {type: integer, format: uint64, minimum: 1}
      pool: Name
      head_start: {type: integer, format: uint32, minimum: 1, description: "It stands as if it had come this many seconds earlier (rule Q8)."}
      any_pool: {type: boolean, description: "The request named no pool. The ticket waits in all that could serve it, so `pool` can change until seats are offered (rule Q7)."}
      product: Name
      user: {type: string}
      client: {type: string}
      count: {type: integer, format: uint64, minimum: 1}
      units: {type: integer, format: uint64, minimum: 1, description: "The units that the seats take, if they take some (rule U2)."}
      project: {type: string}
      seat: {type: string, description: As in the checkout.}
      job: {type: string, description: As in the checkout.}
      out_of_service: {type: string, description: "The operator's reason, while it waits for a seat that is out of service (rule V7)."}
      state: {type: string, enum: [waiting, offered], description: "`offered`: seats are held for it until `ends`.", x-go-type: TicketState}
      position: {type: integer, format: uint64, minimum: 0, description: "Its place in the pool's queue, from 1; 0 if seats are offered."}
      ahead: {type: integer, format: uint64, minimum: 0, description: How many wait before it.}
      estimated_wait: {type: integer, format: uint64, minimum: 1, description: "The estimated wait in seconds: its position times the mean time between the pool's last offers, or the time since the last one if longer. Absent if seats are offered, or if the pool has made no offer yet (rule Q3)."}
      since: {type: string, format: date-time}
      ends: {type: string, format: date-time, description: "When the ticket is dropped unless you keep it, or when its offer ends."}
      handle: {type: string, description: The secret to keep and claim it; only in the answer to the checkout.}
    example: {id: 7, pool: design, product: cad, user: bob@acme.example, client: ws-18, count: 1, state: waiting, position: 2, ahead: 1, estimated_wait: 80, since: "2026-09-01T08:00:00Z", ends: "2026-09-01T08:02:00Z"}

  TicketState:
    type: string
    enum: [waiting, offered]

  TicketList:
    required: [tickets]
    properties:
      tickets: {type: array, items: Ticket}
      next: {type: integer, format: uint64, minimum: 1, description: The `after` of the next page; absent on the last one.}

  TicketLeft:
    required: [ticket, already]
    properties:
      ticket: {type: integer, format: uint64, minimum: 1}
      already: {type: boolean, description: It was gone before.}
    example: {ticket: 7, already: false}
