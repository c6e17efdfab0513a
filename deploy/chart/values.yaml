# An empty value leaves what the manifests of this release have.

# Registry and path of the operator's images, such as registry.example.com/etcd. When empty, ghcr.io/etcd-operator.
registry: ""
# Names of Secrets with a login for this registry. They must exist both in the operator's namespace and in Crossplane's.
imagePullSecrets: []

# The namespaces whose claims the runtime carries out, such as [shop, team-*]. When empty, all. In others it makes and repairs no Pods.
namespaces: []

# The runtime, which acts on the members.
runtime:
  # A whole image, for example by digest. When empty, the one of this release from the registry above.
  image: ""
  # Two when empty. One acts, and the others take over when it ends.
  replicas: null
  resources: {}
  # For the Pods: nodeSelector, tolerations, affinity, priorityClassName.
  pod: {}
  # More arguments, such as --workers=32.
  args: []
  # More environment variables, such as OTEL_TRACES_SAMPLER.
  env: []

# The composition function, which makes members from claims. Crossplane runs it.
function:
  # A whole package, for example by digest. When empty, the one of this release from the registry above.
  package: ""
  # Two when empty.
  replicas: null
  resources: {}
  pod: {}

# Crossplane's own ServiceAccount. Admission policies let only this account and the runtime write members.
crossplane:
  namespace: crossplane-system
  serviceAccount: crossplane

# The image repository of etcd, without a tag. When empty, quay.io/coreos/etcd.
etcdRepository: ""

# The DNS domain of the Kubernetes cluster, for the names in certificates. When empty, cluster.local.
clusterDomain: ""

# The policy "baseline" judges claims that could harm other users. Audit warns, Enforce refuses, and None installs no policy.
baseline: Audit

# Lets Pods without credentials for a bucket use the cloud identity of their node. Every tenant can then read what the nodes can read.
nodeIdentity: false

# Monitors and alert rules for the Prometheus operator, which must be installed before.
monitoring:
  enabled: false
  # Labels by which your Prometheus selects monitors and rules, such as release: prometheus.
  labels: {}

tracing:
  # An OTLP receiver for traces by HTTP, such as http://otel-collector.observability:4318. When empty, there are no traces.
  endpoint: ""
