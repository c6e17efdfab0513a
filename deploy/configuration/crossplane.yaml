# The metadata of the Configuration package. configuration.ts adds the dependency on the function, since only a build knows its digest.
apiVersion: meta.pkg.crossplane.io/v1
kind: Configuration
metadata:
  name: configuration-etcd
  annotations:
    meta.crossplane.io/maintainer: The etcd-operator authors
    meta.crossplane.io/license: Apache-2.0
    meta.crossplane.io/description: The kind EtcdCluster, with its Compositions and their function.
    meta.crossplane.io/readme: |
      Install this package by `install-configuration.yaml` of the same release. That file also has what no package can
      hold: the runtime that makes and repairs the members, its CRDs, roles and admission policies.
spec:
  crossplane:
    version: '>=v2.4.0-0'
