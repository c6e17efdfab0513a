# Enables etcd's password authentication, which requires client TLS so that passwords are not sent in plaintext. Edit
# the Secret to change the root password, and declare other users as in users.yaml.
apiVersion: v1
kind: Secret
metadata:
  name: guests-root
type: kubernetes.io/basic-auth
stringData:
  username: root
  password: change-me-please
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: guests-selfsigned
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: guests-ca
spec:
  isCA: true
  commonName: guests-ca
  secretName: guests-ca
  duration: 87600h
  privateKey: {algorithm: ECDSA, size: 256}
  issuerRef: {group: cert-manager.io, kind: Issuer, name: guests-selfsigned}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: guests-ca
spec:
  ca: {secretName: guests-ca}
---
# A separate CA for peers, because a certificate from it for this cluster lets a process join.
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: guests-peer-ca
spec:
  isCA: true
  commonName: guests-peer-ca
  secretName: guests-peer-ca
  duration: 87600h
  privateKey: {algorithm: ECDSA, size: 256}
  issuerRef: {group: cert-manager.io, kind: Issuer, name: guests-selfsigned}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: guests-peer-ca
spec:
  ca: {secretName: guests-peer-ca}
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: guests
spec:
  version: 3.6.16
  tls:
    client:
      certManager:
        serverIssuerRef: {name: guests-ca}
    peer:
      certManager:
        issuerRef: {name: guests-peer-ca}
  auth:
    enabled: true
    rootCredentialsSecretRef: {name: guests-root}
