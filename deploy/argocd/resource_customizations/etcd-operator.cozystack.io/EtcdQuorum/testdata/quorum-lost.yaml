apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdQuorum
metadata:
  name: demo
  namespace: team-a
  generation: 2
spec:
  replicas: 3
  version: 3.6.16
  medium: ""
status:
  phase: QuorumLost
  members: 0/3
  readyMembers: 0
  observedGeneration: 2
  conditions:
    - type: Available
      status: "False"
      reason: QuorumLost
      message: "1 of 3 voters are responding, 2 are needed; missing: demo-1, demo-2; survivors: demo-0 at revision 1; if the others' data is permanently lost, confirm the data loss by adding this line to the EtcdCluster spec: recovery: {survivor: demo-0, clusterID: \"31c27607f628594f\", acceptDataLoss: true}"
      lastTransitionTime: 2030-01-01T00:00:10.000Z
      observedGeneration: 2
    - type: Progressing
      status: "True"
      reason: QuorumLost
      message: "1 of 3 voters are responding, 2 are needed; missing: demo-1, demo-2; survivors: demo-0 at revision 1; if the others' data is permanently lost, confirm the data loss by adding this line to the EtcdCluster spec: recovery: {survivor: demo-0, clusterID: \"31c27607f628594f\", acceptDataLoss: true}"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 2
    - type: Degraded
      status: "True"
      reason: NodeLost
      message: "demo-1: node node-1 has not been ready since 2030-01-01T00:00:00Z: the member continues when the node returns. It will be replaced at 2030-01-01T00:10:00Z, or immediately if you delete the Node. Do that only if its machine is off; demo-2: node node-2 has not been ready since 2030-01-01T00:00:10Z: the member continues when the node returns. It will be replaced at 2030-01-01T00:10:10Z, or immediately if you delete the Node. Do that only if its machine is off"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 2
    - type: Stalled
      status: "False"
      reason: Settled
      message: the operator is not waiting for a decision
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 2
    - type: Ready
      status: "False"
      reason: QuorumLost
      message: "1 of 3 voters are responding, 2 are needed; missing: demo-1, demo-2; survivors: demo-0 at revision 1; if the others' data is permanently lost, confirm the data loss by adding this line to the EtcdCluster spec: recovery: {survivor: demo-0, clusterID: \"31c27607f628594f\", acceptDataLoss: true}"
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 2
    - type: Synced
      status: "True"
      reason: Settled
      message: the operator manages this cluster
      lastTransitionTime: 2030-01-01T00:00:00.000Z
      observedGeneration: 2
  version: 3.6.16
  voters:
    - demo-0
    - demo-1
    - demo-2
  learners: []
  clusterID: 31c27607f628594f
  furthest:
    kind: Survivor
    name: demo-0
    revision: "1"
