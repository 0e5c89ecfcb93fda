instances:
  - name: wiki
    contract: "north:acme-2026"
    allocation:
      primary: 20
  - name: wiki-lyon
    contract: "north:acme-2026"
    allocation:
      primary: 10
    site: lyon
    note: "The wiki of Lyon"
