# EtcdCluster scratch: spec.storage.emptyDir becomes a volume of 2Gi for each member, since here data is on a volume or in memory.
# EtcdCluster scratch: spec.podTemplate.spec.containers[etcd].image is absent, and the default was etcd 3.5.12. If another version runs, write that into spec.version.
# EtcdCluster scratch: spec.options.quota-backend-bytes is 1.8 GiB as before, but a volume of 2Gi holds a database of 840.8 MiB. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first.
# EtcdCluster scratch: spec.security.tls.peerSecret is absent, and members made certificates for each other (peer-auto-tls). Now they replicate unencrypted, unless you set spec.tls.peer.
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
