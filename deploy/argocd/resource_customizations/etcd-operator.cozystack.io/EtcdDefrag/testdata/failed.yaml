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
  phase: Failed
  observedGeneration: 1
  conditions:
    - type: Ready
      status: "False"
      reason: DefragFailed
      message: "demo-1 was not defragmented: Timeout defragment: no response within 60000 ms. The other members are unchanged"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 1
