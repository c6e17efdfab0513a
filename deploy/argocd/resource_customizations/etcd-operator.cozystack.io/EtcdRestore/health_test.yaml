tests:
  - healthStatus:
      status: Progressing
      message: The operator has not started this restore yet
    inputPath: testdata/applied.yaml
  - healthStatus:
      status: Progressing
      message: restoring pvc://backups/backups/last.db to a new volume of demo-0 and verifying it; the cluster keeps serving its current data
    inputPath: testdata/verifying.yaml
  - healthStatus:
      status: Healthy
      message: every member serves the data of pvc://backups/backups/last.db; to delete the volumes with the replaced data, delete this EtcdRestore
    inputPath: testdata/complete.yaml
  - healthStatus:
      status: Degraded
      message: "spec.clusterID is cdf818194e3a8c32, but the running cluster is 31c27607f628594f: to replace its data, create another EtcdRestore with that ID; the cluster is untouched"
    inputPath: testdata/refused.yaml
  - healthStatus:
      status: Healthy
      message: This restore is for an earlier cluster, and changed nothing
    inputPath: testdata/obsolete.yaml
