# Values: etcd may lack defaults that the parent chart sets, such as turning authentication off. To include them, convert the output of helm get values --all, or pass --parent for APISIX or Milvus.
# Values: etcd.image.tag names no exact etcd version, so 3.6.16 was assumed. Set spec.version to the version that is running.
# Values: etcd.configuration made etcd ignore its flags and environment variables. Both are now merged, so check spec.options and spec.tls.
# Values: etcd.configuration[client-transport-security] was dropped, so the new cluster lacks this protection unless spec.tls and spec.auth provide it.
# Values: etcd.prefix has no equivalent and was dropped.
# Values: Clients are not authenticated, and spec.networkPolicy admits everyone so that none is cut off. List only yours there, or remove it to admit only this namespace.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: gateway-etcd-new
spec:
  replicas: 3
  version: 3.6.16
  storage:
    size: 8Gi
    storageClassName: ""
    retention: Retain
  resources:
    limits:
      memory: 2Gi
  options:
    maxTxnOps: 512
    snapshotCount: 20000
    grpcKeepaliveInterval: 1h
  affinity: {}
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
