tests:
  - healthStatus:
      status: Progressing
      message: The operator has not reported on these certificates yet
    inputPath: testdata/composed.yaml
  - healthStatus:
      status: Progressing
      message: "Certificate demo-peer: Waiting for cert-manager to act."
    inputPath: testdata/issuing.yaml
  - healthStatus:
      status: Healthy
      message: ""
    inputPath: testdata/issued.yaml
  - healthStatus:
      status: Degraded
      message: The spec requests certificates from cert-manager, which is not installed. Running members keep their current certificates. Waiting for cert-manager to be installed.
    inputPath: testdata/no-cert-manager.yaml
