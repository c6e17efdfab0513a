# Gives the settings of ../production.yaml to every EtcdCluster in a namespace with the label environment=production.
# Such a cluster names only its version and backup.destination.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdPolicy
metadata:
  name: production
spec:
  mode: Enforce
  match:
    namespaces:
      matchLabels: {environment: production}
  defaults:
    storage: {size: 8Gi}
    resources: {requests: {cpu: 250m, memory: 1Gi}}
    tls: {managed: true}
    auth: {enabled: true}
    defragmentation: {schedule: "0 4 * * *"}
    networkPolicy: {}
    backup:
      continuous: {}
      ifExists: Restore
      retention: {keepDaily: 14}
      proof: {every: 1}
  limits:
    required: [tls.client, tls.peer, backup.destination]
