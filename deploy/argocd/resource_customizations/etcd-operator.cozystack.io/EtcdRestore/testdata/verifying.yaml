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
  clusterID: 31c27607f628594f
  acceptDataLoss: true
status:
  uri: pvc://backups/backups/last.db
  startTime: 2030-01-01T00:00:00.000Z
  phase: Verifying
  observedGeneration: 1
  conditions:
    - type: Ready
      status: "False"
      reason: RestoreVerifying
      message: restoring pvc://backups/backups/last.db to a new volume of demo-0 and verifying it; the cluster keeps serving its current data
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 1
