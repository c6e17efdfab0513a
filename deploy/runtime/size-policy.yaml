# Warns about a size such as 8, 512m or 8Mi. etcd reserves two segments of 64 MB for its write-ahead log. The size is
# not rejected, because some provisioners round it up or ignore it, so such clusters exist.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcd-operator-storage-size
spec:
  failurePolicy: Ignore
  matchConstraints:
    resourceRules:
      - apiGroups: [etcd-operator.cozystack.io]
        apiVersions: ['*']
        operations: [CREATE, UPDATE]
        resources: [etcdclusters]
  validations:
    - expression: "!quantity(string(dyn(object).?spec.?storage.?size.orValue('1Gi'))).isLessThan(quantity('128Mi'))"
      message: accepted, but spec.storage.size is less than 128Mi, which is too small for etcd; check its unit, as in 8Gi
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: etcd-operator-storage-size
spec:
  policyName: etcd-operator-storage-size
  validationActions: [Warn]
