name: design
contract: "north:acme-2026"
size: 10
site: lyon
products:
  plm:
    cap: 8
    max_checkout_days: 7
    reservations:
      - name: wings
        seats: 2
        groups: [designers]
  sim:
    cap: 2
restriction:
  include_domains: [lyon.acme.example]
  include_groups: [designers]
guests:
  - product: sim
    users: [zed@bolt.example]
limits:
  - name: each
    seats: 3
    each: person
login_domain: lyon.acme.example
queue_limit: 1000
linger: 5 minutes
ride_out: 0
