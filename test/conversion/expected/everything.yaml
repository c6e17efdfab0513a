# EtcdCluster full: spec.storage.emptyDir becomes a 4Gi volume for each member, because only volumes and in-memory storage are supported.
# EtcdCluster full: spec.podTemplate.spec.containers[exporter] has no equivalent and was dropped; etcd is the only container of a member.
# EtcdCluster full: spec.podTemplate.spec.containers[etcd].env has no equivalent and was dropped.
# EtcdCluster full: spec.options.snapshot-count now takes effect; the old operator ignored it and used 10000.
# EtcdCluster full: spec.options.max-wals has no equivalent and was dropped; to list the supported etcd flags: kubectl explain etcdcluster.spec.options.
# EtcdCluster full: spec.options.grpc-keepalive-min-time has the invalid value 30s and was dropped; expected a duration from 1ms to 9s.
# EtcdCluster full: spec.options.log-level has the invalid value error and was dropped; expected debug, info or warn.
# EtcdCluster full: spec.security.tls.peerSecret is not set, so members used self-signed peer certificates (peer-auto-tls). They now replicate in plaintext unless you set spec.tls.peer.
# EtcdCluster full: spec.storage.volumeClaimTemplate had no effect together with emptyDir and was dropped.
# EtcdCluster full: spec.podTemplate.spec.securityContext has no equivalent and was dropped.
# EtcdCluster full: spec.podTemplate.spec.terminationGracePeriodSeconds has no equivalent and was dropped.
# EtcdCluster full: spec.podTemplate.spec.runtimeClassName has no equivalent and was dropped.
# EtcdCluster full: spec.podTemplate.spec.volumes has no equivalent and was dropped.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: full-new
  namespace: platform
spec:
  replicas: 3
  version: 3.5.21
  storage:
    size: 4Gi
  options:
    autoCompactionMode: periodic
    autoCompactionRetention: 5m
    snapshotCount: 50000
    electionTimeoutMilliseconds: 2000
    heartbeatIntervalMilliseconds: 200
    cipherSuites:
      - TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256
      - TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
    watchProgressNotifyInterval: 5s
    authTokenTTLSeconds: 3600
    grpcKeepaliveInterval: 1m
    backendFreelistType: array
    metrics: extensive
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchExpressions:
              - key: app.kubernetes.io/instance
                operator: In
                values:
                  - full-new
  nodeSelector:
    kubernetes.io/os: linux
  tolerations:
    - key: example.com/etcd
      operator: Exists
      effect: NoSchedule
  priorityClassName: important
  podMetadata:
    labels:
      team: platform
    annotations:
      example.com/runbook: etcd
