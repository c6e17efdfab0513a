# Values: fullnameOverride is not set, so the release is assumed to be named etcd. If it is not, pass --release NAME.
# Values: image.tag means etcd 3.4.14, but the operator requires 3.5 or later, so the new cluster runs 3.5.35, without the v2 API.
# Values: auth.rbac.enabled is false, so the new cluster has no authentication. Chart versions that have auth.rbac.create enable it regardless; if yours does, set that to true and convert again.
# Values: auth.peer.existingSecret cannot be reused, because members have new DNS names. Create a Secret etcd-new-peer with tls.crt, tls.key and ca.crt, issued for *.etcd-new.NAMESPACE.svc, etcd-new.NAMESPACE.svc.
# Values: persistence.enabled is false. Instead of an emptyDir, each member now gets a volume of 8Gi; to use memory, set spec.storage.medium.
# Values: envVarsConfigMap was dropped, because convert cannot read its contents. Move any TLS, authentication and other etcd settings in it to spec.tls, spec.auth and spec.options.
# Values: disasterRecovery became spec.backup. After a quorum loss, a snapshot is restored only when you confirm it.
# Values: disasterRecovery.pvc is reused, so PersistentVolumeClaim etcd-snapshotter must exist and be writable by the new snapshot Pods. Annotate it with helm.sh/resource-policy=keep, or Helm deletes it with the release.
# Values: Clients are not authenticated, and spec.networkPolicy admits everyone so that none is cut off. List only yours there, or remove it to admit only this namespace.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: etcd-new
spec:
  replicas: 3
  version: 3.5.35
  storage:
    size: 8Gi
  tls:
    peer:
      secretRef:
        name: etcd-new-peer
  backup:
    schedule: "*/30 * * * *"
    retention:
      keepLast: 1
    destination:
      pvc:
        claimName: etcd-snapshotter
  networkPolicy:
    clients:
      - namespaceSelector: {}
      - ipBlock:
          cidr: 0.0.0.0/0
      - ipBlock:
          cidr: ::/0
    metrics:
      - namespaceSelector: {}
      - ipBlock:
          cidr: 0.0.0.0/0
      - ipBlock:
          cidr: ::/0
