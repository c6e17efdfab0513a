tests:
  - healthStatus:
      status: Progressing
      message: "The operator has not started this defragmentation yet"
    inputPath: testdata/applied.yaml
  - healthStatus:
      status: Progressing
      message: "EtcdDefrag nightly has to finish first"
    inputPath: testdata/waiting.yaml
  - healthStatus:
      status: Progressing
      message: "defragmenting demo-1; 1 of 3 members are done"
    inputPath: testdata/running.yaml
  - healthStatus:
      status: Healthy
      message: "2 of 3 members were defragmented, which freed 1.2 GiB; the others had too little free space"
    inputPath: testdata/complete.yaml
  - healthStatus:
      status: Suspended
      message: "the cluster is paused: increase replicas to start the defragmentation"
    inputPath: testdata/paused.yaml
  - healthStatus:
      status: Degraded
      message: "demo-1 was not defragmented: Timeout defragment: no response within 60000 ms. The other members are unchanged"
    inputPath: testdata/failed.yaml
