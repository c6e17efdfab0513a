apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdDefrag
metadata:
  name: after-cleanup
  namespace: team-a
  generation: 1
spec:
  clusterRef:
    name: demo
status:
  phase: Pending
  observedGeneration: 1
  conditions:
    - type: Ready
      status: "False"
      reason: ClusterPaused
      message: "the cluster is paused: increase replicas to start the defragmentation"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 1
