# The Configuration owns the XRD, and Crossplane deletes all EtcdClusters along with the XRD. Without this policy,
# pruning one object would delete every etcd cluster.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-configuration
  labels:
    app.kubernetes.io/part-of: etcd-operator
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [pkg.crossplane.io]
        apiVersions: ['*']
        operations: [DELETE]
        resources: [configurations]
  matchConditions:
    - name: is-ours
      expression: oldObject.spec['package'].matches('/configuration-etcd[:@]')
  validations:
    - expression: has(request.options.propagationPolicy) && request.options.propagationPolicy == 'Orphan'
      message: >-
        every EtcdCluster would be deleted with this Configuration. To keep them, delete it with --cascade=orphan:
        https://github.com/etcd-operator/etcd-operator/blob/main/docs/guides/uninstalling.md
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-configuration
  labels:
    app.kubernetes.io/part-of: etcd-operator
spec:
  policyName: etcd-operator-configuration
  validationActions: [Deny]
