# Settings for all pods; nodes.yaml sets those that differ per pod.
# `licet cluster config example` explains every key.
node:
  site: kubernetes                  # all pods are one site, so new pools get no partition grace period
  data_dir: /var/lib/licet/data
  listen: 0.0.0.0:7101
http:
  listen: 0.0.0.0:7001
gossip:
  key_file: /run/licet/gossip.key   # gossip only listens inside the pod; peers are found by DNS name
tls:
  ca: /run/licet/ca.pem
cluster:
  expect: 3                         # only used at the first start; don't change it when you scale
  peers: ["licet-0.licet-nodes:7101", "licet-1.licet-nodes:7101", "licet-2.licet-nodes:7101"]
  vendor_keys: [/run/licet/first.pub, /run/licet/vendor.pub]
  rejoin: true                      # a recreated pod rejoins automatically under the same name
auth:
  operator_token_file: /run/licet/token
log:
  format: json
backup:
  dir: /var/lib/licet/backups       # outside the data directory, so that wiping it keeps the backups
