apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  name: demo-2
  namespace: team-a
  generation: 3
spec:
  clusterName: demo
  version: 3.6.16
  options:
    autoCompactionRetention: 5m
status:
  phase: Restarting
  incarnation: "10003"
  memberID: 3b9d4d38ab33eb8d
  clusterID: 31c27607f628594f
  podName: demo-2-10003
  pvcName: demo-2-10003
  isVoter: true
  isLeader: false
  version: 3.6.16
  observedGeneration: 3
  conditions:
    - type: Ready
      status: "False"
      reason: Restarting
      message: Pod demo-2-10003 is starting
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 3
    - type: Synced
      status: "True"
      reason: Settled
      message: the operator manages this member
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 3
