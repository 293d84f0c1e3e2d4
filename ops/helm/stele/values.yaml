# docs/operators/deployment.md explains the secrets, and gives an example.

# Required. No image is published: build the Dockerfile and push it to your registry.
image: ''
imagePullSecrets: []

# The texts of site.json, config.yaml, custodian.yaml, tls/ca.pem and peers.json from `stele setup`.
# They decide the numbers, the node's name, the public origins and the services' ports.
setup: { site: '', node: '', custodian: '', ca: '', peers: '' }

# Required without `setup`: the member number.
member: null
# Required: the text of genesis.json.
genesis: ''
# Required: a Secret with node.json, operator.json, status-token, node-passphrase,
# operator-passphrase and master-passphrase.
keysSecret: ''
# Required: a Secret of type kubernetes.io/tls, valid for the node's and the gateway's names.
tlsSecret: ''
# Required with node.config.backup: a Secret with backup-passphrase and the bucket's credentials.
backupSecret: ''
# Required with gateway.replicas: a Secret with custodian.pem, gateway.pem and ca.pem.
linkSecret: ''
# Public files to put beside the configuration, by name: authorities, key sets, peers.json.
files: {}
# Variables for every container, as in a pod's `env`. Each container also has its own list.
env: []

storageClass: ''
nodeSelector: {}
tolerations: []
# Takes any field of a pod's `securityContext`. On OpenShift, set each of these three to null.
podSecurityContext: { runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000 }

# Each `config` is merged over the configuration file that the chart writes.
# A path /run/credentials/SECRET/KEY in it mounts that key in the containers that read the setting.
node:
  # Required without `setup`: the node's name in the certificate.
  hostname: ''
  # Default: the member number.
  id: null
  # Default: 3Ti, for a year of 30,000 messages a day at each of ten members. Kubernetes refuses
  # another size in an upgrade, so without a value an installed release keeps its own.
  storage: null
  resources: { requests: { cpu: 1, memory: 1Gi } }
  env: []
  config: {}

custodian:
  # Default: 250Gi, for the same year.
  storage: null
  resources: { requests: { cpu: 250m, memory: 768Mi } }
  env: []
  config: {}

gateway:
  enabled: true
  # Public origins. At least one is required without `setup`.
  portalUrl: ''
  fhirUrl: ''
  # With a number, the gateways are a Deployment, and need config.database and linkSecret.
  # Without one, a single gateway runs in the node's pod.
  replicas: null
  # Where the Deployment's pods reach the node. Default: node.hostname, at services.rpc.port.
  nodeUrl: ''
  # Moves the single gateway's folder into config.database before it starts.
  move: false
  # Default: 20Gi.
  storage: null
  resources: { requests: { cpu: 500m, memory: 1Gi } }
  env: []
  config: {}

# The container that node.config.backup adds.
backup:
  resources: {}
  env: []

services:
  peers: { type: ClusterIP, port: 9000, annotations: {} }
  rpc: { type: ClusterIP, port: 8545, annotations: {} }
  portal: { type: ClusterIP, port: 443, annotations: {} }
  fhir: { type: ClusterIP, port: 443, annotations: {} }
  # Exists if gateway.config.mllp has a clientCa. Default port: the listener's.
  mllp: { type: ClusterIP, port: null, annotations: {} }
