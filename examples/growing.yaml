# A cluster that starts small and does not fill up. As the data grows, the operator expands the volumes and then raises
# etcd's quota. The StorageClass must allow expansion.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
spec:
  replicas: 3
  version: 3.6.16
  storage:
    size: 2Gi
    growUpTo: 26Gi # enough for the largest quota, 8 GiB
