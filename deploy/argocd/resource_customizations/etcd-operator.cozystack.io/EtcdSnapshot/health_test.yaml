tests:
  - healthStatus:
      status: Progressing
      message: The operator has not started this snapshot yet
    inputPath: testdata/applied.yaml
  - healthStatus:
      status: Progressing
      message: the snapshot is being taken
    inputPath: testdata/running.yaml
  - healthStatus:
      status: Healthy
      message: "stored and verified: s3://etcd/demo/before-upgrade.db"
    inputPath: testdata/complete.yaml
  - healthStatus:
      status: Degraded
      message: "PUT s3://etcd/demo/before-upgrade.db: 403 AccessDenied"
    inputPath: testdata/failed.yaml
  - healthStatus:
      status: Suspended
      message: "EtcdCluster demo is paused (replicas 0): no member is running"
    inputPath: testdata/cluster-paused.yaml
  - healthStatus:
      status: Degraded
      message: s3://etcd/demo/before-upgrade.db does not exist
    inputPath: testdata/proof-failed.yaml
