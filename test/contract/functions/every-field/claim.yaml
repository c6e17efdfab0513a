# Every field of the spec. additionalMetadata cannot override the operator's labels and annotations, and those of the
# EtcdCluster are not copied.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
  namespace: team-a
  uid: 7d2f1c52-0001-4000-8000-000000000001
  generation: 1
  labels: {argocd.argoproj.io/instance: must-not-be-copied}
  annotations: {argocd.argoproj.io/tracking-id: must-not-be-copied}
spec:
  version: 3.5.10
  replicas: 1
  storage: {size: 8Gi, storageClassName: fast, retention: Retain}
  resources:
    requests: {cpu: 1, memory: 2Gi}
    limits: {memory: 4Gi}
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms: [{matchExpressions: [{key: disk, operator: In, values: [ssd]}]}]
  topologySpreadConstraints:
    - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule}
    - {maxSkew: 2, topologyKey: rack, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {mine: 'yes'}}}
  tolerations: [{key: dedicated, operator: Equal, value: etcd, effect: NoSchedule}]
  nodeSelector: {pool: etcd}
  priorityClassName: system-cluster-critical
  additionalMetadata:
    labels:
      team: a
      app.kubernetes.io/name: not-etcd
      etcd-operator.cozystack.io/role: voter
    annotations:
      cost-center: '42'
      etcd-operator.cozystack.io/config: evil
  options:
    quotaBackendBytes: 8589934592
    autoCompactionMode: periodic
    autoCompactionRetention: 1h
    snapshotCount: 10000
    maxRequestBytes: 2097152
  networkPolicy:
    clients:
      - podSelector: {matchLabels: {app: shop}}
      - ipBlock: {cidr: 192.0.2.0/24, except: [192.0.2.0/28]}
    metrics: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
  imagePullSecrets: [{name: registry}]
  image: {repository: registry.example.org/mirror/etcd}
  progressDeadlineSeconds: 120
