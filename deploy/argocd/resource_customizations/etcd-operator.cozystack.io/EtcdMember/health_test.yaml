tests:
  - healthStatus:
      status: Progressing
      message: The operator has not started this member yet
    inputPath: testdata/composed.yaml
  - healthStatus:
      status: Healthy
      message: it serves clients
    inputPath: testdata/serving.yaml
  - healthStatus:
      status: Degraded
      message: its volume was deleted, so its data is lost when its Pod terminates
    inputPath: testdata/volume-deleted.yaml
  - healthStatus:
      status: Progressing
      message: The operator has not observed the latest change yet
    inputPath: testdata/changed.yaml
  - healthStatus:
      status: Progressing
      message: Pod demo-2-10003 is starting
    inputPath: testdata/restarting.yaml
  - healthStatus:
      status: Degraded
      message: "node node-1 has not been ready since 2030-01-01T00:00:00Z: the member continues when the node returns. It will be replaced at 2030-01-01T00:10:00Z, or immediately if you delete the Node. Do that only if its machine is off"
    inputPath: testdata/node-lost.yaml
  - healthStatus:
      status: Suspended
      message: "replicas is 0: identity and volume are kept"
    inputPath: testdata/paused.yaml
