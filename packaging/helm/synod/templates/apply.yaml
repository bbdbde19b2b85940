{{- /* A standby may have no topics of its own. */}}
{{- if and .Values.apply.file (ne .Values.standby.role "follower") }}
{{- $name := printf "%s-apply" .Release.Name }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "synod.labels" . | nindent 4 }}
data:
  synod.yaml: {{ toJson .Values.apply.file }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  labels: {{- include "synod.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    # After the rollout, so that the brokers know every setting of their new version.
    helm.sh/hook-weight: '1'
    helm.sh/hook-delete-policy: before-hook-creation
    argocd.argoproj.io/hook: PostSync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation
spec:
  ttlSecondsAfterFinished: 86400
  # The command retries by itself, and a fault in the file stays one.
  backoffLimit: 0
  template:
    metadata:
      # With the brokers' name, this pod would be part of their Service and their disruption budget.
      labels: {{- merge (dict "app.kubernetes.io/name" "synod-apply") (include "synod.labels" . | fromYaml) .Values.rollout.podLabels | toYaml | nindent 8 }}
      annotations: {{ toJson .Values.rollout.podAnnotations }}
    spec:
      {{- include "synod.pod" . | nindent 6 }}
      {{- with (.Values.affinity).nodeAffinity }}
      affinity: { nodeAffinity: {{ toJson . }} }
      {{- end }}
      automountServiceAccountToken: false
      restartPolicy: Never
      containers:
        - name: apply
          {{- include "synod.container" . | nindent 10 }}
          args:
            - apply
            - --file=/etc/synod-apply/synod.yaml
            # Many can read the log of a pod.
            - --no-show-secrets
            - --retry-for=300s
            {{- include "synod.clusterArgs" . | nindent 12 }}
            {{- range .Values.apply.extraArgs }}
            - {{ quote . }}
            {{- end }}
          env: [{ name: SYNOD_CA_FILE, value: /etc/synod/ca.crt }]
          {{- with .Values.apply.existingSecret }}
          envFrom: [{ secretRef: { name: {{ quote . }} } }]
          {{- end }}
          resources: {{ toJson .Values.rollout.resources }}
          volumeMounts:
            - { name: settings, mountPath: /etc/synod, readOnly: true }
            - { name: apply, mountPath: /etc/synod-apply, readOnly: true }
            {{- /* The settings may name a secret or a certificate in these. */}}
            {{- range .Values.extraVolumeMounts }}{{ if ne .name "data" }}
            - {{ toJson . }}
            {{- end }}{{ end }}
      volumes:
        - {{ include "synod.settingsVolume" (list . "ca.crt" "tls.crt") | indent 10 | trim }}
        - name: apply
          projected: { sources: [{ configMap: { name: {{ $name }}, items: [{ key: synod.yaml, path: synod.yaml }] } }] }
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
{{- end }}
