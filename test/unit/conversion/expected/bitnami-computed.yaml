# Values: fullnameOverride is not set, so the release is assumed to be named etcd. If it is not, pass --release NAME.
# Values: auth.rbac needs a Secret etcd-new-root with the key password. Copy it from the key etcd-root-password of Secret etcd.
# Values: auth.client.secureTransport is off, but authentication (auth.rbac) requires TLS unless you set spec.auth.allowPlaintext, so clients must switch to https. Create a Secret etcd-new-server with tls.crt, tls.key and ca.crt, issued for *.etcd-new.NAMESPACE.svc, etcd-new-client.NAMESPACE.svc and any other name that clients use.
# Values: auth.token.type is jwt, but members issue simple tokens, which expire only when unused and are lost when a member restarts. To keep JWTs, set spec.auth.jwt to the release's key.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: etcd-new
spec:
  replicas: 1
  version: 3.6.0
  storage:
    size: 8Gi
    retention: Retain
  resources:
    requests:
      cpu: 250m
      memory: 256Mi
      ephemeral-storage: 50Mi
    limits:
      cpu: 375m
      memory: 384Mi
      ephemeral-storage: 2Gi
  options:
    authTokenTTLSeconds: 600
  tls:
    client:
      serverSecretRef:
        name: etcd-new-server
  auth:
    enabled: true
    rootCredentialsSecretRef:
      name: etcd-new-root
