name: Bug report
description: The operator or the plugin did something wrong, or its advice did not help.
body:
  - type: markdown
    attributes:
      value: Do not report a vulnerability here. SECURITY.md says where to send it.
  - type: textarea
    id: problem
    attributes:
      label: What happened
      description: What you did, what you expected, and whether clients or data were affected.
    validations:
      required: true
  - type: textarea
    id: versions
    attributes:
      label: Versions
      description: The output of `kubectl etcd version` and `kubectl version`, and your Kubernetes distribution.
      render: text
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: Report
      description: >-
        Attach the archive from `kubectl etcd report NAME`. Look through it first, because it names your namespaces,
        nodes and buckets.
