# EtcdCluster orders: spec.podTemplate.spec.containers[etcd].image is not set and defaulted to etcd 3.5.12. If a different version is running, set it in spec.version.
# EtcdCluster orders: spec.options.quota-backend-bytes is 7.5 GiB as before, but a volume of 8Gi holds a database of 3.8 GiB. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first.
# EtcdCluster orders: spec.security.tls.peerSecret is not set, so members used self-signed peer certificates (peer-auto-tls). They now get a generated certificate if clients use TLS or passwords, and otherwise replicate in plaintext unless you set spec.tls.peer.
# EtcdCluster orders: spec.storage.volumeClaimTemplate.metadata has no equivalent and was dropped; use spec.additionalMetadata to set labels and annotations on all objects.
# EtcdCluster orders: spec.storage.volumeClaimTemplate.spec.volumeMode has no equivalent and was dropped.
# EtcdCluster orders-new: Clients are not authenticated, and spec.networkPolicy admits everyone so that none is cut off. List only yours there, or remove it to admit only this namespace.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: orders-new
  namespace: shop
spec:
  replicas: 5
  version: 3.5.12
  storage:
    size: 8Gi
    storageClassName: fast
  options:
    quotaBackendBytes: 8160437862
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
