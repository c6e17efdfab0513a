# A service with 500 tenants and one policy per plan, selected by the namespace label "plan". Also set the baseline
# policy to Enforce, because it has the limits for untrusted users.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdPolicy
metadata:
  name: plan-free
spec:
  mode: Enforce
  match:
    namespaces:
      matchLabels: {plan: free}
  defaults:
    storage: {size: 1Gi}
    resources:
      requests: {cpu: 50m, memory: 128Mi}
      limits: {memory: 256Mi}
  limits:
    # replicas defaults to 3, so users on this plan must set replicas: 1. 0 pauses a cluster.
    replicas: [0, 1]
    storageSize: 2Gi
    memory: 256Mi
    # All tenants share one bucket, and each may use only its own directory.
    storeEndpoints: [https://s3.example.org]
    storeLocations: ['s3://etcd/{namespace}/*']
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdPolicy
metadata:
  name: plan-paid
spec:
  mode: Enforce
  match:
    namespaces:
      matchLabels: {plan: paid}
  defaults:
    storage: {size: 10Gi}
    resources:
      requests: {cpu: 500m, memory: 1Gi}
      limits: {memory: 1Gi}
  limits:
    replicas: [0, 1, 3, 5]
    storageSize: 100Gi
    memory: 4Gi
    storeEndpoints: [https://s3.example.org]
    storeLocations: ['s3://etcd/{namespace}/*']
---
# Gives existing clusters more memory in waves, which causes a rolling restart of each. Start with the namespaces
# labelled wave: "1", and add "2" to the list once those clusters are healthy. After the last wave, copy the new amount
# into plan-paid and delete this policy, which causes no further restart.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdPolicy
metadata:
  name: plan-paid-next
spec:
  mode: Enforce
  # Takes precedence over plan-paid, which has order 0.
  order: 10
  existing: Change
  # Five clusters at a time. The rollout stops as soon as one of them fails.
  rollout: {maxConcurrent: 5, maxFailed: 0}
  match:
    namespaces:
      matchLabels: {plan: paid}
      matchExpressions:
        - {key: wave, operator: In, values: ["1"]}
  defaults:
    resources:
      requests: {memory: 2Gi}
      limits: {memory: 2Gi}
