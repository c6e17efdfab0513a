# Values: auth.client.existingSecret cannot be reused, because members have new DNS names. Create a Secret store-new-server with tls.crt, tls.key and ca.crt, issued by the old members' CA for *.store-new.team-a.svc, store-new-client.team-a.svc, store.team-a.svc, store-headless.team-a.svc, *.store-headless.team-a.svc and any other name that clients use.
# Values: auth.client requires client certificates, so the operator needs one. Create a Secret store-new-operator with tls.crt, tls.key and ca.crt, issued by the old members' CA as a client certificate (with authentication, for the common name root).
# Values: auth.peer.useAutoTLS has no equivalent. Create a Secret store-new-peer with tls.crt, tls.key and ca.crt, issued for *.store-new.team-a.svc, store-new.team-a.svc.
# Values: auth.token.type is jwt, but members issue simple tokens, which expire only when unused and are lost when a member restarts. For the takeover, set spec.auth.jwt to the release's key.
# Values: persistentVolumeClaimRetentionPolicy.whenScaled is Delete, so the old volumes are deleted as the takeover scales the StatefulSet down.
# Values: extraEnvVarsSecret was dropped, because convert cannot read its contents. Move any TLS, authentication and other etcd settings in it to spec.tls, spec.auth and spec.options.
# Values: extraEnvVars[ETCD_ROOT_PASSWORD] was dropped, so the new cluster lacks this protection unless spec.tls and spec.auth provide it.
# Values: extraEnvVars[ETCD_QUOTA_BACKEND_BYTES] is 8 GiB as before, but a volume of 16Gi holds a database of 7.8 GiB. Raise spec.storage.size or lower spec.options.quotaBackendBytes, or the volume fills up first.
# Values: topologySpreadConstraints selected the old Pods by labels that members lack, and now selects the members of store-new.
# Values: networkPolicy isolates the old members. For the takeover, allow ports 2379 and 2380 between them and the new members, and from the operator.
# Values: networkPolicy.extraIngress has no equivalent and was dropped; add its sources to spec.networkPolicy.clients or metrics.
# Values: disasterRecovery became spec.backup. After a quorum loss, a snapshot is restored only when you confirm it.
# Values: disasterRecovery.pvc is reused, so PersistentVolumeClaim snapshots must exist and be writable by the new snapshot Pods.
# Values: startFromSnapshot was dropped, because a takeover keeps the current data.
# Values: command is not set, so the chart's script re-adds members that the takeover removes. Prepare the release first, in the order given in docs/guides/preparing-bitnami.md.
# Values: image.registry has no equivalent and was dropped; members run the upstream etcd image. To pull it from a mirror, set spec.image.repository.
# Values: service has no equivalent and was dropped; clients use the operator's Service on port 2379. For a LoadBalancer or NodePort, set spec.externalService.
# Values: networkPolicy.allowExternalEgress has no equivalent and was dropped; the members' outgoing connections are unrestricted unless you add a NetworkPolicy.
# Values: metrics has no equivalent and was dropped; members always serve metrics on port 2381, so scrape them there.
# Values: extraDeploy has no equivalent and was dropped.
apiVersion: etcd-operator.cozystack.io/v1alpha2
kind: EtcdCluster
metadata:
  name: store-new
  namespace: team-a
spec:
  replicas: 5
  version: 3.5.21
  storage:
    size: 16Gi
    storageClassName: fast
  resources:
    requests:
      cpu: "1"
      memory: 2Gi
      ephemeral-storage: 50Mi
    limits:
      cpu: 1500m
      memory: 3Gi
      ephemeral-storage: 2Gi
  options:
    authTokenTTLSeconds: 5400
    autoCompactionRetention: "2"
    quotaBackendBytes: 8589934592
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
          - matchExpressions:
              - key: pool
                operator: In
                values:
                  - storage
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - topologyKey: kubernetes.io/hostname
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: etcd
              etcd-operator.cozystack.io/cluster: store-new
              app.kubernetes.io/instance: store-new
  topologySpreadConstraints:
    - maxSkew: 1
      topologyKey: topology.kubernetes.io/zone
      whenUnsatisfiable: DoNotSchedule
      labelSelector:
        matchLabels:
          app.kubernetes.io/name: etcd
          etcd-operator.cozystack.io/cluster: store-new
          app.kubernetes.io/instance: store-new
  priorityClassName: critical
  imagePullSecrets:
    - name: pull
  additionalMetadata:
    labels:
      team: a
  podMetadata:
    annotations:
      example.org/audited: "true"
  tls:
    client:
      serverSecretRef:
        name: store-new-server
      operatorClientSecretRef:
        name: store-new-operator
    peer:
      secretRef:
        name: store-new-peer
  auth:
    enabled: true
    rootCredentialsSecretRef:
      name: store-login
  networkPolicy:
    clients:
      - podSelector:
          matchLabels:
            store-client: "true"
      - namespaceSelector:
          matchLabels:
            team: b
        podSelector:
          matchLabels:
            app: gateway
  backup:
    schedule: "@hourly"
    retention:
      keepLast: 24
    destination:
      pvc:
        claimName: snapshots
        subPath: store
  defragmentation:
    schedule: 0 0 * * *
  takeover:
    service: store-headless
    statefulSet: store
    peerAutoTLS: true
