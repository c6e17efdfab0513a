global: {storageClass: "-", domain: example.org}
replicaCount: 7
image: {repository: example/gateway, tag: 3.9.1}
etcd:
  enabled: true
  fullnameOverride: gateway-etcd
  prefix: /gateway
  replicaCount: 3
  image: {tag: latest}
  auth: {rbac: {create: false}}
  podAntiAffinityPreset: ""
  resources: {limits: {memory: 2Gi}}
  command: [etcd, --max-txn-ops, "512", --snapshot-count=5]
  configuration: |
    snapshot-count: 20000
    grpc-keepalive-interval: 3600000000000
    client-transport-security: {cert-file: /tls/cert.pem}
