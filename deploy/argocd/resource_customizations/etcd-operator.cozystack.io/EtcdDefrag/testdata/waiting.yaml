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
      reason: DefragWaiting
      message: "EtcdDefrag nightly has to finish first"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 1
