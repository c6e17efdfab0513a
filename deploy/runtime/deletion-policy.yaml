# An EtcdCluster may have members that another operator created, in which case it has a condition with the reason
# ForeignMembers or is taking them over. Kubernetes would delete their volumes along with the EtcdCluster, so this
# policy denies the deletion, including by Argo CD or through deletion of the XRD. Deleting the whole namespace is still
# allowed.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-foreign-members
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [etcd-operator.cozystack.io]
        apiVersions: ['*']
        operations: [DELETE]
        resources: [etcdclusters]
  matchConditions:
    - name: has-foreign-members
      expression: >-
        (has(oldObject.status) && has(oldObject.status.conditions) &&
        oldObject.status.conditions.exists(condition, condition.reason == 'ForeignMembers')) ||
        (has(oldObject.spec.takeover) && !has(oldObject.spec.takeover.service) &&
        dyn(oldObject).?status.?oldMembers.orValue(1) > 0)
  validations:
    - expression: >-
        has(namespaceObject.metadata.deletionTimestamp) ||
        (has(request.options.propagationPolicy) && request.options.propagationPolicy == 'Orphan') ||
        (has(oldObject.metadata.annotations) &&
        'etcd-operator.cozystack.io/delete-foreign-members' in oldObject.metadata.annotations)
      message: >-
        the data of this EtcdCluster is on members that this operator did not create, and they would be deleted with it.
        To keep them, delete it with --cascade=orphan. To delete them as well, annotate it with
        etcd-operator.cozystack.io/delete-foreign-members= first
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-foreign-members
spec:
  policyName: etcd-operator-foreign-members
  validationActions: [Deny]
---
# During a takeover, old and new members vote in the same cluster. Deleting the new ones with the EtcdCluster could cost
# the old ones their quorum.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-takeover
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [etcd-operator.cozystack.io]
        apiVersions: ['*']
        operations: [DELETE]
        resources: [etcdclusters]
  matchConditions:
    - name: is-taking-over
      expression: >-
        dyn(oldObject).?status.?oldMembers.orValue(0) > 0 &&
        (dyn(oldObject).?spec.?takeover.?clusterID.hasValue() ||
        dyn(oldObject).?status.?voters.orValue(0) + dyn(oldObject).?status.?learners.orValue(0) > 0)
  validations:
    - expression: >-
        has(namespaceObject.metadata.deletionTimestamp) ||
        (has(request.options.propagationPolicy) && request.options.propagationPolicy == 'Orphan')
      message: >-
        its members vote together with the old members, which could lose their quorum without them; wait until the takeover is complete,
        or remove spec.takeover.clusterID and wait until the new members have left
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-takeover
spec:
  policyName: etcd-operator-takeover
  validationActions: [Deny]
---
# An EtcdCluster or namespace with the annotation etcd-operator.cozystack.io/protect cannot be deleted, not even by Argo
# CD or Flux. A namespace needs its own annotation because Kubernetes deletes its Pods and volumes before its
# EtcdClusters, so there is no point in protecting an EtcdCluster in a terminating namespace.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-protection
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [etcd-operator.cozystack.io]
        apiVersions: ['*']
        operations: [DELETE]
        resources: [etcdclusters]
      - apiGroups: ['']
        apiVersions: [v1]
        operations: [DELETE]
        resources: [namespaces]
  matchConditions:
    - name: is-protected
      expression: >-
        has(oldObject.metadata.annotations) && 'etcd-operator.cozystack.io/protect' in oldObject.metadata.annotations &&
        oldObject.metadata.annotations['etcd-operator.cozystack.io/protect'] != 'false'
  validations:
    - expression: request.resource.resource == 'etcdclusters' && has(namespaceObject.metadata.deletionTimestamp)
      messageExpression: >-
        (request.resource.resource == 'namespaces' ? 'namespace ' : 'EtcdCluster ') + oldObject.metadata.name +
        ' is protected against deletion; remove its annotation etcd-operator.cozystack.io/protect first'
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-protection
spec:
  policyName: etcd-operator-protection
  validationActions: [Deny]
---
# Deleting the XRD deletes every EtcdCluster, and deleting a CRD deletes their members, users or policies. This policy
# denies both until the XRD of EtcdClusters has the annotation etcd-operator.cozystack.io/protect=false, or is gone.
# The same annotation on another definition releases only that one.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-definitions
spec:
  # Without Crossplane, the kind of the parameter is unknown, which must not block the deletion of other CRDs.
  failurePolicy: Ignore
  paramKind: {apiVersion: apiextensions.crossplane.io/v2, kind: CompositeResourceDefinition}
  matchConstraints:
    resourceRules:
      - apiGroups: [apiextensions.crossplane.io]
        apiVersions: ['*']
        operations: [DELETE]
        resources: [compositeresourcedefinitions]
      - apiGroups: [apiextensions.k8s.io]
        apiVersions: ['*']
        operations: [DELETE]
        resources: [customresourcedefinitions]
  matchConditions:
    - name: is-ours
      expression: dyn(oldObject).spec.group == 'etcd-operator.cozystack.io'
  validations:
    # The parameter comes from a cache, which may not have the annotation yet when the XRD itself is deleted.
    - expression: >-
        [dyn(params), dyn(oldObject)].exists(definition, has(definition.metadata.deletionTimestamp) ||
        definition.metadata.?annotations[?'etcd-operator.cozystack.io/protect'].orValue('') == 'false')
      message: >-
        the objects of this kind would be deleted in every namespace, and the etcd clusters need them. To remove the
        operator, first run: kubectl annotate xrd etcdclusters.etcd-operator.cozystack.io etcd-operator.cozystack.io/protect=false
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-definitions
spec:
  policyName: etcd-operator-definitions
  paramRef: {name: etcdclusters.etcd-operator.cozystack.io, parameterNotFoundAction: Allow}
  validationActions: [Deny]
---
# Warns when an EtcdCluster is deleted whose data will be unrecoverable. `kubectl delete --dry-run=server` shows the
# warning without deleting anything.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-no-way-back
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [etcd-operator.cozystack.io]
        apiVersions: ['*']
        operations: [DELETE]
        resources: [etcdclusters]
  variables:
    - name: storage
      expression: 'dyn(oldObject).?spec.?storage.orValue({})'
    # Whether the controller takes a final snapshot first. A paused cluster has no member to read from.
    - name: isSaved
      expression: >-
        has(oldObject.metadata.finalizers) && 'etcd-operator.cozystack.io/last-snapshot' in oldObject.metadata.finalizers &&
        dyn(oldObject).?spec.?replicas.orValue(3) != 0
  validations:
    - expression: variables.isSaved || variables.storage.?medium.orValue('') != 'Memory'
      message: its data is in memory and is lost with it. It can be recovered only from a snapshot
    - expression: >-
        variables.isSaved || variables.storage.?medium.orValue('') == 'Memory' || variables.storage.?retention.orValue('') == 'Retain' ||
        (has(variables.storage.retainFor) ? !variables.storage.retainFor.matches('^0+[mhd]$') : !has(variables.storage.retention))
      message: its volumes are deleted with it, as configured in spec.storage. The data can be recovered only from a snapshot
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-no-way-back
spec:
  policyName: etcd-operator-no-way-back
  validationActions: [Warn]
---
# In a foreground deletion, which Crossplane and Argo CD use, the garbage collector deletes an object's dependents at
# once, whatever its finalizers. This policy makes it wait until the controller has taken the last snapshot and removed
# its finalizer, as it does in a background deletion. The garbage collector retries by itself.
#
# The API server evaluates it with each EtcdCluster in the object's namespace as the parameter.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-last-snapshot
spec:
  # An API server that does not know the kind of the parameter yet must not block any deletion.
  failurePolicy: Ignore
  paramKind: {apiVersion: etcd-operator.cozystack.io/v1alpha2, kind: EtcdCluster}
  matchConstraints:
    objectSelector:
      matchExpressions:
        - {key: etcd-operator.cozystack.io/cluster, operator: Exists}
    resourceRules:
      - apiGroups: ['*']
        apiVersions: ['*']
        operations: [DELETE]
        resources: ['*']
        scope: Namespaced
  matchConditions:
    # The second name applies without kube-controller-manager's --use-service-account-credentials.
    - name: by-the-garbage-collector
      expression: >-
        request.userInfo.username in ['system:serviceaccount:kube-system:generic-garbage-collector',
        'system:kube-controller-manager']
  validations:
    - expression: >-
        !('etcd-operator.cozystack.io/last-snapshot' in dyn(params).metadata.?finalizers.orValue([])) ||
        !dyn(oldObject).metadata.?ownerReferences.orValue([]).exists(owner, owner.uid == dyn(params).metadata.uid)
      message: its EtcdCluster is waiting for its last snapshot
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-last-snapshot
spec:
  policyName: etcd-operator-last-snapshot
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
