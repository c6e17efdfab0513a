# A backup and a schedule without their cluster.
apiVersion: etcd.aenix.io/v1alpha1
kind: EtcdBackup
metadata:
  name: before-the-move
spec:
  clusterRef: {name: orders}
  destination:
    pvc: {claimName: saved}
---
apiVersion: etcd.aenix.io/v1alpha1
kind: EtcdBackupSchedule
metadata:
  name: nightly
spec:
  clusterRef: {name: orders}
  schedule: "30 2 * * *"
  activeBackupJobDeadline: 900
  destination:
    pvc: {claimName: saved, subPath: nightly}
