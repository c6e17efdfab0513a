# EtcdCluster early: spec.storage.emptyDir becomes a volume of 1Gi for each member, since here data is on a volume or in memory.
# EtcdCluster early: spec.podTemplate.spec.containers[etcd].image is absent, and the default was etcd 3.5.12. If another version runs, write that into spec.version.
# EtcdCluster early: spec.options.quota-backend-bytes is 972.7 MiB as before, but a volume of 1Gi holds a database of 328.8 MiB. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first.
# EtcdCluster early: spec.security.tls.peerSecret is absent, and members made certificates for each other (peer-auto-tls). Now they replicate unencrypted, unless you set spec.tls.peer.
# EtcdCluster early: spec.podSpec has no place in the new object, so it was left out.
# EtcdCluster early: spec.security.peer has no place in the new object, so it was left out.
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
