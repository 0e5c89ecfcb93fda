routes:
  - route: POST /v1/observations
    operationId: observeServer
    kinds: [write, MayObserve]
    summary: Tells licet what another license server has at this moment (rules O1 to O7).
    description: >-
      Each feature has a watched pool, `SERVER.FEATURE`, which is made if need be. The server's other pools become stale, so send no features if
      it is down. `licet observe` makes this request from the output of lmstat or rlmstat.
    body: {schema: Observation}
    responses:
      200: {description: The observation is taken., schema: Observed}
    problems: [too_many_watched]
    client: |
      // Observe tells the cluster what another license server has, and so keeps its watched pools up to date (rule O1).
      Observe(x apiv1.Observation)

schemas:
  Observation:
    required: [server]
    properties:
      server: Name
      valid_for: {type: integer, format: uint32, minimum: 1, maximum: 604800, description: The seconds until the pools are stale; default 300.}
      features: {type: array, maxItems: 1000, items: ObservedFeature, description: "They have at most 10,000 holders together."}
      from: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$",
        description: "For a part of a long observation: it says nothing about features whose names sort before this one, byte by byte."}
      before: {type: string, minLength: 1, maxLength: 64, pattern: "^[A-Za-z0-9][A-Za-z0-9._-]*$", description: "The `from` of the next part."}
    example: {server: cae, features: [{name: solver, issued: 10, in_use: 2, holders: [{user: ann, client: ws-1, seats: 2, mark: "101"}]}]}

  ObservedFeature:
    required: [name, issued]
    properties:
      name: Name
      issued: {type: integer, format: uint64, minimum: 1, maximum: 1000000000}
      in_use: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: The server's total without `reserved`. It wins over the holders.}
      reserved: {type: integer, format: uint64, minimum: 0, maximum: 1000000000, description: Reserved seats that nobody uses.}
      holders: {type: array, maxItems: 10000, items: ObservedHolder}

  ObservedHolder:
    description: One line of the server's list. It is the same line as last time if only its seats differ.
    required: [user, client, seats]
    properties:
      user: Line
      client: Line
      seats: {type: integer, format: uint64, minimum: 1, maximum: 1000000000}
      mark: {type: string, minLength: 1, maxLength: 254, description: "What tells it from other lines, such as a handle and a start."}
      rest: {type: string, minLength: 1, maxLength: 254, description: "The words after `client`, if the user's name may have spaces and go on there."}

  Observed:
    required: [stale]
    properties:
      stale: {type: integer, format: uint64, minimum: 0, description: How many of the server's pools the observation lacks.}
      ended: {type: array, items: Name, description: "Pools that have ended, and so no longer follow the server."}
      foreign: {type: array, items: Name, description: Pools that were left alone because this server did not make them.}

  Watch:
    description: The pool mirrors a feature of another license server (rule O1).
    required: [server, stale]
    properties:
      server: Name
      stale: {type: boolean, description: "Nobody knows what is free, so the pool grants nothing (rule O5)."}
      seen: {type: string, format: date-time, description: When it was last observed; not in answers to changes.}
