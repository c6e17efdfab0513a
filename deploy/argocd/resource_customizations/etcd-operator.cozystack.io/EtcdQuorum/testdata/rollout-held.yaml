apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdQuorum
metadata:
  name: demo
  namespace: team-a
  generation: 1
spec:
  replicas: 1
  version: 3.6.16
  medium: Memory
status:
  phase: Running
  members: 1/1
  readyMembers: 1
  observedGeneration: 1
  conditions:
    - type: Available
      status: "True"
      reason: QuorumHealthy
      message: 1 of 1 members are serving
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 1
    - type: Progressing
      status: "False"
      reason: RolloutHeld
      message: "demo-0 keeps its data in memory, and a restart would lose data or quorum: increase replicas to 3 first"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 1
    - type: Degraded
      status: "False"
      reason: Settled
      message: all members are healthy
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 1
    - type: Stalled
      status: "True"
      reason: RolloutHeld
      message: "demo-0 keeps its data in memory, and a restart would lose data or quorum: increase replicas to 3 first"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 1
    - type: Ready
      status: "False"
      reason: RolloutHeld
      message: "demo-0 keeps its data in memory, and a restart would lose data or quorum: increase replicas to 3 first"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 1
    - type: Synced
      status: "True"
      reason: Settled
      message: the operator manages this cluster
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 1
  version: 3.6.16
  voters:
    - demo-0
  learners: []
  clusterID: bc9996c8d01871fc
  leader: demo-0
