# EtcdCluster vault: spec.version means etcd 3.4.13, but the operator requires 3.5 or later, so the new cluster runs 3.5.35, without the v2 API.
# EtcdCluster vault: spec.TLS.static.member.serverSecret cannot be reused, because its keys are server.crt, server.key and server-ca.crt. Create a Secret vault-new-server with tls.crt, tls.key and ca.crt, issued by the old members' CA for *.vault-new.team-a.svc, vault-new-client.team-a.svc, vault-client.team-a.svc and any other name that clients use.
# EtcdCluster vault: spec.TLS.static.operatorSecret cannot be reused, because its keys are etcd-client.crt, etcd-client.key and etcd-client-ca.crt. Create a Secret vault-new-operator with tls.crt, tls.key and ca.crt, issued by the old members' CA as a client certificate (with authentication, for the common name root).
# EtcdCluster vault: spec.TLS.static.member.peerSecret cannot be reused, because its keys are peer.crt, peer.key and peer-ca.crt. Create a Secret vault-new-peer with tls.crt, tls.key and ca.crt, issued by the old members' CA for *.vault-new.team-a.svc, vault-new.team-a.svc.
# EtcdCluster vault: spec must be paused, or the CoreOS operator stopped, before you confirm the takeover. That operator removes members that it does not know, and the preflight checks do not detect it.
# EtcdCluster vault: spec.pod.etcdEnv[ETCDCTL_USER] has no equivalent and was dropped.
# EtcdCluster vault: spec.pod.etcdEnv[ETCD_SNAPSHOT_COUNT] was dropped, because its value is in another object; set it in spec.options or spec.extraArgs.
# EtcdCluster vault: spec.pod.etcdEnv[ETCD_ENABLE_V2] was dropped; it cannot be set, because backups and spec.auth do not cover the v2 API.
# EtcdCluster vault: spec.pod.etcdEnv[ETCD_PEER_CERT_ALLOWED_CN] was dropped, so the new cluster lacks this protection unless spec.tls and spec.auth provide it.
# EtcdCluster vault: spec.pod.affinity selected the old Pods by labels that members lack, and now selects the members of vault-new.
# EtcdCluster vault: spec.pod.busyboxImage has no equivalent and was dropped.
# EtcdCluster vault: spec.pod.securityContext was dropped; members run as a non-root user under the restricted Pod Security Standard. For other user IDs, see docs/reference/converted-settings.md.
# EtcdBackup hourly: spec.s3.path no longer names the file: snapshots are stored under backups/vault/NAMESPACE/CLUSTER/.
# EtcdBackup hourly: spec.s3.awsSecret cannot be reused, because it holds AWS configuration files. Create a Secret aws-keys with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
# EtcdBackup hourly: spec.backupPolicy.timeoutInSecond has no equivalent and was dropped.
# EtcdRestore vault: spec was dropped, because a takeover keeps the current data.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: vault-new
  namespace: team-a
spec:
  replicas: 5
  version: 3.5.35
  image:
    repository: registry.example.org/etcd
  storage:
    size: 20Gi
    storageClassName: ""
  resources:
    requests:
      cpu: "0.5"
      memory: 1Gi
  options:
    autoCompactionRetention: "1"
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: topology.kubernetes.io/zone
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: etcd
              etcd-operator.cozystack.io/cluster: vault-new
              app.kubernetes.io/instance: vault-new
  nodeSelector:
    node-role.kubernetes.io/control-plane: ""
  tolerations:
    - operator: Exists
  podMetadata:
    labels:
      team: a
    annotations:
      example.org/owner: a
  tls:
    client:
      serverSecretRef:
        name: vault-new-server
      operatorClientSecretRef:
        name: vault-new-operator
    peer:
      secretRef:
        name: vault-new-peer
  takeover:
    service: vault
  backup:
    schedule: 0 * * * *
    retention:
      keepLast: 48
    destination:
      s3:
        endpoint: https://s3.eu-west-1.amazonaws.com
        bucket: backups
        key: vault
        region: eu-west-1
        forcePathStyle: false
        credentialsSecretRef:
          name: aws-keys
