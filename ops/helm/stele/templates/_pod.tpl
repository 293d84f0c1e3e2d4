{{/* What the StatefulSet's pod and the gateways' pods have in common. */}}
{{- define "stele.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- $context := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- /* `helm upgrade --reuse-values` keeps an earlier chart's defaults, which lack this value. */}}
{{- $chosen := dict "runAsUser" 1000 "runAsGroup" 1000 "fsGroup" 1000 }}
{{- if kindIs "map" .Values.podSecurityContext }}{{ $chosen = .Values.podSecurityContext }}{{ end }}
securityContext: {{ mergeOverwrite $context $chosen | toJson }}
{{- end }}

{{- define "stele.podVolumes" -}}
- { name: config, configMap: { name: {{ .Release.Name }} } }
- name: tls
  secret: { secretName: {{ required "tlsSecret is required" .Values.tlsSecret | quote }} }
{{- end }}

{{/* The probes that restart a frozen service. It takes a list of the service and its file. */}}
{{- define "stele.liveness" -}}
{{- $check := list "stele" "health" (first .) "--config" (print "/etc/stele/" (last .)) -}}
startupProbe:
  exec: { command: {{ toJson $check }} }
  timeoutSeconds: 10
  failureThreshold: 180
livenessProbe:
  exec: { command: {{ toJson $check }} }
  timeoutSeconds: 10
  periodSeconds: 30
  failureThreshold: 4
{{- end }}

{{/* The templates below take a list of the root context and a container's name. */}}

{{/* A container's own variable replaces a common one of the same name. */}}
{{- define "stele.env" -}}
{{- $values := (first .).Values }}
{{- $own := (get $values (last .) | default dict).env | default list }}
{{- $replaced := dict }}
{{- range $own }}{{ $_ := set $replaced .name true }}{{ end }}
{{- range $values.env }}
{{- if not (hasKey $replaced .name) }}
- {{ toJson . }}
{{- end }}
{{- end }}
{{- range $own }}
- {{ toJson . }}
{{- end }}
{{- end }}

{{/* The sources of a projected volume: each /run/credentials/SECRET/KEY that the container reads. */}}
{{- define "stele.credentials" -}}
{{- $configs := include "stele.configs" (first .) | fromYaml }}
{{- $gateway := $configs.gateway | default dict }}
{{- $read := dict
  "node" (omit $configs.node "backup")
  "custodian" $configs.custodian
  "gateway" (list $gateway $configs.shared)
  "backup" (list (pick $configs.node "backup" "vault") (pick $gateway "database" "clients" "openId" "labelLists"))
}}
{{- $text := print (get $read (last .) | toJson) (include "stele.env" .) }}
{{- range regexFindAll "\"/run/credentials/[^\"]*" $text -1 | uniq }}
{{- $path := trimPrefix "\"/run/credentials/" . }}
{{- if not (regexMatch "^[a-z0-9][a-z0-9.-]*/[.]?[\\w-][\\w.-]*$" $path) }}
{{- fail (printf "/run/credentials/%s must have the form /run/credentials/SECRET/KEY" $path) }}
{{- end }}
- secret: { name: {{ dir $path | quote }}, items: [{ key: {{ base $path | quote }}, path: {{ quote $path }} }] }
{{- end }}
{{- end }}

{{/* The end of every container. The caller appends its further mounts. */}}
{{- define "stele.sandbox" -}}
{{- $values := (first .).Values }}
{{- $name := last . -}}
image: {{ required "image is required" $values.image | quote }}
env:
  - { name: CREDENTIALS_DIRECTORY, value: /run/secrets/{{ eq $name "backup" | ternary "backup" "stele" }} }
  {{- include "stele.env" . | indent 2 }}
resources: {{ (get $values $name | default dict).resources | default dict | toJson }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
volumeMounts:
  - { name: {{ $name }}-tmp, mountPath: /tmp }
  - { name: {{ $name }}-keys, mountPath: /run/secrets/stele, readOnly: true }
  - { name: config, mountPath: /etc/stele, readOnly: true }
  {{- if include "stele.credentials" . }}
  - { name: {{ $name }}-credentials, mountPath: /run/credentials, readOnly: true }
  {{- end }}
{{- end }}

{{/* The volumes that only this container mounts. */}}
{{- define "stele.volumes" -}}
{{- $name := last . }}
{{- $keys := list "node.json" "operator.json" }}
{{- with get (include "stele.processes" (first .) | fromYaml) $name }}
{{- $keys = list .key "status-token" }}
{{- range .passphrases }}{{ $keys = append $keys (print . "-passphrase") }}{{ end }}
{{- end -}}
- { name: {{ $name }}-tmp, emptyDir: {} }
- name: {{ $name }}-keys
  secret:
    secretName: {{ required "keysSecret is required" (first .).Values.keysSecret | quote }}
    items:
      {{- range $keys }}
      - { key: {{ . }}, path: {{ . }} }
      {{- end }}
{{- with include "stele.credentials" . }}
- name: {{ $name }}-credentials
  projected:
    sources: {{- indent 6 . }}
{{- end }}
{{- end }}

{{/* The container of the node, the custodian or a gateway. */}}
{{- define "stele.container" -}}
{{- $root := first . }}
{{- $name := last . }}
{{- with get (include "stele.processes" $root | fromYaml) $name -}}
- name: {{ $name }}
  # Stele refuses key files that a group can read, and fsGroup makes them so.
  command:
    - sh
    - -ec
    - |
      install -m 600 /run/secrets/stele/{{ .key }} /tmp/{{ .key }}
      for key in /data/custodian.key.json /data/gateway/key.json; do
        [ ! -e "$key" ] || chmod 600 "$key"
      done
      {{- if and (eq $name "gateway") $root.Values.gateway.move }}
      {{- $_ := required "gateway.config.database is required with gateway.move" $root.Values.gateway.config.database }}
      stele gateway move --config /etc/stele/gateway.yaml >&2
      {{- end }}
      exec stele {{ .command }} --config /etc/stele/{{ .file }}
  ports:
    - { name: {{ $name }}-admin, containerPort: {{ .admin }} }
    {{- range $portName, $port := .ports }}
    - { name: {{ $portName }}, containerPort: {{ $port }} }
    {{- end }}
  {{- include "stele.liveness" (list $name .file) | nindent 2 }}
  {{- if .ready }}
  readinessProbe:
    exec: { command: [stele, health, {{ $name }}, --config, /etc/stele/{{ .file }}, {{ join ", " .ready }}] }
    timeoutSeconds: 10
    periodSeconds: {{ if .hasOwnPod }}3{{ else }}10{{ end }}
  {{- end }}
  {{- if .hasOwnPod }}
  # A Service sends new connections to a pod for a moment after its deletion.
  lifecycle: { preStop: { exec: { command: [sleep, '5'] } } }
  {{- end }}
  {{- include "stele.sandbox" $ | nindent 2 }}
    - { name: {{ $name }}, mountPath: /data }
    - { name: tls, mountPath: /run/tls, readOnly: true }
    {{- if not (or (eq $name "node") .hasOwnPod) }}
    - { name: socket, mountPath: /run/stele }
    {{- end }}
{{- end }}
{{- end }}
