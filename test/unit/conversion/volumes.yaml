# A StorageClass, volume labels and an access mode.
apiVersion: etcd.aenix.io/v1alpha1
kind: EtcdCluster
metadata:
  name: orders
  namespace: shop
spec:
  replicas: 5
  storage:
    volumeClaimTemplate:
      metadata:
        labels: {tier: data}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: fast
        volumeMode: Filesystem
        resources:
          requests:
            storage: 8Gi
