routes:
  - route: GET /v1/pools/{pool}/projects
    operationId: listProjects
    kinds: [read, MayReadUse, scoped]
    summary: Lists the open projects of a pool, by name.
    parameters: [PoolName, AfterProject, Limit]
    responses:
      200: {description: A page of projects., schema: ProjectList}
    problems: [pool_not_found]

  - route: POST /v1/pools/{pool}/projects/convert
    operationId: convertProject
    kinds: [write, MayHaveSeats, scoped]
    summary: Switches an open project to a product of the other model (rule T5).
    description: The project swaps its token for one of the other product at once, or not at all. It can become mono only with at most one connection.
    parameters: [PoolName, DryRun, IdempotencyKey, Prove, ProofVersion, Seen]
    body: {schema: Conversion}
    responses:
      200: {description: The project., schema: Project, headers: [Licet-Proof]}
    problems: [not_holder, user_barred, lease_not_found, product_not_in_pool, cap_reached, count_above_limit, limit_reached, pool_full, pool_inactive,
      product_not_granted, project_not_allowed, project_open_as_mono, project_open_as_team, project_shared, quantity_reached, queue_ahead,
      release_not_covered, seats_reserved, lease_ended]

parameters:
  AfterProject:
    name: after
    in: query
    description: Lists the projects after this name; use `next` of the previous page.
    schema: Line

schemas:
  Project:
    description: An open project, which holds one token as long as somebody is connected (rules T1 to T4).
    required: [pool, project, product, connections, since]
    properties:
      pool: Name
      project: {type: string}
      product: {type: string, description: The product whose token it holds.}
      connections: {type: integer, format: uint64, minimum: 1}
      since: {type: string, format: date-time}
      reservation: {type: string, description: The reservation that its token came from.}
      asked: {like: CheckoutDone}
    example: {pool: design, project: bridge, product: review-team, connections: 4, since: "2026-09-01T08:00:00Z"}

  ProjectList:
    required: [projects]
    properties:
      projects: {type: array, items: Project}
      next: {type: string, description: The `after` of the next page; absent on the last one.}

  Conversion:
    required: [project, product]
    properties:
      project: Line
      product: Name
      lease: {type: integer, format: uint64, minimum: 1, maximum: 9007199254740991, description: "A connection to the project. Whoever manages the pool may leave out both this and the handle."}
      handle: {type: string, minLength: 1, maxLength: 128, description: The secret handle of that lease., x-go-type: Handle}
    example: {project: bridge, product: review-mono, lease: 42, handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}
