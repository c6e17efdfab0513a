# Settings for the Pods that take, test and restore snapshots, in addition to those that they inherit from the members.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdPolicy
metadata:
  name: helper-pods
spec:
  mode: Enforce
  # Nothing here restarts a member, so existing clusters can get it at once.
  existing: Change
  defaults:
    helperPods:
      resources:
        requests: {cpu: 250m, memory: 256Mi}
        limits: {cpu: 1, memory: 512Mi}
      # A cheaper class than the members', whose driver rejects volumes below 4Gi.
      proofVolume: {storageClassName: scratch, minSize: 4Gi}
  patches:
    - target: HelperPod
      operations:
        # Runs backups on other nodes than the members.
        - {op: add, path: /spec/nodeSelector, value: {example.com/pool: batch}}
        - {op: add, path: /metadata/annotations/karpenter.sh~1do-not-disrupt, value: "true"}
