tests:
  - healthStatus:
      status: Progressing
      message: The operator has not observed this schedule yet
    inputPath: testdata/applied.yaml
  - healthStatus:
      status: Progressing
      message: no snapshot has been taken yet
    inputPath: testdata/first-snapshot.yaml
  - healthStatus:
      status: Healthy
      message: demo-1796040000 has all data up to revision 42
    inputPath: testdata/healthy.yaml
  - healthStatus:
      status: Suspended
      message: spec.suspend is true
    inputPath: testdata/suspended.yaml
  - healthStatus:
      status: Degraded
      message: "demo-1796040000: StoreFull: PUT s3://etcd/demo/demo-1796040000.db: 507 no space"
    inputPath: testdata/suspended-after-a-failure.yaml
  - healthStatus:
      status: Degraded
      message: "demo-1796040000: StoreFull: PUT s3://etcd/demo/demo-1796040000.db: 507 no space"
    inputPath: testdata/snapshot-failed.yaml
  - healthStatus:
      status: Degraded
      message: 'schedule "0 25 * * *" is invalid (Invalid value for hour: 25): use five fields, such as "30 2 * * *" for 02:30 every day'
    inputPath: testdata/invalid.yaml
  - healthStatus:
      status: Progressing
      message: there is no EtcdCluster demo
    inputPath: testdata/no-cluster.yaml
