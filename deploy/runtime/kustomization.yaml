# The controller, which reconciles EtcdMembers and EtcdQuorums.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: etcd-operator-system
resources:
  - namespace.yaml
  - rbac.yaml
  - secret-policy.yaml
  - certificate-policy.yaml
  - claim-policy.yaml
  - deletion-policy.yaml
  - size-policy.yaml
  - change-policy.yaml
  - retention-policy.yaml
  - mistake-policy.yaml
  - deployment.yaml
  - ../../runtime/crds
