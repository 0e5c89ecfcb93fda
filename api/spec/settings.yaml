routes:
  - route: GET /v1/settings
    operationId: getSettings
    kinds: [read, MayRead]
    summary: Returns the replicated settings.
    description: Their revision is only in `ETag`, so that you can send the body back with a change.
    responses:
      200: {description: The settings., schema: Settings, headers: [ETag]}
    client: Settings()

  - route: PATCH /v1/settings
    operationId: updateSettings
    kinds: [replace, MayAdminister]
    summary: Changes the replicated settings that you name.
    body: {schema: SettingsChange}
    responses:
      200: {description: The settings., schema: Settings}
    client: UpdateSettings(change apiv1.SettingsChange)

  - route: GET /v1/prices
    operationId: listPrices
    kinds: [read, MayRead]
    summary: Lists what a seat of each product costs for a year.
    responses:
      200: {description: The prices that were noted., schema: PriceList}
    client: Prices()

  - route: PUT /v1/prices/{product}
    operationId: putPrice
    kinds: [write, MayAdminister]
    summary: Notes what a seat of a product costs for a year, for the amounts in reports.
    parameters:
      - {name: product, in: path, required: true, description: "The product. If it takes units, name the one that grants them.", schema: Name, example: cad}
    body: {schema: PriceChange}
    responses:
      200: {description: The price., schema: Price}
    problems: [no_pool, product_ambiguous, unsupported]
    client: PutPrice(product string, change apiv1.PriceChange)

schemas:
  Price:
    required: [product, vendor, cents, currency]
    properties:
      product: {type: string, description: The product.}
      vendor: {type: string, description: Its vendor.}
      cents: {type: integer, format: uint64, minimum: 0, maximum: 100000000000, description: "The price of a seat or unit for a year, in hundredths of the currency; 0 is none."}
      currency: {type: string, description: The setting of that name.}
    example: {product: cad, vendor: first, cents: 420000, currency: EUR}

  PriceChange:
    required: [cents]
    properties:
      vendor: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: Needed if several vendors have a product of this name.}
      cents: {like: Price}
    example: {cents: 420000}

  PriceList:
    required: [prices]
    properties:
      prices: {type: array, items: Price, description: "At most 1,000."}
    example: {prices: [{product: cad, vendor: first, cents: 420000, currency: EUR}]}

  Settings:
    required: [request_ttl_seconds, request_limit, request_bytes, usage_hours, usage_limit, warn_percent, alarm_percent]
    properties:
      operator_address: {type: string, description: "Address for notices that concern no contract, such as a lost node; absent: nobody gets them.",
        flag: "address for notices that concern no contract, such as a lost node; empty: nobody", label: Address for warnings about servers}
      warn_percent: {type: integer, format: uint64, minimum: 20, maximum: 100, description: "The use of an area or pool, in percent, at which the responsible address gets a warning.",
        flag: the cluster sends a notice when this share of an area or pool is in use, label: First warning at this percentage of use}
      alarm_percent: {type: integer, format: uint64, minimum: 20, maximum: 100, description: The percentage at which it gets a second warning.,
        flag: the cluster sends a second notice at this share, label: Second warning at this percentage of use}
      offline_hours: {type: integer, format: uint64, minimum: 1, maximum: 8784, description: For how many hours an application with accounts works without the cluster (rule I7).,
        flag: how long an application with accounts works without the cluster, label: Applications work offline for}
      usage_hours: {type: integer, format: uint64, minimum: 1, maximum: 87840, description: For how many hours usage is kept.,
        flag: how many hours of usage the cluster keeps, label: Usage is kept for}
      retention_days: {type: integer, format: uint64, minimum: 1, maximum: 36500, description: "After how many days history is deleted; 36500 is never (rule R3).",
        flag: all nodes delete history after so many days; 36500 is never, label: History is deleted after, hint: "Such as 90 days, 2 years or never. What is older is deleted at once, for good."}
      pseudonym_days: {type: integer, format: uint64, minimum: 0, maximum: 36500, x-omitempty: false, description: "After how many days reports show pseudonyms; 0 is always (rule R5).",
        flag: "reports show pseudonyms after so many days; 0 is always, 36500 is never", label: Reports show pseudonyms after, hint: "Such as 90 days or never. With 0 days they always do."}
      missed_per_thousand: {type: integer, format: uint64, minimum: 0, maximum: 500, x-omitempty: false, description: "The target of verdicts: how many needs in a thousand may get no seat within ten minutes.",
        flag: verdicts advise enough seats that at most so many needs in a thousand are missed, label: "Target: needs in a thousand that may be missed", hint: "A need is missed if it gets no seat within ten minutes. With 0, verdicts advise seats for everybody."}
      job_wait_minutes: {type: integer, format: uint64, minimum: 0, maximum: 10080, x-omitempty: false, description: "The target of verdicts: how long jobs may wait on average.",
        flag: verdicts advise enough seats that jobs wait at most so long on average, label: "Target: how long jobs may wait on average"}
      currency: {type: string, description: The currency of the prices., flag: "the currency of the prices, such as EUR", label: Currency of the prices}
      usage_limit: {type: integer, format: uint64, minimum: 1000, maximum: 10000000, description: "How many rows of usage are kept at most, one for each pool, product and hour with a change.",
        flag: the most rows of usage that the cluster keeps, label: Most rows of usage}
      request_ttl_seconds: {type: integer, format: uint64, minimum: 60, maximum: 604800, description: How long the outcome of a request id is remembered (rule E1).,
        flag: how long the cluster remembers the outcome of a request, label: Requests are remembered for}
      request_limit: {type: integer, format: uint64, minimum: 1000, maximum: 10000000, description: How many outcomes are remembered at most (rule E1).,
        flag: the most outcomes that the cluster remembers, label: Most requests that are remembered}
      request_bytes: {type: integer, format: uint64, minimum: 1048576, maximum: 17179869184, description: How many bytes of outcomes are remembered at most (rule E1).,
        flag: the most bytes of outcomes that the cluster remembers, label: Memory for remembered requests}
    example: {request_ttl_seconds: 3600, request_limit: 250000, request_bytes: 268435456, usage_hours: 744, usage_limit: 250000, warn_percent: 80, alarm_percent: 95, offline_hours: 168, operator_address: ops@acme.example}

  SettingsChange:
    noun: true
    description: Settings that you leave out stay as they are.
    minProperties: 1
    properties:
      operator_address: {like: Settings, maxLength: 254, pattern: "^([^@]+@[^@]+)?$", description: "An e-mail address; empty: nobody gets these notices.", pointer: true}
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
    example: {request_ttl_seconds: 7200}
