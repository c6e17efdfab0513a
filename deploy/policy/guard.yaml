# Users write EtcdClusters, from which Crossplane composes EtcdMembers and EtcdQuorums, from which the controller
# creates Pods. A user who could write an EtcdMember could therefore run any Pod, so this policy allows only the
# operator to write the spec of these objects. Users can still delete an EtcdMember and edit its labels and annotations.
#
# If Crossplane runs in another namespace or under another ServiceAccount, change its name in `by-a-user` below. If a
# backup tool restores EtcdMembers, add its account there. Match full names, because any user can create an account with
# the same suffix.
#
# npm run generate writes `by-a-user` and `canDeletePods` from functions/policy/admission.ts.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-guard
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [etcd-operator.cozystack.io]
        apiVersions: ['*']
        operations: [CREATE, UPDATE]
        resources: [etcdclusters, etcdclusters/status, etcdcertificatesets, etcdcertificatesets/status, etcdmembers, etcdquorums, etcdquorums/status]
      - apiGroups: [etcd-operator.cozystack.io]
        apiVersions: ['*']
        operations: [UPDATE]
        resources: [etcdsnapshotschedules]
  matchConditions:
    # Crossplane counts as a user when it applies an object for a Composition of another kind, such as a platform's own.
    - name: by-a-user
      expression: >-
        !(request.userInfo.username in
        ["system:serviceaccount:crossplane-system:crossplane","system:serviceaccount:etcd-operator-system:etcd-operator-runtime"])
        || dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))
    - name: not-a-schedule-of-the-user
      expression: >-
        request.resource.resource != 'etcdsnapshotschedules' ||
        dyn(oldObject.metadata).?ownerReferences.orValue([]).exists(owner,
        owner.kind == 'EtcdCluster' && owner.?controller.orValue(false))
  variables:
    # Crossplane's permissions are not those of the tenant for whom it composes.
    - name: canDeletePods
      expression: >-
        !(dyn(request).?options.?fieldManager.orValue('').startsWith('apiextensions.crossplane.io/composed') &&
        dyn(object).metadata.?ownerReferences.orValue([]).exists(owner, owner.?controller.orValue(false) &&
        !owner.apiVersion.startsWith('etcd-operator.cozystack.io/'))) &&
        authorizer.group('').resource('pods').namespace(request.namespace).check('delete').allowed()
    - name: composition
      expression: 'dyn(object).?spec.?crossplane.orValue({})'
    - name: compositionBefore
      expression: 'oldObject == null ? {} : dyn(oldObject).?spec.?crossplane.orValue({})'
  validations:
    - expression: >-
        request.subResource != 'status' || request.resource.resource == 'etcdquorums' ||
        dyn(object).?status.orValue({}) == dyn(oldObject).?status.orValue({})
      message: only Crossplane writes this status; change spec instead
    # The controller creates Pods from these fields as well.
    - expression: >-
        request.subResource != 'status' || request.resource.resource != 'etcdquorums' ||
        dyn(object).?status.?servedSettings.orValue({}) == dyn(oldObject).?status.?servedSettings.orValue({}) &&
        dyn(object).?status.?trialSettings.orValue({}) == dyn(oldObject).?status.?trialSettings.orValue({}) ||
        authorizer.group('').resource('pods').namespace(request.namespace).check('create').allowed()
      message: status.servedSettings and status.trialSettings are Pod templates, so you need permission to create Pods in this namespace to change them
    # Crossplane would keep a field that it does not set, such as `suspend` of a schedule that a policy requires.
    - expression: >-
        request.resource.resource == 'etcdclusters' ||
        (oldObject != null && dyn(object).?spec.orValue({}) == dyn(oldObject).?spec.orValue({})) ||
        (request.resource.resource == 'etcdsnapshotschedules' && variables.canDeletePods)
      message: only Crossplane writes this spec; change the EtcdCluster, from which this object is composed
    # The finalizer and the owner tell the controller whether to replace a deleted member or to retain its volume. The
    # garbage collector, administrators and backup tools can delete Pods, so they can still change both.
    - expression: >-
        request.resource.resource == 'etcdclusters' || oldObject == null ||
        (dyn(object.metadata).?finalizers.orValue([]) == dyn(oldObject.metadata).?finalizers.orValue([]) &&
        dyn(object.metadata).?ownerReferences.orValue([]) == dyn(oldObject.metadata).?ownerReferences.orValue([])) ||
        variables.canDeletePods
      message: >-
        the finalizers and owners of this object control what happens to Pods and volumes, so you need permission to
        delete Pods in this namespace to change them
    # Policies are enforced by steps of the latest revision, so another Composition or an older revision would bypass
    # them.
    - expression: >-
        request.resource.resource != 'etcdclusters' || variables.composition == variables.compositionBefore ||
        (variables.composition.?compositionUpdatePolicy.orValue('Automatic') == 'Automatic' &&
        !has(variables.composition.compositionRevisionSelector) && !has(variables.composition.compositionSelector) &&
        variables.composition.?compositionRef.?name.orValue('etcd-operator') == 'etcd-operator')
      message: >-
        spec.crossplane may not select another Composition or an older revision, because policies are enforced by the
        latest revision; remove spec.crossplane
    # Either would keep Crossplane from applying later policies to a running cluster.
    - expression: >-
        request.resource.resource != 'etcdclusters' || oldObject == null ||
        dyn(object.metadata).?annotations[?'crossplane.io/paused'].orValue('') != 'true' ||
        dyn(oldObject.metadata).?annotations[?'crossplane.io/paused'].orValue('') == 'true' ||
        variables.canDeletePods
      message: >-
        crossplane.io/paused keeps policies from this cluster, so you need permission to delete Pods in this namespace
        to set it; to keep the operator from changing the members, set spec.suspend
    - expression: >-
        request.resource.resource != 'etcdclusters' || oldObject == null ||
        variables.composition.?resourceRefs.orValue([]).all(ref,
        ref in variables.compositionBefore.?resourceRefs.orValue([])) ||
        variables.canDeletePods
      message: only Crossplane adds to spec.crossplane.resourceRefs; remove spec.crossplane
    # A takeover removes the members of an existing etcd cluster, so it requires permission to delete their Pods.
    - expression: >-
        request.resource.resource != 'etcdclusters' || !has(object.spec.takeover) ||
        (oldObject != null && has(oldObject.spec.takeover) && object.spec.takeover == oldObject.spec.takeover) ||
        variables.canDeletePods
      message: >-
        spec.takeover removes the members of an existing etcd cluster, so you need permission to delete Pods in this
        namespace; ask someone who has it to apply this EtcdCluster
    - expression: >-
        request.resource.resource != 'etcdclusters' || !has(object.spec.takeover) || !has(object.spec.takeover.statefulSet) ||
        (oldObject != null && has(oldObject.spec.takeover) && object.spec.takeover == oldObject.spec.takeover) ||
        (authorizer.group('apps').resource('statefulsets').namespace(request.namespace).check('patch').allowed() &&
        authorizer.group('').resource('services').namespace(request.namespace).check('patch').allowed())
      message: >-
        spec.takeover.statefulSet scales down a StatefulSet and adds endpoints to its Service, so you need permission to
        patch both in this namespace; ask someone who has it to apply this EtcdCluster
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-guard
spec:
  policyName: etcd-operator-guard
  validationActions: [Deny]
