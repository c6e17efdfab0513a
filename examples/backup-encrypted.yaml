# Nightly snapshots, encrypted before they leave the Pod. Keep a copy of the key in backup-keys outside the cluster,
# because the snapshots are unreadable without it. See docs/guides/backup-encryption.md.
apiVersion: v1
kind: Secret
metadata:
  name: s3
stringData:
  AWS_ACCESS_KEY_ID: change-me
  AWS_SECRET_ACCESS_KEY: change-me
---
apiVersion: v1
kind: Secret
metadata:
  name: backup-keys
stringData:
  key: change-me   # openssl rand -base64 32
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: encrypted
spec:
  version: 3.6.16
  replicas: 1
  backup:
    schedule: "30 2 * * *"
    # After a disaster, applying this file again restores the newest backup.
    ifExists: Restore
    retention:
      keepDaily: 14
    destination:
      s3:
        endpoint: https://s3.example.org
        bucket: etcd
        credentialsSecretRef:
          name: s3
      encryption:
        keySecretRef:
          name: backup-keys
