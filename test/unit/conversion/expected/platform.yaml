# EtcdCluster etcd: spec.podTemplate.spec.containers[etcd].image is not set and defaulted to etcd 3.5.12. If a different version is running, set it in spec.version.
# EtcdCluster etcd: spec.options.quota-backend-bytes is 3.7 GiB as before, but a volume of 4Gi holds a database of 1.8 GiB. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first.
# EtcdCluster etcd: spec.security.tls.serverSecret needs a certificate for the names of the new cluster: *.etcd-new.tenant-a.svc and etcd-new-client.tenant-a.svc.
# EtcdCluster etcd: spec.security.tls.peerSecret needs a certificate for the names of the new cluster: *.etcd-new.tenant-a.svc and etcd-new.tenant-a.svc.
# EtcdCluster etcd: spec.security.tls.serverTrustedCASecret has no equivalent and was dropped; the ca.crt of Secret etcd-server-tls is used instead, so it must contain the CA from etcd-ca-tls.
# EtcdCluster etcd: spec.security.tls.clientTrustedCASecret has no equivalent and was dropped; the ca.crt of Secret etcd-server-tls is used instead, so it must contain the CA from etcd-ca-tls.
# EtcdCluster etcd: spec.security.tls.peerTrustedCASecret has no equivalent and was dropped; the ca.crt of Secret etcd-peer-tls is used instead, so it must contain the CA from etcd-peer-ca-tls.
# EtcdBackupSchedule etcd: spec.successfulJobsHistoryLimit applied to finished Jobs and was dropped; use retention to control which snapshots are kept.
# EtcdBackupSchedule etcd: spec.failedJobsHistoryLimit applied to finished Jobs and was dropped; use retention to control which snapshots are kept.
# Skipped, because only etcd.aenix.io/v1alpha1 kinds are converted: Issuer etcd-issuer.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: etcd-new
  namespace: tenant-a
spec:
  replicas: 3
  version: 3.5.12
  storage:
    size: 4Gi
    storageClassName: replicated
  options:
    quotaBackendBytes: 4080218931
    autoCompactionMode: periodic
    autoCompactionRetention: 5m
    snapshotCount: 10000
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: kubernetes.io/hostname
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          app.kubernetes.io/instance: etcd-new
  podMetadata:
    labels:
      example.com/service: etcd
  tls:
    client:
      serverSecretRef:
        name: etcd-server-tls
      operatorClientSecretRef:
        name: etcd-client-tls
    peer:
      secretRef:
        name: etcd-peer-tls
  backup:
    destination:
      s3:
        endpoint: https://s3.example.org
        bucket: backups
        key: tenant-a
        region: eu-1
        forcePathStyle: true
        credentialsSecretRef:
          name: etcd-s3
    schedule: 0 1 * * *
