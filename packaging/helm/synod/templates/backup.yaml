{{- $backup := .Values.backup }}
{{- if $backup.target }}
{{- $isFolder := hasPrefix "/" $backup.target }}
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
        metadata:
          # With the brokers' name, this pod would be part of their Service and their disruption budget.
          labels: {{- merge (dict "app.kubernetes.io/name" "synod-backup") (include "synod.labels" . | fromYaml) $backup.podLabels | toYaml | nindent 12 }}
          annotations: {{ toJson $backup.podAnnotations }}
        spec:
          {{- include "synod.pod" . | nindent 10 }}
          {{- with (.Values.affinity).nodeAffinity }}
          affinity: { nodeAffinity: {{ toJson . }} }
          {{- end }}
          {{- with $backup.serviceAccountName }}
          serviceAccountName: {{ quote . }}
          {{- end }}
          automountServiceAccountToken: false
          restartPolicy: Never
          # A backup can be killed at any moment.
          terminationGracePeriodSeconds: 1
          containers:
            - name: backup
              {{- include "synod.container" . | nindent 14 }}
              args:
                - backup
                - create
                - {{ $backup.target | quote }}
                - --keep={{ int $backup.keep }}
                - --config=/etc/synod/broker.yaml
                - --retry-for=300s
                {{- range untilStep 1 (int (add1 .Values.replicas)) 1 }}
                - --url=https://{{ $.Release.Name }}-{{ . }}.{{ include "synod.domain" $ }}:8080
                {{- end }}
              env: [{ name: SYNOD_CA_FILE, value: /etc/synod/ca.crt }]
              {{- if and (not $isFolder) (or $backup.existingSecret (not $backup.serviceAccountName)) }}
              envFrom:
                - secretRef: { name: {{ required "A backup to S3 needs backup.existingSecret or backup.serviceAccountName." $backup.existingSecret | quote }} }
              {{- end }}
              resources: {{ toJson $backup.resources }}
              volumeMounts:
                - { name: settings, mountPath: /etc/synod, readOnly: true }
                {{- if $isFolder }}
                - { name: backup, mountPath: {{ $backup.target | quote }} }
                {{- end }}
                {{- /* The settings may name a secret or a certificate in these. */}}
                {{- range .Values.extraVolumeMounts }}{{ if ne .name "data" }}
                - {{ toJson . }}
                {{- end }}{{ end }}
          volumes:
            - {{ include "synod.settingsVolume" (list . "ca.crt" "tls.crt") | indent 14 | trim }}
            {{- if $isFolder }}
            - name: backup
              persistentVolumeClaim: { claimName: {{ required "A backup to a folder needs backup.existingClaim." $backup.existingClaim | quote }} }
            {{- end }}
            {{- with .Values.extraVolumes }}{{ toYaml . | nindent 12 }}{{ end }}
{{- end }}
