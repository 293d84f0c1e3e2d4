{{- $processes := include "stele.processes" . | fromYaml -}}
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
        checksum/config: {{ include (print .Template.BasePath "/configmap.yaml") . | sha256sum | quote }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 40
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      # The custodian and the gateway reach the node inside the pod, under its certificate's name.
      hostAliases:
        - { ip: 127.0.0.1, hostnames: [{{ quote .Values.node.hostname }}] }
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        {{- range $name, $process := $processes }}
        - name: {{ $name }}
          image: {{ required "image is required" $.Values.image | quote }}
          # Stele refuses key files that a group can read, and fsGroup makes them so.
          command:
            - sh
            - -ec
            - |
              install -m 600 /run/secrets/stele/{{ .key }} /tmp/{{ .key }}
              for key in /data/custodian.key.json /data/gateway/key.json; do
                [ ! -e "$key" ] || chmod 600 "$key"
              done
              exec stele {{ .command }} --config /etc/stele/{{ .file }}
          env:
            - { name: CREDENTIALS_DIRECTORY, value: /run/secrets/stele }
          ports:
            - { name: {{ $name }}-admin, containerPort: {{ .admin }} }
            {{- range $portName, $port := .ports }}
            - { name: {{ $portName }}, containerPort: {{ $port }} }
            {{- end }}
          startupProbe:
            httpGet: { path: /livez, port: {{ $name }}-admin, scheme: HTTPS }
            timeoutSeconds: 5
            failureThreshold: 180
          livenessProbe:
            httpGet: { path: /livez, port: {{ $name }}-admin, scheme: HTTPS }
            timeoutSeconds: 10
            failureThreshold: 12
          {{- if eq $name "node" }}
          readinessProbe:
            httpGet: { path: /readyz, port: node-admin, scheme: HTTPS }
            timeoutSeconds: 5
          {{- end }}
          resources: {{ toJson (get $.Values $name).resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: {{ $name }}, mountPath: /data }
            - { name: {{ $name }}-tmp, mountPath: /tmp }
            - { name: {{ $name }}-keys, mountPath: /run/secrets/stele, readOnly: true }
            - { name: config, mountPath: /etc/stele, readOnly: true }
            - { name: tls, mountPath: /run/tls, readOnly: true }
            {{- if ne $name "node" }}
            - { name: socket, mountPath: /run/stele }
            {{- end }}
        {{- end }}
        {{- if .Values.node.config.backup }}
        - name: backup
          image: {{ quote .Values.image }}
          # The links put each folder and key file where the configuration names it.
          command:
            - sh
            - -ec
            - |
              ln -sf /run/secrets/stele/node.json /run/secrets/stele/operator.json /tmp/
              ln -sf /volumes/node/node /volumes/custodian/custodian /volumes/gateway/gateway /data/
              exec stele backup run --config /etc/stele/config.yaml
          env:
            - { name: CREDENTIALS_DIRECTORY, value: /run/secrets/backup }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: node, mountPath: /volumes/node }
            - { name: custodian, mountPath: /volumes/custodian, readOnly: true }
            - { name: gateway, mountPath: /volumes/gateway, readOnly: true }
            - { name: backup-tmp, mountPath: /tmp }
            - { name: backup-tmp, mountPath: /data }
            - { name: backup-keys, mountPath: /run/secrets/stele, readOnly: true }
            - { name: backup-secret, mountPath: /run/secrets/backup, readOnly: true }
            - { name: config, mountPath: /etc/stele, readOnly: true }
        {{- end }}
      volumes:
        {{- if .Values.node.config.backup }}
        {{- if not (hasPrefix "s3://" .Values.node.config.backup.to) }}{{ fail "backup.to must be a bucket" }}{{ end }}
        - { name: backup-tmp, emptyDir: {} }
        - name: backup-secret
          secret: { secretName: {{ required "backupSecret is required" .Values.backupSecret | quote }} }
        - name: backup-keys
          secret:
            secretName: {{ quote .Values.keysSecret }}
            items: [{ key: node.json, path: node.json }, { key: operator.json, path: operator.json }]
        {{- end }}
        - { name: config, configMap: { name: {{ .Release.Name }} } }
        - { name: socket, emptyDir: { medium: Memory } }
        - name: tls
          secret: { secretName: {{ required "tlsSecret is required" .Values.tlsSecret | quote }} }
        {{- range $name, $process := $processes }}
        - { name: {{ $name }}-tmp, emptyDir: {} }
        - name: {{ $name }}-keys
          secret:
            secretName: {{ required "keysSecret is required" $.Values.keysSecret | quote }}
            items:
              - { key: {{ .key }}, path: {{ .key }} }
              - { key: status-token, path: status-token }
              {{- range .passphrases }}
              - { key: {{ . }}-passphrase, path: {{ . }}-passphrase }
              {{- end }}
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
        resources: { requests: { storage: {{ (get $.Values $name).storage }} } }
    {{- end }}
