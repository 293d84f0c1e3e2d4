{{- define "stele.labels" -}}
app.kubernetes.io/name: stele
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* The name differs, because the StatefulSet's selector cannot change and must not match these pods. */}}
{{- define "stele.gatewayLabels" -}}
app.kubernetes.io/name: stele-gateway
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Not empty if the gateways have pods of their own. */}}
{{- define "stele.hasDeployment" -}}
{{- with .Values.gateway }}
{{- if and .enabled (not (kindIs "invalid" .replicas)) }}
{{- if not (regexMatch "^[0-9]+$" (toString .replicas)) }}{{ fail "gateway.replicas must be a whole number" }}{{ end }}
{{- if .move }}{{ fail "finish gateway.move, and remove it, before you set gateway.replicas" }}{{ end }}
{{- $_ := required "gateway.config.database is required with gateway.replicas" .config.database }}
{{- $_ = required "linkSecret is required with gateway.replicas" $.Values.linkSecret -}}
true
{{- end }}
{{- end }}
{{- end }}

{{/* The containers' ports. Inside its pod the node's name means loopback, so set-up's ports are kept. */}}
{{- define "stele.ports" -}}
{{- range $name, $default := dict "peers" 9000 "rpc" 8545 "portal" 8600 "fhir" 8601 }}
{{- $service := get $.Values.services $name }}
{{ $name }}: {{ if and $service.host (gt (int $service.port) 1023) }}{{ $service.port }}{{ else }}{{ $default }}{{ end }}
{{- end }}
custodian: 8549
relay: 8550
{{- end }}

{{/* The port of MLLP. It is empty unless the gateway listens there beyond loopback. */}}
{{- define "stele.mllpPort" -}}
{{- $mllp := (.Values.gateway.config).mllp | default dict }}
{{- $isLoopback := regexMatch "^(localhost|::1|127[.].*)$" (toString $mllp.host) }}
{{- if and $mllp.clientCa (not $isLoopback) }}
{{- required "gateway.config.mllp.port is required" $mllp.port }}
{{- else if ne ((.Values.services.mllp).type | default "ClusterIP") "ClusterIP" }}
{{- fail "services.mllp needs gateway.config.mllp, with a clientCa and without a loopback host" }}
{{- end }}
{{- end }}

{{/* Each process: its command, configuration file, key file, passphrases and ports. */}}
{{- define "stele.processes" -}}
{{- $ports := include "stele.ports" . | fromYaml -}}
node:
  command: start
  file: config.yaml
  key: node.json
  passphrases: [node]
  admin: 8546
  ready: [--ready]
  ports: {{ pick $ports "peers" "rpc" | toJson }}
custodian:
  command: custodian
  file: custodian.yaml
  key: operator.json
  passphrases: [operator, master]
  admin: 8547
  ports: { {{- if .Values.linkSecret }}custodian: {{ $ports.custodian }}{{ end -}} }
{{- with .Values.gateway }}
{{- if .enabled }}
{{- $_ := required "gateway.portalUrl or gateway.fhirUrl is required" (or .portalUrl .fhirUrl) }}
gateway:
  command: gateway
  file: gateway.yaml
  key: operator.json
  passphrases: [operator]
  admin: 8548
  {{- if include "stele.hasDeployment" $ }}
  hasOwnPod: true
  ready: [--ready, --exclude, writes]
  {{- end }}
  ports:
    {{- if .portalUrl }}
    portal: {{ $ports.portal }}
    {{- end }}
    {{- if .fhirUrl }}
    fhir: {{ $ports.fhir }}
    {{- end }}
    {{- with include "stele.mllpPort" $ }}
    mllp: {{ . }}
    {{- end }}
{{- end }}
{{- end }}
{{- end }}
