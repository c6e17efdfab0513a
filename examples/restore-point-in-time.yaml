# Returns the running cluster "demo" to a point in time from its continuous backup, discarding all later writes. The
# operator verifies the data before it touches the cluster. See docs/guides/point-in-time.md.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdRestore
metadata:
  name: before-the-mistake
spec:
  clusterRef:
    name: demo
  source:
    archive:
      # Or revision: "48211", or latest: true. To list the restorable windows:
      # kubectl get etcdcluster demo -o jsonpath={.status.backups.archive.windows}
      time: "2026-12-24T09:14:00Z"
  # kubectl get etcdcluster demo -o jsonpath={.status.clusterID}
  clusterID: 7d825b19cff074dc
  acceptDataLoss: true
