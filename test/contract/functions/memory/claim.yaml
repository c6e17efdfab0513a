# In-memory storage. The 512Mi tmpfs is added to the memory limit, and to the request because that equals the limit.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
  namespace: team-a
  uid: 7d2f1c52-0001-4000-8000-000000000001
  generation: 1
spec:
  version: 3.6.16
  storage: {medium: Memory, size: 512Mi}
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 1Gi}
