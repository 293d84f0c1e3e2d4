# One institution: node, custodian, and gateway with the portal. See docs/operators/deployment.md.
# STELE_HOME is a folder with `institution` (keys, configuration and data) and `secrets`.
name: stele

x-service: &service
  image: stele
  build: ..
  # The configuration alone decides what listens where, and rate limits see real addresses.
  network_mode: host
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  restart: unless-stopped
  stop_grace_period: 40s
  ulimits: { nofile: 65536, core: 0 }
  environment: { CREDENTIALS_DIRECTORY: /run/secrets }

# Only the custodian may write to the whole folder, since its key file lies at the top.
services:
  node:
    <<: *service
    command: [start, --config, /data/config.yaml]
    secrets: [node-passphrase]
    volumes:
      - ${STELE_HOME:?set STELE_HOME}/institution:/data:ro
      - ${STELE_HOME}/institution/data:/data/data

  custodian:
    <<: *service
    command: [custodian, --config, /data/custodian.yaml]
    secrets: [operator-passphrase, master-passphrase]
    volumes:
      - ${STELE_HOME}/institution:/data
    # The image's check would ask the node's port.
    healthcheck: { disable: true }

  gateway:
    <<: *service
    command: [gateway, --config, /data/gateway.yaml]
    secrets: [operator-passphrase]
    volumes:
      - ${STELE_HOME}/institution:/data:ro
      - ${STELE_HOME}/institution/gateway:/data/gateway
    healthcheck: { disable: true }

  backup:
    <<: *service
    profiles: [backup]
    command: [backup, run, --config, /data/config.yaml]
    secrets: [backup-passphrase]
    volumes:
      - ${STELE_HOME}/institution:/data:ro
      - ${STELE_HOME}/institution/backup-state:/data/backup-state
      - ${STELE_HOME}/backups:/backups
    healthcheck: { disable: true }

secrets:
  backup-passphrase:
    file: ${STELE_HOME}/secrets/backup-passphrase
  node-passphrase:
    file: ${STELE_HOME}/secrets/node-passphrase
  operator-passphrase:
    file: ${STELE_HOME}/secrets/operator-passphrase
  master-passphrase:
    file: ${STELE_HOME}/secrets/master-passphrase
