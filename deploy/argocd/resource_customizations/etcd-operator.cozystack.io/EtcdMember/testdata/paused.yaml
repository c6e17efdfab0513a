apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  name: demo-0
  namespace: team-a
  generation: 2
spec:
  clusterName: demo
  version: 3.6.16
status:
  phase: Paused
  incarnation: "10001"
  memberID: fd6d2844531e4676
  clusterID: 31c27607f628594f
  podName: demo-0-10001
  pvcName: demo-0-10001
  isVoter: true
  isLeader: false
  version: 3.6.16
  observedGeneration: 2
  conditions:
    - type: Ready
      status: "False"
      reason: Paused
      message: "replicas is 0: identity and volume are kept"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 2
    - type: Synced
      status: "True"
      reason: Settled
      message: the operator manages this member
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 2
