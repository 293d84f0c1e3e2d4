{{- define "stele.labels" -}}
app.kubernetes.io/name: stele
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "stele.tls" -}}
{ certificate: /run/tls/tls.crt, key: /run/tls/tls.key }
{{- end }}

{{/* Each process: its command, configuration file, key file, passphrases and ports. */}}
{{- define "stele.processes" -}}
node:
  command: start
  file: config.yaml
  key: node.json
  passphrases: [node]
  admin: 8546
  ports: { peers: 9000, rpc: 8545 }
custodian:
  command: custodian
  file: custodian.yaml
  key: operator.json
  passphrases: [operator, master]
  admin: 8547
  ports: {}
{{- with .Values.gateway }}
{{- if .enabled }}
{{- $_ := required "gateway.portalUrl or gateway.fhirUrl is required" (or .portalUrl .fhirUrl) }}
gateway:
  command: gateway
  file: gateway.yaml
  key: operator.json
  passphrases: [operator]
  admin: 8548
  ports:
    {{- if .portalUrl }}
    portal: 8600
    {{- end }}
    {{- if .fhirUrl }}
    fhir: 8601
    {{- end }}
{{- end }}
{{- end }}
{{- end }}

{{- define "stele.config.node" -}}
node: {{ .Values.node.id | default .Values.member | int64 }}
genesis: genesis.json
dataDir: /data/node
keystore: /tmp/node.json
statusTokenFile: /run/secrets/stele/status-token
p2p: { listen: [/ip4/0.0.0.0/tcp/9000] }
rpc: { host: 0.0.0.0, port: 8545, tls: {{ include "stele.tls" . }} }
{{- end }}

{{- define "stele.config.custodian" -}}
member: {{ required "member is required" .Values.member | int64 }}
genesis: genesis.json
rpc: https://{{ required "node.hostname is required" .Values.node.hostname }}:8545
statusTokenFile: /run/secrets/stele/status-token
operator: /tmp/operator.json
dataDir: /data/custodian
socket: /run/stele/custodian.sock
{{- end }}

{{- define "stele.config.gateway" -}}
custodian: custodian.yaml
dataDir: /data/gateway
tls: {{ include "stele.tls" . }}
{{- with .Values.gateway.portalUrl }}
portal: { host: 0.0.0.0, port: 8600, url: {{ quote . }} }
{{- end }}
{{- with .Values.gateway.fhirUrl }}
fhir: { host: 0.0.0.0, port: 8601, url: {{ quote . }} }
{{- end }}
{{- end }}
