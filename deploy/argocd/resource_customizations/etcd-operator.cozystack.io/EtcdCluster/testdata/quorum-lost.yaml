apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
  namespace: team-a
  generation: 3
spec:
  version: 3.6.16
  replicas: 3
  options:
    autoCompactionRetention: 5m
status:
  phase: QuorumLost
  members: 0/3
  readyMembers: 0
  voters: 3
  learners: 0
  conditions:
    - type: Accepted
      status: "True"
      reason: Accepted
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Available
      status: "False"
      reason: QuorumLost
      message: "1 of 3 voters are responding, 2 are needed; missing: demo-1, demo-2; survivors: demo-0 at revision 1; if the others' data is permanently lost, confirm the data loss by adding this line to the EtcdCluster spec: recovery: {survivor: demo-0, clusterID: \"31c27607f628594f\", acceptDataLoss: true}"
      lastTransitionTime: 2030-01-01T00:00:10.000Z
    - type: Progressing
      status: "True"
      reason: QuorumLost
      message: "1 of 3 voters are responding, 2 are needed; missing: demo-1, demo-2; survivors: demo-0 at revision 1; if the others' data is permanently lost, confirm the data loss by adding this line to the EtcdCluster spec: recovery: {survivor: demo-0, clusterID: \"31c27607f628594f\", acceptDataLoss: true}"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Degraded
      status: "True"
      reason: NodeLost
      message: "demo-1: node node-1 has not been ready since 2030-01-01T00:00:00Z: the member continues when the node returns. It will be replaced at 2030-01-01T00:10:00Z, or immediately if you delete the Node. Do that only if its machine is off; demo-2: node node-2 has not been ready since 2030-01-01T00:00:10Z: the member continues when the node returns. It will be replaced at 2030-01-01T00:10:10Z, or immediately if you delete the Node. Do that only if its machine is off"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Stalled
      status: "True"
      reason: QuorumLost
      message: "1 of 3 voters are responding, 2 are needed; missing: demo-1, demo-2; survivors: demo-0 at revision 1; if the others' data is permanently lost, confirm the data loss by adding this line to the EtcdCluster spec: recovery: {survivor: demo-0, clusterID: \"31c27607f628594f\", acceptDataLoss: true}"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Synced
      status: "True"
      reason: ReconcileSuccess
      lastTransitionTime: 2030-01-01T00:00:00.000Z
    - type: Ready
      status: "False"
      reason: Creating
      lastTransitionTime: 2030-01-01T00:00:00.000Z
  observedGeneration: 3
  clusterID: 31c27607f628594f
  version: 3.6.16
  leader: demo-2
