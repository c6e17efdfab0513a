apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
  namespace: team-a
  generation: 3
spec:
  version: 3.6.99
  replicas: 1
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
      reason: RolloutFailed
      message: "the change of spec.version failed on demo-0 with ImagePullFailed, so the members keep their previous settings: node n1: not found"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Degraded
      status: "False"
      reason: Settled
      message: all members are healthy
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Stalled
      status: "True"
      reason: RolloutFailed
      message: "the change of spec.version failed on demo-0 with ImagePullFailed, so the members keep their previous settings: node n1: not found"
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
