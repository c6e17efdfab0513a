tests:
  - healthStatus:
      status: Progressing
      message: The operator has not reported on this cluster yet
    inputPath: testdata/applied.yaml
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
      message: "demo-1893466800: StoreAccessDenied: the store rejected the credentials"
    inputPath: testdata/backup-failed.yaml
  - healthStatus:
      status: Degraded
      message: "Secret demo-server, which holds the certificate that members present to clients: it does not exist in this namespace"
    inputPath: testdata/secret-missing.yaml
  - healthStatus:
      status: Degraded
      message: "the change has exceeded progressDeadlineSeconds: scaling up to 5 members; now: waiting for Crossplane to create the next EtcdMember"
    inputPath: testdata/late.yaml
  - healthStatus:
      status: Degraded
      message: 'cannot compose resources: pipeline step "members" returned a fatal result: spec.version is "latest"; set it to an etcd version such as 3.6.1'
    inputPath: testdata/not-composed.yaml
  - healthStatus:
      status: Progressing
      message: The operator has not observed the latest change yet
    inputPath: testdata/corrected.yaml
  - healthStatus:
      status: Progressing
      message: The operator has not observed the latest change yet
    inputPath: testdata/changed.yaml
  - healthStatus:
      status: Progressing
      message: scaling up to 4 members
    inputPath: testdata/resizing.yaml
  - healthStatus:
      status: Progressing
      message: 1 of 3 members are up to date
    inputPath: testdata/rolling-out.yaml
  - healthStatus:
      status: Degraded
      message: "demo-1: node node-1 has not been ready since 2030-01-01T00:00:00Z: the member continues when the node returns. It will be replaced at 2030-01-01T00:10:00Z, or immediately if you delete the Node. Do that only if its machine is off"
    inputPath: testdata/node-lost.yaml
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
      message: spec.suspend is true, so members are neither changed nor repaired
    inputPath: testdata/suspended.yaml
  - healthStatus:
      status: Degraded
      message: "the cluster runs etcd 3.6.16 but the spec requests 3.4.0: downgrade one minor version at a time; set version to 3.5.x or stay at 3.6.x"
    inputPath: testdata/upgrade-refused.yaml
  - healthStatus:
      status: Suspended
      message: "demo-0 keeps its data in memory, and a restart would lose data or quorum: increase replicas to 3 first"
    inputPath: testdata/rollout-held.yaml
  - healthStatus:
      status: Degraded
      message: "the change of spec.version failed on demo-0 with ImagePullFailed, so the members keep their previous settings: node n1: not found"
    inputPath: testdata/rollout-failed.yaml
  - healthStatus:
      status: Progressing
      message: Crossplane is not updating this EtcdCluster
    inputPath: testdata/crossplane-down.yaml
