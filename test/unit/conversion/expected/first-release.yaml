# EtcdCluster early: spec.storage.emptyDir becomes a 1Gi volume for each member, because only volumes and in-memory storage are supported.
# EtcdCluster early: spec.podTemplate.spec.containers[etcd].image is not set and defaulted to etcd 3.5.12. If a different version is running, set it in spec.version.
# EtcdCluster early: spec.options.quota-backend-bytes is 972.7 MiB as before, but a volume of 1Gi holds a database of 328.8 MiB. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first.
# EtcdCluster early: spec.security.tls.peerSecret is not set, so members used self-signed peer certificates (peer-auto-tls). They now get a generated certificate if clients use TLS or passwords, and otherwise replicate in plaintext unless you set spec.tls.peer.
# EtcdCluster early: spec.podSpec has no equivalent and was dropped.
# EtcdCluster early: spec.security.peer has no equivalent and was dropped.
# EtcdCluster early-new: Clients are not authenticated, and spec.networkPolicy admits everyone so that none is cut off. List only yours there, or remove it to admit only this namespace.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: early-new
spec:
  replicas: 3
  version: 3.5.12
  storage:
    size: 1Gi
  options:
    quotaBackendBytes: 1020054732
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
