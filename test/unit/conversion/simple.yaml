# The minimal valid manifest.
apiVersion: etcd.aenix.io/v1alpha1
kind: EtcdCluster
metadata:
  name: short
spec:
  storage: {}
