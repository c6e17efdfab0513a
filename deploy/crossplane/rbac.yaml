# Allows Crossplane to make these kinds. Without these rights a claim has no conditions for two minutes, and then the message
# "Informer to sync". Only an event has the word "forbidden". Rights for their status are not needed: Crossplane never writes it.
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
  # The step Policy reads the policies, and the labels of the claim's namespace.
  - apiGroups: [etcd-operator.cozystack.io]
    resources: [etcdpolicies]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get, list, watch]
  # For claims with spec.networkPolicy.
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [get, list, watch, create, update, patch, delete]
  # This has no effect if cert-manager is not installed.
  - apiGroups: [cert-manager.io]
    resources: [certificates]
    verbs: [get, list, watch, create, update, patch, delete]
