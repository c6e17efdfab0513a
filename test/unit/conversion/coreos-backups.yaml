apiVersion: etcd.database.coreos.com/v1beta2
kind: EtcdBackup
metadata: {name: once}
spec:
  etcdEndpoints: ["http://locks-client:2379"]
  storageType: S3
  s3: {path: backups/etcd.db, awsSecret: minio, endpoint: "http://minio:9000", forcePathStyle: true}
---
apiVersion: etcd.database.coreos.com/v1beta2
kind: EtcdBackup
metadata: {name: often, namespace: operators}
spec:
  etcdEndpoints: ["http://locks-client.team-a:2379"]
  storageType: GCS
  backupPolicy: {backupIntervalInSecond: 125, maxBackups: 2000}
  gcs: {path: backups/locks/etcd.db}
---
apiVersion: etcd.database.coreos.com/v1beta2
kind: EtcdBackup
metadata: {name: azure}
spec:
  etcdEndpoints: ["http://locks-client:2379"]
  storageType: ABS
  abs: {path: backups/etcd.db, absSecret: azure}
---
apiVersion: etcd.database.coreos.com/v1beta2
kind: EtcdBackup
metadata: {name: alibaba}
spec:
  etcdEndpoints: ["http://locks-client:2379"]
  storageType: OSS
  oss: {path: backups/etcd.db, ossSecret: alibaba}
---
apiVersion: etcd.database.coreos.com/v1beta2
kind: EtcdRestore
metadata: {name: locks}
spec:
  etcdCluster: {name: locks}
  backupStorageType: S3
  s3: {path: backups/etcd.db, awsSecret: aws}
