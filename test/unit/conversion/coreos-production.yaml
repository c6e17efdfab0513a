apiVersion: etcd.database.coreos.com/v1beta2
kind: EtcdCluster
metadata: {name: vault, namespace: team-a, resourceVersion: "71"}
spec:
  size: 5
  version: v3.4.13
  repository: registry.example.org/etcd
  TLS:
    static:
      member: {peerSecret: vault-peers, serverSecret: vault-servers}
      operatorSecret: vault-clients
  pod:
    labels: {team: a}
    annotations: {example.org/owner: a}
    nodeSelector: {node-role.kubernetes.io/control-plane: ""}
    tolerations: [{operator: Exists}]
    affinity:
      podAntiAffinity:
        requiredDuringSchedulingIgnoredDuringExecution:
          - topologyKey: topology.kubernetes.io/zone
            labelSelector:
              matchExpressions: [{key: etcd_cluster, operator: In, values: [vault]}]
    resources:
      requests: {cpu: 0.5, memory: 1Gi}
    etcdEnv:
      - {name: ETCD_AUTO_COMPACTION_RETENTION, value: "1"}
      - {name: ETCD_ENABLE_V2, value: "true"}
      - {name: ETCD_PEER_CERT_ALLOWED_CN, value: vault}
      - {name: ETCDCTL_USER, value: "root:hunter2"}
      - {name: ETCD_SNAPSHOT_COUNT, valueFrom: {configMapKeyRef: {name: tuning, key: count}}}
    persistentVolumeClaimSpec:
      storageClassName: ""
      accessModes: [ReadWriteOnce]
      resources: {requests: {storage: 20Gi}}
    busyboxImage: busybox:1.31
    securityContext: {runAsUser: 9000}
status: {phase: Running}
---
apiVersion: etcd.database.coreos.com/v1beta2
kind: EtcdBackup
metadata: {name: hourly, namespace: team-a}
spec:
  etcdEndpoints: ["https://vault-client.team-a.svc:2379"]
  clientTLSSecret: vault-clients
  storageType: S3
  backupPolicy: {backupIntervalInSecond: 3600, maxBackups: 48, timeoutInSecond: 600}
  s3: {path: backups/vault/etcd.db, awsSecret: aws, endpoint: s3.eu-west-1.amazonaws.com}
---
apiVersion: etcd.database.coreos.com/v1beta2
kind: EtcdRestore
metadata: {name: vault, namespace: team-a}
spec:
  etcdCluster: {name: vault}
  backupStorageType: S3
  s3: {path: backups/vault/etcd.db_v81_2020-03-01-10:00:00, awsSecret: aws}
