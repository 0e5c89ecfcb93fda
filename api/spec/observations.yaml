routes:
  - route: POST /v1/observations
    operationId: observeServer
    kinds: [write, MayObserve]
    summary: Reports the current state of another license server that licet monitors.
    description: >-
      licet keeps a monitored pool named `SERVER.FEATURE` for each feature, and creates it if necessary. Pools whose
      feature is missing from the observation become stale, so send no features if the server is down (rules O1 to O7).
      `licet observe` builds this request from the output of lmstat or rlmstat.
    body: {schema: Observation}
    responses:
      200: {description: The observation was recorded., schema: Observed}
    problems: [too_many_watched]
    client: |
      // Observe reports the state of another license server, which updates its monitored pools (rule O1).
      Observe(x apiv1.Observation)

schemas:
  Observation:
    description: A snapshot of the features and checkouts of another license server.
    required: [server]
    properties:
      server: Name
      valid_for: {type: integer, format: uint32, minimum: 1, maximum: 604800,
        description: "How long the observation is valid, in seconds. After that, the pools are stale. Defaults to 300."}
      features: {type: array, maxItems: 1000, items: ObservedFeature,
        description: "The server's features, with at most 10,000 holders in total."}
      from:
        type: string
        minLength: 1
        maxLength: 64
        pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$"
        description: >-
          For a large observation that is sent in parts, the first feature name that this part covers. Features whose
          names sort before it, byte by byte, are left unchanged.
      before: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$",
        description: "For an observation that is sent in parts, the `from` value of the next part."}
    example: {server: cae, features: [{name: solver, issued: 10, in_use: 2, holders: [{user: ann, client: ws-1, seats: 2, mark: "101"}]}]}

  ObservedFeature:
    description: One feature of a monitored server.
    required: [name, issued]
    properties:
      name: Name
      issued: {type: integer, format: uint64, minimum: 1, maximum: 1000000000,
        description: The total number of licenses that the server has for this feature.}
      in_use:
        type: integer
        format: uint64
        minimum: 0
        maximum: 1000000000
        description: >-
          The number of seats that the server reports as in use, not counting `reserved`. If `holders` adds up to a
          different number, this total is used.
      reserved: {type: integer, format: uint64, minimum: 0, maximum: 1000000000,
        description: The reserved seats that are not in use.}
      holders: {type: array, maxItems: 10000, items: ObservedHolder, description: The checkouts that the server lists.}

  ObservedHolder:
    description: >-
      One checkout in the server's status output. If only `seats` differs from the previous observation, licet treats it
      as the same checkout.
    required: [user, client, seats]
    properties:
      user: Line
      client: Line
      seats: {type: integer, format: uint64, minimum: 1, maximum: 1000000000}
      mark: {type: string, minLength: 1, maxLength: 254,
        description: "Text that distinguishes this checkout from others, such as the server's handle and the start time."}
      rest:
        type: string
        minLength: 1
        maxLength: 254
        description: >-
          The words that follow `client` in the server's output. Send them if user names can contain spaces, because the
          name may continue there.

  Observed:
    description: The result of recording an observation.
    required: [stale]
    properties:
      stale: {type: integer, format: uint64, minimum: 0,
        description: "The number of the server's pools that are missing from the observation, and are therefore stale."}
      ended: {type: array, items: Name,
        description: "The pools that have expired, and therefore no longer mirror the server."}
      foreign: {type: array, items: Name,
        description: "The pools that were left unchanged because they weren't created for this server."}

  Watch:
    description: Set for a monitored pool, which mirrors a feature of another license server (rule O1).
    required: [server, stale]
    properties:
      server: Name
      stale:
        type: boolean
        description: >-
          True if there is no current observation. licet then doesn't know what is free, so the pool grants no seats
          (rule O5).
      seen: {type: string, format: date-time,
        description: The time of the last observation. Omitted in responses to writes.}
