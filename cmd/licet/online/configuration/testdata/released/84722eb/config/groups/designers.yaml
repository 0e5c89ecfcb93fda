groups:
  designers:
    users: [ann, bob, rob@acme.example]
    machines: [ws-17]
    networks: ["192.0.2.0/24"]
