# Looks each Sunday whether members of the cluster "demo" have much free space in their database files, and gives it back to their
# volumes. See docs/runbooks/database-full.md.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdDefragPolicy
metadata:
  name: weekly
spec:
  clusterRef:
    name: demo
  # In UTC.
  schedule: 0 3 * * 0
  # If the runtime was unavailable at that time, a run may begin an hour late.
  startingDeadlineSeconds: 3600
  rule:
    freeSpaceAbove: 200Mi
  # The last four EtcdDefrags stay.
  historyLimit: 4
