apiVersion: meta.pkg.crossplane.io/v1
kind: Function
metadata:
  name: function-etcd
  annotations:
    meta.crossplane.io/maintainer: The etcd-operator authors
    meta.crossplane.io/license: Apache-2.0
    meta.crossplane.io/description: >-
      Composition functions for EtcdCluster: members, Services and status of an etcd cluster.
    meta.crossplane.io/readme: |
      Pipeline steps for the `EtcdCluster` Composition, selected by the kind of each step's input. They include
      `Members` (the EtcdQuorum and one EtcdMember per slot), `Network` (the two Services) and `Status` (status,
      conditions and readiness). Members are only reconciled if the controller from the same release is running.
spec:
  capabilities:
    - composition
  crossplane:
    version: '>=v2.4.0-0'
