routes:
  - route: POST /v1/sites/{site}/dark
    operationId: declareDark
    kinds: [write, MayAdminister]
    summary: Frees the seats that wait for a site which has lost power (rule S5).
    description: >-
      Use it only if no program runs at the site. Its nodes don't learn of it while they are cut off, so seats could be in use twice. The
      vendor's page of usage counts the seats.
    parameters:
      - {name: site, in: path, required: true, description: "The site, or the id of a node that has none.", schema: Name, example: lyon}
    responses:
      200: {description: What was freed., schema: DarkSite}
    problems: [nothing_anchored, unsupported]

parameters:
  RideOut:
    name: Licet-Ride-Out
    in: header
    description: >-
      `true` anchors the lease at this node if its pool has `ride_out` (rule S1). Renew through the same node: it extends the lease while it
      is cut off.
    schema: {type: boolean, default: false}

schemas:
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
