# Fields that only the first releases had.
apiVersion: etcd.aenix.io/v1alpha1
kind: EtcdCluster
metadata:
  name: early
spec:
  storage:
    emptyDir: {sizeLimit: 1Gi}
  podSpec:
    extraArgs: {debug: "true"}
  security:
    peer:
      ca: {secretName: peer-ca}
