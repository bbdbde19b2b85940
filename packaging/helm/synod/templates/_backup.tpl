{{/*
What the pods that run 'synod backup' have in common. Each template takes the chart's context, and "backup" or "standby" for its values.
This one ends with the list of volumes, so that the caller can add to it.
*/}}
{{- define "synod.backupPod" -}}
{{- $ := first . }}{{ $section := last . }}{{ $values := get $.Values $section -}}
metadata:
  # With the brokers' name, this pod would be part of their Service and their disruption budget.
  labels: {{- merge (dict "app.kubernetes.io/name" (print "synod-" $section)) (include "synod.labels" $ | fromYaml) $values.podLabels | toYaml | nindent 4 }}
  annotations: {{ toJson $values.podAnnotations }}
spec:
  {{- include "synod.pod" $ | nindent 2 }}
  {{- with ($.Values.affinity).nodeAffinity }}
  affinity: { nodeAffinity: {{ toJson . }} }
  {{- end }}
  {{- with $values.serviceAccountName }}
  serviceAccountName: {{ quote . }}
  {{- end }}
  automountServiceAccountToken: false
  volumes:
    - {{ include "synod.settingsVolume" (list $ "ca.crt" "tls.crt") | indent 6 | trim }}
    {{- if hasPrefix "/" $values.target }}
    - name: backup
      persistentVolumeClaim: { claimName: {{ required (printf "A target that is a folder needs %s.existingClaim." $section) $values.existingClaim | quote }} }
    {{- end }}
    {{- with $.Values.extraVolumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}

{{/* It ends with the list of mounts. */}}
{{- define "synod.backupContainer" -}}
{{- $ := first . }}{{ $section := last . }}{{ $values := get $.Values $section }}
{{- $isFolder := hasPrefix "/" $values.target -}}
{{ include "synod.container" $ }}
env: [{ name: SYNOD_CA_FILE, value: /etc/synod/ca.crt }]
{{- if and (not $isFolder) (or $values.existingSecret (not $values.serviceAccountName)) }}
envFrom:
  - secretRef: { name: {{ required (printf "A target in S3 needs %s.existingSecret or %s.serviceAccountName." $section $section) $values.existingSecret | quote }} }
{{- end }}
resources: {{ toJson $values.resources }}
volumeMounts:
  - { name: settings, mountPath: /etc/synod, readOnly: true }
  {{- if $isFolder }}
  - { name: backup, mountPath: {{ $values.target | quote }} }
  {{- end }}
  {{- /* The settings may name a secret or a certificate in these. */}}
  {{- range $.Values.extraVolumeMounts }}{{ if ne .name "data" }}
  - {{ toJson . }}
  {{- end }}{{ end }}
{{- end }}
