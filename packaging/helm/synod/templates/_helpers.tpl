{{- define "synod.selector" -}}
app.kubernetes.io/name: synod
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "synod.labels" -}}
{{ include "synod.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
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
clusterSecretFile: /etc/synod/secret
public:
  host: 0.0.0.0
  tls: { certFile: /etc/synod/tls.crt, keyFile: /etc/synod/tls.key }
internal:
  host: 0.0.0.0
  tls: { certFile: /etc/synod/tls.crt, keyFile: /etc/synod/tls.key, caFile: /etc/synod/ca.crt }
management: { host: 0.0.0.0, port: 9090 }
seeds:
{{- range $id := untilStep 1 (int (add1 .Values.replicas)) 1 }}
  - {{ $id }}={{ $.Release.Name }}-{{ $id }}.{{ include "synod.domain" $ }}:9080
{{- end }}
{{- end }}

{{- define "synod.settings" -}}
{{ mergeOverwrite (include "synod.defaultSettings" . | fromYaml) .Values.settings | toYaml }}
{{- end }}
