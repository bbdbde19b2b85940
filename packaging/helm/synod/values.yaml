image:
  # Required. Build the image from the Dockerfile and push it to your registry.
  repository: ''
  # Default: the version of the chart.
  tag: ''
  # Such as sha256:…. It replaces the tag.
  digest: ''
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The number of brokers, 1 to 7. Remove a broker with 'synod broker remove' before you lower it.
replicas: 3

# Each broker's volume. Kubernetes does not allow changes after the installation.
storage:
  size: 20Gi
  # Default: the cluster's default class.
  className: ''

# Further settings for broker.yaml, as listed in docs/reference/settings.md. They override those of the chart.
settings: {}

# The setting 'memory' is 80 % of the memory limit, unless you set it lower. A CPU limit would delay heartbeats.
resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1280Mi }

# A Job that runs after each installation, upgrade and rollback. It records the cluster's id, and restarts each outdated pod when
# the brokers say that it may stop. Without it, set settings.clusterId and delete the pods yourself (docs/guides/kubernetes.md).
rollout:
  enabled: true
  podAnnotations: {}
  podLabels: {}
  resources:
    requests: { cpu: 50m, memory: 128Mi }
    limits: { memory: 256Mi }

# A Job that runs 'synod apply' after the rollout, with its pod settings (docs/guides/apply.md).
apply:
  # The text of a synod.yaml, as from --set-file apply.file=synod.yaml. Without it, there is no Job.
  file: ''
  # A Secret with the variables that the file names.
  existingSecret: ''
  # Such as --prune and --yes.
  extraArgs: []

# Where topics with 'archive' keep their old records (docs/guides/archive-operations.md).
archive:
  # s3://bucket/prefix, or a folder such as /archive.
  target: ''
  # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Without one, the brokers use the role of their serviceAccount.
  existingSecret: ''
  region: ''
  # The URL of another provider than Amazon, such as https://minio.example.org:9000.
  endpoint: ''
  # For a folder: a PersistentVolumeClaim with the mode ReadWriteMany, which each broker mounts at the target.
  existingClaim: ''

# A CronJob that runs 'synod backup create' (docs/guides/backup.md).
backup:
  # s3://bucket/prefix, or a folder such as /backup. Without a target, there is no CronJob.
  target: ''
  # In UTC.
  schedule: 0 2 * * *
  keep: 30
  # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and perhaps AWS_REGION and AWS_ENDPOINT_URL.
  existingSecret: ''
  # Instead of keys: an existing ServiceAccount that has a role for the bucket.
  serviceAccountName: ''
  # For a folder: a PersistentVolumeClaim, which is mounted at the target.
  existingClaim: ''
  podAnnotations: {}
  podLabels: {}
  resources:
    requests: { cpu: 250m, memory: 256Mi }
    limits: { memory: 768Mi }

# A Deployment that keeps a standby in a second region up to date (docs/guides/second-region.md).
standby:
  # 'source' runs 'synod backup create --every'. 'follower' runs 'synod backup restore --follow', and leaves out the Job of 'apply'.
  # Without a role, there is no Deployment.
  role: ''
  # For the source.
  every: 30s
  keep: 20
  # Such as --topics=orders for the source, or --no-archive for the follower. They also apply to --close and --promote.
  extraArgs: []
  # The rest is as for 'backup'. Each of the pod's two containers gets the resources.
  target: ''
  existingSecret: ''
  serviceAccountName: ''
  existingClaim: ''
  podAnnotations: {}
  podLabels: {}
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 768Mi }

clusterSecret:
  # A Secret with the entry 'secret'. Default: the chart generates one, and keeps it.
  existingSecret: ''

tls:
  # A Secret with tls.crt, tls.key and ca.crt, as cert-manager writes it. Default: the chart generates a CA and keeps it, and
  # each 'helm upgrade' issues a certificate for another 397 days.
  existingSecret: ''
  # Further DNS names for the generated certificate.
  extraHosts: []

# The Service for clients. It routes only to brokers that can store records.
service:
  type: ClusterIP
  annotations: {}
  labels: {}
  loadBalancerSourceRanges: []

# The URL at which clients reach one broker, such as https://log$(SYNOD_BROKER_ID).example.org. Default: the pod's DNS name.
publicUrl: ''

# Port 9092 for Kafka clients, with the same certificate and keys (docs/guides/kafka.md).
kafka:
  enabled: false
  # The host:port at which they reach one broker, such as log$(SYNOD_BROKER_ID).example.org:9092. Default: the host of publicUrl.
  advertised: ''
  # Port 9094, for Kafka clients in another network (docs/guides/kafka-networks.md). Its TLS is set in settings.kafka.second.
  second:
    enabled: false
    # Like kafka.advertised, for these clients.
    advertised: ''
    # With a type such as LoadBalancer, each broker gets a Service for this port, named RELEASE-kafka-ID.
    service:
      type: ''
      annotations: {}
      loadBalancerSourceRanges: []

# Lets the Prometheus Operator collect the brokers' metrics.
podMonitor:
  enabled: false
  # The labels by which your Prometheus selects PodMonitors.
  labels: {}
  interval: 30s
  relabelings: []
  metricRelabelings: []

# Whether each broker needs its own node. Turn it off only to try Synod on a cluster with fewer nodes.
oneBrokerPerNode: true
# Your own podAntiAffinity replaces the rule of oneBrokerPerNode.
affinity: {}
# A constraint without a labelSelector gets that of the brokers.
topologySpreadConstraints:
  - { topologyKey: topology.kubernetes.io/zone, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway }
# A broker's failureDomain is its pod's label topology.kubernetes.io/zone, which Kubernetes sets since 1.35. For an older version,
# turn this on: an init container then reads the label of the node, with a ClusterRole that may get nodes.
zoneFromNode: false
nodeSelector: {}
tolerations: []
priorityClassName: ''

serviceAccount:
  create: true
  # Default: the name of the release, or 'default' if the chart creates no account.
  name: ''
  # Such as eks.amazonaws.com/role-arn, for the archive. The platform mounts the role's token itself.
  annotations: {}
# An existing account for the brokers. It replaces serviceAccount.
serviceAccountName: ''

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }

# Labels for all objects, and for the brokers' pods.
commonLabels: {}
podLabels: {}
podAnnotations: {}

extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
extraInitContainers: []
extraContainers: []
