# Gives free space in the database files of the cluster "demo" back to its volumes, one member at a time. See docs/runbooks/database-full.md.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdDefrag
metadata:
  name: after-cleanup
spec:
  clusterRef:
    name: demo
  # A member does not answer while it is defragmented, so only those with much free space are.
  rule:
    freeSpaceAbove: 200Mi
    # If the file is close to the quota, less free space is enough.
    quotaUsageAbove: 80%
    minReclaim: 32Mi
  # Deletes this EtcdDefrag a day after its end.
  ttlSecondsAfterFinished: 86400
