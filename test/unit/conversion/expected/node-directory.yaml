# EtcdCluster scratch: spec.storage.emptyDir becomes a 2Gi volume for each member, because only volumes and in-memory storage are supported.
# EtcdCluster scratch: spec.podTemplate.spec.containers[etcd].image is not set and defaulted to etcd 3.5.12. If a different version is running, set it in spec.version.
# EtcdCluster scratch: spec.options.quota-backend-bytes is 1.8 GiB as before, but a volume of 2Gi holds a database of 840.8 MiB. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first.
# EtcdCluster scratch: spec.security.tls.peerSecret is not set, so members used self-signed peer certificates (peer-auto-tls). They now get a generated certificate if clients use TLS or passwords, and otherwise replicate in plaintext unless you set spec.tls.peer.
# EtcdCluster scratch-new: Clients are not authenticated, and spec.networkPolicy admits everyone so that none is cut off. List only yours there, or remove it to admit only this namespace.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: scratch-new
spec:
  replicas: 1
  version: 3.5.12
  storage:
    size: 2Gi
  options:
    quotaBackendBytes: 2040109465
    autoCompactionMode: periodic
    autoCompactionRetention: 5m
    snapshotCount: 10000
  networkPolicy:
    clients:
      - namespaceSelector: {}
      - ipBlock:
          cidr: 0.0.0.0/0
      - ipBlock:
          cidr: ::/0
    metrics:
      - namespaceSelector: {}
      - ipBlock:
          cidr: 0.0.0.0/0
      - ipBlock:
          cidr: ::/0
