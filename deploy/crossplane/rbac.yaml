# Allows Crossplane to compose these kinds. Without these permissions an EtcdCluster has no conditions for two minutes
# and then reports "Informer to sync", and only an Event shows "forbidden". Crossplane never writes their status, so it
# needs no access to that subresource.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: etcd-operator:aggregate-to-crossplane
  labels:
    app.kubernetes.io/part-of: etcd-operator
    rbac.crossplane.io/aggregate-to-crossplane: "true"
rules:
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdmembers, etcdquorums, etcdsnapshotschedules, etcddefragpolicies]
    verbs: [get, list, watch, create, update, patch, delete]
  # For a platform's own Compositions. Crossplane grants itself access to EtcdClusters.
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdusers, etcdsnapshots, etcdrestores, etcddefrags]
    verbs: [get, list, watch, create, update, patch, delete]
  # The policy step reads EtcdPolicies and the labels of the EtcdCluster's namespace.
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdpolicies]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, list, watch]
  # The network step checks that the Service for spec.externalService fits into the namespace's quotas.
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [get, list, watch]
  # The network step composes the members' policy, and reads the namespace's other policies so as not to widen them.
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch, create, update, patch, delete]
  # To keep the DNS names of the Pods of spec.takeover.statefulSet after they are replaced.
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [get, list, watch, create, update, patch, delete]
  # This has no effect if cert-manager is not installed.
  - apiGroups: [cert-manager.io]
    resources: [certificates, issuers]
    verbs: [get, list, watch, create, update, patch, delete]
  # The certificates step checks whether the issuer of a certificate that is not being issued exists.
  - apiGroups: [cert-manager.io]
    resources: [clusterissuers]
    verbs: [get, list, watch]
