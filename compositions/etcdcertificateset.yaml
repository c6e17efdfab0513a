# Composes cert-manager Certificates from an EtcdCertificateSet.
apiVersion: apiextensions.crossplane.io/v1
kind: Composition
metadata:
  name: etcd-operator-certificates
spec:
  compositeTypeRef:
    apiVersion: etcd-operator.cozystack.io/v1alpha2
    kind: EtcdCertificateSet
  mode: Pipeline
  pipeline:
    - step: certificates
      functionRef:
        name: function-etcd
      input:
        apiVersion: functions.etcd-operator.cozystack.io/v1alpha1
        kind: Certificates
        renderVersion: 1
