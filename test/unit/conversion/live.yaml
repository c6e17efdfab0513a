# Output of "kubectl get -o yaml": a List with server-populated fields.
apiVersion: v1
kind: List
items:
  - apiVersion: etcd.aenix.io/v1alpha1
    kind: EtcdCluster
    metadata:
      name: live
      namespace: shop
      uid: 5f0c8e5e-0000-4000-8000-000000000001
      resourceVersion: "7"
      generation: 2
      creationTimestamp: "2025-01-01T00:00:00Z"
      annotations:
        kubectl.kubernetes.io/last-applied-configuration: "{}"
    spec:
      replicas: 0
      storage:
        emptyDir: {medium: Memory, sizeLimit: 512Mi}
    status:
      conditions: [{type: Ready, status: "False"}]
