# The smallest EtcdCluster: three members, each with a 1Gi volume from the default StorageClass.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
spec:
  version: 3.6.16
