# EtcdCluster locks: spec.version means etcd 3.2.13, but the operator requires 3.5 or later, so the new cluster runs 3.5.35, without the v2 API.
# EtcdCluster locks: spec.pod.persistentVolumeClaimSpec requests no storage. Instead of an emptyDir, each member now gets a volume of 8Gi.
# EtcdCluster locks: spec.paused became spec.suspend, so the new cluster does not start until you remove that.
# EtcdCluster locks-new: Clients are not authenticated, and spec.networkPolicy admits everyone so that none is cut off. List only yours there, or remove it to admit only this namespace.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: locks-new
spec:
  replicas: 3
  version: 3.5.35
  suspend: true
  storage:
    size: 8Gi
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: etcd
              etcd-operator.cozystack.io/cluster: locks-new
              app.kubernetes.io/instance: locks-new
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
