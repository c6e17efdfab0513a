# Metadata of the Configuration package. The release build adds the dependency on the function, because its digest is
# known only then.
apiVersion: meta.pkg.crossplane.io/v1
kind: Configuration
metadata:
  name: configuration-etcd
  annotations:
    meta.crossplane.io/maintainer: The etcd-operator authors
    meta.crossplane.io/license: Apache-2.0
    meta.crossplane.io/description: The EtcdCluster API, with its Compositions and composition function.
    meta.crossplane.io/readme: |
      Install this package with `install-configuration.yaml` from the same release. That file also includes what a package
      cannot: the controller that creates and repairs the members, and its CRDs, roles and admission policies.
spec:
  crossplane:
    version: '>=v2.4.0-0'
