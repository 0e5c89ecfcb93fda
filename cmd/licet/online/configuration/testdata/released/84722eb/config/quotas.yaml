quotas:
  - contract: "north:acme-2026"
    site: lyon
    areas:
      primary: 10
    products:
      plm: 12
