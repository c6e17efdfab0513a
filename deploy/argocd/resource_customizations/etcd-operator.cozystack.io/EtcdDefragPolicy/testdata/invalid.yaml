apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdDefragPolicy
metadata:
  name: weekly
  namespace: team-a
  generation: 1
spec:
  clusterRef:
    name: demo
  schedule: "0 3 * * 0"
status:
  observedGeneration: 1
  conditions:
    - type: Active
      status: "False"
      reason: ScheduleInvalid
      message: 'schedule "x" is invalid: use five fields'
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 1
