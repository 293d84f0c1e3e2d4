{{- include "stele.applySetup" . }}
{{- $processes := include "stele.processes" . | fromYaml -}}
# Names the pod, and lists the ports of health and metrics.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "stele.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "stele.labels" . | nindent 4 }}
  ports:
    {{- range $name, $process := $processes }}
    {{- if not .hasOwnPod }}
    - { name: {{ $name }}-admin, port: {{ .admin }}, targetPort: {{ $name }}-admin }
    {{- end }}
    {{- end }}

{{- /* A host name has one address, so a pod's listeners under one name share the first one's Service. */}}
{{- $link := dict "type" "ClusterIP" "port" $processes.custodian.ports.custodian "annotations" dict }}
{{- $services := set (deepCopy .Values.services) "custodian" $link }}
{{- $mllp := dict "type" "ClusterIP" "port" (($processes.gateway).ports).mllp "annotations" dict }}
{{- $_ := merge ($services.mllp | default dict) $mllp | set $services "mllp" }}
{{- $groups := dict }}
{{- range $name := list "peers" "rpc" "portal" "fhir" "mllp" "custodian" }}
{{- range $processes }}
{{- if hasKey .ports $name }}
{{- $key := list ((get $services $name).host | default (list $name)) .hasOwnPod | toJson }}
{{- $group := get $groups $key | default (dict "hasOwnPod" .hasOwnPod "names" list) }}
{{- $_ := append $group.names $name | set $group "names" | set $groups $key }}
{{- end }}
{{- end }}
{{- end }}

{{- range $groups }}
{{- $name := first .names }}
{{- $service := get $services $name }}
{{- range .names }}
{{- if not (deepEqual (pick $service "type" "annotations") (pick (get $services .) "type" "annotations")) }}
{{- fail (printf "services.%s and services.%s share a host name and so a Service; give them the same type and annotations" $name .) }}
{{- end }}
{{- end }}
---
apiVersion: v1
kind: Service
metadata:
  {{- /* A hospital may have its own Service RELEASE-mllp, which helm would refuse to replace. */}}
  name: {{ $.Release.Name }}-{{ eq $name "mllp" | ternary "mllp-listener" $name }}
  labels: {{- include "stele.labels" $ | nindent 4 }}
  annotations: {{ toJson $service.annotations }}
spec:
  type: {{ $service.type }}
  {{- if ne $service.type "ClusterIP" }}
  # Keeps the client's address, which rate limits count.
  externalTrafficPolicy: Local
  {{- end }}
  # The node is ready only with a quorum, which it cannot get unless its peers reach it.
  publishNotReadyAddresses: {{ not (or (eq $name "rpc") .hasOwnPod) }}
  selector: {{- include (empty .hasOwnPod | ternary "stele.labels" "stele.gatewayLabels") $ | nindent 4 }}
  ports:
    {{- range .names }}
    - { name: {{ . }}, port: {{ (get $services .).port }}, targetPort: {{ . }} }
    {{- end }}
{{- end }}
