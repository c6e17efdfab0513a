# Mutual TLS for clients and TLS between peers, with cert-manager and every setting.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
  namespace: team-a
  uid: 7d2f1c52-0001-4000-8000-000000000001
spec:
  version: 3.6.16
  replicas: 3
  additionalMetadata:
    labels: {team: data}
    annotations: {cert-manager.io/refused: there, note: kept}
  tls:
    client:
      certManager:
        serverIssuerRef: {name: servers, kind: ClusterIssuer}
        operatorClientIssuerRef: {name: clients}
        dnsNames: [etcd.example.org]
        ipAddresses: [203.0.113.7]
        duration: 720h
        renewBefore: 240h
        privateKey: {algorithm: RSA, size: 3072}
        consumer: {commonName: app}
    peer:
      certManager:
        issuerRef: {name: members}
  auth:
    enabled: true
    rootCredentialsSecretRef: {name: root}
