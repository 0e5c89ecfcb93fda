groups:
  engineers:
    synced: true
