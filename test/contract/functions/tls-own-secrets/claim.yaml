# Mutual TLS for clients and peer TLS, from the user's Secrets. auth is present but disabled.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: demo
  namespace: team-a
  uid: 7d2f1c52-0001-4000-8000-000000000001
spec:
  version: 3.6.16
  replicas: 3
  tls:
    client:
      serverSecretRef: {name: my-server}
      operatorClientSecretRef: {name: my-operator}
    peer:
      secretRef: {name: my-peer}
  auth: {enabled: false, rootCredentialsSecretRef: {name: root}}
