COMPUTED VALUES:
# Every default of a recent chart that is not empty, except in disabled sections. Only TLS and auth deserve warnings.
global: &global
  imageRegistry: ""
  security: {allowInsecureImages: false}
  compatibility: {openshift: {adaptSecurityContext: auto}}
common: {exampleValue: common-chart, global: *global}
fullnameOverride: ""
clusterDomain: cluster.local
usePasswordFiles: true
diagnosticMode: {enabled: false, command: [sleep], args: [infinity]}
image: {registry: docker.io, repository: bitnami/etcd, tag: 3.6.0-debian-12-r1, pullPolicy: IfNotPresent, debug: false}
auth:
  rbac: {create: true, allowNoneAuthentication: true, rootPassword: "", existingSecret: ""}
  token: {enabled: true, type: jwt, privateKey: {filename: jwt-token.pem}, signMethod: RS256, ttl: 10m}
  client: &transport
    secureTransport: false
    useAutoTLS: false
    enableAuthentication: false
    certFilename: cert.pem
    certKeyFilename: key.pem
    caFilename: ""
  peer: *transport
initialClusterToken: etcd-cluster-k8s
logLevel: info
configuration: ""
command: []
replicaCount: 1
updateStrategy: {type: RollingUpdate}
podManagementPolicy: Parallel
automountServiceAccountToken: false
containerPorts: &ports {client: 2379, peer: 2380, metrics: 9090}
podSecurityContext: &pod {enabled: true, fsGroupChangePolicy: Always, sysctls: [], fsGroup: 1001}
containerSecurityContext: &container
  enabled: true
  runAsUser: 1001
  runAsGroup: 1001
  runAsNonRoot: true
  privileged: false
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
  seccompProfile: {type: RuntimeDefault}
resourcesPreset: micro
resources: {}
livenessProbe: &probe
  {enabled: true, initialDelaySeconds: 60, periodSeconds: 30, timeoutSeconds: 5, successThreshold: 1, failureThreshold: 5}
readinessProbe: {<<: *probe, periodSeconds: 10}
startupProbe: {enabled: false, failureThreshold: 60}
podAffinityPreset: ""
podAntiAffinityPreset: soft
nodeAffinityPreset: {type: "", key: "", values: []}
affinity: {}
shareProcessNamespace: false
persistentVolumeClaimRetentionPolicy: {enabled: false, whenScaled: Retain, whenDeleted: Retain}
service: {type: ClusterIP, enabled: true, ports: *ports, externalTrafficPolicy: Cluster, sessionAffinity: None}
persistence: {enabled: true, storageClass: "", accessModes: [ReadWriteOnce], size: 8Gi}
volumePermissions: {enabled: false, resourcesPreset: nano}
networkPolicy: {enabled: true, allowExternal: true, allowExternalEgress: true, extraIngress: []}
metrics: {enabled: false, podAnnotations: {prometheus.io/port: "{{ .Values.containerPorts.client }}"}}
startFromSnapshot: {enabled: false}
disasterRecovery: {enabled: false, pvc: {size: 2Gi, storageClassName: nfs}}
serviceAccount: {create: true, automountServiceAccountToken: false}
preUpgradeJob:
  enabled: true
  podAntiAffinityPreset: soft
  podSecurityContext: *pod
  containerSecurityContext: *container
  resourcesPreset: micro
defrag: {enabled: false, cronjob: {schedule: 0 0 * * *}}
pdb: {create: true, minAvailable: 51%, maxUnavailable: ""}
