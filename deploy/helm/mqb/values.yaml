image:
  # An image built from deploy/Dockerfile. A released chart defaults to the image of its release.
  repository: ""
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Required: the mqb configuration. It is stored in an annotation of each pod, so refer to secrets as ${NAME}, or to
# a mounted one as ${file:/path}.
config: {}

# Environment variables that the chart stores in a Secret.
secretEnv: {}
# Existing Secrets whose keys become environment variables.
existingSecrets: []
# Other variables, in the Kubernetes format.
env: []
# Additional arguments of `mqb run`, such as --json for JSON logs.
extraArgs: []

# Queue sources share their messages between replicas. With a single-reader source, the others are standbys.
# `mqb explain` prints which kind a route is. A route with a schedule needs `schedule.store`.
replicas: 1

# Ports of HTTP, WebSocket and gRPC inputs, by name, such as `webhooks: 8080`.
ports: {}

# The batches in flight get this time, minus preStopSeconds and 10 s to close the endpoints.
terminationGracePeriodSeconds: 60
# With `ports`, a pod serves requests for this long before it stops, while the Service is updated on every node.
preStopSeconds: 5

console:
  # Without a Secret, the console listens on loopback, for `kubectl port-forward`, and shows that pod.
  enabled: false
  # A Secret with the key `token`, and optionally `read-token`. The console then gets a Service and shows every replica.
  existingSecret: ""

# A route runs on one thread, so add replicas instead of cores.
resources:
  requests: { cpu: 250m, memory: 256Mi }
  limits: { memory: 512Mi }

# The working directory, /data, is read-only unless one of these is set. A route that keeps dead letters, checkpoints
# or the state of a step in files does not start without it.
persistence:
  # The PersistentVolumeClaim of a single replica. The old pod stops before the new one starts.
  existingClaim: ""
  # A size such as 10Gi gives each replica its own volume, in a StatefulSet.
  size: ""
  storageClassName: ""
  # Makes /data writable without a claim. Its files are deleted with the pod, and so at every upgrade.
  allowEphemeral: false

# Created if there can be more than one replica.
podDisruptionBudget:
  maxUnavailable: 1

# Both need the Prometheus Operator. The rules are those of deploy/monitoring/alerts.yaml, for this release only.
serviceMonitor:
  enabled: false
  labels: {}
prometheusRule:
  enabled: false
  labels: {}

# The lists contain NetworkPolicy peers.
networkPolicy:
  enabled: false
  # Who can reach `ports` and the metrics. An empty list allows every source.
  portsFrom: []
  metricsFrom: []
  # Who can reach the console, in addition to the replicas.
  consoleFrom: []
  # Egress rules, in addition to DNS. Without any, egress is not restricted.
  egress: []

# Scales on the backlog of the source. Needs KEDA.
keda:
  enabled: false
  minReplicas: 1
  # For Kafka, at most the number of partitions.
  maxReplicas: 4
  # The default trigger reads mqb's own metrics from Prometheus.
  prometheusAddress: ""
  backlogPerReplica: 10000
  # KEDA triggers that replace the default one, such as its Kafka scaler, which sees all partitions.
  triggers: []

serviceAccountName: ""
podAnnotations: {}
extraVolumes: []
extraVolumeMounts: []
nodeSelector: {}
tolerations: []
affinity: {}
# Used if there can be more than one replica. The chart adds the label selector.
topologySpreadConstraints:
  - { maxSkew: 1, topologyKey: topology.kubernetes.io/zone, whenUnsatisfiable: ScheduleAnyway }
  - { maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway }
