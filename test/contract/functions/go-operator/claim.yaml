# A typical manifest for cozystack/etcd-operator.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: test
  namespace: default
  uid: 7d2f1c52-0001-4000-8000-000000000002
  generation: 1
spec:
  replicas: 3
  version: 3.5.17
  storage:
    size: 2Gi
  options:
    quotaBackendBytes: 1073741824
  additionalMetadata:
    labels:
      team: platform
  # Charts render these empty values, which must not change the output.
  bootstrap: {}
  imagePullSecrets:
    - {}
