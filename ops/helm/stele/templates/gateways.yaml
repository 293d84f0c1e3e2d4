{{- include "stele.applySetup" . }}
{{- if include "stele.hasDeployment" . -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .Release.Name }}-gateway
  labels: {{- include "stele.gatewayLabels" . | nindent 4 }}
spec:
  # The lease in the database lets only one of them work, so old and new pods may overlap.
  replicas: {{ .Values.gateway.replicas }}
  strategy: { rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } }
  selector:
    matchLabels: {{- include "stele.gatewayLabels" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "stele.gatewayLabels" . | nindent 8 }}
      annotations:
        checksum/config: {{ include (print .Template.BasePath "/configmap.yaml") . | sha256sum | quote }}
    spec:
      {{- include "stele.pod" . | nindent 6 }}
      terminationGracePeriodSeconds: 45
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "stele.gatewayLabels" . | nindent 14 }}
      containers:
        {{- include "stele.container" (list . "gateway") | nindent 8 }}
      volumes:
        - { name: gateway, emptyDir: {} }
        {{- include "stele.podVolumes" . | nindent 8 }}
        {{- include "stele.volumes" (list . "gateway") | nindent 8 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}-gateway
  labels: {{- include "stele.gatewayLabels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "stele.gatewayLabels" . | nindent 6 }}
---
# Lists each gateway's port of health and metrics.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-gateway
  labels: {{- include "stele.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "stele.gatewayLabels" . | nindent 4 }}
  ports:
    - { name: gateway-admin, port: 8548, targetPort: gateway-admin }
{{- end }}
