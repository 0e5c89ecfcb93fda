routes:
  - route: GET /v1/contracts/{id}/responsible
    operationId: getResponsible
    kinds: [read, MayReadContracts, scoped]
    summary: Returns a contract's contact address, which is notified when a limit is reached (rule A6).
    parameters: [ContractID]
    responses:
      200: {description: The contact address., schema: Responsible, headers: [ETag]}
    problems: [contract_ambiguous, contract_not_found]
    client: Responsible(contract string)

  - route: PUT /v1/contracts/{id}/responsible
    operationId: setResponsible
    kinds: [replace, MayAdminister]
    summary: Overrides a contract's contact address (rule A6).
    parameters: [ContractID]
    body: {schema: ResponsibleChange}
    responses:
      200: {description: The contact address., schema: Responsible}
    problems: [contract_ambiguous, contract_not_found]
    client: |
      // SetResponsible sets the address that receives a contract's notifications (rule A6).
      SetResponsible(contract, address string)

  - route: DELETE /v1/contracts/{id}/responsible
    operationId: resetResponsible
    kinds: [replace, MayAdminister]
    summary: Resets the contact address to the one in the signed contract (rule A6).
    parameters: [ContractID]
    responses:
      200: {description: The contact address., schema: Responsible}
    problems: [contract_ambiguous, contract_not_found]
    client: ResetResponsible(contract string)

  - route: GET /v1/notices
    operationId: listNotices
    kinds: [read, MayRead]
    summary: Lists notifications, oldest first.
    description: >-
      When a limit denies users, licet creates one notification for the whole shortage, not one for each denial
      (rule A6). The newest 10,000 notifications are kept.
    parameters: [AfterNumber, Limit]
    responses:
      200: {description: A page of notifications., schema: NoticeList}
    client: |
      // Notices lists one page of notifications, oldest first (rule A6).
      Notices(page NumberPage)?after=page.After&limit=page.Limit

      // AllNotices iterates over all notifications, oldest first.
      AllNotices()?after=0

  - route: POST /v1/notices/test
    operationId: testNotice
    kinds: [write, MayAdminister]
    summary: Sends a test notification to an e-mail address or a webhook.
    description: >-
      The test is sent at once, and is not retried. To see whether it arrived, call `listDeliveries` with its id.
    body: {schema: NoticeTest}
    responses:
      200: {description: The notification., schema: Notice}
    problems: [webhook_not_found]
    client: |
      // TestNotice sends a test notification to an address or a webhook. Use Deliveries to see whether it
      // arrived.
      TestNotice(test apiv1.NoticeTest)

  - route: GET /v1/deliveries
    operationId: listDeliveries
    kinds: [read, MayRead]
    summary: Lists the deliveries of notifications to their recipients, oldest first.
    description: >-
      A delivery is kept for as long as its notification. If licet has stopped retrying a delivery, its state is `dead`.
    parameters: [AfterNumber, Limit, NoticeOfDelivery, StateOfDelivery]
    responses:
      200: {description: A page of deliveries., schema: DeliveryList}
    client: |
      // Deliveries lists one page of notification deliveries, in id order.
      Deliveries(page DeliveryPage)?notice=page.Notice&state=page.State&after=page.After&limit=page.Limit

      // AllDeliveries iterates over the deliveries that match page, in id order.
      AllDeliveries(page DeliveryPage)?notice=page.Notice&state=page.State&after=page.After&limit=page.Limit

  - route: POST /v1/deliveries/{delivery}/resend
    operationId: resendDelivery
    kinds: [write, MayAdminister]
    summary: Retries a delivery now, even if licet had stopped retrying it.
    parameters: [DeliveryID]
    responses:
      200: {description: The delivery., schema: Delivery}
    problems: [delivery_not_found]
    client: ResendDelivery(id uint64)

  - route: GET /v1/webhooks
    operationId: listWebhooks
    kinds: [read, MayRead]
    summary: Lists the webhooks that receive notifications.
    responses:
      200: {description: All webhooks., schema: WebhookList}
    client: |
      // Webhooks lists all webhooks. A receiver checks their requests with VerifyWebhook.
      Webhooks()

  - route: PUT /v1/webhooks/{webhook}
    operationId: putWebhook
    kinds: [replace, MayAdminister]
    summary: Creates or replaces a webhook.
    description: >-
      The webhook receives notifications in the Standard Webhooks format, signed with the cluster's signing key (see
      `getKeys`). For details, see docs/reference/events.md.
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
    description: Lists only the deliveries of the notification with this id.
    schema: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991}
    example: 3
  StateOfDelivery:
    name: state
    in: query
    description: Lists only the deliveries in this state.
    schema: {type: string, enum: [waiting, delivered, dead], x-go-type: string}
    example: dead

schemas:
  ResponsibleChange:
    required: [address]
    properties:
      address: {type: string, minLength: 1, maxLength: 254, description: An e-mail address.}
    example: {address: licenses@acme.example}

  Responsible:
    description: The contact address of a contract.
    required: [contract, address, overridden]
    properties:
      contract: ContractName
      address: {type: string}
      overridden: {type: boolean, description: True if the address overrides the one in the signed contract.}
      revision: Revision
    example: {contract: acme-2026, address: licenses@acme.example, overridden: true}

  Notice:
    description: >-
      A notification. Which fields are set depends on `kind`, as listed in docs/reference/events.md. Numbers that are 0 are
      omitted. Newer versions may add kinds and fields, so ignore any that you don't know.
    required: [id, time, kind, subject, detail, next]
    properties:
      id: {type: integer, format: uint64, minimum: 1}
      time: {type: string, format: date-time}
      kind: {type: string, description: "The kind of notification, such as `seat_limit_reached` or `contract_expires`."}
      subject: {type: string, description: A one-line summary.}
      detail: {type: string, description: "What happened, with the relevant numbers."}
      next: {type: string, description: What you can do about it.}
      contract: {type: string, description: The contract concerned.}
      address:
        type: string
        description: >-
          The e-mail address that the notification is sent to. For a contract, this is its contact address at the time.
      webhook: {type: string, description: "The webhook that the notification is sent to, if it goes to only one."}
      serial: {type: integer, format: uint64, minimum: 0, description: The serial number of the instance concerned.}
      instance: {type: string, description: The name of the instance concerned.}
      area: {type: string, description: The area of the instance or contract concerned.}
      allocation: {type: integer, format: uint64, minimum: 0,
        description: The number of named-user licenses in the area.}
      active: {type: integer, format: uint64, minimum: 0, description: The number of active users in the area.}
      blocked:
        type: integer
        format: uint64
        minimum: 0
        description: >-
          The number of blocked users in the area. For `accounts_dormant`, the number of users who lose their licenses.
      pool: {type: string, description: The pool concerned.}
      product: {type: string, description: The product concerned.}
      used: {type: integer, format: uint64, minimum: 0, description: The seats in use.}
      size: {type: integer, format: uint64, minimum: 0,
        description: "The maximum number of seats that can be in use, the seats that a request asks for, the named users
          that remain after a contract's end, or the users who wait because a trial has ended."}
      percent: {type: integer, format: uint64, minimum: 0,
        description: "The usage threshold that was reached, in percent."}
      ends: {type: string, format: date-time, description: "When the contract, pool or offer expires."}
      days: {type: integer, format: uint64, minimum: 0,
        description: "The number of days until `ends`. For `accounts_dormant`, the number of days without a login."}
      request: {type: integer, format: uint64, minimum: 0, description: The number of the license request concerned.}
      state: {type: string, description: "The state of the license request: `open`, `answered` or `rejected`."}
      answer: {type: string, description: The note that was given when the license request was rejected.}
      node: {type: string, description: The node concerned.}
      server: {type: string, description: The monitored server concerned.}
      customer: {type: string, description: The id of the hosted customer concerned.}
      since: {type: string, format: date-time,
        description: "When the node or the monitored server stopped responding, or when the denials began."}
      people: {type: integer, format: uint64, minimum: 0, description: The number of people who were denied a seat.}
      reason: {type: string, description: "The error code of the last denial, such as `pool_full`."}
      ticket: {type: integer, format: uint64, minimum: 0, description: The ticket that received an offer.}
      token: {type: integer, format: uint64, minimum: 0, description: The id of the API token that is about to expire.}
    example: {id: 1, time: "2026-09-01T08:01:00Z", kind: seat_limit_reached, subject: Instance bordeaux has no free license (primary), detail: "A user could not be activated.", next: "Block users who no longer need a license.", contract: acme-2026, address: licenses@acme.example, serial: 1, instance: bordeaux, area: primary, allocation: 15, active: 15}

  NoticeTest:
    description: The recipient of a test notification. Set either `address` or `webhook`.
    minProperties: 1
    maxProperties: 1
    properties:
      address: {type: string, minLength: 1, maxLength: 254, description: An e-mail address.}
      webhook: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: The name of a webhook.}
    example: {webhook: ops}

  Delivery:
    description: The delivery of a notification to one recipient.
    required: [id, notice, kind, state, attempts, since]
    properties:
      id: {type: integer, format: uint64, minimum: 1,
        description: "The delivery's number. The id that recipients see ends with this number."}
      notice: {type: integer, format: uint64, minimum: 1, description: The id of the notification.}
      kind: {type: string, description: The kind of notification.}
      subject: {type: string, description: The notification's one-line summary.}
      address: {type: string, description: The e-mail address that the notification is sent to.}
      webhook: {type: string, description: The webhook that the notification is sent to.}
      state:
        type: string
        enum: [waiting, delivered, dead]
        x-go-type: string
        description: >-
          `waiting`: not delivered yet. `delivered`: the recipient accepted it. `dead`: licet has stopped retrying.
      attempts: {type: integer, format: uint64, minimum: 0, description: The number of failed attempts.}
      since: {type: string, format: date-time, description: When the delivery was created or last resent.}
      next: {type: string, format: date-time, description: The earliest time of the next attempt.}
      done: {type: string, format: date-time,
        description: "When the notification was delivered, or when licet stopped retrying."}
      reason: {type: string, description: "Why the last attempt failed."}
    example: {id: 7, notice: 3, kind: node_lost, webhook: ops, state: waiting, attempts: 2, since: "2026-09-01T08:01:00Z", next: "2026-09-01T08:01:04Z", reason: The webhook responded with HTTP 503.}

  DeliveryList:
    required: [deliveries]
    properties:
      deliveries: {type: array, items: Delivery}
      next: {type: integer, format: uint64, minimum: 1,
        description: "The value of `after` for the next page. Omitted on the last page."}

  WebhookDefinition:
    required: [url]
    properties:
      url: {type: string, minLength: 9, maxLength: 1000, description: An HTTPS URL without credentials.}
      kinds:
        description: The kinds of notification that the webhook receives. By default, it receives all kinds.
        type: array
        maxItems: 64
        items: {type: string, minLength: 1, maxLength: 64, pattern: "^[a-z_]+$"}
    example: {url: "https://hooks.acme.example/licet", kinds: [node_lost]}

  Webhook:
    required: [name, url, changed]
    properties:
      name: Name
      url: {type: string}
      kinds: {type: array, items: {type: string},
        description: The kinds of notification that the webhook receives. Omitted if it receives all kinds.}
      changed: {type: string, format: date-time}
      ended:
        type: string
        format: date-time
        description: >-
          When the webhook unsubscribed by responding with status 410. Omitted while it receives notifications.
          Replacing the webhook or sending it a successful test subscribes it again.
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
      next: {type: integer, format: uint64, minimum: 1,
        description: "The value of `after` for the next page. Omitted on the last page."}
