{{- if not .Values.clusterSecret.existingSecret }}
{{- $name := include "synod.clusterSecret" . }}
{{- $kept := (lookup "v1" "Secret" .Release.Namespace $name).data | default dict }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}
  labels: {{- include "synod.labels" . | nindent 4 }}
  # The volumes outlive the release, so its secrets do too.
  annotations: { helm.sh/resource-policy: keep }
data:
  secret: {{ $kept.secret | default (randBytes 32 | sha256sum | b64enc) }}
{{- end }}
{{- if not .Values.tls.existingSecret }}
{{- $name := include "synod.tlsSecret" . }}
{{- $kept := (lookup "v1" "Secret" .Release.Namespace $name).data }}
{{- $ca := genCAWithKey "Synod CA" 3650 (genPrivateKey "ecdsa") }}
{{- if $kept }}
{{- $ca = buildCustomCert (index $kept "ca.crt") (index $kept "ca.key") }}
{{- end }}
{{- $service := printf "%s.%s" .Release.Name .Release.Namespace }}
{{- $hosts := list .Release.Name $service (printf "%s.svc" $service) (printf "%s.svc.cluster.local" $service) }}
{{- $hosts = concat $hosts (list (include "synod.domain" .) (printf "*.%s" (include "synod.domain" .)) "localhost") .Values.tls.extraHosts }}
{{- $certificate := genSignedCertWithKey .Release.Name (list "127.0.0.1") $hosts 397 $ca (genPrivateKey "ecdsa") }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $name }}
  labels: {{- include "synod.labels" . | nindent 4 }}
  annotations: { helm.sh/resource-policy: keep }
data:
  ca.crt: {{ $ca.Cert | b64enc }}
  # The pods do not mount the CA's key.
  ca.key: {{ $ca.Key | b64enc }}
  tls.crt: {{ print $certificate.Cert $ca.Cert | b64enc }}
  tls.key: {{ $certificate.Key | b64enc }}
{{- end }}
