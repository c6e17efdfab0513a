# Cozystack restores a backup by deleting the EtcdCluster and waiting until its volumes are gone, so they must not be
# retained. With this policy, deleting an EtcdCluster in a tenant's namespace deletes its data immediately.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdPolicy
metadata:
  name: cozystack
spec:
  mode: Enforce
  # Also applies to running clusters. It restarts no member, so all of them can get it at once.
  existing: Change
  rollout: {maxConcurrent: 10000}
  match:
    namespaces:
      matchExpressions:
        - {key: namespace.cozystack.io/etcd, operator: Exists}
  defaults:
    storage: {retention: Delete}
