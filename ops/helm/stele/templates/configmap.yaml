apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "stele.labels" . | nindent 4 }}
data:
  genesis.json: {{ required "genesis is required; pass --set-file genesis=genesis.json" .Values.genesis | toJson }}
  {{- range $name, $process := include "stele.processes" . | fromYaml }}
  {{- $admin := dict "host" "0.0.0.0" "port" .admin "tls" (include "stele.tls" $ | fromYaml) }}
  {{- $own := include (print "stele.config." $name) $ | fromYaml }}
  {{ .file }}: |
    {{- mergeOverwrite (dict "version" 1 "admin" $admin) $own (get $.Values $name).config | toYaml | nindent 4 }}
  {{- end }}
  {{- range $name, $text := .Values.files }}
  {{ quote $name }}: {{ toJson $text }}
  {{- end }}
