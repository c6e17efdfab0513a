# Authentication. In the old operator, root had no password and authenticated with its certificate.
apiVersion: etcd.aenix.io/v1alpha1
kind: EtcdCluster
metadata:
  name: secured
spec:
  storage: {}
  options:
    tls-min-version: TLS1.3
    cipher-suites: TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256
    grpc-keepalive-interval: 1m
  security:
    enableAuth: true
    tls:
      serverSecret: secured-server
      clientSecret: secured-root
      clientTrustedCASecret: secured-ca
