# Turns on etcd's own users and passwords. This needs TLS, since passwords would otherwise be sent unencrypted. The Secret has
# root's password; edit the Secret to change it. Make other users with etcdctl, see docs/guides/clients.md. Members need TLS as well: without
# it, any process that reaches port 2380 of a member could write data and turn the passwords off.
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
# A CA for members only: any process with a certificate of this CA for the cluster can join it.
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
