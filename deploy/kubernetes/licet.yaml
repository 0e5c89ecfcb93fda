# What all pods share; nodes.yaml has what differs. `licet cluster config example` explains every key.
node:
  data_dir: /var/lib/licet/data
  listen: 0.0.0.0:7101
http:
  listen: 0.0.0.0:7001
gossip:
  key_file: /run/licet/gossip.key   # gossip stays inside the pod: peers have names
tls:
  ca: /run/licet/ca.pem
cluster:
  expect: 3                         # it counts at the first start alone: leave it when you scale
  peers: ["licet-0.licet-nodes:7101", "licet-1.licet-nodes:7101", "licet-2.licet-nodes:7101"]
  vendor_keys: [/run/licet/first.pub, /run/licet/vendor.pub]
  rejoin: true                      # pods come back under their names
auth:
  operator_token_file: /run/licet/token
log:
  format: json
backup:
  dir: /var/lib/licet/backups       # beside the data, which an operator may wipe
