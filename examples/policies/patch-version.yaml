# Moves every cluster that asks for etcd 3.6.14 to 3.6.16, five at a time. Other versions are left alone.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdPolicy
metadata:
  name: patch-version
spec:
  mode: Enforce
  existing: Change
  rollout: {maxConcurrent: 5}
  patches:
    - target: EtcdCluster
      operations:
        - {op: test, path: /spec/version, value: 3.6.14}
        - {op: replace, path: /spec/version, value: 3.6.16}
