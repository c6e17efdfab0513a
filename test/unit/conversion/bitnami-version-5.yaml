image: {tag: 3.4.14-debian-10-r0}
statefulset: {replicaCount: 3, updateStrategy: RollingUpdate, podManagementPolicy: Parallel}
etcd: {initialClusterState: ""}
allowNoneAuthentication: true
envVarsConfigMap: tuning
auth:
  rbac: {enabled: false}
  peer: {secureTransport: true, existingSecret: peers}
securityContext: {enabled: true, fsGroup: 1001, runAsUser: 1001}
service: {port: 2379, peerPort: 2380, nodePorts: {clientPort: ""}}
persistence: {enabled: false}
pdb: {enabled: false}
disasterRecovery: {enabled: true, debug: false}
