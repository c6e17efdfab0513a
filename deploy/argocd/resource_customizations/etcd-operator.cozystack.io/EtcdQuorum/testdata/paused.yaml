apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdQuorum
metadata:
  name: demo
  namespace: team-a
  generation: 3
spec:
  replicas: 0
  version: 3.6.16
  medium: ""
status:
  phase: Paused
  members: 0/0
  readyMembers: 0
  observedGeneration: 3
  conditions:
    - type: Available
      status: "False"
      reason: Paused
      message: "replicas is 0: identity and volumes are kept"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 3
    - type: Progressing
      status: "False"
      reason: Paused
      message: the cluster matches its spec
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 3
    - type: Degraded
      status: "False"
      reason: Paused
      message: all members are healthy
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 3
    - type: Stalled
      status: "False"
      reason: Settled
      message: the operator is not waiting for a decision
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 3
    - type: Ready
      status: "False"
      reason: Paused
      message: replicas is 0
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 3
    - type: Synced
      status: "True"
      reason: Settled
      message: the operator manages this cluster
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 3
  version: 3.6.16
  voters:
    - demo-0
    - demo-1
    - demo-2
  learners: []
  clusterID: 31c27607f628594f
