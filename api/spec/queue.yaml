routes:
  - route: DELETE /v1/me/tickets/{ticket}
    operationId: leaveMyTicket
    kinds: [write, personal]
    summary: Cancels one of your own queued requests without its handle.
    parameters: [TicketID]
    responses:
      200: {description: The ticket has left the queue., schema: TicketLeft}
    problems: [ticket_not_found]
    client: LeaveMine(ticket uint64)

  - route: GET /v1/pools/{pool}/tickets
    operationId: listTickets
    kinds: [read, MayReadUse, scoped]
    summary: Lists the tickets of a pool in queue order, including tickets that have an offer.
    description: >-
      Pages are split by ticket number, so that no ticket is missed while the queue moves. To get the order of the whole
      queue, sort the tickets of all pages by `position`, or use `in_order`.
    parameters:
      - PoolName
      - AfterTicket
      - Limit
      - name: front
        in: query
        description: Returns only the waiting tickets at the front of the queue, on one page, and ignores `after`.
        schema: {type: boolean, default: false}
      - name: in_order
        in: query
        description: >-
          Splits the pages by queue order, with the offers first, and also returns `waiting_users`. `after` is then the
          number of tickets to skip.
        schema: {type: boolean, default: false}
    responses:
      200: {description: A page of tickets., schema: TicketList}
    problems: [pool_not_found]
    client: |
      // Tickets lists one page of a pool's tickets, in queue order. An after of 0 selects the first page.
      // A pageSize of 0 means the node's default.
      Tickets(pool string, after uint64, pageSize int)?after=after&limit=pageSize

      // AllTickets iterates over a pool's tickets in queue order.
      AllTickets(pool string)?after=0

  - route: GET /v1/tickets
    operationId: listClusterTickets
    kinds: [read, MayReadUse]
    summary: Lists the tickets of all pools, sorted by id.
    description: A ticket that waits in several pools appears once, with its best position.
    parameters: [AfterTicket, Limit]
    responses:
      200: {description: A page of tickets., schema: TicketList}
    client: |
      // ClusterTickets lists one page of the tickets of all pools. An after of 0 selects the first page.
      // A pageSize of 0 means the node's default.
      ClusterTickets(after uint64, pageSize int)?after=after&limit=pageSize

  - route: GET /v1/tickets/{ticket}
    operationId: getTicket
    kinds: [read, MayReadSeats, scoped, held, waits]
    summary: Returns a ticket, or waits until it changes (rule Q3).
    description: >-
      With `wait`, the request is a long poll. The node responds as soon as seats are offered, when the number of
      tickets ahead has changed, or when the wait time is over. It checks that number every second at the front of the
      queue, and every ten seconds far back. By default, a node allows 1,000 waiting requests, of which 250 can come
      from one token or address. Further requests fail with `overloaded`, unless they have `Licet-May-Defer`.
      Polling doesn't keep the ticket alive, so you must also call `keepTicket`.
    parameters:
      - TicketID
      - Wait
      - name: Licet-May-Defer
        in: header
        description: >-
          Set to `true` to let the node respond at once with `poll_after_ms`, instead of keeping the request open. The
          node does so if the ticket is far from an offer, or if too many requests are waiting.
        schema: {type: boolean, default: false}
      - name: Licet-Handle
        in: header
        description: >-
          The ticket's secret handle. A client token that isn't limited to one user needs it to see who the ticket
          belongs to.
        schema: {type: string, minLength: 1, maxLength: 128, pattern: "^[A-Za-z0-9_-]+$"}
    responses:
      200: {description: "The ticket, without its handle.", schema: Ticket}
    problems: [ticket_not_found, ticket_gone]
    client: |
      // Ticket returns a ticket, without its handle.
      Ticket(id uint64)

  - route: POST /v1/tickets/{ticket}/keep
    operationId: keepTicket
    kinds: [write, MayHaveSeats, scoped, held]
    summary: Keeps a ticket alive, so that it stays in the queue (rule Q3).
    description: >-
      A ticket is dropped unless you keep it alive within the pool's `ticket_ttl`. This request doesn't extend an offer.
    parameters: [TicketID]
    body: {schema: Held}
    responses:
      200: {description: The ticket., schema: Ticket}
    problems: [not_ticket_holder, ticket_not_found, ticket_gone]
    client: KeepTicket(id uint64, handle string)

  - route: POST /v1/tickets/{ticket}/claim
    operationId: claimOffer
    kinds: [write, MayHaveSeats, scoped]
    summary: Claims the seats that are offered to a ticket, which creates a lease (rule Q2).
    parameters: [TicketID, DryRun, IdempotencyKey, Prove, ProofVersion, Seen, RideOut]
    body: {schema: Held}
    responses:
      200: {description: The lease that a dry run would create., schema: CheckoutDone}
      201:
        description: The new lease. It has the same handle as the ticket.
        schema: CheckoutDone
        headers: [Licet-Proof, Location]
    problems: [not_ticket_holder, ticket_not_found, client_limit_reached, limit_reached, not_offered, project_busy, project_open_as_mono, project_open_as_team,
      ticket_gone, customer_limit_reached]

  - route: POST /v1/tickets/{ticket}/leave
    operationId: leaveQueue
    kinds: [write, MayHaveSeats, scoped, held]
    summary: Cancels a queued request, or declines its offer (rule Q2).
    description: >-
      The request also succeeds if the ticket is already gone, and the response then has `already` set. A program that
      still waits with the ticket gets `ticket_gone` with the fact `cause` set to `cancelled`, and must not queue again
      (rule Q12).
    parameters: [TicketID]
    body: {schema: Held}
    responses:
      200: {description: The ticket has left the queue., schema: TicketLeft}
    problems: [not_ticket_holder, ticket_not_found]
    client: |
      // LeaveQueue cancels a queued request or declines its offer (rule Q2). It also succeeds if the
      // ticket is already gone.
      LeaveQueue(id uint64, handle string)

  - route: DELETE /v1/tickets/{ticket}
    operationId: revokeTicket
    kinds: [write, MayEndSeats, scoped]
    summary: Removes a request from the queue, without needing its handle (rule Q13).
    description: >-
      You must be allowed to revoke leases in every pool in which the ticket waits. Its program gets `ticket_gone` with
      the fact `cause` set to `cancelled`, and stops waiting.
    parameters:
      - TicketID
      - {name: reason, in: query, description: The reason for the audit trail., schema: Line}
    responses:
      200: {description: The ticket has left the queue., schema: TicketLeft}
    problems: [ticket_not_found, ticket_gone]
    client: |
      // RevokeTicket removes a request from the queue without its handle (rule Q13). The reason may be empty.
      RevokeTicket(id uint64, reason string)?reason=reason

  - route: POST /v1/tickets/{ticket}/front
    operationId: moveToFront
    kinds: [write, MayManagePools, scoped]
    summary: Moves a waiting ticket to the front of the queue (rule Q11).
    description: >-
      The ticket takes no seat that is in use or offered, and limits still apply to it. You must be allowed to manage
      every pool in which it waits. A ticket that already has an offer stays as it is.
    parameters: [TicketID]
    responses:
      200: {description: The ticket., schema: Ticket}
    problems: [ticket_not_found, ticket_gone]
    client: |
      // MoveToFront puts a waiting ticket ahead of all others in its queues (rule Q11).
      MoveToFront(ticket uint64)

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
    description: Starts the page after the ticket with this id. Use `next` from the previous page.
    schema: {type: integer, format: uint64, minimum: 0, maximum: 9007199254740991, default: 0}
  Wait:
    name: wait
    in: query
    description: How many seconds to wait for a change.
    schema: {type: integer, minimum: 0, maximum: 60, default: 0}

schemas:
  Ticket:
    description: >-
      A queued request for seats. When it is the request's turn, licet offers seats to the ticket. `position` and
      `ahead` are exact, while `estimated_wait` is based on the rate of recent offers.
    required: [id, pool, product, user, client, count, state, position, ahead, since, ends]
    properties:
      id: {type: integer, format: uint64, minimum: 1}
      pool: Name
      head_start: {type: integer, format: uint32, minimum: 1,
        description: "The request's priority, in seconds. It is queued as if it had arrived this much earlier (rule Q8)."}
      moved_to_front: {type: boolean,
        description: "True if the ticket is waiting, and an administrator has moved it to the front (rule Q11)."}
      any_pool:
        type: boolean
        description: >-
          True if the request named no pool. The ticket then waits in every pool that could serve it, so `pool` can
          change until seats are offered (rule Q7).
      product: Name
      user: {type: string}
      client: {type: string, description: The host on which the seats will be used.}
      count: {type: integer, format: uint64, minimum: 1, description: The number of seats requested.}
      units: {type: integer, format: uint64, minimum: 1,
        description: "The number of units that the seats cost, if the product costs units (rule U2)."}
      project: {type: string}
      seat: {type: string, description: The specific resource that the checkout asked for.}
      where: {type: string, description: "The values that the checkout asked for, such as `bus=can, os=android`."}
      job: {type: string, description: The job label from the checkout.}
      out_of_service:
        type: string
        description: >-
          If the request is waiting for a resource or a pool that is out of service, the reason (rules V7, V14).
      out_of_service_until: {type: string, format: date-time, description: "The end of that outage, if it is planned."}
      state: {type: string, enum: [waiting, offered], x-go-type: TicketState,
        description: "`waiting`: the request is in the queue. `offered`: seats are held for it until `ends`."}
      position: {type: integer, format: uint64, minimum: 0,
        description: "The position in the pool's queue, starting at 1. It is 0 once seats are offered."}
      ahead: {type: integer, format: uint64, minimum: 0, description: The number of tickets ahead of this one.}
      product_position:
        type: integer
        format: uint64
        minimum: 1
        description: >-
          The position among the pool's tickets for the same product, starting at 1. Omitted once seats are offered.
      ticket_ttl:
        type: integer
        format: uint32
        minimum: 1
        description: >-
          The pool's `ticket_ttl`, in seconds. Keep the ticket alive after each third of this time.
      ttl_default: {type: integer, format: uint32, minimum: 1,
        description: "The pool's default lease time, in seconds."}
      poll_after_ms:
        type: integer
        format: uint32
        minimum: 1
        description: >-
          Set if the node has deferred a poll with `Licet-May-Defer`. Poll again after this many milliseconds, which
          leaves enough time to claim an offer.
      estimated_wait:
        type: integer
        format: uint64
        minimum: 1
        description: >-
          The estimated wait in seconds. It is the position multiplied by the average time between the pool's recent
          offers, or by the time since the last offer if that is longer. Omitted if seats are offered, if the pool
          hasn't made an offer yet, or if `position` is more than ten times `product_position` (rule Q3).
      since: {type: string, format: date-time, description: When the request was queued.}
      ends: {type: string, format: date-time,
        description: "When the ticket is dropped unless you keep it alive, or when its offer expires."}
      handle:
        type: string
        description: >-
          The secret that you need to keep the ticket alive and to claim its offer. Only returned by the checkout.
    example: {id: 7, pool: design, product: cad, user: bob@acme.example, client: ws-18, count: 1, state: waiting, position: 2, ahead: 1, estimated_wait: 80, since: "2026-09-01T08:00:00Z", ends: "2026-09-01T08:02:00Z"}

  TicketState:
    type: string
    enum: [waiting, offered]

  TicketList:
    required: [tickets]
    properties:
      tickets: {type: array, items: Ticket}
      waiting_users: {type: object, additionalProperties: {type: array, items: {type: string}},
        description: The users who wait in the whole queue for each product. Only returned with `in_order`.}
      next: {type: integer, format: uint64, minimum: 1,
        description: "The value of `after` for the next page. Omitted on the last page."}

  TicketLeft:
    required: [ticket, already]
    properties:
      ticket: {type: integer, format: uint64, minimum: 1}
      already: {type: boolean, description: True if the ticket was already gone.}
    example: {ticket: 7, already: false}
