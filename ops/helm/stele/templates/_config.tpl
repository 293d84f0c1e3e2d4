{{- define "stele.tls" -}}
{ certificate: /run/tls/tls.crt, key: /run/tls/tls.key }
{{- end }}

{{- define "stele.config.node" -}}
{{- $ports := include "stele.ports" . | fromYaml -}}
node: {{ .Values.node.id | default .Values.member | int64 }}
genesis: genesis.json
dataDir: /data/node
keystore: /tmp/node.json
statusTokenFile: /run/secrets/stele/status-token
p2p: { listen: [/ip4/0.0.0.0/tcp/{{ $ports.peers }}] }
rpc: { host: 0.0.0.0, port: {{ $ports.rpc }}, tls: {{ include "stele.tls" . }} }
{{- end }}

{{- define "stele.config.custodian" -}}
{{- $ports := include "stele.ports" . | fromYaml -}}
member: {{ required "member is required" .Values.member | int64 }}
genesis: genesis.json
rpc: https://{{ required "node.hostname is required" .Values.node.hostname }}:{{ $ports.rpc }}
statusTokenFile: /run/secrets/stele/status-token
operator: /tmp/operator.json
dataDir: /data/custodian
socket: /run/stele/custodian.sock
{{- with .Values.linkSecret }}
listen:
  host: 0.0.0.0
  port: {{ $ports.custodian }}
  gateways: [gateways]
  tls:
    certificate: /run/credentials/{{ . }}/custodian.pem
    key: /run/credentials/{{ . }}/custodian.pem
    clientCa: /run/credentials/{{ . }}/ca.pem
{{- end }}
{{- end }}

{{- define "stele.config.gateway" -}}
{{- $ports := include "stele.ports" . | fromYaml -}}
dataDir: /data/gateway
tls: {{ include "stele.tls" . }}
{{- if include "stele.hasDeployment" . }}
custodian: remote-custodian.yaml
relay: { port: {{ $ports.relay }} }
{{- else }}
custodian: custodian.yaml
{{- end }}
{{- if include "stele.mllpPort" . }}
mllp: { host: 0.0.0.0 }
{{- end }}
{{- with .Values.gateway.portalUrl }}
portal: { host: 0.0.0.0, port: {{ $ports.portal }}, url: {{ quote . }} }
{{- end }}
{{- with .Values.gateway.fhirUrl }}
fhir: { host: 0.0.0.0, port: {{ $ports.fhir }}, url: {{ quote . }} }
{{- end }}
{{- end }}

{{/* How a gateway in a pod of its own reaches the node and the custodian. */}}
{{- define "stele.config.remote" -}}
{{- $public := printf "https://%s:%v" .Values.node.hostname .Values.services.rpc.port -}}
rpc: {{ .Values.gateway.nodeUrl | default $public | quote }}
remote:
  urls: ['https://{{ .Release.Name }}-custodian:{{ (include "stele.ports" . | fromYaml).custodian }}']
  tls:
    certificate: /run/credentials/{{ .Values.linkSecret }}/gateway.pem
    key: /run/credentials/{{ .Values.linkSecret }}/gateway.pem
    ca: /run/credentials/{{ .Values.linkSecret }}/ca.pem
{{- end }}

{{/* Each process's settings, and as `shared` those of the custodian that a gateway reads. */}}
{{- define "stele.configs" -}}
{{- $configs := dict }}
{{- range $name, $process := include "stele.processes" . | fromYaml }}
{{- $admin := dict "host" "0.0.0.0" "port" .admin "tls" (include "stele.tls" $ | fromYaml) }}
{{- $own := include (print "stele.config." $name) $ | fromYaml }}
{{- $_ := mergeOverwrite (dict "version" 1 "admin" $admin) $own (get $.Values $name).config | set $configs $name }}
{{- end }}
{{- $shared := omit $configs.custodian "listen" "admin" "keystore" "masterPassphraseFile" "masterPassphraseCommand" | deepCopy }}
{{- if include "stele.hasDeployment" . }}
{{- $shared = include "stele.config.remote" . | fromYaml | mergeOverwrite $shared }}
{{- end }}
{{- set $configs "shared" $shared | toYaml }}
{{- end }}
