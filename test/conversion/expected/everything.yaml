# EtcdCluster full: spec.storage.emptyDir becomes a volume of 4Gi for each member, since here data is on a volume or in memory.
# EtcdCluster full: spec.podTemplate.spec.containers[exporter] has no place in the new object, so it was left out; etcd is the only container of a member.
# EtcdCluster full: spec.podTemplate.spec.containers[etcd].env has no place in the new object, so it was left out.
# EtcdCluster full: spec.options.snapshot-count is used now. Before, it was ignored, and 10000 was used.
# EtcdCluster full: spec.options.heartbeat-interval has no place in the new object, so it was left out; these flags of etcd have one: kubectl explain etcdcluster.spec.options.
# EtcdCluster full: spec.options.max-wals has no place in the new object, so it was left out; these flags of etcd have one: kubectl explain etcdcluster.spec.options.
# EtcdCluster full: spec.options.log-level is error, and was left out; give debug, info or warn.
# EtcdCluster full: spec.security.tls.peerSecret is absent, and members made certificates for each other (peer-auto-tls). Now they replicate unencrypted, unless you set spec.tls.peer.
# EtcdCluster full: spec.storage.volumeClaimTemplate had no effect beside emptyDir, and was left out.
# EtcdCluster full: spec.podTemplate.spec.securityContext has no place in the new object, so it was left out.
# EtcdCluster full: spec.podTemplate.spec.terminationGracePeriodSeconds has no place in the new object, so it was left out.
# EtcdCluster full: spec.podTemplate.spec.runtimeClassName has no place in the new object, so it was left out.
# EtcdCluster full: spec.podTemplate.spec.volumes has no place in the new object, so it was left out.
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
  additionalMetadata:
    labels:
      team: platform
    annotations:
      example.com/runbook: etcd
