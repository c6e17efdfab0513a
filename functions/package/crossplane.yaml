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
      Steps of a Composition for `EtcdCluster`, chosen by the kind of the step's input: `Members` (EtcdQuorum and one
      EtcdMember per slot), `Network` (the two Services), `Status` (status, conditions and readiness of the claim).
      The runtime of the same release acts on the members; without it they stay as they are.
spec:
  capabilities:
    - composition
  crossplane:
    version: '>=v2.4.0-0'
