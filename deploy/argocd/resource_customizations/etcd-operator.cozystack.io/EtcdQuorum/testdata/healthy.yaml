apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdQuorum
metadata:
  name: demo
  namespace: team-a
  generation: 2
spec:
  replicas: 3
  version: 3.6.16
  medium: ""
status:
  phase: Running
  members: 3/3
  readyMembers: 3
  observedGeneration: 2
  conditions:
    - type: Available
      status: "True"
      reason: QuorumHealthy
      message: 3 of 3 members are serving
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 2
    - type: Progressing
      status: "False"
      reason: Settled
      message: the cluster matches its spec
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 2
    - type: Degraded
      status: "False"
      reason: Settled
      message: all members are healthy
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 2
    - type: Stalled
      status: "False"
      reason: Settled
      message: the operator is not waiting for a decision
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 2
    - type: Ready
      status: "True"
      reason: QuorumHealthy
      message: 3 of 3 members are serving
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 2
    - type: Synced
      status: "True"
      reason: Settled
      message: the operator manages this cluster
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 2
  version: 3.6.16
  voters:
    - demo-0
    - demo-1
    - demo-2
  learners: []
  clusterID: 31c27607f628594f
  leader: demo-1
