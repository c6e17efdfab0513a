apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
  namespace: team-a
  generation: 3
spec:
  version: 3.6.16
  replicas: 1
  storage:
    medium: Memory
    size: 256Mi
  options:
    autoCompactionRetention: 5m
status:
  phase: Running
  members: 1/1
  readyMembers: 1
  voters: 1
  learners: 0
  conditions:
    - type: Accepted
      status: "True"
      reason: Accepted
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Available
      status: "True"
      reason: QuorumHealthy
      message: 1 of 1 members are serving
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Progressing
      status: "False"
      reason: RolloutHeld
      message: "demo-0 keeps its data in memory, and a restart would lose data or quorum: increase replicas to 3 first"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Degraded
      status: "False"
      reason: Settled
      message: all members are healthy
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Stalled
      status: "True"
      reason: RolloutHeld
      message: "demo-0 keeps its data in memory, and a restart would lose data or quorum: increase replicas to 3 first"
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
  clusterID: bc9996c8d01871fc
  version: 3.6.16
  leader: demo-0
