# Defragments the members of the cluster "demo" one at a time, which returns unused database space to their volumes. See
# docs/runbooks/database-full.md.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdDefrag
metadata:
  name: after-cleanup
spec:
  clusterRef:
    name: demo
  # A member does not respond during defragmentation, so those with little to reclaim are skipped.
  rule:
    freeSpaceAbove: 200Mi
    # Near the quota, the lower threshold minReclaim applies instead.
    quotaUsageAbove: 80%
    minReclaim: 32Mi
  # Deletes this EtcdDefrag a day after it finishes.
  ttlSecondsAfterFinished: 86400
