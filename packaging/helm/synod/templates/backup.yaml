{{- $backup := .Values.backup }}
{{- if $backup.target }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ .Release.Name }}-backup
  labels: {{- include "synod.labels" . | nindent 4 }}
spec:
  schedule: {{ $backup.schedule | quote }}
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        {{- include "synod.backupPod" (list . "backup") | nindent 8 }}
          restartPolicy: Never
          # A backup can be killed at any moment.
          terminationGracePeriodSeconds: 1
          containers:
            - name: backup
              args:
                - backup
                - create
                - {{ $backup.target | quote }}
                - --keep={{ int $backup.keep }}
                - --retry-for=300s
                {{- include "synod.clusterArgs" . | nindent 16 }}
              {{- include "synod.backupContainer" (list . "backup") | nindent 14 }}
{{- end }}
