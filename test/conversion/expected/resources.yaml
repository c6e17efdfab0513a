# EtcdCluster sized: spec.podTemplate.spec.containers[etcd].image is absent, and the default was etcd 3.5.12. If another version runs, write that into spec.version.
# EtcdCluster sized: spec.options.quota-backend-bytes is 3.7 GiB as before, but a volume of 4Gi holds a database of 1.8 GiB. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first.
# EtcdCluster sized: spec.security.tls.peerSecret is absent, and members made certificates for each other (peer-auto-tls). Now they replicate unencrypted, unless you set spec.tls.peer.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: sized-new
spec:
  replicas: 3
  version: 3.5.12
  storage:
    size: 4Gi
  resources:
    requests:
      cpu: "0.5"
      memory: 256Mi
    limits:
      cpu: "1"
      memory: 512Mi
  options:
    quotaBackendBytes: 4080218931
    autoCompactionMode: periodic
    autoCompactionRetention: 5m
    snapshotCount: 10000
