# EtcdCluster guarded: spec.podTemplate.spec.containers[etcd].image is not set and defaulted to etcd 3.5.12. If a different version is running, set it in spec.version.
# EtcdCluster guarded: spec.options.quota-backend-bytes is 3.7 GiB as before, but a volume of 4Gi holds a database of 1.8 GiB. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first.
# EtcdCluster guarded: spec.security.tls.peerSecret is not set, so members used self-signed peer certificates (peer-auto-tls). They now get a generated certificate if clients use TLS or passwords, and otherwise replicate in plaintext unless you set spec.tls.peer.
# EtcdCluster guarded: spec.podDisruptionBudgetTemplate has no equivalent and was dropped; the operator always keeps a majority of the members running during drains.
# EtcdCluster guarded: spec.serviceTemplate has no equivalent and was dropped; clients use the Service that the operator creates. For a LoadBalancer or NodePort, set spec.externalService.
# EtcdCluster guarded: spec.headlessServiceTemplate has no equivalent and was dropped; members discover each other through a Service that the operator creates.
# EtcdCluster guarded-new: Clients are not authenticated, and spec.networkPolicy admits everyone so that none is cut off. List only yours there, or remove it to admit only this namespace.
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
