# A pool, for `licet pool create FILE`. It is inactive until `licet pool activate`.
name: design
contract: acme-2026
#site: bordeaux                 # its site-operators may change the pool
#note: paid by the design team   # one line for people
size: 10                        # seats at a time, for all products together
#shared: true                   # reserve no seats, but use those that the contract's other pools leave
#valid_until: 2026-12-31        # includes that day; the pool never outlives its contract
products:
  cad:
    cap: 3                      # the most seats of this product (default: the pool's size)
    max_checkout_days: 7        # users can borrow seats for so many days (default 0: never)
    low_water: 1                # seats that nobody can borrow
    reservations:               # seats only for these users, domains or groups
      - {name: managers, seats: 1, users: [chief@acme.example], groups: [managers]}
  viewer: {}
restriction:                    # for the pool, or for a product; e-mail rules override domain rules
  include_domains: [acme.example, "*.acme.example"]
  exclude_emails: [guest@acme.example]
# Times are in seconds.
ttl_min: 30                     # how long a lease lasts without a renewal: limits and default
ttl_max: 86400
ttl_default: 300
linger: 0                       # how long a returned seat stays reserved for its user
queue_limit: 100                # how many can wait (default 0: no queue)
queue_limit_each: 5             # how many requests of one user can wait (default: no limit)
offer_ttl: 60                   # how long an offer is valid
ticket_ttl: 120                 # how long a ticket lasts without `licet queue keep`
mail_offers: false              # mail users when they get an offer; needs an offer_ttl of at least 600
