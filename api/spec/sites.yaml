routes:
  - route: POST /v1/sites/{site}/dark
    operationId: declareDark
    kinds: [write, MayAdminister]
    summary: Frees the seats that wait for a site which has lost power (rule S5).
    description: >-
      Use it only if no program runs at the site. Its nodes don't learn of it while they are cut off, so seats could be in use twice. The
      vendor's page of usage counts the seats. It is refused if the site's node answers the node that you ask.
    parameters:
      - {name: site, in: path, required: true, description: "The site, or the id of a node that has none.", schema: Name, example: lyon}
    responses:
      200: {description: What was freed., schema: DarkSite}
    problems: [nothing_anchored, site_answers, unsupported]
    client: |
      // DeclareDark frees the seats that wait for a site which has lost power (rule S5). It takes an
      // operator. If programs still run there, their seats are then in use twice.
      DeclareDark(site string)

  - route: GET /v1/cluster/exposure
    operationId: getExposure
    kinds: [read, MayRead]
    summary: Counts the seats that would end if their holder's site were cut off (rule S6).
    description: It reads all leases. Borrows and lingering seats need no renewals, and are left out.
    responses:
      200: {description: The seats in use., schema: Exposure}
    client: Exposure()

parameters:
  RideOut:
    name: Licet-Ride-Out
    in: header
    description: >-
      `true` anchors the lease at this node if its pool has `ride_out` (rule S1). Renew through the same node: it extends the lease while it
      is cut off.
    schema: {type: boolean, default: false}

schemas:
  Exposure:
    required: [safe, no_ride_out, unanchored, away]
    properties:
      safe: {type: integer, format: uint64, minimum: 0, description: "Seats that are anchored at their holder's site, or whose holder's site is not known."}
      no_ride_out: {type: integer, format: uint64, minimum: 0, description: Seats of pools without `ride_out`.}
      unanchored: {type: integer, format: uint64, minimum: 0, description: Seats whose program has asked for no anchor.}
      away: {type: integer, format: uint64, minimum: 0, description: Seats that were last renewed at another site than their holder's.}
      sites: {type: array, items: {type: string}, description: The sites whose networks are known.}
    example: {safe: 120, no_ride_out: 4, unanchored: 0, away: 1, sites: [lyon, paris]}

  DarkSite:
    required: [site, leases, seats]
    properties:
      site: {type: string}
      leases: {type: integer, format: uint64, minimum: 0, description: "The leases that end: at once, or when their last renewal runs out."}
      seats: {type: integer, format: uint64, minimum: 0, description: Their seats.}
    example: {site: lyon, leases: 12, seats: 14}

  RidingSite:
    description: A site that is cut off, with the seats that are kept for it (rule S2).
    required: [site, seats, leases, revoked, until, here]
    properties:
      site: {type: string, description: "The site, or the id of a node that has none."}
      seats: {type: integer, format: uint64, minimum: 0}
      leases: {type: integer, format: uint64, minimum: 1}
      revoked: {type: integer, format: uint64, minimum: 0, description: How many of these leases end as soon as the site is back.}
      until: {type: string, format: date-time, description: When the last of them ends if the site stays cut off.}
      here: {type: boolean, description: The node that answers is the one that is cut off.}
