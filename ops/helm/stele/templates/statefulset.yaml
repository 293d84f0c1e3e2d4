{{- include "stele.applySetup" . }}
{{- $processes := include "stele.processes" . | fromYaml }}
{{- $files := (include (print .Template.BasePath "/configmap.yaml") . | fromYaml).data }}
{{- if include "stele.hasDeployment" . }}
{{- $processes = omit $processes "gateway" }}
{{- /* A change to the gateways' settings must not restart the node. */}}
{{- $files = omit $files "gateway.yaml" "remote-custodian.yaml" }}
{{- end -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "stele.labels" . | nindent 4 }}
spec:
  # Never more: two nodes with one key would equivocate.
  replicas: 1
  serviceName: {{ .Release.Name }}
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "stele.labels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "stele.labels" . | nindent 8 }}
      annotations:
        checksum/config: {{ toJson $files | sha256sum | quote }}
    spec:
      {{- include "stele.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: 40
      # The custodian and the gateway reach the node inside the pod, under its certificate's name.
      hostAliases:
        - { ip: 127.0.0.1, hostnames: [{{ quote .Values.node.hostname }}] }
      containers:
        {{- range $name, $process := $processes }}
        {{- include "stele.container" (list $ $name) | nindent 8 }}
        {{- end }}
        {{- if .Values.node.config.backup }}
        - name: backup
          # The links put each folder and key file where the configuration names it.
          # The first process of a container ignores SIGTERM unless it has a handler.
          command:
            - sh
            - -ec
            - |
              trap 'exit 0' TERM
              until [ -d /volumes/node/node ]; do
                echo "waiting for the node's folder" >&2
                sleep 2
              done
              ln -sf /run/secrets/stele/node.json /run/secrets/stele/operator.json /tmp/
              ln -sf /volumes/node/node /volumes/custodian/custodian /volumes/gateway/gateway /data/
              exec stele backup run --config /etc/stele/config.yaml
          {{- include "stele.liveness" (list "backup" "config.yaml") | nindent 10 }}
          {{- include "stele.sandbox" (list . "backup") | nindent 10 }}
            - { name: node, mountPath: /volumes/node }
            - { name: custodian, mountPath: /volumes/custodian, readOnly: true }
            - { name: gateway, mountPath: /volumes/gateway, readOnly: true }
            - { name: backup-tmp, mountPath: /data }
            - { name: backup-secret, mountPath: /run/secrets/backup, readOnly: true }
        {{- end }}
      volumes:
        {{- if .Values.node.config.backup }}
        {{- if not (hasPrefix "s3://" (toString .Values.node.config.backup.to)) }}{{ fail "backup.to must be a bucket" }}{{ end }}
        - name: backup-secret
          secret: { secretName: {{ required "backupSecret is required" .Values.backupSecret | quote }} }
        {{- include "stele.volumes" (list . "backup") | nindent 8 }}
        {{- end }}
        - { name: socket, emptyDir: { medium: Memory } }
        {{- include "stele.podVolumes" . | nindent 8 }}
        {{- range $name, $process := $processes }}
        {{- include "stele.volumes" (list $ $name) | nindent 8 }}
        {{- end }}
  {{- $sizes := dict "node" "3Ti" "custodian" "250Gi" "gateway" "20Gi" }}
  {{- /* Kubernetes refuses a change to the claims, so the installed sizes replace the defaults. */}}
  {{- $installed := lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
  {{- range dig "spec" "volumeClaimTemplates" list $installed }}
  {{- $_ := set $sizes .metadata.name .spec.resources.requests.storage }}
  {{- end }}
  # Claims cannot be added later, so the gateway has one even while it is disabled.
  volumeClaimTemplates:
    {{- range $name := list "node" "custodian" "gateway" }}
    - metadata: { name: {{ $name }} }
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.storageClass }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources: { requests: { storage: {{ (get $.Values $name).storage | default (get $sizes $name) }} } }
    {{- end }}
