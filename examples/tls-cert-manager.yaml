# Mutual TLS for clients and peers. cert-manager issues and renews all certificates, including the CAs. All members
# share one certificate, so scaling needs no new one.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: selfsigned
spec:
  selfSigned: {}
---
# A separate CA for peers, because a certificate from it lets a process join the cluster.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: etcd-peer-ca
spec:
  isCA: true
  commonName: etcd-peer-ca
  secretName: etcd-peer-ca
  duration: 87600h
  privateKey: {algorithm: ECDSA, size: 256}
  issuerRef: {group: cert-manager.io, kind: Issuer, name: selfsigned}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: etcd-peer-ca
spec:
  ca: {secretName: etcd-peer-ca}
---
# The CA for server and client certificates. Separate issuers also work.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: etcd-ca
spec:
  isCA: true
  commonName: etcd-ca
  secretName: etcd-ca
  duration: 87600h
  privateKey: {algorithm: ECDSA, size: 256}
  issuerRef: {group: cert-manager.io, kind: Issuer, name: selfsigned}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: etcd-ca
spec:
  ca: {secretName: etcd-ca}
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: secured
spec:
  version: 3.6.16
  tls:
    client:
      certManager:
        serverIssuerRef: {name: etcd-ca}
        # Enables mutual TLS: members reject clients without a certificate from this issuer.
        operatorClientIssuerRef: {name: etcd-ca}
        duration: 2160h
        renewBefore: 720h
        # Additional names. The Service names are always included.
        dnsNames: [etcd.example.org]
        # A client certificate for applications, in the Secret named by status.connection.secretName.
        consumer: {commonName: app}
    peer:
      certManager:
        issuerRef: {name: etcd-peer-ca}
