routes:
  - route: GET /v1/contracts/{id}/responsible
    operationId: getResponsible
    kinds: [read, MayReadContracts, scoped]
    summary: Returns the address that is notified when a limit stops somebody (rule A6).
    parameters: [ContractID]
    responses:
      200: {description: The address., schema: Responsible, headers: [ETag]}
    problems: [contract_ambiguous, contract_not_found]
    client: Responsible(contract string)

  - route: PUT /v1/contracts/{id}/responsible
    operationId: setResponsible
    kinds: [replace, MayAdminister]
    summary: Changes the address that is notified (rule A6).
    parameters: [ContractID]
    body: {schema: ResponsibleChange}
    responses:
      200: {description: The address., schema: Responsible}
    problems: [contract_ambiguous, contract_not_found]
    client: |
      // SetResponsible sets the address that receives a contract's notices (rule A6).
      SetResponsible(contract, address string)

  - route: DELETE /v1/contracts/{id}/responsible
    operationId: resetResponsible
    kinds: [replace, MayAdminister]
    summary: Goes back to notifying the contract's own address (rule A6).
    parameters: [ContractID]
    responses:
      200: {description: The address., schema: Responsible}
    problems: [contract_ambiguous, contract_not_found]
    client: ResetResponsible(contract string)

  - route: GET /v1/notices
    operationId: listNotices
    kinds: [read, MayRead]
    summary: Lists notices, the oldest first (rule A6).
    description: If a limit stops people, there is one notice for each episode. The newest 10,000 notices are kept.
    parameters: [AfterNumber, Limit]
    responses:
      200: {description: A page of notices., schema: NoticeList}

  - route: POST /v1/notices/test
    operationId: testNotice
    kinds: [write, MayAdminister]
    summary: Sends a test notice to an address or a webhook.
    description: It takes the same way as all notices. listDeliveries with its number shows whether it has arrived.
    body: {schema: NoticeTest}
    responses:
      200: {description: The notice., schema: Notice}
    problems: [webhook_not_found]
    client: |
      // TestNotice sends a test notice to an address or a webhook. Use Deliveries to see whether it
      // arrived.
      TestNotice(test apiv1.NoticeTest)

  - route: GET /v1/deliveries
    operationId: listDeliveries
    kinds: [read, MayRead]
    summary: Lists the deliveries of notices to their receivers, in order.
    description: Deliveries are kept as long as their notices. Those that were given up are `dead`.
    parameters: [AfterNumber, Limit, NoticeOfDelivery, StateOfDelivery]
    responses:
      200: {description: A page of deliveries., schema: DeliveryList}

  - route: POST /v1/deliveries/{delivery}/resend
    operationId: resendDelivery
    kinds: [write, MayAdminister]
    summary: Repeats a delivery at once, even if it was given up.
    parameters: [DeliveryID]
    responses:
      200: {description: The delivery., schema: Delivery}
    problems: [delivery_not_found]
    client: ResendDelivery(id uint64)

  - route: GET /v1/webhooks
    operationId: listWebhooks
    kinds: [read, MayRead]
    summary: Lists the webhooks that get notices.
    responses:
      200: {description: All webhooks., schema: WebhookList}
    client: |
      // Webhooks lists all webhooks. A receiver checks their requests with VerifyWebhook.
      Webhooks()

  - route: PUT /v1/webhooks/{webhook}
    operationId: putWebhook
    kinds: [replace, MayAdminister]
    summary: Makes or replaces a webhook.
    description: It gets notices in the format of Standard Webhooks, signed with the cluster's key (getKeys). See docs/notifications.md.
    parameters: [WebhookName]
    body: {schema: WebhookDefinition}
    responses:
      200: {description: The webhook., schema: Webhook}
    problems: [webhook_limit_reached]
    client: PutWebhook(name string, definition apiv1.WebhookDefinition)

  - route: DELETE /v1/webhooks/{webhook}
    operationId: deleteWebhook
    kinds: [replace, MayAdminister]
    summary: Removes a webhook.
    parameters: [WebhookName]
    responses:
      200: {description: The webhook that was removed., schema: Webhook}
    problems: [webhook_not_found]
    client: DeleteWebhook(name string)

parameters:
  WebhookName:
    name: webhook
    in: path
    required: true
    description: The webhook's name.
    schema: Name
    example: ops
  DeliveryID:
    name: delivery
    in: path
    required: true
    description: The delivery's number.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    example: 3
  NoticeOfDelivery:
    name: notice
    in: query
    description: Lists the deliveries of this notice only.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    example: 3
  StateOfDelivery:
    name: state
    in: query
    description: Lists the deliveries in this state only.
    schema: {type: string, enum: [waiting, delivered, dead], x-go-type: string}
    example: dead

schemas:
  ResponsibleChange:
    required: [address]
    properties:
      address: {type: string, minLength: 1, maxLength: 254, description: An e-mail address.}
    example: {address: licenses@acme.example}

  Responsible:
    required: [contract, address, overridden]
    properties:
      contract: ContractName
      address: {type: string}
      overridden: {type: boolean, description: It is not the contract's own address.}
      revision: Revision
    example: {contract: acme-2026, address: licenses@acme.example, overridden: true}

  Notice:
    description: >-
      The fields depend on the kind; docs/notifications.md has a table. Numbers that are 0 are left out. Newer versions may add kinds and fields, so
      ignore those that you don't know.
    required: [id, time, kind, subject, detail, next]
    properties:
      id: {type: integer, format: uint64, minimum: 1}
      time: {type: string, format: date-time}
      kind: {type: string, description: "What it is about, such as seat_limit_reached or contract_expires."}
      subject: {type: string, description: A one-line summary.}
      detail: {type: string, description: "What happened, with the numbers."}
      next: {type: string, description: What can be done about it.}
      contract: {type: string, description: "The contract."}
      address: {type: string, description: "The address that it is mailed to; for a contract, its responsible address at that time."}
      webhook: {type: string, description: "The only webhook that it goes to."}
      serial: {type: integer, format: uint64, minimum: 0, description: "The serial number of an instance."}
      instance: {type: string, description: "The name of an instance."}
      area: {type: string, description: "An area of the instance, or of the contract."}
      allocation: {type: integer, format: uint64, minimum: 0, description: "Seats of the area."}
      active: {type: integer, format: uint64, minimum: 0, description: "Active accounts of the area."}
      blocked: {type: integer, format: uint64, minimum: 0, description: "Blocked accounts of the area; for accounts_dormant, how many lose their seats."}
      pool: {type: string, description: "A pool."}
      product: {type: string, description: "A product of the pool."}
      used: {type: integer, format: uint64, minimum: 0, description: "Seats in use."}
      size: {type: integer, format: uint64, minimum: 0, description: "Seats that can be in use."}
      percent: {type: integer, format: uint64, minimum: 0, description: "The threshold of use that was reached."}
      ends: {type: string, format: date-time, description: "When the contract, pool or offer ends."}
      days: {type: integer, format: uint64, minimum: 0, description: "How many days are left until then; for accounts_dormant, the days without a login."}
      request: {type: integer, format: uint64, minimum: 0, description: "A license request."}
      state: {type: string, description: "The result of the request: answered or rejected."}
      answer: {type: string, description: The note with which the request was rejected.}
      node: {type: string, description: "A node of the cluster."}
      since: {type: string, format: date-time, description: Since when the node has been silent.}
      ticket: {type: integer, format: uint64, minimum: 0, description: "The ticket that has an offer."}
      token: {type: integer, format: uint64, minimum: 0, description: "The API token that expires."}
    example: {id: 1, time: "2026-09-01T08:01:00Z", kind: seat_limit_reached, subject: Instance bordeaux has no free seat (primary), detail: "Somebody could not become active.", next: "Block accounts.", contract: acme-2026, address: licenses@acme.example, serial: 1, instance: bordeaux, area: primary, allocation: 15, active: 15}

  NoticeTest:
    description: Either an address or a webhook.
    minProperties: 1
    maxProperties: 1
    properties:
      address: {type: string, minLength: 1, maxLength: 254, description: An e-mail address.}
      webhook: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: The name of a webhook.}
    example: {webhook: ops}

  Delivery:
    description: The delivery of a notice to one receiver.
    required: [id, notice, kind, state, attempts, since]
    properties:
      id: {type: integer, format: uint64, minimum: 1, description: "Its number, which is also the end of the id that receivers get."}
      notice: {type: integer, format: uint64, minimum: 1}
      kind: {type: string, description: The kind of the notice.}
      address: {type: string, description: "The address that it is mailed to."}
      webhook: {type: string, description: "The webhook that it is sent to."}
      state: {type: string, enum: [waiting, delivered, dead], x-go-type: string, description: "`dead`: it was given up."}
      attempts: {type: integer, format: uint64, minimum: 0, description: "Attempts that failed."}
      since: {type: string, format: date-time, description: When it was made or sent again.}
      next: {type: string, format: date-time, description: The earliest time of the next attempt.}
      done: {type: string, format: date-time, description: "When it was delivered or given up."}
      reason: {type: string, description: "Why the last attempt failed."}
    example: {id: 7, notice: 3, kind: node_lost, webhook: ops, state: waiting, attempts: 2, since: "2026-09-01T08:01:00Z", next: "2026-09-01T08:01:04Z", reason: The webhook answers 503.}

  DeliveryList:
    required: [deliveries]
    properties:
      deliveries: {type: array, items: Delivery}
      next: {type: integer, format: uint64, minimum: 1, description: The `after` of the next page; absent on the last one.}

  WebhookDefinition:
    required: [url]
    properties:
      url: {type: string, minLength: 9, maxLength: 1000, description: "An https URL, without a user."}
      kinds:
        description: The kinds of notices that it gets; all if you name none.
        type: array
        maxItems: 15
        items: {type: string, minLength: 1, maxLength: 64, pattern: "^[a-z_]+$"}
    example: {url: "https://hooks.acme.example/licet", kinds: [node_lost]}

  Webhook:
    required: [name, url, changed]
    properties:
      name: Name
      url: {type: string}
      kinds: {type: array, items: {type: string}, description: The kinds of notices that it gets; absent if it gets all.}
      changed: {type: string, format: date-time}
      ended: {type: string, format: date-time, description: "When it answered 410 to get no more notices; absent if it gets them. `PUT`, or a test that succeeds, starts it again."}
      revision: Revision
    example: {name: ops, url: "https://hooks.acme.example/licet", kinds: [node_lost], changed: "2026-09-01T08:01:00Z"}

  WebhookList:
    required: [webhooks]
    properties:
      webhooks: {type: array, items: Webhook}

  NoticeList:
    required: [notices]
    properties:
      notices: {type: array, items: Notice}
      next: {type: integer, format: uint64, minimum: 1, description: The `after` of the next page; absent on the last one.}
