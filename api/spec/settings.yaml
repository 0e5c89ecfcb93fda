routes:
  - route: GET /v1/settings
    operationId: getSettings
    kinds: [read]
    summary: Returns the replicated settings.
    responses:
      200: {description: The settings., schema: Settings}

  - route: PATCH /v1/settings
    operationId: updateSettings
    kinds: [write]
    summary: Changes the replicated settings that you name.
    body: {schema: SettingsChange}
    responses:
      200: {description: The settings., schema: Settings}

schemas:
  Settings:
    required: [request_ttl_seconds, request_limit, request_bytes, usage_hours, usage_limit, warn_percent, alarm_percent]
    properties:
      request_ttl_seconds: {type: integer, format: uint64, minimum: 60, maximum: 604800, description: How long the outcome of a request id is remembered (rule E1).}
      request_limit: {type: integer, format: uint64, minimum: 1000, maximum: 10000000, description: How many outcomes are remembered at most (rule E1).}
      request_bytes: {type: integer, format: uint64, minimum: 1048576, maximum: 17179869184, description: How many bytes of outcomes are remembered at most (rule E1).}
      usage_hours: {type: integer, format: uint64, minimum: 1, maximum: 87840, description: For how many hours usage is kept.}
      usage_limit: {type: integer, format: uint64, minimum: 1000, maximum: 10000000, description: "How many rows of usage are kept at most, one for each pool, product and hour with a change."}
      warn_percent: {type: integer, format: uint64, minimum: 20, maximum: 100, description: "The use of an area or pool, in percent, at which the responsible address gets a warning."}
      alarm_percent: {type: integer, format: uint64, minimum: 20, maximum: 100, description: The percentage at which it gets a second warning.}
      operator_address: {type: string, description: "Address for notices that concern no contract, such as a lost node; absent: nobody gets them."}
      offline_hours: {type: integer, format: uint64, minimum: 1, maximum: 8784, description: For how many hours an application with accounts works without the cluster (rule I7).}
      retention_days: {type: integer, format: uint64, minimum: 1, maximum: 36500, description: "After how many days history is deleted; 36500 is never (rule R3)."}
      pseudonym_days: {type: integer, format: uint64, minimum: 0, maximum: 36500, x-omitempty: false, description: "After how many days reports show pseudonyms; 0 is always (rule R5)."}
    example: {request_ttl_seconds: 3600, request_limit: 250000, request_bytes: 268435456, usage_hours: 744, usage_limit: 250000, warn_percent: 80, alarm_percent: 95, offline_hours: 168, operator_address: ops@acme.example}

  SettingsChange:
    description: Settings that you leave out stay as they are.
    minProperties: 1
    properties:
      request_ttl_seconds: {type: integer, format: uint64, minimum: 60, maximum: 604800, pointer: true}
      request_limit: {type: integer, format: uint64, minimum: 1000, maximum: 10000000, pointer: true}
      request_bytes: {type: integer, format: uint64, minimum: 1048576, maximum: 17179869184, pointer: true}
      usage_hours: {type: integer, format: uint64, minimum: 1, maximum: 87840, pointer: true}
      usage_limit: {type: integer, format: uint64, minimum: 1000, maximum: 10000000, pointer: true}
      warn_percent: {type: integer, format: uint64, minimum: 20, maximum: 100, pointer: true}
      alarm_percent: {type: integer, format: uint64, minimum: 20, maximum: 100, pointer: true}
      operator_address: {type: string, maxLength: 254, pattern: "^([^@]+@[^@]+)?$", description: "An e-mail address; empty: nobody gets these notices.", pointer: true}
      offline_hours: {type: integer, format: uint64, minimum: 1, maximum: 8784, pointer: true}
      retention_days: {type: integer, format: uint64, minimum: 1, maximum: 36500, pointer: true}
      pseudonym_days: {type: integer, format: uint64, minimum: 0, maximum: 36500, pointer: true}
    example: {request_ttl_seconds: 7200}
