apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdSnapshot
metadata:
  name: before-upgrade
  namespace: team-a
  generation: 1
spec:
  clusterRef:
    name: demo
  destination:
    s3:
      endpoint: https://s3.example.org
      bucket: etcd
      credentialsSecretRef:
        name: s3
status:
  phase: Pending
  observedGeneration: 1
  conditions:
    - type: Ready
      status: "False"
      reason: ClusterPaused
      message: "EtcdCluster demo is paused (replicas 0): no member is running"
      lastTransitionTime: 2026-11-30T12:00:05.000Z
      observedGeneration: 1
