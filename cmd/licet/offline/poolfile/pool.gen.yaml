# Code generated from api/spec by `make generate`. DO NOT EDIT.
# An example pool file for `licet pool apply -f FILE`. The file describes the whole pool, so any field that you
# omit gets its default. To use a field that is commented out, remove the # before it.
name: design
contract: acme-2026
#more_contracts: [acme-2026b]   # additional contracts; their seats are added together
#site: bordeaux                 # this site's site-operators may change the pool
#note: paid by the design team  # a one-line description
size: 10                        # how many seats (or units) can be in use at once, across all products
#shared: true                   # a shared pool has no seats allocated; it uses what the other pools leave free
#order: 1                       # requests that name no pool try the lowest order first (default: last)
#valid_until: 2026-12-31        # the pool expires after this day, or with its contract if that is earlier
products:
  cad:
    cap: 3                      # maximum seats of this product in use at once (default: the pool's size)
    max_checkout_days: 7        # users can borrow a seat for up to this many days (default 0: no borrowing)
    low_water: 1                # this many seats can't be borrowed
    #standby: {lyon: 2}         # seats that a site can grant while a network partition isolates it
    #seat: person_machine       # what counts as one seat, if stricter than the contract: person_machine or session
    #sessions: 2                # how many sessions can share one seat, if fewer than the contract allows
    reservations:               # seats kept for certain users, domains, groups, machines or networks
      - {name: managers, seats: 1, users: [chief@acme.example], groups: [managers]}
    #borrow_restriction: {include_groups: [field-staff]}   # who may borrow; same fields as restriction
  viewer: {}
#seats:                         # shared resources, only with `contract: own:NAME`; size must match their count
#  - {name: rig-a, values: {address: 192.0.2.5}}
#  - {name: rig-b, number: 7, out_of_service: the fan is broken}   # omit either of these to keep its value
restriction:                    # who may use the pool (or a product); e-mail rules override domain rules
  include_domains: [acme.example, "*.acme.example"]
  exclude_emails: [guest@acme.example]
  # You can also use include_users (logins), include_groups, include_machines (ws-17, lab-*) and
  # include_networks (192.0.2.0/24). Each include_ field has a matching exclude_ field.
#guests:                        # users who may use only this product, even if they are on no allow list
#  - {product: cad, users: [kim@contractor.example]}
#limits:                        # maximum seats for each person, machine or group; without `each`, for all together
#  - {name: each-person, seats: 2, each: person}
#  - {name: students, seats: 2, product: cad, groups: [students]}
#login_domain: acme.example     # treat the login ann as the same user as ann@acme.example
#trust_caller_groups: true      # trust groups sent by clients (default: only from `licet group`, tokens and sign-in)
#follow: true                   # the size, contracts and products follow what you have bought
#fixed: true                    # only operators may change the pool's size and expiry, or delete it
# A duration has a unit, such as 90s, 30m, 4h or 7d. A number without a unit means seconds.
ttl_min: 30s                    # minimum, maximum and default lease time (how long a lease lasts without a renewal)
ttl_max: 1d
ttl_default: 5m
ride_out: 4h                    # partition grace period: how long a site that is isolated, or without power, keeps
                                # its seats (default: 4h if the cluster has several sites)
linger: 0                       # how long a seat stays reserved for its user after it is checked in
#idle_after: 1h                 # reclaim a seat that is idle this long if somebody is waiting; can be set per product
#idle_always: true              # reclaim idle seats even if nobody is waiting
queue_limit: 100                # how many requests can be queued (default 1000; 0 turns the queue off)
queue_limit_each: 5             # how many requests each user can have queued (default: no limit)
#pass_for: 30m                  # smaller requests may overtake a queued request until it has waited this long
#max_head_start: 30m            # maximum priority: an urgent request can queue as if it had arrived this much earlier
offer_ttl: 1m                   # how long an offered seat is held for a queued request
ticket_ttl: 2m                  # how long a ticket stays in the queue without `licet queue keep`
mail_offers: false              # e-mail users when they are offered a seat; needs an offer_ttl of at least 10m
