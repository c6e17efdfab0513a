# EtcdCluster full: spec.storage.emptyDir becomes a 4Gi volume for each member, because only volumes and in-memory storage are supported.
# EtcdCluster full: spec.podTemplate.spec.containers[exporter] was dropped, because only an EtcdPolicy can add containers to members; see docs/reference/converted-settings.md.
# EtcdCluster full: spec.podTemplate.spec.containers[etcd].env[GOMAXPROCS] was dropped, because only an EtcdPolicy can set Go's runtime variables; see docs/reference/converted-settings.md.
# EtcdCluster full: spec.options.snapshot-count is no longer ignored; the old operator used 10000.
# EtcdCluster full: spec.options.grpc-keepalive-min-time is 30s and became 9s; it must be a duration from 1ms to 9s.
# EtcdCluster full: spec.options.log-level is error and became warn; it must be debug, info or warn.
# EtcdCluster full: spec.security.tls.peerSecret is not set, so members used self-signed peer certificates (peer-auto-tls). They now get a generated certificate if clients use TLS or passwords, and otherwise replicate in plaintext unless you set spec.tls.peer.
# EtcdCluster full: spec.storage.volumeClaimTemplate had no effect together with emptyDir and was dropped.
# EtcdCluster full: spec.podTemplate.spec.securityContext was dropped; members run as a non-root user under the restricted Pod Security Standard. For other user IDs, see docs/reference/converted-settings.md.
# EtcdCluster full: spec.podTemplate.spec.terminationGracePeriodSeconds was dropped, because only an EtcdPolicy can set it for members; see docs/reference/converted-settings.md.
# EtcdCluster full: spec.podTemplate.spec.runtimeClassName was dropped, because only an EtcdPolicy can set it for members; see docs/reference/converted-settings.md.
# EtcdCluster full: spec.podTemplate.spec.volumes has no equivalent and was dropped; members have one volume for their data, and the Secrets of spec.tls and spec.auth.
# EtcdCluster full-new: Clients are not authenticated, and spec.networkPolicy admits everyone so that none is cut off. List only yours there, or remove it to admit only this namespace.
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
    grpcKeepaliveMinTime: 9s
    backendFreelistType: array
    metrics: extensive
    logLevel: warn
  extraArgs:
    max-wals: "7"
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
  networkPolicy:
    clients:
      - namespaceSelector: {}
      - ipBlock:
          cidr: 0.0.0.0/0
      - ipBlock:
          cidr: ::/0
    metrics:
      - namespaceSelector: {}
      - ipBlock:
          cidr: 0.0.0.0/0
      - ipBlock:
          cidr: ::/0
