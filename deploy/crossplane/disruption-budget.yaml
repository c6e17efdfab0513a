# In Crossplane's namespace, because that is where it runs functions.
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
