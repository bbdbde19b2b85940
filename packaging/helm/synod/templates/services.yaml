apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- merge (include "synod.labels" . | fromYaml) .Values.service.labels | toYaml | nindent 4 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  {{- with .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector: {{- include "synod.selector" . | nindent 4 }}
  ports:
    - { name: public, port: 8080, targetPort: public, appProtocol: https }
    {{- if .Values.kafka.enabled }}
    - { name: kafka, port: 9092, targetPort: kafka }
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-brokers
  labels: {{- include "synod.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Brokers must find each other before they can become ready. Readers and administrators can use it while writes have stopped.
  publishNotReadyAddresses: true
  selector: {{- include "synod.selector" . | nindent 4 }}
  ports:
    - { name: public, port: 8080 }
    - { name: internal, port: 9080 }
    - { name: management, port: 9090 }
    {{- if .Values.kafka.enabled }}
    - { name: kafka, port: 9092 }
    {{- end }}
    {{- if .Values.kafka.second.enabled }}
    - { name: kafka-second, port: 9094 }
    {{- end }}
{{- $service := .Values.kafka.second.service }}
{{- if and .Values.kafka.second.enabled $service.type }}
{{- range $id := untilStep 1 (add1 .Values.replicas | int) 1 }}
---
# A Kafka client chooses its brokers itself, so each one needs an address of its own.
apiVersion: v1
kind: Service
metadata:
  name: {{ $.Release.Name }}-kafka-{{ $id }}
  labels: {{- include "synod.labels" $ | nindent 4 }}
  annotations: {{ toJson $service.annotations }}
spec:
  type: {{ $service.type }}
  {{- with $service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  publishNotReadyAddresses: true
  selector:
    {{- include "synod.selector" $ | nindent 4 }}
    apps.kubernetes.io/pod-index: {{ $id | quote }}
  ports:
    - { name: kafka-second, port: 9094, targetPort: kafka-second }
{{- end }}
{{- end }}
