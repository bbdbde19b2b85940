apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "synod.labels" . | nindent 4 }}
data:
  broker.yaml: |
    {{- include "synod.settings" . | nindent 4 }}
