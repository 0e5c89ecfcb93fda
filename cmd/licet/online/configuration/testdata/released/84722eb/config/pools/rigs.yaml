name: rigs
contract: "own:rigs"
size: 1
products:
  rigs: {}
seats:
  - number: 1
    name: rig-a
    values:
      address: "192.0.2.5"
queue_limit: 1000
ride_out: 0
