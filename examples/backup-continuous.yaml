# Three members whose writes are archived within about a second, so that any moment of the last three days can be
# restored. The nightly snapshot's restore test also tests the archive. See docs/guides/continuous-backup.md.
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
  name: archived
spec:
  version: 3.6.16
  backup:
    schedule: "0 3 * * *"
    # After a disaster, applying this file again restores the newest backup.
    ifExists: Restore
    retention:
      keepDaily: 14
    proof:
      every: 1
    continuous:
      keepFor: 3d
    destination:
      s3:
        endpoint: https://s3.example.org
        bucket: etcd
        credentialsSecretRef:
          name: s3
