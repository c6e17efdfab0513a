# Uses your own certificates. docs/guides/tls.md shows which names they need, and how to make these Secrets with openssl. You can make the
# Secrets later: members start once all of them are valid. The condition CertificatesValid shows what is missing or wrong.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: own
spec:
  version: 3.6.16
  tls:
    client:
      serverSecretRef: {name: own-server}
      # Turns on mutual TLS: members refuse clients whose certificate was not signed by the ca.crt of own-server.
      operatorClientSecretRef: {name: own-operator}
    peer:
      secretRef: {name: own-peer}
