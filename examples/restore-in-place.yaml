# Restores the running cluster "demo" from an EtcdSnapshot in its namespace, discarding everything written after the
# snapshot. The operator verifies the snapshot before it touches the cluster. See docs/guides/restore.md.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdRestore
metadata:
  name: back
spec:
  clusterRef:
    name: demo
  source:
    snapshotRef:
      name: before-the-upgrade
  # kubectl get etcdcluster demo -o jsonpath={.status.clusterID}
  clusterID: 7d825b19cff074dc
  acceptDataLoss: true
