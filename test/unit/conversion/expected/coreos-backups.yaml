# EtcdBackup once: spec.s3.path no longer names the file: snapshots are stored under backups/NAMESPACE/CLUSTER/.
# EtcdBackup once: spec.s3.awsSecret cannot be reused, because it holds AWS configuration files. Create a Secret minio-keys with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Unless the bucket is in us-east-1, also set s3.region and, on AWS, the regional s3.endpoint.
# EtcdBackup once: spec.etcdEndpoints refers to a cluster locks that is not in the input; check spec.clusterRef.
# EtcdBackup once: spec runs again: the EtcdSnapshot takes a new snapshot of the new cluster.
# EtcdBackup often: spec.gcs.path no longer names the file: snapshots are stored under backups/locks/NAMESPACE/CLUSTER/.
# EtcdBackup often: spec.gcs has no Secret, and the node's identity is off by default. Set gcs.serviceAccountName for workload identity.
# EtcdBackup often: spec.etcdEndpoints refers to a cluster locks that is not in the input; check spec.clusterRef.
# EtcdBackup often: spec.etcdEndpoints is in namespace team-a, so the new object and its Secret belong there too.
# EtcdBackup often: spec.backupPolicy.backupIntervalInSecond is 125, which cron cannot express, so snapshots are taken every 120 seconds.
# EtcdBackup often: spec.backupPolicy.maxBackups is 2000, and became a retention that covers the same period.
# EtcdBackup azure: spec.abs.path no longer names the file: snapshots are stored under backups/NAMESPACE/CLUSTER/.
# EtcdBackup azure: spec.abs.absSecret cannot be reused. Put its storage-account into azure.endpoint, and create a Secret azure-keys with its storage-key in AZURE_STORAGE_KEY.
# EtcdBackup azure: spec.etcdEndpoints refers to a cluster locks that is not in the input; check spec.clusterRef.
# EtcdBackup azure: spec runs again: the EtcdSnapshot takes a new snapshot of the new cluster.
# EtcdBackup alibaba: spec.storageType has no equivalent, so this backup was dropped. Set spec.backup of the new cluster to S3, Azure, GCS or a volume.
# EtcdRestore locks: spec.s3.awsSecret cannot be reused, because it holds AWS configuration files. Create a Secret aws-keys with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Unless the bucket is in us-east-1, also set s3.region and, on AWS, the regional s3.endpoint.
# EtcdRestore locks: spec discards the data of EtcdCluster locks-new. To confirm, set spec.clusterID to its status.clusterID before you apply it. To create the cluster from the snapshot instead, convert both objects together.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdSnapshot
metadata:
  name: once
spec:
  clusterRef:
    name: locks-new
  destination:
    s3:
      endpoint: http://minio:9000
      bucket: backups
      forcePathStyle: true
      credentialsSecretRef:
        name: minio-keys
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdSnapshotSchedule
metadata:
  name: often
  namespace: team-a
spec:
  clusterRef:
    name: locks-new
  schedule: "*/2 * * * *"
  retention:
    maxAge: 70h
  destination:
    gcs:
      bucket: backups
      key: locks
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdSnapshot
metadata:
  name: azure
spec:
  clusterRef:
    name: locks-new
  destination:
    azure:
      endpoint: https://STORAGE_ACCOUNT.blob.core.windows.net
      container: backups
      credentialsSecretRef:
        name: azure-keys
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdRestore
metadata:
  name: locks
spec:
  clusterRef:
    name: locks-new
  source:
    s3:
      endpoint: https://s3.amazonaws.com
      bucket: backups
      key: etcd.db
      forcePathStyle: false
      credentialsSecretRef:
        name: aws-keys
  clusterID: "0"
  acceptDataLoss: true
