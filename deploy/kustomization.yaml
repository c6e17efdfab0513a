# Installs the whole operator on a Kubernetes cluster with Crossplane 2:
#   kubectl apply --server-side -k deploy
# The operator starts reconciling EtcdClusters once the XRD is Established and the Function is Healthy.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
labels:
  - pairs:
      app.kubernetes.io/part-of: etcd-operator
resources:
  - runtime
  - policy
  - crossplane
  - ../xrds
  - ../compositions
