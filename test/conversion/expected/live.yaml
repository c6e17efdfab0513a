# EtcdCluster live: spec.storage.emptyDir becomes a volume of 512Mi for each member, since here data in memory can be neither restored nor paused.
# EtcdCluster live: spec.podTemplate.spec.containers[etcd].image is absent, and the default was etcd 3.5.12. If another version runs, write that into spec.version.
# EtcdCluster live: spec.options.quota-backend-bytes is 486.3 MiB as before, but a volume of 512Mi holds a database of 72.8 MiB. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first.
# EtcdCluster live: spec.security.tls.peerSecret is absent, and members made certificates for each other (peer-auto-tls). Now they replicate unencrypted, unless you set spec.tls.peer.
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
