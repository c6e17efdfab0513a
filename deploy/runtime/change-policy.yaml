# Warns about an edit of a running cluster that clients have to follow, or that a plain revert will not undo. Keep it in
# step with kubectl/simulate/consequences.ts, which tells `kubectl etcd plan` the same.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-lasting-change
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [etcd-operator.cozystack.io]
        apiVersions: ['*']
        operations: [UPDATE]
        resources: [etcdclusters]
  matchConditions:
    - name: bootstrapped
      expression: dyn(oldObject).?status.?clusterID.hasValue()
    - name: spec-changed
      expression: dyn(object).spec != dyn(oldObject).spec
  # Each list has the value before the edit and the value after it.
  variables:
    - name: specs
      expression: '[dyn(oldObject).spec, dyn(object).spec]'
    - name: clientTLS
      expression: >-
        variables.specs.map(spec, !spec.?tls.?plaintextClients.orValue(false) &&
        (spec.?tls.?client.hasValue() || spec.?tls.?managed.orValue(false)))
    - name: mutualTLS
      expression: >-
        variables.specs.map(spec, spec.?tls.?client.hasValue() ?
        has(spec.tls.client.operatorClientSecretRef) || spec.tls.client.?certManager.?operatorClientIssuerRef.hasValue() :
        spec.?tls.?managed.orValue(false) && !spec.tls.?plaintextClients.orValue(false))
    - name: plaintext
      expression: variables.specs.map(spec, spec.?tls.?plaintextClients.orValue(false) == true)
    - name: auth
      expression: variables.specs.map(spec, spec.?auth.?enabled.orValue(false) == true)
    - name: size
      expression: variables.specs.map(spec, string(spec.?storage.?size.orValue('1Gi')))
    - name: class
      expression: variables.specs.map(spec, string(spec.?storage.?storageClassName.orValue('(default)')))
    - name: growth
      expression: variables.specs.map(spec, spec.?storage.?growUpTo.hasValue())
    - name: restore
      expression: variables.specs.map(spec, spec.?bootstrap.?restore.hasValue())
    - name: minor
      expression: variables.specs.map(spec, int(string(spec.version).split('.')[1]))
  validations:
    - expression: variables.clientTLS != [false, true]
      message: >-
        clients must switch to https and trust the cluster's CA. Once members serve TLS, a revert is rejected; the way
        back is spec.tls.plaintextClients
    - expression: variables.mutualTLS != [false, true]
      message: clients must present a certificate, such as that of an EtcdUser
    - expression: '!variables.clientTLS[0] || !variables.plaintext[1]'
      message: clients must switch to http, and their data is no longer encrypted. EtcdUsers need TLS
    - expression: variables.auth != [false, true]
      message: >-
        clients must log in. Removing spec.auth.enabled again leaves authentication on; the way back is to set it to false
    - expression: >-
        !variables.auth[0] || variables.specs[1].?auth.?enabled.hasValue() ||
        !dyn(oldObject).status.?authEnabled.orValue(false)
      message: authentication stays on without spec.auth.enabled; to disable it, set that field to false
    - expression: '!quantity(variables.size[1]).isGreaterThan(quantity(variables.size[0])) && variables.growth != [false, true]'
      message: >-
        storage that has grown does not shrink with a revert; the way back is spec.storage.replaceVolumes, or a new
        cluster if the data is in memory
    - expression: variables.class[0] == variables.class[1] || !variables.specs[1].storage.?replaceVolumes.orValue(false)
      message: once a member has moved to the new storage class, going back needs spec.storage.replaceVolumes too
    - expression: variables.minor[1] <= variables.minor[0]
      message: >-
        etcd migrates its data once all members run the new minor version. A revert is then a downgrade, which not every
        version allows
    - expression: variables.restore != [true, false]
      message: spec.bootstrap.restore cannot be added again, so a revert of this edit must leave it out
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-lasting-change
spec:
  policyName: etcd-operator-lasting-change
  validationActions: [Warn]
