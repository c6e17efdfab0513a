apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdSnapshotSchedule
metadata:
  name: demo
  namespace: team-a
  generation: 1
spec:
  clusterRef:
    name: demo
  schedule: 0 * * * *
  destination:
    s3:
      endpoint: https://s3.example.org
      bucket: etcd
      credentialsSecretRef:
        name: s3
status:
  lastScheduleTime: 2026-11-30T12:00:00.000Z
  observedGeneration: 1
  conditions:
    - type: Active
      status: "False"
      reason: ClusterNotFound
      message: there is no EtcdCluster demo
      lastTransitionTime: 2026-11-30T12:10:00.000Z
      observedGeneration: 1
    - type: BackupHealthy
      status: Unknown
      reason: BackupPending
      message: no snapshot has been taken yet
      lastTransitionTime: 2026-11-30T12:10:00.000Z
      observedGeneration: 1
    - type: Ready
      status: "False"
      reason: ClusterNotFound
      message: there is no EtcdCluster demo
      lastTransitionTime: 2026-11-30T12:10:00.000Z
      observedGeneration: 1
