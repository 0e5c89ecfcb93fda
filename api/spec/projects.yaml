routes:
  - route: GET /v1/pools/{pool}/projects
    operationId: listProjects
    kinds: [read, MayReadUse, scoped]
    summary: Lists the open projects of a pool, sorted by name.
    parameters: [PoolName, AfterProject, Limit]
    responses:
      200: {description: A page of projects., schema: ProjectList}
    problems: [pool_not_found]
    client: |
      // Projects lists one page of a pool's open projects, in name order. An empty after selects the
      // first page. A pageSize of 0 means the node's default.
      Projects(pool, after string, pageSize int)?after=after&limit=pageSize

      // AllProjects iterates over a pool's open projects.
      AllProjects(pool string)?after=""

  - route: POST /v1/pools/{pool}/projects/convert
    operationId: convertProject
    kinds: [write, MayHaveSeats, scoped]
    summary: Converts an open project between a `mono` and a `team` token.
    description: >-
      In one atomic step, the project swaps its token for a token of the other product. It can convert to `mono` only if
      it has at most one connection (rule T5).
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
    description: Starts the page after the project with this name. Use `next` from the previous page.
    schema: Line

schemas:
  Project:
    description: >-
      An open project. It holds one project token for as long as at least one user is connected (rules T1 to T4).
    required: [pool, project, product, connections, since]
    properties:
      pool: Name
      project: {type: string}
      product: {type: string, description: The product whose token the project holds.}
      connections: {type: integer, format: uint64, minimum: 1, description: The number of connections to the project.}
      since: {type: string, format: date-time}
      reservation: {type: string, description: "The reservation that the token uses now, if any."}
      asked: {like: CheckoutDone}
    example: {pool: design, project: bridge, product: review-team, connections: 4, since: "2026-09-01T08:00:00Z"}

  ProjectList:
    required: [projects]
    properties:
      projects: {type: array, items: Project}
      next: {type: string, description: "The value of `after` for the next page. Omitted on the last page."}

  Conversion:
    required: [project, product]
    properties:
      project: Line
      product: Name
      lease:
        type: integer
        format: uint64
        minimum: 1
        maximum: 9007199254740991
        description: >-
          The lease of one of the project's connections. If you have permission to manage the pool, you can omit both
          `lease` and `handle`.
      handle: {type: string, minLength: 1, maxLength: 128, description: The secret handle of that lease., x-go-type: Handle}
    example: {project: bridge, product: review-mono, lease: 42, handle: bm90LXNlY3JldC1qdXN0LWFuLWV4}
