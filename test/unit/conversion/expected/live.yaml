# EtcdCluster live: spec.storage.emptyDir becomes a 512Mi volume for each member, because in-memory storage cannot be restored or paused.
# EtcdCluster live: spec.podTemplate.spec.containers[etcd].image is not set and defaulted to etcd 3.5.12. If a different version is running, set it in spec.version.
# EtcdCluster live: spec.options.quota-backend-bytes is 486.3 MiB as before, but a volume of 512Mi holds a database of 72.8 MiB. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first.
# EtcdCluster live: spec.security.tls.peerSecret is not set, so members used self-signed peer certificates (peer-auto-tls). They now get a generated certificate if clients use TLS or passwords, and otherwise replicate in plaintext unless you set spec.tls.peer.
# EtcdCluster live-new: Clients are not authenticated, and spec.networkPolicy admits everyone so that none is cut off. List only yours there, or remove it to admit only this namespace.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: live-new
  namespace: shop
spec:
  replicas: 0
  version: 3.5.12
  storage:
    size: 512Mi
  options:
    quotaBackendBytes: 510027366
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
