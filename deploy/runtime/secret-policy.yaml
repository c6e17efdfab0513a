# Allows the controller to write only Secrets of its own two types, which RBAC cannot express because the Secret names
# come from EtcdClusters and EtcdUsers. A Secret's type is immutable, so the controller cannot turn another Secret into
# one of its own.
#
# The one exception is Secrets that cert-manager issued for a cluster, identified by a label from their Certificate. The
# controller may change only their owners, so that they are deleted with their EtcdCluster.
#
# It deletes these Secrets when they were copied from another namespace. It may delete no others, and no in-use Secret
# that records its own namespace.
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
        owner.kind == 'PersistentVolumeClaim' ||
        (has(oldObject.metadata.ownerReferences) && owner in oldObject.metadata.ownerReferences)))
    - name: forUser
      expression: >-
        object != null && has(object.type) && object.type == 'etcd-operator.cozystack.io/user' &&
        !object.metadata.name.endsWith('-in-use') &&
        has(object.metadata.labels) && 'etcd-operator.cozystack.io/user' in object.metadata.labels &&
        has(object.metadata.ownerReferences) && object.metadata.ownerReferences.exists(owner,
        owner.apiVersion.startsWith('etcd-operator.cozystack.io/') && owner.kind == 'EtcdUser' &&
        owner.name == object.metadata.labels['etcd-operator.cozystack.io/user']) &&
        (oldObject == null || !has(oldObject.metadata.labels) ||
        !('etcd-operator.cozystack.io/user' in oldObject.metadata.labels) ||
        oldObject.metadata.labels['etcd-operator.cozystack.io/user'] == object.metadata.labels['etcd-operator.cozystack.io/user'])
  validations:
    - expression: >-
        request.operation != 'DELETE' || oldObject.type == 'etcd-operator.cozystack.io/user' ||
        oldObject.metadata.?labels[?'etcd-operator.cozystack.io/certificate'].hasValue() ||
        oldObject.type == 'etcd-operator.cozystack.io/in-use' &&
        oldObject.metadata.?annotations[?'etcd-operator.cozystack.io/namespace'].orValue('') != request.namespace
      message: the controller may not delete Secrets, except copies of those that it wrote or had issued
    - expression: >-
        object == null || variables.onlyOwners || variables.forUser ||
        object.type == 'etcd-operator.cozystack.io/in-use' &&
        has(object.metadata.labels) && 'etcd-operator.cozystack.io/cluster' in object.metadata.labels &&
        object.metadata.name.startsWith(object.metadata.labels['etcd-operator.cozystack.io/cluster'] + '-') &&
        object.metadata.name.matches('-(in-use|generated-root|generated-peer)$')
      message: the controller may write only Secrets that are named <cluster>-<purpose>-in-use, <cluster>-generated-root or <cluster>-generated-peer, are of type etcd-operator.cozystack.io/in-use and have the label of their cluster, or that are of type etcd-operator.cozystack.io/user and have the label and owner reference of their EtcdUser
    - expression: >-
        object == null || oldObject == null || variables.onlyOwners || variables.forUser ||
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
---
# cert-manager overwrites whichever Secret a Certificate names. It adds the labels of the operator's Certificates in the
# same request, so this policy stops it unless the Secret was already issued for a Certificate of that name.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-unrelated-secrets
spec:
  failurePolicy: Fail
  matchConstraints:
    objectSelector:
      matchExpressions:
        - {key: etcd-operator.cozystack.io/certificate, operator: Exists}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [secrets]
  validations:
    - expression: >-
        oldObject.metadata.?labels[?'etcd-operator.cozystack.io/certificate'].hasValue() ||
        oldObject.metadata.?annotations[?'cert-manager.io/certificate-name'].orValue('') ==
        object.metadata.?annotations[?'cert-manager.io/certificate-name'].orValue('')
      message: this Secret was not issued for the EtcdCluster that needs its name; delete it if nothing uses it
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-unrelated-secrets
spec:
  policyName: etcd-operator-unrelated-secrets
  validationActions: [Deny]
