# Continuous backup to Azure Blob Storage without a key. For the cloud's side, and for Cloud Storage and S3, see
# docs/guides/workload-identity.md.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: backup
  annotations:
    azure.workload.identity/client-id: change-me
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: backed-up-without-keys
spec:
  version: 3.6.16
  backup:
    schedule: "0 2 * * *"
    ifExists: Restore
    continuous: {}
    retention:
      keepLast: 7
    destination:
      azure: # or gcs: {bucket: etcd, serviceAccountName: backup}
        endpoint: https://change-me.blob.core.windows.net
        container: etcd
        serviceAccountName: backup
