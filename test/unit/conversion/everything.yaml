# etcd flags, scheduling rules, a sidecar, and many Pod fields that this operator manages itself.
apiVersion: etcd.aenix.io/v1alpha1
kind: EtcdCluster
metadata:
  name: full
  namespace: platform
spec:
  replicas: 3
  options:
    election-timeout: "2000"
    heartbeat-interval: "200"
    max-wals: "7"
    cipher-suites: TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
    experimental-watch-progress-notify-interval: 5s
    auth-token-ttl: "3600"
    grpc-keepalive-interval: 1m
    grpc-keepalive-min-time: 30s
    backend-bbolt-freelist-type: array
    metrics: extensive
    snapshot-count: "50000"
    log-level: error
    strict-reconfig-check: "true"
  storage:
    emptyDir: {}
    volumeClaimTemplate:
      spec:
        resources: {requests: {storage: 20Gi}}
  podTemplate:
    metadata:
      labels: {team: platform}
      annotations: {example.com/runbook: etcd}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchExpressions:
                  - {key: app.kubernetes.io/instance, operator: In, values: [full]}
      nodeSelector: {kubernetes.io/os: linux}
      tolerations:
        - {key: example.com/etcd, operator: Exists, effect: NoSchedule}
      priorityClassName: important
      topologySpreadConstraints: []
      securityContext: {fsGroup: 1000}
      terminationGracePeriodSeconds: 60
      runtimeClassName: gvisor
      containers:
        - name: etcd
          image: quay.io/coreos/etcd:v3.5.21
          env:
            - {name: GOMAXPROCS, value: "2"}
        - name: exporter
          image: registry.example.org/exporter:1.0
      volumes:
        - {name: scratch, emptyDir: {}}
