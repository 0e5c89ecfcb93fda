tokens:
  - name: farm
    role: client
    pools: ["*"]
    max_leases: 100
    expires: 2100-01-01T00:00:00Z
  - name: wiki
    role: instance
    instance: wiki
    contract: "north:acme-2026"
