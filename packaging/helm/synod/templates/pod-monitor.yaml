{{- if .Values.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{- merge (include "synod.labels" . | fromYaml) .Values.podMonitor.labels | toYaml | nindent 4 }}
spec:
  # The job is then 'synod'.
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{- include "synod.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: management
      path: /metrics
      interval: {{ .Values.podMonitor.interval }}
      relabelings: {{ toJson .Values.podMonitor.relabelings }}
      metricRelabelings: {{ toJson .Values.podMonitor.metricRelabelings }}
{{- end }}
