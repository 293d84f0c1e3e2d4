# Runs the folder STELE_DIR that `stele setup` made. See docs/operators/deployment.md.
# STELE_BACKUPS is the folder that set-up got as --backups, if any.
# A health check keeps the image's intervals.
name: stele

x-service: &service
  image: stele
  build: ..
  # The configuration alone decides what listens where, and rate limits see real addresses.
  network_mode: host
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  restart: unless-stopped
  # Docker's default driver never rotates a log.
  logging: { driver: local }
  stop_grace_period: 40s
  ulimits: { nofile: 65536, core: 0 }
  environment:
    # The proxy is used only if this is set.
    NODE_USE_ENV_PROXY:
    # Docker would fill each missing name from its config.json, and Node prefers the lower case.
    HTTPS_PROXY: &proxy ${HTTPS_PROXY:-${https_proxy:-}}
    https_proxy: *proxy
    NO_PROXY: &no-proxy ${NO_PROXY:-${no_proxy:-}}
    no_proxy: *no-proxy
    HTTP_PROXY: ''
    http_proxy: ''
  # Empty folders hide these two, so a service sees only the secrets that it lists.
  tmpfs:
    - &hide-secrets /data/secrets:uid=1000,gid=1000,mode=0700
    - &hide-link /data/link

# Docker would create a missing folder for root, and the service could not write to it.
x-bind: &bind
  type: bind
  bind: { create_host_path: false }

x-folder: &folder
  <<: *bind
  source: ${STELE_DIR:?set STELE_DIR}
  target: /data
  read_only: true

services:
  node:
    <<: *service
    command: [start, --config, /data/config.yaml]
    healthcheck: { test: [CMD, stele, health, --config, /data/config.yaml] }
    # A read-only mount would still let the node connect to the custodian's socket.
    tmpfs: [*hide-secrets, *hide-link, /data/custodian, /data/gateway]
    secrets:
      - { source: node-passphrase, target: /data/secrets/node-passphrase }
      - { source: status-token, target: /data/secrets/status-token }
    volumes:
      - *folder
      - { <<: *bind, source: '${STELE_DIR}/data', target: /data/data }
      - node-tmp:/tmp

  custodian:
    <<: *service
    command: [custodian, --config, /data/custodian.yaml]
    healthcheck: { test: [CMD, stele, health, --config, /data/custodian.yaml] }
    tmpfs: [*hide-secrets]
    secrets:
      - { source: operator-passphrase, target: /data/secrets/operator-passphrase }
      - { source: master-passphrase, target: /data/secrets/master-passphrase }
      - { source: status-token, target: /data/secrets/status-token }
    volumes:
      - *folder
      - { <<: *bind, source: '${STELE_DIR}/custodian', target: /data/custodian }
      - custodian-tmp:/tmp

  gateway:
    <<: *service
    command: [gateway, --config, /data/gateway.yaml]
    healthcheck: { test: [CMD, stele, health, --config, /data/gateway.yaml] }
    secrets:
      - { source: operator-passphrase, target: /data/secrets/operator-passphrase }
      - { source: status-token, target: /data/secrets/status-token }
    volumes:
      - *folder
      - { <<: *bind, source: '${STELE_DIR}/gateway', target: /data/gateway }
      - gateway-tmp:/tmp

  backup:
    <<: *service
    command: [backup, run, --config, /data/config.yaml]
    healthcheck: { test: [CMD, stele, health, backup, --config, /data/config.yaml] }
    # It counts the custodian's format 1 keys, and must not reach the socket beside that folder.
    tmpfs: [*hide-secrets, *hide-link, '/data/custodian:uid=1000,gid=1000,mode=0700']
    secrets:
      - { source: backup-passphrase, target: /data/secrets/backup-passphrase }
    volumes:
      - *folder
      - { <<: *folder, source: '${STELE_DIR}/custodian/data', target: /data/custodian/data }
      - { <<: *bind, source: '${STELE_DIR}/backup-state', target: /data/backup-state }
      - <<: *bind
        source: ${STELE_BACKUPS:-${STELE_DIR}/backups}
        target: ${STELE_BACKUPS:-/data/backups}
      - backup-tmp:/tmp

# Imports and genome indexes fill the temporary folder, so it is on disk and not in memory.
volumes:
  node-tmp:
  custodian-tmp:
  gateway-tmp:
  backup-tmp:

secrets:
  node-passphrase:
    file: ${STELE_DIR}/secrets/node-passphrase
  operator-passphrase:
    file: ${STELE_DIR}/secrets/operator-passphrase
  master-passphrase:
    file: ${STELE_DIR}/secrets/master-passphrase
  backup-passphrase:
    file: ${STELE_DIR}/secrets/backup-passphrase
  status-token:
    file: ${STELE_DIR}/secrets/status-token
