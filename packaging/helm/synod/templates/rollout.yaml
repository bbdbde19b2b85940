{{- if .Values.rollout.enabled }}
{{- $name := printf "%s-rollout" .Release.Name }}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}
  labels: {{- include "synod.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: post-install,post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation
    # Argo CD would run a post-upgrade hook only when all pods are healthy, so a fix would never reach a broken one.
    argocd.argoproj.io/hook: Sync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation
spec:
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      # With the brokers' name, this pod would be part of their Service and their disruption budget.
      labels: {{- merge (dict "app.kubernetes.io/name" "synod-rollout") (include "synod.labels" . | fromYaml) .Values.rollout.podLabels | toYaml | nindent 8 }}
      annotations: {{ toJson .Values.rollout.podAnnotations }}
    spec:
      {{- include "synod.pod" . | nindent 6 }}
      {{- with (.Values.affinity).nodeAffinity }}
      affinity: { nodeAffinity: {{ toJson . }} }
      {{- end }}
      serviceAccountName: {{ $name }}
      restartPolicy: Never
      # The Job keeps no state, and must be gone when the next one starts.
      terminationGracePeriodSeconds: 1
      containers:
        - name: rollout
          {{- include "synod.container" . | nindent 10 }}
          args: [kubernetes, rollout, {{ .Release.Name | quote }}, --config, /etc/synod/broker.yaml]
          env: [{ name: SYNOD_CA_FILE, value: /etc/synod/ca.crt }]
          resources: {{ toJson .Values.rollout.resources }}
          volumeMounts:
            - { name: settings, mountPath: /etc/synod, readOnly: true }
            {{- /* The settings may name a secret or a certificate in these. */}}
            {{- range .Values.extraVolumeMounts }}{{ if ne .name "data" }}
            - {{ toJson . }}
            {{- end }}{{ end }}
      volumes:
        - {{ include "synod.settingsVolume" (list . "ca.crt" "tls.crt") | indent 10 | trim }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  labels: {{- include "synod.labels" . | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  labels: {{- include "synod.labels" . | nindent 4 }}
{{- $pods := list }}
{{- range untilStep 1 (int (add1 .Values.replicas)) 1 }}{{ $pods = append $pods (printf "%s-%d" $.Release.Name .) }}{{ end }}
rules:
  - { apiGroups: [apps], resources: [statefulsets], resourceNames: [{{ .Release.Name | quote }}], verbs: [get] }
  - { apiGroups: [''], resources: [pods], verbs: [list] }
  - { apiGroups: [''], resources: [pods], resourceNames: {{ toJson $pods }}, verbs: [delete] }
  - { apiGroups: [''], resources: [pods/eviction], resourceNames: {{ toJson $pods }}, verbs: [create] }
  - { apiGroups: [''], resources: [configmaps], resourceNames: [{{ .Release.Name }}-cluster-id], verbs: [create, patch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  labels: {{- include "synod.labels" . | nindent 4 }}
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }} }
subjects: [{ kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace | quote }} }]
{{- end }}
