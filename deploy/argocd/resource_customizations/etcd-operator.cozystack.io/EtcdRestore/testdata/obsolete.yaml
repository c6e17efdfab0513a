apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdRestore
metadata:
  name: back
  namespace: team-a
  generation: 1
spec:
  clusterRef:
    name: demo
  source:
    pvc:
      claimName: backups
      subPath: backups/last.db
  clusterID: cdf818194e3a8c32
  acceptDataLoss: true
status:
  phase: Failed
  obsolete: true
  completionTime: 2030-01-01T00:00:00.000Z
  observedGeneration: 1
  conditions:
    - type: Ready
      status: "False"
      reason: RestoreRefused
      message: "spec.clusterID is cdf818194e3a8c32, but the running cluster is 31c27607f628594f: to replace its data, create another EtcdRestore with that ID; the cluster is untouched"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 1
