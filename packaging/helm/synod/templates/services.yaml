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
