{{- define "synod.selector" -}}
app.kubernetes.io/name: synod
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "synod.labels" -}}
{{- $own := dict "app.kubernetes.io/version" .Chart.AppVersion "app.kubernetes.io/managed-by" .Release.Service -}}
{{ merge (include "synod.selector" . | fromYaml) $own .Values.commonLabels | toYaml }}
{{- end }}

{{- define "synod.serviceAccount" -}}
{{- $account := .Values.serviceAccount -}}
{{ .Values.serviceAccountName | default $account.name | default (ternary .Release.Name "default" $account.create) }}
{{- end }}

{{/* What the brokers' pods and those of the Jobs have in common. */}}
{{- define "synod.pod" -}}
enableServiceLinks: false
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
priorityClassName: {{ .Values.priorityClassName | quote }}
securityContext: {{ toJson .Values.podSecurityContext }}
{{- end }}

{{- define "synod.container" -}}
{{- $image := .Values.image -}}
{{- $repository := required "Set image.repository to the image that you built from Synod's Dockerfile." $image.repository -}}
{{- $version := ternary (printf ":%v" ($image.tag | default .Chart.AppVersion)) (print "@" $image.digest) (empty $image.digest) -}}
image: {{ print $repository $version | quote }}
imagePullPolicy: {{ $image.pullPolicy }}
securityContext: {{ toJson .Values.securityContext }}
{{- end }}

{{/* The options with which a command reaches any broker, as an administrator. */}}
{{- define "synod.clusterArgs" -}}
- --config=/etc/synod/broker.yaml
{{- range untilStep 1 (int (add1 .Values.replicas)) 1 }}
- --url=https://{{ $.Release.Name }}-{{ . }}.{{ include "synod.domain" $ }}:8080
{{- end }}
{{- end }}

{{/* The volume for /etc/synod. It takes the chart's context, and the entries of the TLS Secret to include. */}}
{{- define "synod.settingsVolume" -}}
{{- $ := first . -}}
name: settings
projected:
  defaultMode: 288 # 0440
  sources:
    - configMap:
        name: {{ $.Release.Name }}
        items: [{ key: broker.yaml, path: broker.yaml }]
    - secret:
        name: {{ include "synod.clusterSecret" $ }}
        items: [{ key: secret, path: secret }]
    - secret:
        name: {{ include "synod.tlsSecret" $ }}
        items:
          {{- range rest . }}
          - { key: {{ . }}, path: {{ . }} }
          {{- end }}
{{- end }}

{{/* A quantity of Kubernetes, or a size of Synod, in whole MiB. */}}
{{- define "synod.mebibytes" -}}
{{- $units := dict "" 1 "k" 1e3 "M" 1e6 "G" 1e9 "T" 1e12 "Ki" 1024 "Mi" 1048576 "Gi" 1073741824 "Ti" 1099511627776 -}}
{{- $text := toString . | trimSuffix "B" -}}
{{- $unit := regexFind "[A-Za-z]*$" $text -}}
{{- if not (hasKey $units $unit) }}{{ fail (printf "%v is not an amount of memory such as 512Mi or 2Gi." .) }}{{ end -}}
{{ divf (mulf (trimSuffix $unit $text) (get $units $unit)) 1048576 | int64 }}
{{- end }}

{{/* The largest budget that fits the pod's limit, by the rule of src/broker/config/memory.ts. Fails if the settings ask for more. */}}
{{- define "synod.memory" -}}
{{- with dig "limits" "memory" "" (.Values.resources | default dict) }}
{{- $budget := div (mul (include "synod.mebibytes" .) 4) 5 }}
{{- if lt $budget 128 }}{{ fail (printf "resources.limits.memory is %v, but a broker needs at least 160Mi." .) }}{{ end }}
{{- $wanted := $.Values.settings.memory | default 0 }}
{{- if gt (include "synod.mebibytes" $wanted | int64) $budget }}
{{- fail (printf "settings.memory is %v, but only %dMiB fit into resources.limits.memory of %v (80 %%). Raise the limit, or remove the setting." $wanted $budget .) }}
{{- end -}}
memory: {{ $budget }}MiB
{{- end }}
{{- end }}

{{/* Each pod has a DNS name below this one. */}}
{{- define "synod.domain" -}}
{{ .Release.Name }}-brokers.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "synod.clusterSecret" -}}
{{ .Values.clusterSecret.existingSecret | default (printf "%s-cluster" .Release.Name) }}
{{- end }}

{{- define "synod.tlsSecret" -}}
{{ .Values.tls.existingSecret | default (printf "%s-tls" .Release.Name) }}
{{- end }}

{{/* The settings that the chart chooses. The id and the URL differ by pod, and come from variables. */}}
{{- define "synod.defaultSettings" -}}
dataFolder: /data
{{ include "synod.memory" . }}
clusterSecretFile: /etc/synod/secret
public:
  host: 0.0.0.0
  tls: { certFile: /etc/synod/tls.crt, keyFile: /etc/synod/tls.key }
internal: { host: 0.0.0.0 }
management: { host: 0.0.0.0, port: 9090 }
{{- with .Values.archive.target }}
archive: { target: {{ quote . }} }
{{- end }}
seeds:
{{- range $id := untilStep 1 (int (add1 .Values.replicas)) 1 }}
  - {{ $id }}={{ $.Release.Name }}-{{ $id }}.{{ include "synod.domain" $ }}:9080
{{- end }}
{{- end }}

{{- define "synod.settings" -}}
{{ mergeOverwrite (include "synod.defaultSettings" . | fromYaml) .Values.settings | toYaml }}
{{- end }}
