# One cluster for the applications in this directory, with mutual TLS and authentication. Each application gets its own
# user and prefix (see docs/guides/applications.md).
apiVersion: v1
kind: Namespace
metadata:
  name: etcd
---
apiVersion: v1
kind: Secret
metadata: {name: shared-root, namespace: etcd}
type: kubernetes.io/basic-auth
stringData:
  username: root
  password: change-me-please
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: selfsigned, namespace: etcd}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: etcd-ca, namespace: etcd}
spec:
  isCA: true
  commonName: etcd-ca
  secretName: etcd-ca
  duration: 87600h
  privateKey: {algorithm: ECDSA, size: 256}
  issuerRef: {name: selfsigned}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: etcd-ca, namespace: etcd}
spec:
  ca: {secretName: etcd-ca}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: etcd-peer-ca, namespace: etcd}
spec:
  isCA: true
  commonName: etcd-peer-ca
  secretName: etcd-peer-ca
  duration: 87600h
  privateKey: {algorithm: ECDSA, size: 256}
  issuerRef: {name: selfsigned}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: etcd-peer-ca, namespace: etcd}
spec:
  ca: {secretName: etcd-peer-ca}
---
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata: {name: shared, namespace: etcd}
spec:
  version: 3.6.16
  options:
    # Compaction affects all users, so the cluster does it instead of an application.
    autoCompactionMode: periodic
    autoCompactionRetention: 5m
    # Keeps kube-apiserver's watches of idle resources ahead of compaction.
    watchProgressNotifyInterval: 5s
  tls:
    client:
      certManager:
        serverIssuerRef: {name: etcd-ca}
        operatorClientIssuerRef: {name: etcd-ca}
    peer:
      certManager:
        issuerRef: {name: etcd-peer-ca}
  auth:
    enabled: true
    rootCredentialsSecretRef: {name: shared-root}
    allowUsers:
      - namespaceSelector:
          matchLabels: {etcd: shared}
          # A namespace with this name would get vcluster's keys.
          matchExpressions: [{key: kubernetes.io/metadata.name, operator: NotIn, values: [registry]}]
        prefixes: ['/{namespace}/']
      # vcluster has fixed prefixes.
      - namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: vcluster}}
        prefixes: [/registry/, /vcluster/]
