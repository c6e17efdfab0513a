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
patches:
  # Argo CD and Flux must not prune the definitions, nor the policy that denies their deletion. The chart does the same.
  - target: {kind: '(CompositeResource|CustomResource)Definition|ValidatingAdmissionPolicy(Binding)?'}
    patch: |-
      apiVersion: any/v1
      kind: Any
      metadata:
        name: any
        annotations:
          argocd.argoproj.io/sync-options: Prune=false,Delete=false
          kustomize.toolkit.fluxcd.io/prune: disabled
