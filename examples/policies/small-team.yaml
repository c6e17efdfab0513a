# A small team: no limits, only shared defaults that any EtcdCluster can override.
#
# Each namespace needs the Secret s3 for backups (see ../backup.yaml). With the same credentials, every namespace can
# restore the others' backups; bank.yaml prevents that with limits.storeLocations.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdPolicy
metadata:
  name: house-rules
spec:
  mode: Enforce
  defaults:
    storage: {size: 8Gi, storageClassName: fast}
    backup:
      schedule: "30 2 * * *"
      ifExists: Restore
      retention: {keepDaily: 14}
      destination:
        s3:
          endpoint: https://s3.example.org
          bucket: etcd
          credentialsSecretRef: {name: s3}
