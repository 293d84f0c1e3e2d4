{{- include "stele.applySetup" . }}
{{- $configs := include "stele.configs" . | fromYaml -}}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "stele.labels" . | nindent 4 }}
data:
  genesis.json: {{ required "genesis is required; pass --set-file genesis=genesis.json" .Values.genesis | toJson }}
  {{- range $name, $process := include "stele.processes" . | fromYaml }}
  {{ .file }}: |
    {{- get $configs $name | toYaml | nindent 4 }}
  {{- end }}
  {{- if include "stele.hasDeployment" . }}
  remote-custodian.yaml: |
    {{- toYaml $configs.shared | nindent 4 }}
  {{- end }}
  {{- range $name, $text := .Values.files }}
  {{ quote $name }}: {{ toJson $text }}
  {{- end }}
