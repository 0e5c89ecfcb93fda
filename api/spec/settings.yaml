routes:
  - route: GET /v1/settings
    operationId: getSettings
    kinds: [read, MayRead]
    summary: Returns the cluster-wide settings.
    description: The revision is only in the `ETag` header, so you can edit the body and send it back as a change.
    responses:
      200: {description: The settings., schema: Settings, headers: [ETag]}
    client: Settings()

  - route: GET /v1/cluster/limits
    operationId: getClusterLimits
    kinds: [read, MayRead]
    summary: Returns how close the cluster is to each limit on what it stores.
    description: The node reads all pools and groups for this request.
    responses:
      200: {description: The limits., schema: ClusterLimits}
    client: ClusterLimits()

  - route: PATCH /v1/settings
    operationId: updateSettings
    kinds: [replace, MayAdminister]
    summary: Changes one or more cluster-wide settings.
    parameters:
      - name: delete_history
        in: query
        description: >-
          Confirms a `retention_days` or `usage_hours` that deletes history at once. Otherwise the request fails with
          `history_at_risk`. A dry run needs no confirmation, and has a warning instead (rule R3).
        schema: {type: boolean, default: false}
      - name: from
        in: query
        description: >-
          The time from which `currency` and `departments` apply, in place of all their later values. The body must
          have no other setting. By default, a change applies from now, but the first departments also cover the past.
        schema: Time
    body: {schema: SettingsChange}
    responses:
      200: {description: The settings., schema: Settings}
    problems: [history_at_risk]
    client: |
      // UpdateSettings changes some settings. It fails with apiv1.CodeHistoryAtRisk if they would delete history.
      UpdateSettings(change apiv1.SettingsChange)

      // UpdateSettingsAndDeleteHistory is like UpdateSettings, but accepts settings that delete history (rule R3).
      UpdateSettingsAndDeleteHistory(change apiv1.SettingsChange)?delete_history=true

  - route: GET /v1/prices
    operationId: listPrices
    kinds: [read, MayRead]
    summary: Lists the annual price per seat of each product, and the history of the prices and departments.
    responses:
      200: {description: The prices that have been set., schema: PriceList}
    client: Prices()

  - route: PUT /v1/prices/{product}
    operationId: putPrice
    kinds: [write, MayAdminister]
    summary: Sets the annual price per seat of a product, which reports use to calculate costs.
    parameters:
      - name: product
        in: path
        required: true
        description: The product. If it costs units, name the product that grants the units instead.
        schema: Name
        example: cad
    body: {schema: PriceChange}
    responses:
      200: {description: The price., schema: Price}
    problems: [no_pool, product_ambiguous]
    client: PutPrice(product string, change apiv1.PriceChange)

schemas:
  ClusterLimits:
    required: [limits]
    properties:
      limits: {type: array, items: ClusterLimit}
    example: {limits: [{what: groups, used: 12, max: 5000, next: Delete the groups that you no longer need.}]}

  ClusterLimit:
    required: [what, used, max, next]
    properties:
      what: {type: string, description: What the limit counts.}
      fullest: {type: string, description: "If each pool or group has this limit, the one that is closest to it."}
      used: {type: integer, minimum: 0}
      max: {type: integer, minimum: 1}
      next: {type: string, description: How to make room.}
    example: {what: groups, used: 12, max: 5000, next: Delete the groups that you no longer need.}

  Price:
    required: [product, vendor, cents, currency]
    properties:
      product: {type: string, description: The product.}
      vendor: {type: string, description: "The product's vendor."}
      cents: {type: integer, format: uint64, minimum: 0, maximum: 100000000000,
        description: "The annual price of one seat or unit, in hundredths of the currency. 0 means that no price is set."}
      from: {type: string, format: date-time,
        description: "The time from which the price applies, which may be in the future. Absent if it covers all the past."}
      warnings: {type: array, items: {type: string}, pointer: true,
        description: "After a change, sentences about the later prices that it replaces."}
      currency: {type: string, description: "The currency, from the `currency` setting."}
    example: {product: cad, vendor: first, cents: 420000, currency: EUR}

  PriceChange:
    required: [cents]
    properties:
      vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$",
        description: "The product's vendor. Required if several vendors have a product with this name."}
      cents: {like: Price}
      from: {type: string, format: date-time, minLength: 20, maxLength: 35,
        description: "The time from which the price applies, in place of all later prices. By default it applies from now, but a product's first price also covers the past."}
    example: {cents: 420000}

  BillingTerm:
    description: A price, a currency or a list of departments, with the time in which it applies.
    required: [setting]
    properties:
      setting: {type: string, description: "`price`, `currency` or `departments`."}
      product: {like: Price}
      vendor: {like: Price}
      cents: {like: Price}
      value: {type: string, description: The currency or the departments.}
      from: {type: string, format: date-time, description: Absent for the first value.}
      until: {type: string, format: date-time, description: Absent for the latest value.}
    example: {setting: price, product: cad, vendor: first, cents: 420000, until: "2027-01-01T00:00:00Z"}

  PriceList:
    required: [prices]
    properties:
      prices: {type: array, items: Price, description: "The latest prices, up to 1,000."}
      history: {type: array, items: BillingTerm, description: "All values of the currency, the departments and each price, oldest first."}
    example: {prices: [{product: cad, vendor: first, cents: 420000, currency: EUR}]}

  Settings:
    description: The settings that apply to the whole cluster.
    required: [request_ttl_seconds, request_limit, request_bytes, usage_hours, usage_limit, warn_percent, alarm_percent]
    properties:
      operator_address:
        type: string
        description: >-
          The e-mail address for notifications that aren't about a contract, such as an unreachable node. By default
          there is none, and these notifications aren't e-mailed.
        flag: e-mail address for notifications that aren't about a contract, such as an unreachable node; empty for none
        label: E-mail address for cluster warnings
      warn_percent:
        type: integer
        format: uint64
        minimum: 20
        maximum: 100
        description: >-
          The usage of an area or pool, in percent, at which the contract's contact address gets a first warning.
          Defaults to 80.
        flag: send a notification when this percentage of an area or pool is in use
        label: "First warning at this usage (%)"
      alarm_percent:
        type: integer
        format: uint64
        minimum: 20
        maximum: 100
        description: >-
          The usage of an area or pool, in percent, at which the contact address gets a second warning. Defaults to 95.
        flag: send a second notification when this percentage is in use
        label: "Second warning at this usage (%)"
      offline_hours:
        type: integer
        format: uint64
        minimum: 1
        maximum: 8784
        description: >-
          How long an application with named users keeps working without reaching the cluster, in hours. Defaults to
          168, which is 7 days.
        flag: how long an application with named users keeps working without reaching the cluster
        label: Applications work offline for
      usage_hours:
        type: integer
        format: uint64
        minimum: 1
        maximum: 87840
        description: How long hourly usage statistics are kept, in hours. Defaults to 744, which is 31 days.
        flag: how long the cluster keeps hourly usage statistics
        label: Usage is kept for
      retention_days:
        type: integer
        format: uint64
        minimum: 1
        maximum: 36500
        description: The age at which history is deleted, in days. The default, 36500, keeps it forever.
        flag: delete history on all nodes after this many days; 36500 keeps it forever
        label: History is deleted after
        hint: For example 90 days, 2 years or never. Older history is deleted immediately and permanently.
      pseudonym_days:
        type: integer
        format: uint64
        minimum: 0
        maximum: 36500
        x-omitempty: false
        description: >-
          The age at which reports replace names with pseudonyms, in days. 0 always uses pseudonyms. The default, 36500,
          turns this off.
        flag: show pseudonyms in reports after this many days; 0 means always, 36500 means never
        label: Reports show pseudonyms after
        hint: For example 90 days or never. With 0 days, reports always show pseudonyms.
      missed_per_thousand:
        type: integer
        format: uint64
        minimum: 0
        maximum: 500
        x-omitempty: false
        description: >-
          The target for recommendations: how many of a thousand users on a day may go unserved, which means that they
          get no seat within ten minutes. Defaults to 10.
        flag: recommend enough seats that at most this many of a thousand users on a day go unserved
        label: "Target: unserved users per thousand"
        hint: >-
          A user is unserved if they get no seat within ten minutes. With 0, licet recommends enough seats for
          everybody.
      job_wait_minutes:
        type: integer
        format: uint64
        minimum: 0
        maximum: 10080
        x-omitempty: false
        description: "The target for recommendations: how long jobs may wait on average, in minutes. Defaults to 60."
        flag: recommend enough seats that jobs wait at most this long on average
        label: "Target: how long jobs may wait on average"
      currency:
        type: string
        description: The currency of the prices. Defaults to EUR.
        flag: the currency of the prices, such as EUR
        label: Currency of the prices
      departments:
        type: string
        description: >-
          The groups that reports charge as departments, separated by commas. `dept-*` stands for all groups whose names
          begin with `dept-`. By default there are none. The first list also covers the past, but a change doesn't.
        flag: the groups that reports charge as departments, such as "Design, Testing, dept-*"; empty for none
        label: Groups that are departments
        hint: Separate the names with commas, as in Design, Testing, dept-*.
      usage_limit:
        type: integer
        format: uint64
        minimum: 1000
        maximum: 10000000
        description: >-
          The maximum number of hourly usage records to keep. There is one record for each pool, product and hour in
          which usage changed. Defaults to 250,000.
        flag: maximum number of hourly usage records that the cluster keeps
        label: Maximum usage records
      request_ttl_seconds:
        type: integer
        format: uint64
        minimum: 60
        maximum: 604800
        description: >-
          How long the cluster remembers the outcome of a write so that it can be retried safely, in seconds. Defaults
          to 3600.
        flag: how long the cluster remembers the outcome of a request, for safe retries
        label: Requests are remembered for
      request_limit:
        type: integer
        format: uint64
        minimum: 1000
        maximum: 10000000
        description: >-
          The maximum number of write outcomes that the cluster remembers for retries. Defaults to 250,000.
        flag: maximum number of request outcomes that the cluster remembers
        label: Maximum remembered requests
      request_bytes:
        type: integer
        format: uint64
        minimum: 1048576
        maximum: 17179869184
        description: The maximum total size of the remembered write outcomes, in bytes. Defaults to 256 MiB.
        flag: maximum total size of the request outcomes that the cluster remembers
        label: Memory for remembered requests
      login_domain:
        type: string
        description: >-
          Your company's e-mail domain. With `acme.example`, the login `ann` means `ann@acme.example` and no other
          address. A pool can override it, and hosted customers have their own. By default there is none.
        flag: your company's e-mail domain, so that the login ann means ann@DOMAIN and nobody else; empty for none
        label: Login domain
      warnings: {type: array, items: {type: string}, pointer: true,
        description: "After a change, sentences about its effects, such as the history that it deletes."}
    example: {request_ttl_seconds: 3600, request_limit: 250000, request_bytes: 268435456, usage_hours: 744, usage_limit: 250000, warn_percent: 80, alarm_percent: 95, offline_hours: 168, operator_address: ops@acme.example}

  SettingsChange:
    noun: true
    description: Changes to the cluster-wide settings. Omitted settings stay as they are, unless a configuration is pruned.
    properties:
      operator_address:
        like: Settings
        maxLength: 254
        pattern: "^([^@]+@[^@]+)?$"
        description: >-
          The e-mail address for notifications that aren't about a contract. An empty string removes the address.
        pointer: true
      warn_percent: {like: Settings, pointer: true}
      alarm_percent: {like: Settings, pointer: true}
      offline_hours: {like: Settings, pointer: true}
      usage_hours: {like: Settings, pointer: true}
      retention_days: {like: Settings, pointer: true}
      pseudonym_days: {like: Settings, x-omitempty: true, pointer: true}
      missed_per_thousand: {like: Settings, x-omitempty: true, pointer: true}
      job_wait_minutes: {like: Settings, x-omitempty: true, pointer: true}
      currency: {like: Settings, minLength: 1, maxLength: 8, pointer: true}
      usage_limit: {like: Settings, pointer: true}
      request_ttl_seconds: {like: Settings, pointer: true}
      request_limit: {like: Settings, pointer: true}
      request_bytes: {like: Settings, pointer: true}
      login_domain: {like: Settings, maxLength: 253, pointer: true}
      departments: {like: Settings, maxLength: 4000, pointer: true}
    example: {request_ttl_seconds: 7200}
