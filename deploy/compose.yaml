# A cluster with three sites. Each site has its own network for clients, and the nodes talk to each other on the
# internal network `sites`. Applications in other containers reach all three nodes by name on the network `applications`.
# `make docker-up` builds the image, creates the secrets and directories, and starts the cluster. deploy/containers
# sets the variables.
version: "3.8"

x-node: &node
  image: licet:dev
  user: ${LICET_USER:?run make docker-up}
  restart: unless-stopped
  # Docker ignores exit codes, so a node that must not be restarted waits instead of exiting.
  command: [server, --config, /etc/licet/licet.yaml, --stay-down]
  # A graceful stop drains requests and transfers leadership. It takes at most 15 seconds.
  stop_grace_period: 20s
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  logging: {driver: json-file, options: {max-size: 10m, max-file: "3"}}

services:
  bordeaux:
    <<: *node
    container_name: ${LICET_PROJECT}-bordeaux
    hostname: bordeaux
    ports: ["127.0.0.1:${LICET_PORT}:7001"]
    volumes: ["${LICET_DIR}/bordeaux/etc:/etc/licet:ro", "${LICET_DIR}/bordeaux/data:/var/lib/licet"]
    networks: {bordeaux: {}, applications: {}, sites: {ipv4_address: "${LICET_SUBNET}.11"}}
  lyon:
    <<: *node
    container_name: ${LICET_PROJECT}-lyon
    hostname: lyon
    ports: ["127.0.0.1:${LICET_PORT_2}:7001"]
    volumes: ["${LICET_DIR}/lyon/etc:/etc/licet:ro", "${LICET_DIR}/lyon/data:/var/lib/licet"]
    networks: {lyon: {}, applications: {}, sites: {ipv4_address: "${LICET_SUBNET}.12"}}
  paris:
    <<: *node
    container_name: ${LICET_PROJECT}-paris
    hostname: paris
    ports: ["127.0.0.1:${LICET_PORT_3}:7001"]
    volumes: ["${LICET_DIR}/paris/etc:/etc/licet:ro", "${LICET_DIR}/paris/data:/var/lib/licet"]
    networks: {paris: {}, applications: {}, sites: {ipv4_address: "${LICET_SUBNET}.13"}}

networks:
  bordeaux: {}
  lyon: {}
  paris: {}
  applications: {}
  sites:
    internal: true
    ipam: {config: [{subnet: "${LICET_SUBNET}.0/24"}]}
