# CPU and memory, with quantities written as numbers.
apiVersion: etcd.aenix.io/v1alpha1
kind: EtcdCluster
metadata:
  name: sized
spec:
  storage: {}
  podTemplate:
    spec:
      containers:
        - name: etcd
          resources:
            requests: {cpu: 0.5, memory: 256Mi}
            limits: {cpu: 1, memory: 512Mi}
