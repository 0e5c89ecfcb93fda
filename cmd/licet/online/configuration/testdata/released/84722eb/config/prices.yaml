prices:
  - product: plm
    vendor: north
    cents: 420000
