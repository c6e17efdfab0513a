# Authentication. In the old operator, root had no password and authenticated with its certificate.
apiVersion: etcd.aenix.io/v1alpha1
kind: EtcdCluster
metadata:
  name: secured
spec:
  storage: {}
  security:
    enableAuth: true
    tls:
      serverSecret: secured-server
      clientSecret: secured-root
      clientTrustedCASecret: secured-ca
