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
    - { name: {{ $name }}-admin, port: {{ .admin }}, targetPort: {{ $name }}-admin }
    {{- end }}
{{- range $processes }}
{{- range $name, $port := .ports }}
{{- $service := get $.Values.services $name }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-{{ $name }}
  labels: {{- include "stele.labels" $ | nindent 4 }}
  annotations: {{ toJson $service.annotations }}
spec:
  type: {{ $service.type }}
  {{- if ne $service.type "ClusterIP" }}
  # Keeps the client's address, which rate limits count.
  externalTrafficPolicy: Local
  {{- end }}
  # The node is ready only with a quorum, which it cannot get unless its peers reach it.
  publishNotReadyAddresses: {{ ne $name "rpc" }}
  selector: {{- include "stele.labels" $ | nindent 4 }}
  ports:
    - { name: {{ $name }}, port: {{ $service.port }}, targetPort: {{ $name }} }
{{- end }}
{{- end }}
