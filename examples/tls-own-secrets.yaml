# TLS with your own certificates. docs/guides/own-certificates.md lists the required names and shows how to create the
# Secrets with openssl. Members start once all Secrets are valid; until then, the CertificatesValid condition shows what
# is missing or wrong.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: own
spec:
  version: 3.6.16
  tls:
    client:
      serverSecretRef: {name: own-server}
      # Enables mutual TLS: members reject client certificates that are not signed by the ca.crt of own-server.
      operatorClientSecretRef: {name: own-operator}
    peer:
      secretRef: {name: own-peer}
