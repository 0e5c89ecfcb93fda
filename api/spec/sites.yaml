routes:
  - route: POST /v1/sites/{site}/dark
    operationId: declareDark
    kinds: [write, MayAdminister]
    summary: Marks a site as down, which frees the seats that are held for it.
    description: >-
      Use this after a site has lost power, and only if no programs are running there. If the site is merely isolated by
      a network partition, its nodes don't learn of the change, so seats could be in use twice. The freed seats appear
      in the vendor's signed usage report. The request is rejected if the node that receives it can still reach the
      site's node (rule S5).
    parameters:
      - name: site
        in: path
        required: true
        description: The name of the site, or the id of a node that has no site.
        schema: Name
        example: lyon
    responses:
      200: {description: The leases and seats that were freed., schema: DarkSite}
    problems: [nothing_anchored, site_answers, unsupported]
    client: |
      // DeclareDark marks a site as down, which frees the seats that are held for it (rule S5). It needs
      // the operator role. If programs are still running at the site, their seats are then in use twice.
      DeclareDark(site string)

  - route: GET /v1/cluster/exposure
    operationId: getExposure
    kinds: [read, MayRead]
    summary: Counts the seats that would be lost if a network partition isolated their holder's site (rule S6).
    description: >-
      The node reads all leases for this request. Borrowed and lingering seats need no renewals, so they are not
      counted.
    responses:
      200: {description: "The seats in use, by how a partition would affect them.", schema: Exposure}
    client: Exposure()

parameters:
  RideOut:
    name: Licet-Ride-Out
    in: header
    description: >-
      Set to `true` to make this node the lease's home node, if the pool has a partition grace period (`ride_out`). Send
      renewals to the same node, because it can extend the lease while a network partition isolates it (rule S1).
    schema: {type: boolean, default: false}

schemas:
  Exposure:
    description: The seats in use, grouped by whether they would survive a network partition.
    required: [safe, no_ride_out, unanchored, away]
    properties:
      safe: {type: integer, format: uint64, minimum: 0,
        description: "Seats whose home node is at their holder's site, or whose holder's site is unknown."}
      no_ride_out: {type: integer, format: uint64, minimum: 0,
        description: "Seats in pools that have no partition grace period (`ride_out`)."}
      unanchored: {type: integer, format: uint64, minimum: 0,
        description: "Seats without a home node, because their program didn't send `Licet-Ride-Out`."}
      away: {type: integer, format: uint64, minimum: 0,
        description: "Seats that were last renewed through a node at a different site than their holder's."}
      sites: {type: array, items: {type: string}, description: The sites whose networks are known.}
    example: {safe: 120, no_ride_out: 4, unanchored: 0, away: 1, sites: [lyon, paris]}

  DarkSite:
    description: The result of marking a site as down.
    required: [site, leases, seats]
    properties:
      site: {type: string}
      leases: {type: integer, format: uint64, minimum: 0,
        description: "The number of leases that end, either at once or when their last renewal expires."}
      seats: {type: integer, format: uint64, minimum: 0, description: The number of seats in those leases.}
      at_risk: SeatsAtRisk
    example: {site: lyon, leases: 12, seats: 14}

  RidingSite:
    description: A site that is isolated by a network partition, and the seats that are held for it (rule S2).
    required: [site, seats, leases, revoked, until, here]
    properties:
      site: {type: string, description: "The name of the site, or the id of a node that has no site."}
      seats: {type: integer, format: uint64, minimum: 0}
      leases: {type: integer, format: uint64, minimum: 1}
      revoked: {type: integer, format: uint64, minimum: 0,
        description: How many of the leases will end as soon as the site is reachable again.}
      until: {type: string, format: date-time,
        description: When the last of the leases ends if the site stays isolated.}
      here: {type: boolean, description: True if the responding node is itself the isolated one.}
      running: {type: boolean,
        description: "True if some member still reaches the home node of these leases, so the site has not lost power."}
      gone:
        type: boolean
        description: >-
          True if the site is not isolated, but the home node of these leases was removed or replaced. Their seats stay
          taken until the grace period is over, or the site is marked as down.
