# One institution whose keys `stele keygen` made. For a folder from `stele setup`, use compose-setup.yaml.
# See docs/operators/deployment.md.
# STELE_HOME is a folder with `institution` (keys, configuration and data) and `secrets`.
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
    CREDENTIALS_DIRECTORY: /run/secrets
    # The proxy is used only if this is set.
    NODE_USE_ENV_PROXY:
    # Docker would fill each missing name from its config.json, and Node prefers the lower case.
    HTTPS_PROXY: &proxy ${HTTPS_PROXY:-${https_proxy:-}}
    https_proxy: *proxy
    NO_PROXY: &no-proxy ${NO_PROXY:-${no_proxy:-}}
    no_proxy: *no-proxy
    HTTP_PROXY: ''
    http_proxy: ''

# Only the custodian may write to the whole folder, since its key file lies at the top.
services:
  node:
    <<: *service
    command: [start, --config, /data/config.yaml]
    healthcheck: { test: [CMD, stele, health, --config, /data/config.yaml] }
    secrets: [node-passphrase]
    volumes:
      - ${STELE_HOME:?set STELE_HOME}/institution:/data:ro
      - ${STELE_HOME}/institution/data:/data/data
      - node-tmp:/tmp

  custodian:
    <<: *service
    command: [custodian, --config, /data/custodian.yaml]
    healthcheck: { test: [CMD, stele, health, --config, /data/custodian.yaml] }
    secrets: [operator-passphrase, master-passphrase]
    volumes:
      - ${STELE_HOME}/institution:/data
      - custodian-tmp:/tmp

  gateway:
    <<: *service
    command: [gateway, --config, /data/gateway.yaml]
    healthcheck: { test: [CMD, stele, health, --config, /data/gateway.yaml] }
    secrets: [operator-passphrase]
    volumes:
      - ${STELE_HOME}/institution:/data:ro
      - ${STELE_HOME}/institution/gateway:/data/gateway
      - gateway-tmp:/tmp

  backup:
    <<: *service
    profiles: [backup]
    command: [backup, run, --config, /data/config.yaml]
    healthcheck: { test: [CMD, stele, health, backup, --config, /data/config.yaml] }
    secrets: [backup-passphrase]
    # It counts the custodian's format 1 keys, and must not reach the socket beside that folder.
    tmpfs: ['/data/custodian:uid=1000,gid=1000,mode=0700']
    volumes:
      - ${STELE_HOME}/institution:/data:ro
      - type: bind
        source: ${STELE_HOME}/institution/custodian/keys
        target: /data/custodian/keys
        read_only: true
        bind: { create_host_path: false }
      - ${STELE_HOME}/institution/backup-state:/data/backup-state
      - ${STELE_HOME}/backups:/backups
      - backup-tmp:/tmp

# Imports and genome indexes fill the temporary folder, so it is on disk and not in memory.
volumes:
  node-tmp:
  custodian-tmp:
  gateway-tmp:
  backup-tmp:

secrets:
  backup-passphrase:
    file: ${STELE_HOME}/secrets/backup-passphrase
  node-passphrase:
    file: ${STELE_HOME}/secrets/node-passphrase
  operator-passphrase:
    file: ${STELE_HOME}/secrets/operator-passphrase
  master-passphrase:
    file: ${STELE_HOME}/secrets/master-passphrase
