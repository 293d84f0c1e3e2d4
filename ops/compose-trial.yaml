# A trial network of four nodes in containers, without custodians. Only its `init` is tested.
#   docker compose -f ops/compose-trial.yaml up --build
#   curl -s http://127.0.0.1:8511/readyz?verbose
# `init` makes the keys of all four in one place, which is why this is a trial: real members run `stele keygen` each at home (docs/operators/manual-installation.md).
name: stele-trial

x-node: &node
  image: stele
  build: ..
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: on-failure
  stop_grace_period: 40s
  depends_on:
    init:
      condition: service_completed_successfully

services:
  init:
    image: stele
    build: ..
    # Root only to hand the fresh volumes to the user of the nodes.
    user: "0"
    entrypoint: [sh, /init.sh]
    command: [/network]
    # It is no service, and ends at once.
    healthcheck: { disable: true }
    volumes:
      - ./compose-init.sh:/init.sh:ro
      - node1:/network/node1
      - node2:/network/node2
      - node3:/network/node3
      - node4:/network/node4

  node1:
    <<: *node
    command: [start, --config, /network/node1/config.yaml]
    healthcheck: { test: [CMD, stele, health, --config, /network/node1/config.yaml] }
    volumes: ["node1:/network/node1"]
    ports: ["127.0.0.1:8510:8545", "127.0.0.1:8511:8546"]
  node2:
    <<: *node
    command: [start, --config, /network/node2/config.yaml]
    healthcheck: { test: [CMD, stele, health, --config, /network/node2/config.yaml] }
    volumes: ["node2:/network/node2"]
    ports: ["127.0.0.1:8520:8545", "127.0.0.1:8521:8546"]
  node3:
    <<: *node
    command: [start, --config, /network/node3/config.yaml]
    healthcheck: { test: [CMD, stele, health, --config, /network/node3/config.yaml] }
    volumes: ["node3:/network/node3"]
    ports: ["127.0.0.1:8530:8545", "127.0.0.1:8531:8546"]
  node4:
    <<: *node
    command: [start, --config, /network/node4/config.yaml]
    healthcheck: { test: [CMD, stele, health, --config, /network/node4/config.yaml] }
    volumes: ["node4:/network/node4"]
    ports: ["127.0.0.1:8540:8545", "127.0.0.1:8541:8546"]

volumes:
  node1:
  node2:
  node3:
  node4:
