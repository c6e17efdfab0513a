# EtcdCluster sessions: spec.storage.emptyDir has no sizeLimit; members get 4Gi of memory for their data.
# EtcdCluster sessions: spec.podTemplate.spec.containers[etcd].image is absent, and the default was etcd 3.5.12. If another version runs, write that into spec.version.
# EtcdCluster sessions: spec.security.tls.peerSecret is absent, and members made certificates for each other (peer-auto-tls). Now they replicate unencrypted, unless you set spec.tls.peer.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: sessions-new
spec:
  replicas: 3
  version: 3.5.12
  storage:
    medium: Memory
    size: 4Gi
  options:
    autoCompactionMode: periodic
    autoCompactionRetention: 5m
    snapshotCount: 10000
