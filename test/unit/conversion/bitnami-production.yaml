fullnameOverride: store
namespaceOverride: team-a
global: {imagePullSecrets: [pull], defaultStorageClass: standard}
image: {registry: registry.example.org, tag: 3.5.21-debian-12-r5, pullSecrets: [{name: pull}]}
replicaCount: "5"
commonLabels: {team: a}
podAnnotations: {example.org/audited: true}
auth:
  rbac: {existingSecret: store-login, existingSecretPasswordKey: password}
  token: {ttl: 1h30m}
  client: {secureTransport: true, enableAuthentication: true, existingSecret: store-tls}
  peer: {secureTransport: true, useAutoTLS: true}
autoCompactionRetention: 2
extraEnvVars:
  - {name: ETCD_QUOTA_BACKEND_BYTES, value: "8589934592"}
  - {name: ETCD_ROOT_PASSWORD, value: hunter2}
extraEnvVarsSecret: more
resourcesPreset: large
podAntiAffinityPreset: hard
nodeAffinityPreset: {type: hard, key: pool, values: [storage]}
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: DoNotSchedule
    labelSelector: {matchLabels: {app.kubernetes.io/component: etcd}}
priorityClassName: critical
persistence: {size: 16Gi, storageClass: fast}
persistentVolumeClaimRetentionPolicy: {enabled: true, whenScaled: Delete, whenDeleted: Delete}
service: {type: LoadBalancer}
networkPolicy:
  allowExternal: false
  allowExternalEgress: false
  ingressNSMatchLabels: {team: b}
  ingressNSPodMatchLabels: {app: gateway}
  extraIngress: [{from: [{podSelector: {}}]}]
metrics: {enabled: true}
startFromSnapshot: {enabled: true, existingClaim: saved, snapshotFilename: store.db}
disasterRecovery:
  enabled: true
  cronjob: {schedule: "@hourly", snapshotHistoryLimit: 24}
  pvc: {existingClaim: snapshots, subPath: store}
defrag: {enabled: true}
extraDeploy: [{kind: Secret, stringData: {password: hunter2}}]
