# Three members with a snapshot every half hour, starting as soon as the cluster is serving. Retention keeps the last
# three snapshots and one per day for a week. The first snapshot, and one per day after it, gets a restore test. See
# docs/guides/backup.md.
apiVersion: v1
kind: Secret
metadata:
  name: s3
stringData:
  AWS_ACCESS_KEY_ID: change-me
  AWS_SECRET_ACCESS_KEY: change-me
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: backed-up
spec:
  version: 3.6.16
  backup:
    schedule: "*/30 * * * *"
    # After a disaster, applying this file again restores the newest backup.
    ifExists: Restore
    retention:
      keepLast: 3
      keepDaily: 7
    proof:
      every: 48
    destination:
      s3:
        endpoint: https://s3.example.org
        bucket: etcd
        credentialsSecretRef:
          name: s3
