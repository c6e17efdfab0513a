ttlSeconds: 5
requirements:
  resources:
    Certificate/demo-peer:
      apiVersion: cert-manager.io/v1
      kind: Certificate
      matchName: demo-peer
      namespace: team-a
    cert-manager:
      apiVersion: apiextensions.k8s.io/v1
      kind: CustomResourceDefinition
      matchName: certificates.cert-manager.io
notReady:
  - demo-peer
results:
  - "Successfully selected composition: etcd-operator-certificates"
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCertificateSet
metadata:
  name: demo
  namespace: team-a
spec:
  crossplane:
    resourceRefs:
      - apiVersion: cert-manager.io/v1
        kind: Certificate
        name: demo-peer
status:
  conditions:
    - lastTransitionTime: "2024-01-01T00:00:00Z"
      reason: WatchCircuitClosed
      status: "True"
      type: Responsive
    - lastTransitionTime: "2024-01-01T00:00:00Z"
      message: "Certificate demo-peer: Waiting for cert-manager to issue it."
      reason: CertificateNotIssued
      status: "False"
      type: CertificatesReady
    - lastTransitionTime: "2024-01-01T00:00:00Z"
      reason: ReconcileSuccess
      status: "True"
      type: Synced
    - lastTransitionTime: "2024-01-01T00:00:00Z"
      reason: Creating
      status: "False"
      type: Ready
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  annotations:
    crossplane.io/composition-resource-name: demo-peer
    note: kept
  labels:
    crossplane.io/composite: demo
    etcd-operator.cozystack.io/cluster: demo
  name: demo-peer
  namespace: team-a
  ownerReferences:
    - apiVersion: etcd-operator.cozystack.io/v1alpha2
      blockOwnerDeletion: true
      controller: true
      kind: EtcdCertificateSet
      name: demo
      uid: 7d2f1c52-0002-4000-8000-000000000002
spec:
  dnsNames:
    - "*.demo.team-a.svc"
  issuerRef:
    group: cert-manager.io
    kind: Issuer
    name: members
  secretName: demo-peer-tls
  usages:
    - server auth
    - client auth
