# A manifest for cozystack/etcd-operator, where this API comes from, with every field that its charts set. It works here
# unchanged, but some edits that had no effect on running members there do take effect here. See
# docs/guides/from-cozystack-operator.md.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: tenant-root
spec:
  replicas: 3
  version: "3.5.35"
  storage:
    size: 4Gi
    medium: ""
  progressDeadlineSeconds: 600
  resources:
    requests:
      cpu: "250m"
      memory: "512Mi"
    limits:
      cpu: "1"
      memory: "1Gi"
  options:
    quotaBackendBytes: 3221225472 # the volume fills up before this quota: see docs/runbooks/database-full.md
    autoCompactionMode: periodic
    autoCompactionRetention: "5m"
    snapshotCount: 10000
  extraArgs:
    log-level: debug
    max-txn-ops: "512"
    experimental-initial-corrupt-check: "true"
  clientService:
    trafficDistribution: PreferSameZone
  bootstrap: {}
  imagePullSecrets:
    - {}
  affinity:
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            labelSelector:
              matchLabels:
                app.kubernetes.io/name: etcd
            topologyKey: kubernetes.io/hostname
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: kubernetes.io/hostname
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          app.kubernetes.io/name: etcd
  additionalMetadata:
    labels:
      app.kubernetes.io/component: datastore
    annotations:
      example.com/owner: tenant-root
