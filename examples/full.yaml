# The claim below names this class. Without it the API server refuses the Pods.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: etcd
value: 1000000
description: For etcd members, which others wait for.
---
# Many fields in one claim. `kubectl explain etcdcluster.spec` shows what each field means, and what happens without it.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: full
spec:
  # 3 members survive the loss of one, 5 the loss of two. 0 pauses the cluster and keeps its volumes.
  replicas: 3
  version: 3.6.16

  # A mirror of your own. When absent, the image comes from quay.io/coreos/etcd.
  image:
    repository: quay.io/coreos/etcd
  imagePullSecrets:
    - name: mirror-credentials

  storage:
    # You can raise this, but not lower it.
    size: 5Gi
    storageClassName: local-path
    # Delete deletes the volumes with the cluster, Retain keeps them. When absent, they stay for three days.
    retention: Delete

  resources:
    requests:
      cpu: 100m
      memory: 256Mi
    limits:
      memory: 1Gi

  options:
    quotaBackendBytes: 1610612736 # 1.5 GiB: leave room on the volume for the log and for defragmentation
    autoCompactionMode: periodic
    autoCompactionRetention: 1h30m
    snapshotCount: 10000
    maxRequestBytes: 2097152 # 2 MiB, the most that clients in Go send by default

  # Never two members on one node. Prefers nodes with a label for fast disks.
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
    # Kubernetes evicts members from a lost node after this time, and not after the usual five minutes.
    - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 60}
  priorityClassName: etcd

  additionalMetadata:
    labels:
      team: platform
    annotations:
      example.com/runbook: https://example.com/runbooks/etcd

  # If a change takes longer than this many seconds, the condition Progressing reports it.
  progressDeadlineSeconds: 600
