# The smallest EtcdCluster: three members, each with a 1Gi volume from the default StorageClass. It admits
# clients from its own namespace, and its volumes stay if you delete it.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
spec:
  version: 3.6.16
