apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "synod.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "synod.selector" . | nindent 4 }}
  ports:
    - { name: public, port: 8080, targetPort: public, appProtocol: https }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-brokers
  labels: {{- include "synod.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Brokers must find each other before they can become ready.
  publishNotReadyAddresses: true
  selector: {{- include "synod.selector" . | nindent 4 }}
  ports:
    - { name: public, port: 8080 }
    - { name: internal, port: 9080 }
    - { name: management, port: 9090 }
