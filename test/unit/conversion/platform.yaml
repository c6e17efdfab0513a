# Output of a platform chart: TLS from cert-manager Secrets, an explicit quota, members on separate nodes, and a nightly backup.
apiVersion: etcd.aenix.io/v1alpha1
kind: EtcdCluster
metadata:
  name: etcd
  namespace: tenant-a
  annotations:
    meta.helm.sh/release-name: etcd
spec:
  replicas: 3
  options:
    quota-backend-bytes: "4080218931"
    auto-compaction-mode: periodic
    auto-compaction-retention: 5m
    snapshot-count: "10000"
  storage:
    volumeClaimTemplate:
      spec:
        storageClassName: replicated
        resources: {requests: {storage: 4Gi}}
  security:
    tls:
      serverSecret: etcd-server-tls
      serverTrustedCASecret: etcd-ca-tls
      clientSecret: etcd-client-tls
      clientTrustedCASecret: etcd-ca-tls
      peerSecret: etcd-peer-tls
      peerTrustedCASecret: etcd-peer-ca-tls
  podTemplate:
    metadata:
      labels: {example.com/service: etcd}
    spec:
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/instance: etcd}
  podDisruptionBudgetTemplate: {}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: etcd-issuer
  namespace: tenant-a
spec:
  ca: {secretName: etcd-ca-tls}
---
apiVersion: etcd.aenix.io/v1alpha1
kind: EtcdBackupSchedule
metadata:
  name: etcd
  namespace: tenant-a
spec:
  clusterRef: {name: etcd}
  schedule: 0 1 * * *
  successfulJobsHistoryLimit: 3
  failedJobsHistoryLimit: 1
  destination:
    s3:
      endpoint: https://s3.example.org
      bucket: backups
      key: tenant-a
      region: eu-1
      forcePathStyle: true
      credentialsSecretRef: {name: etcd-s3}
