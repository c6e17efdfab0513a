apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdQuorum
metadata:
  name: demo
  namespace: team-a
  generation: 1
spec:
  replicas: 3
  version: 3.6.16
  medium: ""
status:
  phase: Bootstrapping
  members: 0/3
  readyMembers: 0
  observedGeneration: 1
  conditions:
    - type: Available
      status: "False"
      reason: Bootstrapping
      message: 3 members are starting for the first time
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 1
    - type: Progressing
      status: "True"
      reason: Bootstrapping
      message: 3 members are starting for the first time
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 1
    - type: Degraded
      status: "False"
      reason: Settled
      message: all members are healthy
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 1
    - type: Stalled
      status: "False"
      reason: Settled
      message: the operator is not waiting for a decision
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 1
    - type: Ready
      status: "False"
      reason: Bootstrapping
      message: 3 members are starting for the first time
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 1
    - type: Synced
      status: "True"
      reason: Settled
      message: the operator manages this cluster
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 1
