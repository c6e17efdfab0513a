# Values: etcd got the defaults of the current Milvus chart. For those of your version, convert the output of helm get values --all. If this is another chart, pass --parent none.
# Values: etcd.fullnameOverride is not set, so the release is assumed to be named etcd. If it is not, pass --release NAME.
# Values: etcd.image.tag names no exact etcd version, so 3.5.35 was assumed. Set spec.version to the version that is running.
# Values: Clients are not authenticated, and spec.networkPolicy admits everyone so that none is cut off. List only yours there, or remove it to admit only this namespace.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: etcd-new
spec:
  replicas: 1
  version: 3.5.35
  storage:
    size: 10Gi
    retention: Retain
  options:
    autoCompactionMode: revision
    autoCompactionRetention: "1000"
    quotaBackendBytes: 4294967296
    heartbeatIntervalMilliseconds: 500
    electionTimeoutMilliseconds: 2500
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
