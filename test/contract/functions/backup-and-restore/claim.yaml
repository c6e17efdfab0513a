# A cluster that bootstraps from a snapshot and takes scheduled snapshots.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
  namespace: team-a
  uid: 7d2f1c52-0001-4000-8000-000000000001
  generation: 1
spec:
  version: 3.6.16
  bootstrap:
    restore:
      source:
        s3:
          endpoint: https://s3.example.org
          bucket: etcd
          key: team-a/old/nightly-1796051997-b2ebb5e7.db
          credentialsSecretRef: {name: s3}
  backup:
    schedule: "*/30 * * * *"
    retention: {keepLast: 3}
    proof: {every: 48}
    destination:
      s3:
        endpoint: https://s3.example.org
        bucket: etcd
        credentialsSecretRef: {name: s3}
