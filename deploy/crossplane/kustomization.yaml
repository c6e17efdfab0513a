# What Crossplane needs for EtcdClusters: permissions for the composed kinds, the function and its Pod settings. The
# parent directory adds the XRDs, the Compositions and the controller.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - rbac.yaml
  - runtime-config.yaml
  - disruption-budget.yaml
  - function.yaml
