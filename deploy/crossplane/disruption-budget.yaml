# This is in Crossplane's own namespace, since Crossplane runs its functions there.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: function-etcd
  namespace: crossplane-system
  labels:
    app.kubernetes.io/part-of: etcd-operator
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/component: function-etcd
