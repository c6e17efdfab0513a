apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdSnapshotSchedule
metadata:
  name: demo
  namespace: team-a
  generation: 1
spec:
  clusterRef:
    name: demo
  schedule: 0 25 * * *
  destination:
    s3:
      endpoint: https://s3.example.org
      bucket: etcd
      credentialsSecretRef:
        name: s3
  suspend: true
status:
  lastScheduleTime: 2026-11-30T12:00:00.000Z
  lastSuccessfulTime: 2026-11-30T12:00:04.000Z
  observedGeneration: 1
  conditions:
    - type: Active
      status: "False"
      reason: ScheduleInvalid
      message: 'schedule "0 25 * * *" is invalid (Invalid value for hour: 25): use five fields, such as "30 2 * * *" for 02:30 every day'
      lastTransitionTime: 2026-11-30T12:10:00.000Z
      observedGeneration: 1
    - type: BackupHealthy
      status: "True"
      reason: BackupFresh
      message: demo-1796040000 has all data up to revision 42
      lastTransitionTime: 2026-11-30T12:10:00.000Z
      observedGeneration: 1
    - type: Ready
      status: "False"
      reason: ScheduleInvalid
      message: 'schedule "0 25 * * *" is invalid (Invalid value for hour: 25): use five fields, such as "30 2 * * *" for 02:30 every day'
      lastTransitionTime: 2026-11-30T12:10:00.000Z
      observedGeneration: 1
