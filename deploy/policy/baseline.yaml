# Restricts what untrusted users can request. In Audit mode it rejects only another image or a ServiceAccount from users
# who cannot create Pods. Otherwise users see warnings, and the status of their EtcdClusters lists the violations. Set
# mode to Enforce once your users' EtcdClusters comply or have limits of their own.
#
# Namespaces with the label etcd-operator.cozystack.io/trusted are exempt.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdPolicy
metadata:
  name: baseline
spec:
  mode: Audit
  match:
    namespaces:
      matchExpressions:
        - {key: etcd-operator.cozystack.io/trusted, operator: DoesNotExist}
  limits:
    # The image runs with access to the namespace's certificates and passwords.
    imageRepositories: [quay.io/coreos/etcd]
    # Certificates from a ClusterIssuer could be valid for other tenants' clusters.
    issuers: [Issuer/*]
    certificateNames: ['*.{namespace}.svc', '*.{namespace}.svc.cluster.local']
    # Load balancers cost money, node ports are shared by all tenants, and annotations can claim addresses and DNS names.
    serviceTypes: []
    serviceAnnotations: []
    # High-priority members would preempt other tenants' Pods.
    priorityClasses: []
    tolerations: []
    nodeLabels: [kubernetes.io/arch, kubernetes.io/os, topology.kubernetes.io/zone]
    affinityNamespaces: ['{namespace}']
    # Other controllers act on labels and annotations. Those for node autoscalers only decide whether a member is evicted.
    metadata: [app.kubernetes.io/*, cluster-autoscaler.kubernetes.io/safe-to-evict, karpenter.sh/do-not-disrupt]
    # With the node's identity, a snapshot Pod could read other tenants' buckets.
    storeIdentities: [Secret]
    serviceAccounts: []
