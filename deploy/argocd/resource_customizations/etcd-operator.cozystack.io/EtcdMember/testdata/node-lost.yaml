apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdMember
metadata:
  name: demo-1
  namespace: team-a
  generation: 3
spec:
  clusterName: demo
  version: 3.6.16
  options:
    autoCompactionRetention: 5m
status:
  phase: Restarting
  incarnation: "10002"
  memberID: f1349eeb586fb713
  clusterID: 31c27607f628594f
  podName: demo-1-10002
  pvcName: demo-1-10002
  isVoter: true
  isLeader: false
  version: 3.6.16
  observedGeneration: 3
  conditions:
    - type: Ready
      status: "False"
      reason: NodeLost
      message: "node node-1 has not been ready since 2030-01-01T00:00:00Z: the member continues when the node returns. It will be replaced at 2030-01-01T00:10:00Z, or immediately if you delete the Node. Do that only if its machine is off"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 3
    - type: Synced
      status: "True"
      reason: Settled
      message: the operator manages this member
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 3
