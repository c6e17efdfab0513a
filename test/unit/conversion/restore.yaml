# A cluster that was restored from a snapshot on a volume.
apiVersion: etcd.aenix.io/v1alpha1
kind: EtcdCluster
metadata:
  name: returned
spec:
  storage:
    volumeClaimTemplate:
      spec:
        resources: {requests: {storage: 4Gi}}
  bootstrap:
    restore:
      source:
        pvc: {claimName: saved, subPath: monday.db}
