tests:
  - healthStatus:
      status: Progressing
      message: The operator has not reported on this cluster yet
    inputPath: testdata/composed.yaml
  - healthStatus:
      status: Progressing
      message: 3 members are starting for the first time
    inputPath: testdata/forming.yaml
  - healthStatus:
      status: Healthy
      message: 3 of 3 members are serving
    inputPath: testdata/healthy.yaml
  - healthStatus:
      status: Degraded
      message: "the member list cannot be read: no member is responding"
    inputPath: testdata/unreachable.yaml
  - healthStatus:
      status: Progressing
      message: The operator has not observed the latest change yet
    inputPath: testdata/changed.yaml
  - healthStatus:
      status: Degraded
      message: "1 of 3 voters are responding, 2 are needed; missing: demo-1, demo-2; survivors: demo-0 at revision 1; if the others' data is permanently lost, confirm the data loss by adding this line to the EtcdCluster spec: recovery: {survivor: demo-0, clusterID: \"31c27607f628594f\", acceptDataLoss: true}"
    inputPath: testdata/quorum-lost.yaml
  - healthStatus:
      status: Suspended
      message: "replicas is 0: identity and volumes are kept"
    inputPath: testdata/paused.yaml
  - healthStatus:
      status: Suspended
      message: "demo-0 keeps its data in memory, and a restart would lose data or quorum: increase replicas to 3 first"
    inputPath: testdata/rollout-held.yaml
