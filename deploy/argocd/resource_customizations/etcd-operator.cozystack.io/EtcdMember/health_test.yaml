tests:
  - healthStatus:
      status: Progressing
      message: The runtime has not started this member yet
    inputPath: testdata/composed.yaml
  - healthStatus:
      status: Healthy
      message: it serves clients
    inputPath: testdata/serving.yaml
  - healthStatus:
      status: Degraded
      message: its volume was deleted, so its data is lost when its Pod ends
    inputPath: testdata/volume-deleted.yaml
  - healthStatus:
      status: Progressing
      message: The runtime has not answered the latest change yet
    inputPath: testdata/changed.yaml
  - healthStatus:
      status: Progressing
      message: Pod demo-2-10003 is starting
    inputPath: testdata/restarting.yaml
  - healthStatus:
      status: Degraded
      message: "node node-1 has not been ready since 2030-01-01T00:00:00Z: the member continues when the node returns. It is replaced from 2030-01-01T00:10:00Z on, or at once if you delete the Node. Do that only if its machine is off"
    inputPath: testdata/node-lost.yaml
  - healthStatus:
      status: Suspended
      message: "replicas is 0: identity and volume are kept"
    inputPath: testdata/paused.yaml
