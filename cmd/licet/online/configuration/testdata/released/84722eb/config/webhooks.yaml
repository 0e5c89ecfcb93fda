webhooks:
  - name: ops
    kinds: [area_shrinks]
