# The EtcdCluster below uses this PriorityClass. Without it, the API server rejects the Pods.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: etcd
value: 1000000
description: For etcd members, which others wait for.
---
# An EtcdCluster with many optional fields. `kubectl explain etcdcluster.spec` describes each field and its default.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: full
spec:
  # 3 members tolerate one failure, 5 tolerate two. 0 pauses the cluster and keeps its volumes.
  replicas: 3
  version: 3.6.16

  # Set this to use a mirror. Defaults to quay.io/coreos/etcd.
  image:
    repository: quay.io/coreos/etcd
  imagePullSecrets:
    - name: mirror-credentials

  storage:
    # Can be increased, but not decreased.
    size: 5Gi
    storageClassName: local-path
    # How long the volumes outlive a deleted cluster, once its backups have every write.
    retainFor: 7d

  resources:
    requests:
      cpu: 100m
      memory: 256Mi
    limits:
      memory: 1Gi

  # The Pods that take, test and restore snapshots. They inherit the members' placement, pull Secrets and metadata.
  helperPods:
    resources:
      limits:
        memory: 384Mi
    proofVolume:
      emptyDir: true

  options:
    quotaBackendBytes: 1610612736 # 1.5 GiB: leaves space on the volume for the WAL and for defragmentation
    autoCompactionMode: periodic
    autoCompactionRetention: 1h30m
    snapshotCount: 10000
    maxRequestBytes: 2097152 # 2 MiB, the Go client's default send limit

  # Requires a separate node for each member, and prefers nodes labelled as having fast disks.
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              etcd-operator.cozystack.io/cluster: full
    nodeAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 50
          preference:
            matchExpressions:
              - {key: example.com/disk, operator: In, values: [nvme]}
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels:
          etcd-operator.cozystack.io/cluster: full
  nodeSelector:
    kubernetes.io/os: linux
  tolerations:
    - {key: example.com/dedicated, operator: Equal, value: etcd, effect: NoSchedule}
    # Evicts members from an unreachable node after one minute instead of the default five.
    - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 60}
  priorityClassName: etcd

  additionalMetadata:
    labels:
      team: platform
    annotations:
      example.com/runbook: https://example.com/runbooks/etcd
  # Only for the Pods. On a Service, these would make Prometheus scrape each member again.
  podMetadata:
    annotations:
      prometheus.io/scrape: "true"
      prometheus.io/port: "2381"

  # How long a load balancer needs to follow a member. Defaults to 180 with an externalService of that type.
  minReadySeconds: 0

  # The Progressing condition reports a change that takes longer than this.
  progressDeadlineSeconds: 600
