# An in-memory cluster for caches, leases and tests. It is fast, but loses all data if a majority of its Pods is lost at
# once.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: cache
spec:
  replicas: 3
  version: 3.6.16
  storage:
    medium: Memory
    # The size of each member's tmpfs, which uses the node's memory.
    size: 256Mi
  resources:
    requests:
      cpu: 100m
      memory: 128Mi
    limits:
      # The limit for etcd itself. The operator adds the size of the tmpfs.
      memory: 512Mi
