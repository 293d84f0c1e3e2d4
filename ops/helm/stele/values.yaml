# docs/operators/deployment.md explains the secrets, and gives an example.

# Required. No image is published: build the Dockerfile and push it to your registry.
image: ''
imagePullSecrets: []

# Required: the member number, and the text of genesis.json.
member: null
genesis: ''
# Required: a Secret with node.json, operator.json, status-token, node-passphrase,
# operator-passphrase and master-passphrase.
keysSecret: ''
# Required: a Secret of type kubernetes.io/tls, valid for the node's and the gateway's names.
tlsSecret: ''
# Required with node.config.backup: a Secret with backup-passphrase and the bucket's credentials.
backupSecret: ''
# Files to put beside the configuration, by name: authorities, key sets, peers.json.
files: {}

storageClass: ''
nodeSelector: {}
tolerations: []

# Each `config` is merged over the configuration file that the chart writes.
node:
  # Required: the node's name in the certificate.
  hostname: ''
  # Default: the member number.
  id: null
  storage: 200Gi
  resources: { requests: { cpu: 1, memory: 1Gi } }
  config: {}

custodian:
  storage: 20Gi
  resources: { requests: { cpu: 250m, memory: 512Mi } }
  config: {}

gateway:
  enabled: true
  # Public origins. At least one is required.
  portalUrl: ''
  fhirUrl: ''
  storage: 20Gi
  resources: { requests: { cpu: 500m, memory: 1Gi } }
  config: {}

services:
  peers: { type: ClusterIP, port: 9000, annotations: {} }
  rpc: { type: ClusterIP, port: 8545, annotations: {} }
  portal: { type: ClusterIP, port: 443, annotations: {} }
  fhir: { type: ClusterIP, port: 443, annotations: {} }
