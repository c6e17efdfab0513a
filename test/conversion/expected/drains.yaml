# EtcdCluster guarded: spec.podTemplate.spec.containers[etcd].image is absent, and the default was etcd 3.5.12. If another version runs, write that into spec.version.
# EtcdCluster guarded: spec.options.quota-backend-bytes is 3.7 GiB as before, but a volume of 4Gi holds a database of 1.8 GiB. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first.
# EtcdCluster guarded: spec.security.tls.peerSecret is absent, and members made certificates for each other (peer-auto-tls). Now they replicate unencrypted, unless you set spec.tls.peer.
# EtcdCluster guarded: spec.podDisruptionBudgetTemplate has no place in the new object, so it was left out; the operator always keeps a majority of the members running during drains.
# EtcdCluster guarded: spec.serviceTemplate has no place in the new object, so it was left out; clients use the Service that the operator makes. If you need another type, make a Service of your own.
# EtcdCluster guarded: spec.headlessServiceTemplate has no place in the new object, so it was left out; members find each other by a Service that the operator makes.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: guarded-new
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
