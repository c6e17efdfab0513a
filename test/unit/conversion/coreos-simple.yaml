apiVersion: etcd.database.coreos.com/v1beta2
kind: EtcdCluster
metadata: {name: locks}
spec:
  size: 3
  paused: true
  pod: {antiAffinity: true}
