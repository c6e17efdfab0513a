apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCertificateSet
metadata:
  name: demo
  namespace: team-a
  generation: 1
spec:
  certificates:
    - name: demo-peer
      spec:
        secretName: demo-peer
        dnsNames:
          - "*.demo.team-a.svc"
        issuerRef:
          kind: Issuer
          name: etcd
status:
  conditions:
    - type: CertificatesReady
      status: "False"
      reason: CertManagerNotInstalled
      message: The spec requests certificates from cert-manager, which is not installed. Running members keep their current certificates. Waiting for cert-manager to be installed.
      lastTransitionTime: 2026-11-30T12:00:00.000Z
    - type: Synced
      status: "True"
      reason: ReconcileSuccess
      lastTransitionTime: 2026-11-30T12:00:00.000Z
