# Values: etcd got the defaults of the current APISIX chart. For those of your version, convert the output of helm get values --all. If this is another chart, pass --parent none.
# Values: etcd.fullnameOverride is not set, so the release is assumed to be named etcd. If it is not, pass --release NAME.
# Values: etcd.image.tag names no exact etcd version, so 3.6.16 was assumed. Set spec.version to the version that is running.
# Values: etcd.resourcesPreset defaults to micro, which limits members to 384Mi of memory. Older chart versions set no limit, so check spec.resources.
# Values: Clients are not authenticated, and spec.networkPolicy admits everyone so that none is cut off. List only yours there, or remove it to admit only this namespace.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: etcd-new
spec:
  replicas: 3
  version: 3.6.16
  storage:
    size: 20Gi
    retention: Retain
  resources:
    requests:
      cpu: 250m
      memory: 256Mi
      ephemeral-storage: 50Mi
    limits:
      cpu: 375m
      memory: 384Mi
      ephemeral-storage: 2Gi
  options:
    autoCompactionMode: periodic
    autoCompactionRetention: 1h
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
