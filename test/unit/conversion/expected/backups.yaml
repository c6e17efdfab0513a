# EtcdBackup before-the-move: spec runs again: the EtcdSnapshot takes a new snapshot of the new cluster.
# EtcdBackupSchedule nightly: spec.activeBackupJobDeadline has no equivalent and was dropped.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdSnapshot
metadata:
  name: before-the-move
spec:
  clusterRef:
    name: orders-new
  destination:
    pvc:
      claimName: saved
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdSnapshotSchedule
metadata:
  name: nightly
spec:
  clusterRef:
    name: orders-new
  destination:
    pvc:
      claimName: saved
      subPath: nightly
  schedule: 30 2 * * *
