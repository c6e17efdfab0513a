# On an EtcdCluster, the controller may only add and remove its own finalizer, which keeps the members of a deleted
# cluster running until a final snapshot is stored. RBAC cannot restrict a patch to one field. The status subresource
# is not matched, because the controller may write the status and the API server discards all else that is sent there.
#
# The policy identifies the controller by its ServiceAccount name, in any namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-runtime-claims
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [etcd-operator.cozystack.io]
        apiVersions: ['*']
        operations: [CREATE, UPDATE]
        resources: [etcdclusters, etcdclusters/scale]
  matchConditions:
    - name: by-the-runtime
      expression: request.userInfo.username.startsWith('system:serviceaccount:') && request.userInfo.username.endsWith(':etcd-operator-runtime')
  variables:
    - name: others
      expression: "has(object.metadata.finalizers) ? object.metadata.finalizers.filter(one, one != 'etcd-operator.cozystack.io/last-snapshot') : []"
    - name: othersBefore
      expression: "has(oldObject.metadata.finalizers) ? oldObject.metadata.finalizers.filter(one, one != 'etcd-operator.cozystack.io/last-snapshot') : []"
  validations:
    - expression: >-
        request.operation == 'UPDATE' && variables.others == variables.othersBefore &&
        dyn(object).?spec.orValue({}) == dyn(oldObject).?spec.orValue({}) &&
        dyn(object.metadata).?labels.orValue({}) == dyn(oldObject.metadata).?labels.orValue({}) &&
        dyn(object.metadata).?annotations.orValue({}) == dyn(oldObject.metadata).?annotations.orValue({}) &&
        dyn(object.metadata).?ownerReferences.orValue([]) == dyn(oldObject.metadata).?ownerReferences.orValue([])
      message: the controller may write only its finalizer etcd-operator.cozystack.io/last-snapshot on an EtcdCluster
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-runtime-claims
spec:
  policyName: etcd-operator-runtime-claims
  validationActions: [Deny]
