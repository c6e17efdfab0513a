# The EtcdCluster was deleted with --cascade=orphan and reapplied. Crossplane observes no objects, so the function finds
# slots 0, 2 and 3 by label.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
  namespace: team-a
  uid: 7d2f1c52-0001-4000-8000-000000000001
  generation: 1
spec:
  version: 3.6.16
