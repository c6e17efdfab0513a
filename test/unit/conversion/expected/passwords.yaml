# EtcdCluster secured: spec.podTemplate.spec.containers[etcd].image is not set and defaulted to etcd 3.5.12. If a different version is running, set it in spec.version.
# EtcdCluster secured: spec.options.cipher-suites has no effect and was dropped, because it only applies to TLS 1.2.
# EtcdCluster secured: spec.options.grpc-keepalive-interval has no effect and was dropped, because etcd does not ping TLS connections.
# EtcdCluster secured: spec.options.quota-backend-bytes is 3.7 GiB as before, but a volume of 4Gi holds a database of 1.8 GiB. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first.
# EtcdCluster secured: spec.security.tls.serverSecret needs a certificate for the names of the new cluster: *.secured-new.NAMESPACE.svc and secured-new-client.NAMESPACE.svc.
# EtcdCluster secured: spec.security.tls.peerSecret is not set, so members used self-signed peer certificates (peer-auto-tls). They now get a generated certificate if clients use TLS or passwords, and otherwise replicate in plaintext unless you set spec.tls.peer.
# EtcdCluster secured: spec.security.tls.clientTrustedCASecret has no equivalent and was dropped; the ca.crt of Secret secured-server is used instead, so it must contain the CA from secured-ca.
# EtcdCluster secured: spec.security.enableAuth now requires a root password: create a Secret secured-new-root with the key password.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: secured-new
spec:
  replicas: 3
  version: 3.5.12
  storage:
    size: 4Gi
  options:
    quotaBackendBytes: 4080218931
    autoCompactionMode: periodic
    autoCompactionRetention: 5m
    snapshotCount: 10000
    tlsMinVersion: TLS1.3
  tls:
    client:
      serverSecretRef:
        name: secured-server
      operatorClientSecretRef:
        name: secured-root
  auth:
    enabled: true
    rootCredentialsSecretRef:
      name: secured-new-root
