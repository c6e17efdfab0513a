# Steady state, but the status reports an open circuit breaker. The renderer's breaker is closed, so it corrects the
# condition.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
  namespace: team-a
  uid: 7d2f1c52-0001-4000-8000-000000000001
  generation: 5
spec:
  version: 3.6.16
status:
  observedGeneration: 4
  phase: Running
  members: 3/3
  readyMembers: 3
  clusterID: ef37ad9dc622a7c4
  version: 3.6.16
  leader: demo-0
  voters: 3
  learners: 0
  conditions:
    - {type: Responsive, status: "False", reason: WatchCircuitOpen, lastTransitionTime: "2026-01-01T00:00:00Z"}
