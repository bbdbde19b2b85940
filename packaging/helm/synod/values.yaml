image:
  # Required. Build the image from the Dockerfile and push it to your registry.
  repository: ''
  # Default: the version of the chart.
  tag: ''
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of brokers, 1 to 7. Remove a broker with 'synod broker remove' before you lower it.
replicas: 3

# Whether each broker needs its own node. Turn it off only to try Synod on a cluster with fewer nodes.
oneBrokerPerNode: true

# Each broker's volume. Kubernetes does not allow changes after the installation.
storage:
  size: 20Gi
  # Default: the cluster's default class.
  className: ''

# Further settings for broker.yaml, as listed in docs/operations.md. They override those of the chart.
settings:
  memory: 1GiB

# Keep the memory limit above settings.memory. A CPU limit would delay heartbeats.
resources:
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1280Mi }

clusterSecret:
  # A Secret with the entry 'secret'. Default: the chart generates one, and keeps it.
  existingSecret: ''

tls:
  # A Secret with tls.crt, tls.key and ca.crt, as cert-manager writes it. Default: the chart generates a CA and keeps it, and
  # each 'helm upgrade' issues a certificate for another 397 days.
  existingSecret: ''
  # Further DNS names for the generated certificate.
  extraHosts: []

# The Service for clients. It routes only to ready brokers.
service:
  type: ClusterIP
  annotations: {}

# The URL at which clients reach one broker, such as https://log$(SYNOD_BROKER_ID).example.org. Default: the pod's DNS name.
publicUrl: ''

podAnnotations: {}
nodeSelector: {}
tolerations: []
