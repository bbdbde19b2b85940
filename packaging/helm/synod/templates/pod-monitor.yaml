{{- if .Values.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ .Release.Name }}
  labels: {{- merge (include "synod.labels" . | fromYaml) .Values.podMonitor.labels | toYaml | nindent 4 }}
spec:
  selector:
    matchLabels: {{- include "synod.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: management
      path: /metrics
      interval: {{ .Values.podMonitor.interval }}
      relabelings:
        # The alert rules expect one job per cluster, with 'synod' in its name.
        - { action: replace, targetLabel: job, replacement: synod/{{ .Release.Namespace }}/{{ .Release.Name }} }
        {{- with .Values.podMonitor.relabelings }}{{ toYaml . | nindent 8 }}{{ end }}
      metricRelabelings: {{ toJson .Values.podMonitor.metricRelabelings }}
{{- end }}
