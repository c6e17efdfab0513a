# EtcdCluster returned: spec.bootstrap.restore.source makes the new cluster begin with this snapshot, not with the data of today.
# EtcdCluster returned: spec.podTemplate.spec.containers[etcd].image is absent, and the default was etcd 3.5.12. If another version runs, write that into spec.version.
# EtcdCluster returned: spec.options.quota-backend-bytes is 3.7 GiB as before, but a volume of 4Gi holds a database of 1.8 GiB. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first.
# EtcdCluster returned: spec.security.tls.peerSecret is absent, and members made certificates for each other (peer-auto-tls). Now they replicate unencrypted, unless you set spec.tls.peer.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: returned-new
spec:
  replicas: 3
  version: 3.5.12
  storage:
    size: 4Gi
  options:
    quotaBackendBytes: 4080218931
    autoCompactionMode: periodic
    autoCompactionRetention: 5m
    snapshotCount: 10000
  bootstrap:
    restore:
      source:
        pvc:
          claimName: saved
          subPath: monday.db
