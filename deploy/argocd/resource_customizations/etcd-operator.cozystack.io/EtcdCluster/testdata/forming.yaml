apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
  namespace: team-a
  generation: 2
spec:
  version: 3.6.16
  replicas: 3
status:
  phase: Bootstrapping
  members: 0/3
  readyMembers: 0
  voters: 0
  learners: 0
  conditions:
    - type: Accepted
      status: "True"
      reason: Accepted
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Available
      status: "False"
      reason: Bootstrapping
      message: 3 members are starting for the first time
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Progressing
      status: "True"
      reason: Bootstrapping
      message: 3 members are starting for the first time
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Degraded
      status: "False"
      reason: Settled
      message: all members are healthy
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
  observedGeneration: 2
