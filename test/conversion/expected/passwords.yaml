# EtcdCluster secured: spec.podTemplate.spec.containers[etcd].image is absent, and the default was etcd 3.5.12. If another version runs, write that into spec.version.
# EtcdCluster secured: spec.options.quota-backend-bytes is 3.7 GiB as before, but a volume of 4Gi holds a database of 1.8 GiB. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first.
# EtcdCluster secured: spec.security.tls.serverSecret needs a certificate for the names of the new cluster: *.secured-new.NAMESPACE.svc and secured-new-client.NAMESPACE.svc.
# EtcdCluster secured: spec.security.tls.peerSecret is absent, and members made certificates for each other (peer-auto-tls). Now they replicate unencrypted, unless you set spec.tls.peer.
# EtcdCluster secured: spec.security.tls.clientTrustedCASecret has no place in the new object, so it was left out; the ca.crt of Secret secured-server is used, so it must have the CA of secured-ca.
# EtcdCluster secured: spec.security.enableAuth needs a password for root now: make a Secret secured-new-root with the key password.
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
