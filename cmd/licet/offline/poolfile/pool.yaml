# A pool, for `licet pool apply -f FILE`. The file describes the whole pool: what it leaves out gets its default.
name: design
contract: acme-2026
#more_contracts: [acme-2026b]   # further purchases, whose seats add up
#site: bordeaux                 # its site-operators may change the pool
#note: paid by the design team   # one line for people
size: 10                        # seats (or units) at a time, for all products together
#shared: true                   # reserve no seats, but use those that the contract's other pools leave
#order: 1                       # requests that name no pool try the lowest first (default: last)
#valid_until: 2026-12-31        # includes that day; the pool never outlives its contract
products:
  cad:
    cap: 3                      # the most seats of this product (default: the pool's size)
    max_checkout_days: 7        # users can borrow seats for so many days (default 0: never)
    low_water: 1                # seats that nobody can borrow
    #seat: person_machine       # what counts as one seat, if stricter than the contract; or session
    #sessions: 2                # the most sessions for one seat, if fewer than the contract allows
    reservations:               # seats only for these users, domains, groups, machines or networks
      - {name: managers, seats: 1, users: [chief@acme.example], groups: [managers]}
    #borrow_restriction: {include_groups: [field-staff]}   # who may borrow; like a restriction
  viewer: {}
#seats:                         # only with `contract: own:NAME`, for shared resources; size is their number
#  - {name: rig-a, values: {address: 192.0.2.5}}
#  - {name: rig-b, number: 7, out_of_service: the fan is broken}   # without these two, both stay as they are
restriction:                    # for the pool, or for a product; e-mail rules override domain rules
  include_domains: [acme.example, "*.acme.example"]
  exclude_emails: [guest@acme.example]
  # Also include_ and exclude_users (logins), _groups, _machines (ws-17, lab-*) and _networks (192.0.2.0/24).
#limits:                        # for each person, machine or group; without each, those named share the seats
#  - {name: each-person, seats: 2, each: person}
#  - {name: students, seats: 2, product: cad, groups: [students]}
#login_domain: acme.example     # the login ann is the person ann@acme.example
#trust_caller_groups: true      # trust --groups; otherwise only `licet group`, tokens and logins give groups
#fixed: true                    # only operators may change its size and end, or delete it
# A duration has a unit, such as 90s, 30m, 4h or 7d. A bare number counts seconds.
ttl_min: 30s                    # how long a lease lasts without a renewal: limits and default
ttl_max: 1d
ttl_default: 5m
ride_out: 4h                    # partition grace period: an isolated site keeps its seats this long, as does one without power (default: 4h with several sites)
linger: 0                       # how long a returned seat stays reserved for its user
#idle_after: 1h                 # take unused programs' seats for those who wait; a product can have its own
#idle_always: true              # even if nobody waits
queue_limit: 100                # how many requests can wait (default 1000; 0 turns the queue off)
queue_limit_each: 5             # how many requests of one user can wait (default: no limit)
#pass_for: 30m                  # smaller requests may pass a ticket until it has waited this long
#max_head_start: 30m            # an urgent request may stand in the queue as if it had come this much earlier
offer_ttl: 1m                   # how long an offer is valid
ticket_ttl: 2m                  # how long a ticket lasts without `licet queue keep`
mail_offers: false              # mail users when they get an offer; needs an offer_ttl of at least 10m
