# Allows the controller to write only Secrets of its own type, which RBAC cannot express because the Secret names are
# derived from EtcdClusters. A Secret's type is immutable, so the controller cannot turn another Secret into one of its
# own.
#
# The one exception is Secrets that cert-manager issued for a cluster, identified by a label from their Certificate. The
# controller may change only their owners, so that they are deleted with their EtcdCluster.
#
# It may not delete any Secret. RBAC grants that verb only because some API servers require it for changing owners.
#
# The policy identifies the controller by its ServiceAccount name, in any namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-runtime-secrets
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [secrets]
  matchConditions:
    - name: by-the-runtime
      expression: request.userInfo.username.startsWith('system:serviceaccount:') && request.userInfo.username.endsWith(':etcd-operator-runtime')
  variables:
    - name: onlyOwners
      expression: >-
        oldObject != null &&
        has(oldObject.metadata.labels) && 'etcd-operator.cozystack.io/certificate' in oldObject.metadata.labels &&
        has(object.metadata.labels) && object.metadata.labels == oldObject.metadata.labels &&
        has(object.metadata.annotations) == has(oldObject.metadata.annotations) &&
        (!has(object.metadata.annotations) || object.metadata.annotations == oldObject.metadata.annotations) &&
        has(object.metadata.finalizers) == has(oldObject.metadata.finalizers) &&
        (!has(object.metadata.finalizers) || object.metadata.finalizers == oldObject.metadata.finalizers) &&
        has(object.immutable) == has(oldObject.immutable) &&
        (!has(object.immutable) || object.immutable == oldObject.immutable) &&
        has(object.data) == has(oldObject.data) && (!has(object.data) || object.data == oldObject.data) &&
        (!has(object.metadata.ownerReferences) || object.metadata.ownerReferences.all(owner,
        owner.apiVersion.startsWith('etcd-operator.cozystack.io/') || owner.apiVersion.startsWith('cert-manager.io/') ||
        (has(oldObject.metadata.ownerReferences) && owner in oldObject.metadata.ownerReferences)))
  validations:
    - expression: request.operation != 'DELETE'
      message: the controller may not delete Secrets
    - expression: >-
        object == null || variables.onlyOwners || object.type == 'etcd-operator.cozystack.io/in-use' &&
        has(object.metadata.labels) && 'etcd-operator.cozystack.io/cluster' in object.metadata.labels &&
        object.metadata.name.startsWith(object.metadata.labels['etcd-operator.cozystack.io/cluster'] + '-') &&
        object.metadata.name.endsWith('-in-use')
      message: the controller may write only Secrets that are named <cluster>-<purpose>-in-use, are of type etcd-operator.cozystack.io/in-use and have the label of their cluster
    - expression: >-
        object == null || oldObject == null || variables.onlyOwners ||
        (oldObject.type == 'etcd-operator.cozystack.io/in-use' &&
        has(oldObject.metadata.labels) && 'etcd-operator.cozystack.io/cluster' in oldObject.metadata.labels)
      message: a Secret with this name already exists and was not created by the controller
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-runtime-secrets
spec:
  policyName: etcd-operator-runtime-secrets
  validationActions: [Deny]
