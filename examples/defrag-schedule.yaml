# Every Sunday, defragments the members of the cluster "demo" that have enough space to reclaim. See
# docs/runbooks/database-full.md.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdDefragPolicy
metadata:
  name: weekly
spec:
  clusterRef:
    name: demo
  # In UTC.
  schedule: 0 3 * * 0
  # If the operator was unavailable at the scheduled time, the run may start up to an hour late.
  startingDeadlineSeconds: 3600
  rule:
    freeSpaceAbove: 200Mi
  # Keeps the last four EtcdDefrags.
  historyLimit: 4
