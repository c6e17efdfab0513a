# A registry mirror that requires credentials, and a tag with a suffix.
apiVersion: etcd.aenix.io/v1alpha1
kind: EtcdCluster
metadata:
  name: mirrored
spec:
  replicas: 3
  storage: {}
  podTemplate:
    spec:
      imagePullSecrets:
        - name: mirror
      containers:
        - name: etcd
          image: registry.example.org:5000/mirror/etcd:v3.5.21-arm64
          imagePullPolicy: Always
