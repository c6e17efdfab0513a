apiVersion: platform.example.org/v1alpha1
kind: App
metadata:
  name: orders
spec:
  image: quay.io/coreos/etcd:v3.6.16 # stands in for the team's application
  command: [etcdctl, watch, --prefix, /orders/]
  etcd: {version: 3.6.16, size: 2Gi}
