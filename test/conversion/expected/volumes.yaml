# EtcdCluster orders: spec.podTemplate.spec.containers[etcd].image is absent, and the default was etcd 3.5.12. If another version runs, write that into spec.version.
# EtcdCluster orders: spec.options.quota-backend-bytes is 7.5 GiB as before, but a volume of 8Gi holds a database of 3.8 GiB. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first.
# EtcdCluster orders: spec.security.tls.peerSecret is absent, and members made certificates for each other (peer-auto-tls). Now they replicate unencrypted, unless you set spec.tls.peer.
# EtcdCluster orders: spec.storage.volumeClaimTemplate.metadata has no place in the new object, so it was left out; spec.additionalMetadata has labels and annotations for all objects.
# EtcdCluster orders: spec.storage.volumeClaimTemplate.spec.volumeMode has no place in the new object, so it was left out.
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
