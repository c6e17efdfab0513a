apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
  namespace: team-a
  generation: 3
spec:
  version: 3.6.16
  replicas: 3
  options:
    autoCompactionRetention: 5m
status:
  phase: Degraded
  members: 2/3
  readyMembers: 2
  voters: 3
  learners: 0
  conditions:
    - type: Accepted
      status: "True"
      reason: Accepted
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Available
      status: "True"
      reason: QuorumAvailable
      message: 2 of 3 members are serving
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Progressing
      status: "True"
      reason: NodeLost
      message: "demo-1: node node-1 has not been ready since 2030-01-01T00:00:00Z: the member continues when the node returns. It will be replaced at 2030-01-01T00:10:00Z, or immediately if you delete the Node. Do that only if its machine is off"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Degraded
      status: "True"
      reason: NodeLost
      message: "demo-1: node node-1 has not been ready since 2030-01-01T00:00:00Z: the member continues when the node returns. It will be replaced at 2030-01-01T00:10:00Z, or immediately if you delete the Node. Do that only if its machine is off"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Stalled
      status: "False"
      reason: Settled
      message: the operator is not waiting for a decision
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Synced
      status: "True"
      reason: ReconcileSuccess
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Ready
      status: "False"
      reason: Creating
      lastTransitionTime: 2030-01-01T00:00:00.000Z
  observedGeneration: 3
  clusterID: 31c27607f628594f
  version: 3.6.16
  leader: demo-2
