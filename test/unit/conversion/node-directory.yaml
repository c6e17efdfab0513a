# A disk-backed emptyDir, which this operator does not support.
apiVersion: etcd.aenix.io/v1alpha1
kind: EtcdCluster
metadata:
  name: scratch
spec:
  replicas: 1
  storage:
    emptyDir:
      sizeLimit: 2Gi
