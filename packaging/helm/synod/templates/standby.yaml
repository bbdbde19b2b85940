{{- $standby := .Values.standby }}
{{- if $standby.role }}
{{- $name := printf "%s-standby" .Release.Name }}
{{- $isSource := eq $standby.role "source" }}
{{- $command := list "backup" (ternary "create" "restore" $isSource) (required "standby.role needs standby.target." $standby.target) }}
{{- $args := concat $command (include "synod.clusterArgs" . | fromYamlArray) (toStrings $standby.extraArgs) }}
{{- $mode := ternary (list (print "--every=" $standby.every) (print "--keep=" (int $standby.keep))) (list "--follow") $isSource }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels: {{- include "synod.labels" . | nindent 4 }}
data:
  run: |
    #!/bin/sh
    exec synod {{ range $args }}{{ replace "'" "'\\''" . | squote }} {{ end }}"$@"
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- include "synod.labels" . | nindent 4 }}
spec:
  replicas: 1
  # A second follower would be refused.
  strategy: { type: Recreate }
  selector:
    matchLabels: {{- merge (dict "app.kubernetes.io/name" "synod-standby") (include "synod.selector" . | fromYaml) | toYaml | nindent 6 }}
  template:
    {{- include "synod.backupPod" (list . "standby") | nindent 4 }}
        - name: switch
          projected:
            defaultMode: 365 # 0555
            sources: [{ configMap: { name: {{ $name }}, items: [{ key: run, path: run }] } }]
      containers:
        - name: {{ $standby.role }}
          args: {{ concat $args $mode | toJson }}
          {{- include "synod.backupContainer" (list . "standby") | nindent 10 }}
        # For 'kubectl exec'. The other container ends when a promotion begins, which would kill a promotion inside it.
        - name: switch
          command: [sh, -c]
          args: ['trap "exit 0" TERM; sleep infinity & wait']
          {{- include "synod.backupContainer" (list . "standby") | nindent 10 }}
            - { name: switch, mountPath: /switch, readOnly: true }
{{- end }}
