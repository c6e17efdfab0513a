# A new cluster without the TLS that a policy requires. Nothing is created.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
  namespace: team-a
  uid: 7d2f1c52-0001-4000-8000-000000000001
  generation: 1
spec:
  version: 3.6.16
