tests:
  - healthStatus:
      status: Progressing
      message: 'The operator has not observed this schedule yet'
    inputPath: testdata/applied.yaml
  - healthStatus:
      status: Progressing
      message: 'The operator has not observed this schedule yet'
    inputPath: testdata/changed.yaml
  - healthStatus:
      status: Healthy
      message: '0 3 * * 0'
    inputPath: testdata/scheduled.yaml
  - healthStatus:
      status: Suspended
      message: 'spec.suspend is true'
    inputPath: testdata/suspended.yaml
  - healthStatus:
      status: Degraded
      message: 'schedule "x" is invalid: use five fields'
    inputPath: testdata/invalid.yaml
