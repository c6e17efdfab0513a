# The EtcdCertificateSet of a cluster, which composes cert-manager's Certificates.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCertificateSet
metadata:
  name: demo
  namespace: team-a
  uid: 7d2f1c52-0002-4000-8000-000000000002
spec:
  certificates:
    - name: demo-peer
      labels: {etcd-operator.cozystack.io/cluster: demo}
      annotations: {note: kept}
      spec:
        secretName: demo-peer-tls
        issuerRef: {group: cert-manager.io, kind: Issuer, name: members}
        dnsNames: ["*.demo.team-a.svc"]
        usages: [server auth, client auth]
