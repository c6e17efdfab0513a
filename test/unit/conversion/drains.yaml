# A user-defined PodDisruptionBudget and Services.
apiVersion: etcd.aenix.io/v1alpha1
kind: EtcdCluster
metadata:
  name: guarded
spec:
  storage: {}
  podDisruptionBudgetTemplate:
    metadata:
      labels: {tier: data}
    spec:
      maxUnavailable: 1
  serviceTemplate:
    metadata:
      name: guarded-lb
    spec:
      type: LoadBalancer
  headlessServiceTemplate:
    metadata:
      name: guarded-peers
