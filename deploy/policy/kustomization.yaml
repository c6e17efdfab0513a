# Admission policies that validate what users write. baseline.yaml is applied separately afterwards, because the API
# server needs a moment before it serves EtcdPolicy.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - guard.yaml
  - admission.gen.yaml
