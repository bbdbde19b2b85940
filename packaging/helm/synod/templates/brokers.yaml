{{- $selector := dict "matchLabels" (include "synod.selector" . | fromYaml) }}
{{- $readsNode := and .Values.zoneFromNode (not .Values.settings.failureDomain) }}
{{- $archive := .Values.archive }}
{{- $archivesToFolder := hasPrefix "/" $archive.target }}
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
  # A RollingUpdate would delete a working pod while another is down. The Job in rollout.yaml asks the brokers first.
  updateStrategy: { type: OnDelete }
  # Broker ids start at 1.
  ordinals: { start: 1 }
  # A version that fails right after its start must not reach the next pod.
  minReadySeconds: 10
  selector: {{ toJson $selector }}
  template:
    metadata:
      labels: {{- merge (include "synod.labels" . | fromYaml) .Values.podLabels | toYaml | nindent 8 }}
      annotations:
        # Brokers read their settings only at startup, so a change must restart them.
        checksum/settings: {{ include "synod.settings" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      {{- include "synod.pod" . | nindent 6 }}
      serviceAccountName: {{ include "synod.serviceAccount" . }}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 45
      {{- $affinity := deepCopy (.Values.affinity | default dict) }}
      {{- if and .Values.oneBrokerPerNode (not $affinity.podAntiAffinity) }}
      {{- $rule := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector }}
      {{- $_ := set $affinity "podAntiAffinity" (dict "requiredDuringSchedulingIgnoredDuringExecution" (list $rule)) }}
      {{- end }}
      affinity: {{ toJson $affinity }}
      {{- with .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- range . }}
        - {{ ternary . (merge (dict "labelSelector" $selector) .) (hasKey . "labelSelector") | toJson }}
        {{- end }}
      {{- end }}
      {{- if or $readsNode .Values.extraInitContainers }}
      initContainers:
        {{- if $readsNode }}
        - name: zone
          {{- include "synod.container" . | nindent 10 }}
          args: [kubernetes, zone, $(NODE), /run/synod/zone]
          env: [{ name: NODE, valueFrom: { fieldRef: { fieldPath: spec.nodeName } } }]
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - { name: zone, mountPath: /run/synod }
            - { name: account, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true }
        {{- end }}
        {{- with .Values.extraInitContainers }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- end }}
      containers:
        - name: synod
          {{- include "synod.container" . | nindent 10 }}
          {{- if $readsNode }}
          command: [sh, -ec, 'read -r zone < /run/synod/zone; SYNOD_FAILURE_DOMAIN=$zone exec synod "$@"', sh]
          {{- end }}
          args: [serve, --config, /etc/synod/broker.yaml]
          env:
            - name: SYNOD_BROKER_ID
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" } }
            - name: SYNOD_PUBLIC_URL
              value: {{ .Values.publicUrl | default (printf "https://%s-$(SYNOD_BROKER_ID).%s:8080" .Release.Name (include "synod.domain" .)) | quote }}
            {{- if .Values.kafka.enabled }}
            - { name: SYNOD_KAFKA_PORT, value: '9092' }
            - { name: SYNOD_KAFKA_ADVERTISED, value: {{ .Values.kafka.advertised | quote }} }
            {{- end }}
            {{- if .Values.kafka.second.enabled }}
            {{- if not .Values.kafka.enabled }}{{ fail "kafka.second.enabled also needs kafka.enabled." }}{{ end }}
            - { name: SYNOD_KAFKA_SECOND_PORT, value: '9094' }
            - { name: SYNOD_KAFKA_SECOND_ADVERTISED, value: {{ .Values.kafka.second.advertised | quote }} }
            {{- end }}
            {{- if not .Values.settings.clusterId }}
            # The Job writes this ConfigMap once the cluster has formed. Kubernetes reads it at each start of the container.
            - name: SYNOD_CLUSTER_ID
              valueFrom: { configMapKeyRef: { name: {{ .Release.Name }}-cluster-id, key: clusterId, optional: true } }
            {{- end }}
            {{- if not .Values.settings.failureDomain }}
            - name: SYNOD_FAILURE_DOMAIN
              valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } }
            {{- end }}
            {{- with $archive.region }}
            - { name: AWS_REGION, value: {{ quote . }} }
            {{- end }}
            {{- with $archive.endpoint }}
            - { name: AWS_ENDPOINT_URL, value: {{ quote . }} }
            {{- end }}
            {{- with .Values.extraEnv }}{{ toYaml . | nindent 12 }}{{ end }}
          {{- $envFrom := .Values.extraEnvFrom | default list }}
          {{- with $archive.existingSecret }}{{ $envFrom = prepend $envFrom (dict "secretRef" (dict "name" .)) }}{{ end }}
          envFrom: {{ toJson $envFrom }}
          ports:
            - { name: public, containerPort: 8080 }
            - { name: internal, containerPort: 9080 }
            - { name: management, containerPort: 9090 }
            {{- if .Values.kafka.enabled }}
            - { name: kafka, containerPort: 9092 }
            {{- end }}
            {{- if .Values.kafka.second.enabled }}
            - { name: kafka-second, containerPort: 9094 }
            {{- end }}
          # Only /livez may restart a pod. The other probes also fail when other brokers are missing.
          startupProbe: { httpGet: { path: /livez, port: management }, periodSeconds: 5, failureThreshold: 360 }
          livenessProbe: { httpGet: { path: /livez, port: management }, timeoutSeconds: 5 }
          # A broker that is cut off from the majority leaves the Service, and counts as disrupted in the budget.
          readinessProbe: { httpGet: { path: /writez, port: management }, periodSeconds: 2, timeoutSeconds: 5 }
          # Nodes need a moment to stop sending new connections to a terminating pod.
          lifecycle: { preStop: { sleep: { seconds: 3 } } }
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: settings, mountPath: /etc/synod, readOnly: true }
            {{- if $readsNode }}
            - { name: zone, mountPath: /run/synod, readOnly: true }
            {{- end }}
            {{- if $archivesToFolder }}
            - { name: archive, mountPath: {{ quote $archive.target }} }
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
        {{- with .Values.extraContainers }}{{ toYaml . | nindent 8 }}{{ end }}
      volumes:
        - {{ include "synod.settingsVolume" (list . "ca.crt" "tls.crt" "tls.key") | indent 10 | trim }}
        {{- if $readsNode }}
        - { name: zone, emptyDir: {} }
        # Only the init container gets a token.
        - name: account
          projected:
            sources:
              - serviceAccountToken: { path: token }
              - configMap: { name: kube-root-ca.crt, items: [{ key: ca.crt, path: ca.crt }] }
        {{- end }}
        {{- if $archivesToFolder }}
        - name: archive
          persistentVolumeClaim: { claimName: {{ required "An archive in a folder needs archive.existingClaim." $archive.existingClaim | quote }} }
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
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
