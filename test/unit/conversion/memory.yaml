# In-memory storage.
apiVersion: etcd.aenix.io/v1alpha1
kind: EtcdCluster
metadata:
  name: sessions
spec:
  storage:
    emptyDir:
      medium: Memory
