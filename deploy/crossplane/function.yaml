# To use another registry or release, change spec.package. Keep the name, because the Composition references it.
apiVersion: pkg.crossplane.io/v1
kind: Function
metadata:
  name: function-etcd
  labels:
    app.kubernetes.io/part-of: etcd-operator
spec:
  package: ghcr.io/etcd-operator/function-etcd:v1.0.0-rc.3
  runtimeConfigRef:
    name: function-etcd
