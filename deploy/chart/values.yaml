# Empty values keep the defaults from this release's manifests.

# Registry and path of the operator's images, such as registry.example.com/etcd. Defaults to ghcr.io/etcd-operator.
registry: ""
# Pull secrets for that registry. They must exist in both the operator's namespace and Crossplane's. Backups pull
# the operator's image in each cluster's namespace, with the EtcdCluster's spec.imagePullSecrets.
imagePullSecrets: []

# Namespaces whose clusters the controller manages, such as [shop, team-*]. Defaults to all. It creates and repairs no
# Pods in other namespaces.
namespaces: []

# The controller, which manages the etcd members.
runtime:
  # Full image reference, for example with a digest. Defaults to this release's image in the registry above.
  image: ""
  # The number of replicas that divide the namespaces between them, up to 16. Defaults to 1.
  shards: null
  # One replica leads each shard and the others are on standby. Defaults to 2, or to 1.5 times the shards, rounded up.
  replicas: null
  # How many clusters may be in a rolling restart, including those that failed in one. Defaults to no limit.
  maxRollouts: null
  resources: {}
  # Pod scheduling: nodeSelector, tolerations, affinity, priorityClassName.
  pod: {}
  # Extra arguments, such as --workers=32.
  args: []
  # Extra environment variables, such as OTEL_TRACES_SAMPLER. They replace the chart's own of the same name, so add
  # --max-semi-space-size=8 to any NODE_OPTIONS.
  env: []

# The composition function, which Crossplane runs to compose the members of each EtcdCluster.
function:
  # Full package reference, for example with a digest. Defaults to this release's package in the registry above.
  package: ""
  # Defaults to 2.
  replicas: null
  resources: {}
  pod: {}

# Crossplane's ServiceAccount. Admission policies allow only this account and the controller to write EtcdMember specs.
crossplane:
  namespace: crossplane-system
  serviceAccount: crossplane

# The etcd image repository, without a tag. Defaults to quay.io/coreos/etcd.
etcdRepository: ""

# The Kubernetes cluster's DNS domain, used for names in certificates. If empty, they get cluster.local and the detected
# domain.
clusterDomain: ""

# Mode of the "baseline" EtcdPolicy, which flags specs that could harm other tenants. Enforce rejects them. Audit warns,
# but rejects a custom image or ServiceAccount from users who cannot create Pods. None installs no policy.
baseline: Audit

# Allows Pods without bucket credentials to use their node's cloud identity. Every tenant can then read whatever the
# nodes can.
nodeIdentity: false

# The HTTP proxy through which snapshots, restore tests and restores reach buckets.
storeProxy:
  # Such as http://proxy.example.org:3128, without credentials. No proxy is used if empty.
  url: ""
  # Domains and CIDRs that are reached directly. Defaults to localhost, .svc and the cluster domain.
  noProxy: []
  # A Secret with the keys username and password, in the namespace of each cluster that needs the proxy.
  secretName: ""

# Leaves the user and group IDs of all Pods to the platform. OpenShift requires this. Where nothing assigns IDs, etcd
# does not start.
platformUserIDs: false

# Monitors and alert rules for the Prometheus Operator, which must already be installed.
monitoring:
  enabled: false
  # Labels by which your Prometheus selects monitors and rules, such as release: prometheus.
  labels: {}

tracing:
  # OTLP/HTTP endpoint for traces, such as http://otel-collector.observability:4318. Tracing is disabled if empty.
  endpoint: ""
