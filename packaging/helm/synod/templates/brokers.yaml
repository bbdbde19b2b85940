apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "synod.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-brokers
  replicas: {{ .Values.replicas }}
  # A broker becomes ready only together with others. With the default policy, the first pod would wait forever.
  podManagementPolicy: Parallel
  # Broker ids start at 1.
  ordinals: { start: 1 }
  # Gives a restarted broker time to catch up before the next one stops.
  minReadySeconds: 30
  selector:
    matchLabels: {{- include "synod.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "synod.labels" . | nindent 8 }}
      annotations:
        # Brokers read their settings only at startup, so a change must restart them.
        checksum/settings: {{ include "synod.settings" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      # Service links would add SYNOD_… variables, and a broker rejects unknown ones.
      enableServiceLinks: false
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 45
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      {{- if .Values.oneBrokerPerNode }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "synod.selector" . | nindent 18 }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: synod
          {{- $repository := required "Set image.repository to the image that you built from Synod's Dockerfile." .Values.image.repository }}
          image: {{ printf "%s:%v" $repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [serve, --config, /etc/synod/broker.yaml]
          env:
            - name: SYNOD_BROKER_ID
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - name: SYNOD_PUBLIC_URL
              value: {{ .Values.publicUrl | default (printf "https://%s-$(SYNOD_BROKER_ID).%s:8080" .Release.Name (include "synod.domain" .)) | quote }}
          ports:
            - { name: public, containerPort: 8080 }
            - { name: internal, containerPort: 9080 }
            - { name: management, containerPort: 9090 }
          # Only /livez may restart a pod. /startupz and /readyz also fail when other brokers are missing.
          startupProbe: { httpGet: { path: /livez, port: management }, periodSeconds: 5, failureThreshold: 360 }
          livenessProbe: { httpGet: { path: /livez, port: management }, timeoutSeconds: 5 }
          readinessProbe: { httpGet: { path: /readyz, port: management }, periodSeconds: 5, timeoutSeconds: 5 }
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: settings, mountPath: /etc/synod, readOnly: true }
      volumes:
        - name: settings
          projected:
            defaultMode: 288 # 0440
            sources:
              - configMap:
                  name: {{ .Release.Name }}
                  items: [{ key: broker.yaml, path: broker.yaml }]
              - secret:
                  name: {{ include "synod.clusterSecret" . }}
                  items: [{ key: secret, path: secret }]
              - secret:
                  name: {{ include "synod.tlsSecret" . }}
                  items: [{ key: ca.crt, path: ca.crt }, { key: tls.crt, path: tls.crt }, { key: tls.key, path: tls.key }]
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
        resources:
          requests: { storage: {{ .Values.storage.size }} }
