apiVersion: apiextensions.crossplane.io/v2
kind: CompositeResourceDefinition
metadata:
  name: etcdclusters.etcd-operator.cozystack.io
spec:
  group: etcd-operator.cozystack.io
  scope: Namespaced
  names:
    kind: EtcdCluster
    listKind: EtcdClusterList
    plural: etcdclusters
    singular: etcdcluster
    shortNames: [etcd]
    # The category must not be named etcd: kubectl prefers categories to short names, so "kubectl get etcd NAME" would fail.
    categories: [etcd-operator]
  defaultCompositionRef:
    name: etcd-operator
  versions:
    - name: v1alpha2
      served: true
      referenceable: true
      subresources:
        scale:
          specReplicasPath: .spec.replicas
          statusReplicasPath: .status.readyMembers
          labelSelectorPath: .status.selector
      # Crossplane appends SYNCED, READY, COMPOSITION and AGE.
      additionalPrinterColumns:
        - {name: MEMBERS, type: string, jsonPath: .status.members, description: Ready members / desired members.}
        - {name: VERSION, type: string, jsonPath: .status.version, description: Running etcd version.}
        - {name: LEADER, type: string, jsonPath: .status.leader, description: Current leader.}
        - {name: PHASE, type: string, jsonPath: .status.phase, description: Summary of the cluster's state.}
        - name: BACKUP
          type: string
          jsonPath: .status.conditions[?(@.type=="BackupHealthy")].reason
          description: State of the backups. Empty without spec.backup.
        - {name: LAST BACKUP, type: date, jsonPath: .status.backups.lastSuccessfulTime, description: Age of the last snapshot.}
        - {name: USED, type: string, jsonPath: .status.database.used, description: Share of the quota that the database uses.}
        - name: EXPOSED
          type: string
          jsonPath: .status.conditions[?(@.type=="Exposed")].status
          description: Whether somebody who was not let in can reach the data.
        - {name: CLUSTER ID, type: string, priority: 1, jsonPath: .status.clusterID, description: etcd cluster ID.}
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            EtcdCluster describes an etcd cluster. The operator creates, updates and deletes the members to match it.
          # Put validation rules on the root or under spec, never under status: a rejected status update would leave every
          # condition stale. Do not make the whole spec immutable, because Crossplane writes to it.
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: >-
                metadata.name must start with a letter and contain only lowercase letters, digits and '-', because
                Services are named after it; use at most 55 characters
            # Transition rules are at the root because only root rules can read the status. Until the status has a cluster
            # ID there is no data to lose, so every field can still be corrected. Afterwards, each rule must accept the
            # revert of a change that has not taken effect, and otherwise name a way back: see docs/design/reverts.md.
            # If the status is out of date, the function keeps what the members use.
            #
            # status.pendingTLS is read with has(), because its size is unknown after orValue(), which exceeds the CEL
            # cost budget.
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) ||
                !(oldSelf.spec.?tls.?client.hasValue() || oldSelf.spec.?tls.?managed.orValue(false)) ||
                self.spec.?tls.?client.hasValue() || self.spec.?tls.?managed.orValue(false) ||
                oldSelf.spec.tls.?plaintextClients.orValue(false) || self.spec.?tls.?plaintextClients.orValue(false) ||
                has(self.status.pendingTLS) && 'Client' in self.status.pendingTLS
              fieldPath: .spec.tls.client
              message: >-
                spec.tls.client cannot be removed by omission once members use it, and neither can spec.tls.managed, because
                data would be sent in plaintext; to return clients to plaintext, set spec.tls.plaintextClients to true
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) || !oldSelf.spec.?tls.?managed.orValue(false) ||
                has(oldSelf.spec.tls.client) || oldSelf.spec.tls.?plaintextClients.orValue(false) ||
                !self.spec.?tls.?client.hasValue() ||
                has(self.status.pendingTLS) && 'Mutual' in self.status.pendingTLS ||
                has(self.spec.tls.client.operatorClientSecretRef) ||
                self.spec.tls.client.?certManager.?operatorClientIssuerRef.hasValue()
              fieldPath: .spec.tls.client
              message: >-
                spec.tls.client would disable the mutual TLS of spec.tls.managed, so members would accept clients without
                a certificate; add operatorClientSecretRef or certManager.operatorClientIssuerRef, and remove it in a
                later edit to disable mutual TLS
            # Older versions ignore the setting and would still accept TLS 1.2.
            - rule: >-
                !self.spec.version.matches(r'^3\.5\.[0-7]$') || (self.spec.?options.?tlsMinVersion.orValue('') != 'TLS1.3' &&
                self.spec.?extraArgs[?'tls-min-version'].orValue('') != 'TLS1.3')
              fieldPath: .spec.version
              message: spec.options.tlsMinVersion requires etcd 3.5.8 or later; raise spec.version, or remove the option
            # Mutual TLS may be disabled, but not as a side effect: the issuer is easily forgotten when switching to cert-manager.
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) ||
                self.spec.?tls.?client.?certManager.hasValue() == oldSelf.spec.?tls.?client.?certManager.hasValue() ||
                !(oldSelf.spec.?tls.?client.?operatorClientSecretRef.hasValue() ||
                oldSelf.spec.?tls.?client.?certManager.?operatorClientIssuerRef.hasValue()) ||
                self.spec.?tls.?client.?operatorClientSecretRef.hasValue() ||
                self.spec.?tls.?client.?certManager.?operatorClientIssuerRef.hasValue() ||
                !self.spec.?tls.?client.hasValue() || has(self.status.pendingTLS) && 'Mutual' in self.status.pendingTLS
              fieldPath: .spec.tls.client
              message: >-
                spec.tls.client would disable mutual TLS, so members would accept clients without a certificate; set
                certManager.operatorClientIssuerRef, or operatorClientSecretRef with serverSecretRef. To disable mutual
                TLS, first remove only the field that enabled it, then make this change
            # An empty spec.bootstrap is equivalent to an unset one.
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) ||
                !self.spec.?bootstrap.?restore.hasValue() ||
                (oldSelf.spec.?bootstrap.?restore.hasValue() &&
                self.spec.bootstrap.restore == oldSelf.spec.bootstrap.restore)
              fieldPath: .spec.bootstrap
              message: >-
                spec.bootstrap.restore cannot be added or changed after bootstrap, when it has no effect; leave it out.
                To restore data, create an EtcdRestore or a new EtcdCluster
            # Without a size, a policy's default may apply, which only the function knows.
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) ||
                (self.spec.storage.?replaceVolumes.orValue(false) && self.spec.storage.medium == '') ||
                !has(oldSelf.spec.storage.size) ||
                (!has(self.spec.storage.size) && has(self.status.smallestVolumeSize) && has(self.status.policy)) ||
                quantity(has(self.spec.storage.size) ? string(self.spec.storage.size) : '1Gi')
                .compareTo(quantity(string(oldSelf.spec.storage.size))) >= 0 ||
                (has(self.status.smallestVolumeSize) &&
                quantity(has(self.spec.storage.size) ? string(self.spec.storage.size) : '1Gi')
                .compareTo(quantity(self.status.smallestVolumeSize)) >= 0)
              fieldPath: .spec.storage.size
              message: >-
                spec.storage.size cannot be decreased after bootstrap, because Kubernetes cannot shrink volumes; use the
                previous value or a larger one. While an expansion is incomplete, it can be lowered to
                status.smallestVolumeSize. To move the members to smaller volumes, set spec.storage.replaceVolumes
            - rule: >-
                !has(self.spec.storage.growUpTo) || (self.spec.storage.medium == '' && (!has(self.spec.storage.size) ||
                quantity(string(self.spec.storage.growUpTo)).compareTo(quantity(string(self.spec.storage.size))) >= 0))
              fieldPath: .spec.storage.growUpTo
              message: >-
                spec.storage.growUpTo must be at least spec.storage.size, and needs volumes instead of medium Memory;
                raise or remove it
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) ||
                self.spec.storage.medium == oldSelf.spec.storage.medium
              fieldPath: .spec.storage.medium
              message: >-
                spec.storage.medium is immutable after bootstrap; restore a snapshot into a new EtcdCluster with the
                other medium
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) || self.status.?pendingStorageClass.orValue(false) ||
                (self.spec.storage.?replaceVolumes.orValue(false) && self.spec.storage.medium == '') ||
                has(self.spec.storage.storageClassName) == has(oldSelf.spec.storage.storageClassName)
              fieldPath: .spec.storage.storageClassName
              message: >-
                spec.storage.storageClassName cannot be added or removed after bootstrap, because a volume's class is
                immutable; set spec.storage.replaceVolumes to move the members to new volumes
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) || self.status.?pendingStorageClass.orValue(false) ||
                (self.spec.storage.?replaceVolumes.orValue(false) && self.spec.storage.medium == '') ||
                !has(self.spec.storage.storageClassName) || !has(oldSelf.spec.storage.storageClassName) ||
                self.spec.storage.storageClassName == oldSelf.spec.storage.storageClassName
              fieldPath: .spec.storage.storageClassName
              message: >-
                spec.storage.storageClassName is immutable after bootstrap, because a volume's class cannot change;
                set spec.storage.replaceVolumes to move the members to new volumes
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) || !self.status.?authEnabled.orValue(false) ||
                self.spec.?auth.?jwt.hasValue() == oldSelf.spec.?auth.?jwt.hasValue()
              fieldPath: .spec.auth.jwt
              message: >-
                spec.auth.jwt cannot be added or removed while authentication is enabled, because a cluster with both
                types of token accepts guessable ones; first set only spec.auth.enabled to false, and wait until the
                cluster is Ready
          properties:
            metadata:
              type: object
              properties:
                # Member Pod names add eight characters and are hostnames, which are limited to 63.
                name: {type: string, maxLength: 55}
            spec:
              type: object
              required: [version]
              description: Desired state of the cluster.
              x-kubernetes-validations:
                - rule: self.replicas > 0 || self.storage.medium != 'Memory'
                  fieldPath: .replicas
                  message: >-
                    replicas=0 with spec.storage.medium=Memory would lose all data, which exists only in the Pods; keep
                    at least one replica, or delete the EtcdCluster
                - rule: >-
                    !self.?auth.?enabled.orValue(false) || (has(self.tls) && has(self.tls.client)) ||
                    (self.?tls.?managed.orValue(false) && !self.tls.?plaintextClients.orValue(false)) ||
                    (self.auth.?allowPlaintext.orValue(false) && !self.auth.?rootWithoutPassword.orValue(false))
                  fieldPath: .auth.enabled
                  message: >-
                    spec.auth.enabled requires spec.tls.client, because passwords would otherwise be sent in plaintext;
                    add tls.client, or tls.managed without tls.plaintextClients, or set auth.enabled to false. With a root
                    password, auth.allowPlaintext accepts the risk
                - rule: >-
                    !has(self.takeover) || !self.?auth.?enabled.orValue(false) ||
                    has(self.auth.rootCredentialsSecretRef) || self.auth.?rootWithoutPassword.orValue(false)
                  fieldPath: .auth.rootCredentialsSecretRef
                  message: >-
                    spec.auth.enabled requires spec.auth.rootCredentialsSecretRef during a takeover, because the old
                    members would reject a generated password; specify the Secret with their root password
                - rule: >-
                    !has(self.externalService) ||
                    (self.?tls.?managed.orValue(false) && !has(self.tls.client) && !self.tls.?plaintextClients.orValue(false)) ||
                    (self.?auth.?enabled.orValue(false) && self.?tls.?client.hasValue()) ||
                    self.?tls.?client.?operatorClientSecretRef.hasValue() ||
                    self.?tls.?client.?certManager.?operatorClientIssuerRef.hasValue()
                  fieldPath: .externalService
                  message: >-
                    spec.externalService requires mutual TLS or authentication, because anyone who reaches it could
                    otherwise read and write all keys; enable spec.auth with TLS or mutual TLS in spec.tls.client, or
                    remove it
                - rule: '!has(self.bootstrap) || !has(self.bootstrap.restore) || self.storage.medium != ''Memory'''
                  fieldPath: .bootstrap.restore
                  message: spec.bootstrap.restore requires a persistent volume; leave spec.storage.medium empty
                - rule: >-
                    !(self.?options.?cipherSuites.hasValue() || self.?extraArgs[?'cipher-suites'].hasValue()) ||
                    self.?options.?tlsMinVersion.orValue(self.?extraArgs[?'tls-min-version'].orValue('')) != 'TLS1.3'
                  fieldPath: .options.cipherSuites
                  message: >-
                    spec.options.cipherSuites only applies to TLS 1.2, which tlsMinVersion TLS1.3 disables; remove one
                    of the two
                # Older versions lack TLS 1.3, so a suite that does not fit a key would cut off peers and the operator.
                - rule: >-
                    !(self.?options.?cipherSuites.hasValue() || self.?extraArgs[?'cipher-suites'].hasValue()) ||
                    !self.version.matches(r'^3\.5\.[0-7]$')
                  fieldPath: .version
                  message: spec.options.cipherSuites requires etcd 3.5.8 or later; raise spec.version, or remove the option
                - rule: >-
                    !self.?tls.?client.?certManager.hasValue() ||
                    (self.?options.?cipherSuites.hasValue() ?
                    self.options.cipherSuites.exists(suite, suite.contains('_RSA_') ==
                    (self.tls.client.certManager.?privateKey.?algorithm.orValue('') == 'RSA')) :
                    !self.?extraArgs[?'cipher-suites'].hasValue() || self.extraArgs['cipher-suites'].contains(
                    self.tls.client.certManager.?privateKey.?algorithm.orValue('') == 'RSA' ? '_RSA_' : '_ECDSA_'))
                  fieldPath: .options.cipherSuites
                  message: >-
                    spec.options.cipherSuites has no suite for the key of the server certificate, which is ECDSA by
                    default; add one, or change spec.tls.client.certManager.privateKey.algorithm
                - rule: >-
                    !self.?tls.?peer.?certManager.hasValue() ||
                    (self.?options.?cipherSuites.hasValue() ?
                    self.options.cipherSuites.exists(suite, suite.contains('_RSA_') ==
                    (self.tls.peer.certManager.?privateKey.?algorithm.orValue('') == 'RSA')) :
                    !self.?extraArgs[?'cipher-suites'].hasValue() || self.extraArgs['cipher-suites'].contains(
                    self.tls.peer.certManager.?privateKey.?algorithm.orValue('') == 'RSA' ? '_RSA_' : '_ECDSA_'))
                  fieldPath: .options.cipherSuites
                  message: >-
                    spec.options.cipherSuites has no suite for the key of the peer certificate, which is ECDSA by
                    default; add one, or change spec.tls.peer.certManager.privateKey.algorithm
                - rule: >-
                    !self.?tls.?managed.orValue(false) || has(self.tls.client) && has(self.tls.peer) ||
                    (self.?options.?cipherSuites.hasValue() ?
                    self.options.cipherSuites.exists(suite, suite.contains('_ECDSA_')) :
                    !self.?extraArgs[?'cipher-suites'].hasValue() || self.extraArgs['cipher-suites'].contains('_ECDSA_'))
                  fieldPath: .options.cipherSuites
                  message: spec.options.cipherSuites has no suite for the ECDSA keys of spec.tls.managed; add one
                - rule: "!has(self.imageRepository) || !self.?image.?repository.hasValue()"
                  fieldPath: .imageRepository
                  message: spec.imageRepository and spec.image.repository are the same setting; remove one of them
                # Otherwise a new version would silently run without a digest.
                - rule: >-
                    !self.?image.?digests.hasValue() || size(self.image.digests) == 0 ||
                    ('v' + self.version + (has(self.imageTagSuffix) ? self.imageTagSuffix : '')) in self.image.digests
                  fieldPath: .image.digests
                  message: >-
                    spec.image.digests has no entry for the image's tag, which is v followed by spec.version and
                    spec.imageTagSuffix; add the digest of that tag
                # etcd would ignore them without a warning.
                - rule: >-
                    !has(self.extraArgs) || !self.version.startsWith('3.5.') || self.extraArgs.all(flag,
                    !flag.matches('^(experimental-)?(feature-gates|log-format|warning-unary-request-duration)$'))
                  fieldPath: .extraArgs
                  message: >-
                    spec.extraArgs has feature-gates, log-format or warning-unary-request-duration, which etcd 3.5
                    lacks; remove the flag, or raise spec.version
                # With TLS, Go's HTTP server owns the connections instead of gRPC. extraArgs is exempt, so that manifests
                # for cozystack/etcd-operator behave as they did there.
                - rule: >-
                    !(self.?tls.?client.hasValue() || self.?tls.?managed.orValue(false)) ||
                    self.tls.?plaintextClients.orValue(false) ||
                    !(self.?options.?grpcKeepaliveInterval.hasValue() || self.?options.?grpcKeepaliveTimeout.hasValue())
                  fieldPath: .options
                  message: >-
                    spec.options.grpcKeepaliveInterval and grpcKeepaliveTimeout have no effect with spec.tls.client,
                    because etcd does not ping TLS connections; remove them and enable keepalive in the clients
              properties:
                replicas:
                  type: integer
                  format: int32
                  default: 3
                  minimum: 0
                  maximum: 9
                  description: >-
                    Number of voting members, 0 to 9. Use an odd number: 3 members tolerate one failure, and 5 tolerate
                    two. 0 pauses a cluster that uses persistent volumes: its Pods are deleted, and each member keeps
                    its identity and data.
                  x-kubernetes-validations:
                    - rule: self >= 0 && self <= 9
                      message: >-
                        spec.replicas must be 0 to 9, because every write waits for a majority and more members only
                        slow it down; use 3, 5 or 7
                backup:
                  type: object
                  description: >-
                    Scheduled snapshots of this cluster. The first is taken as soon as the cluster is available. The
                    operator creates an EtcdSnapshotSchedule of the same name from these fields.
                  required: [destination]
                  x-kubernetes-validations:
                    # Field by field, because comparing objects or optionals exceeds the cost budget of Kubernetes 1.30.
                    - rule: >-
                        !has(self.second) || !has(self.destination) || !(
                        has(self.destination.s3) && has(self.second.destination.s3) &&
                        self.destination.s3.bucket == self.second.destination.s3.bucket &&
                        (has(self.destination.s3.endpoint) ? self.destination.s3.endpoint : '') ==
                        (has(self.second.destination.s3.endpoint) ? self.second.destination.s3.endpoint : '') &&
                        (has(self.destination.s3.key) ? self.destination.s3.key : '') ==
                        (has(self.second.destination.s3.key) ? self.second.destination.s3.key : '') ||
                        has(self.destination.azure) && has(self.second.destination.azure) &&
                        self.destination.azure.container == self.second.destination.azure.container &&
                        (has(self.destination.azure.endpoint) ? self.destination.azure.endpoint : '') ==
                        (has(self.second.destination.azure.endpoint) ? self.second.destination.azure.endpoint : '') &&
                        (has(self.destination.azure.key) ? self.destination.azure.key : '') ==
                        (has(self.second.destination.azure.key) ? self.second.destination.azure.key : '') ||
                        has(self.destination.gcs) && has(self.second.destination.gcs) &&
                        self.destination.gcs.bucket == self.second.destination.gcs.bucket &&
                        (has(self.destination.gcs.endpoint) ? self.destination.gcs.endpoint : '') ==
                        (has(self.second.destination.gcs.endpoint) ? self.second.destination.gcs.endpoint : '') &&
                        (has(self.destination.gcs.key) ? self.destination.gcs.key : '') ==
                        (has(self.second.destination.gcs.key) ? self.second.destination.gcs.key : '') ||
                        has(self.destination.pvc) && has(self.second.destination.pvc) &&
                        self.destination.pvc.claimName == self.second.destination.pvc.claimName &&
                        (has(self.destination.pvc.subPath) ? self.destination.pvc.subPath : '') ==
                        (has(self.second.destination.pvc.subPath) ? self.second.destination.pvc.subPath : ''))
                      fieldPath: .second.destination
                      message: spec.backup.second.destination equals spec.backup.destination; name another store
                  properties:
                    schedule:
                      type: string
                      minLength: 1
                      maxLength: 100
                      description: >-
                        Snapshot schedule as a five-field cron expression, such as "30 2 * * *" (daily at 02:30) or
                        "*/30 * * * *" (every half hour). Defaults to once a day, at a time that is derived from the
                        cluster's namespace and name.
                    timeZone:
                      type: string
                      minLength: 1
                      maxLength: 64
                      description: Time zone of the schedule, such as Europe/Berlin. Defaults to UTC.
                    suspend: {type: boolean, description: Suspends the schedule. Stored snapshots are kept.}
                    ifExists:
                      type: string
                      enum: [Restore, Wait, Ignore]
                      description: >-
                        What a cluster without volumes does if the destination already holds backups under its
                        namespace and name. Wait (the default) waits for your decision, Restore restores the newest
                        data, and Ignore starts as if there were none. The cluster does not start until the destination
                        has been read, and it reuses no revision. Unless this is Ignore, a cluster that resumes from
                        volumes or takes over another etcd waits if the backups have later writes. On a running
                        cluster, Ignore gives up the backups of other clusters.
                    startingDeadlineSeconds:
                      type: integer
                      format: int64
                      minimum: 10
                      maximum: 2592000
                      description: >-
                        Deadline in seconds for starting a snapshot that was missed because the operator or the cluster
                        was unavailable. If several were missed, only the latest is taken. Defaults to no deadline.
                    concurrencyPolicy:
                      type: string
                      enum: [Forbid, Allow]
                      description: >-
                        Whether a snapshot may start while the previous one is still running. Defaults to Forbid.
                    retention:
                      type: object
                      description: >-
                        Retention policy for the snapshots that this schedule took of this cluster. A snapshot is kept
                        if any keep field selects it, or if none is set. maxAge and maxTotalSize are applied afterwards.
                        The newest good snapshot is never deleted.
                      properties:
                        keepLast: {type: integer, format: int32, minimum: 0, maximum: 1000, description: Number of most recent snapshots to keep.}
                        keepDaily: {type: integer, format: int32, minimum: 0, maximum: 1000, description: Number of days (UTC) for which to keep the day's last snapshot. Days without a snapshot do not count.}
                        keepWeekly: {type: integer, format: int32, minimum: 0, maximum: 1000, description: "Number of weeks (Monday to Sunday, UTC) for which to keep the week's last snapshot. Weeks without a snapshot do not count."}
                        maxAge:
                          type: string
                          maxLength: 20
                          pattern: ^[1-9][0-9]{0,8}(m|h|d)$
                          description: Maximum age of a snapshot, in minutes, hours or days, such as 90d.
                        maxTotalSize:
                          type: string
                          maxLength: 24
                          pattern: ^[1-9][0-9]{0,14}(Ki|Mi|Gi|Ti)?$
                          description: >-
                            Maximum total size, in bytes or with Ki, Mi, Gi or Ti. The oldest snapshots are deleted
                            first.
                    continuous:
                      # Generated by npm run generate from scripts/archive-schema.ts: spec
                      type: object
                      description: Continuous backup, which enables point-in-time recovery. An archiver Pod stores every write in the destination, along with base snapshots of its own. Set it to {} for the defaults.
                      properties:
                        flushInterval: {type: string, enum: [250ms, 500ms, 1s, 2s, 5s, 10s, 20s, 30s], description: 'Minimum time between two uploads. Losing the cluster and its archiver loses the writes of up to this long, plus one upload. Defaults to 1s.'}
                        keepFor: {type: string, maxLength: 20, pattern: '^[1-9][0-9]{0,5}(m|h|d)$', description: 'How far back a restore must be possible, in minutes, hours or days. Defaults to 7d.'}
                    proof:
                      type: object
                      description: >-
                        Restore tests, which restore a snapshot into a temporary etcd and compare the data with the
                        original. If unset, a snapshot is tested only when you request it with the annotation
                        etcd-operator.cozystack.io/prove.
                      required: [every]
                      properties:
                        every: {type: integer, format: int32, minimum: 1, maximum: 1000, description: 'Tests every Nth snapshot, starting with the first. 1 tests every snapshot.'}
                    destination:
                      type: object
                      description: Storage location for snapshots.
                      # Generated by npm run generate from scripts/store-schema.ts: spec.backup.destination
                      x-kubernetes-validations:
                        - rule: '[has(self.s3), has(self.azure), has(self.gcs), has(self.pvc)].filter(given, given).size() == 1'
                          message: spec.backup.destination must have exactly one of s3, azure, gcs and pvc; set one and remove any others
                      properties:
                        s3:
                          type: object
                          description: An S3-compatible bucket.
                          required: [endpoint, bucket]
                          x-kubernetes-validations:
                            - rule: "!has(self.endpoint) || self.endpoint.matches('^https?://[^@]*$')"
                              fieldPath: .endpoint
                              message: spec.backup.destination.s3.endpoint must be a URL such as https://s3.example.org, without a username or password; use credentialsSecretRef for credentials
                          properties:
                            endpoint: {type: string, minLength: 1, maxLength: 512, description: 'URL of the server, such as https://s3.example.org.'}
                            bucket: {type: string, minLength: 1, maxLength: 255, description: Name of an existing bucket.}
                            key: {type: string, maxLength: 512, description: "Object key prefix. The full key is <prefix>/<namespace>/<cluster>/<name>-<uid>.db, as shown in the EtcdSnapshot's status.artifact.uri."}
                            region: {type: string, maxLength: 64, description: Region used to sign requests. Defaults to us-east-1.}
                            forcePathStyle: {type: boolean, description: Whether to use path-style rather than virtual-hosted-style URLs. Defaults to true.}
                            credentialsSecretRef:
                              type: object
                              description: Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                            serviceAccountName: {type: string, maxLength: 253, description: "ServiceAccount of the Job's Pod, for workload identity."}
                            caBundleSecretRef:
                              type: object
                              description: Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                            checksums: {type: string, enum: [WhenRequired, WhenSupported], description: 'When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.'}
                            serverSideEncryption:
                              type: object
                              description: Server-side encryption to request.
                              required: [mode]
                              x-kubernetes-validations:
                                - rule: "!has(self.kmsKeyID) || self.mode == 'aws:kms'"
                                  fieldPath: .kmsKeyID
                                  message: spec.backup.destination.s3.serverSideEncryption.kmsKeyID requires mode aws:kms; set that mode, or remove kmsKeyID
                              properties:
                                mode: {type: string, enum: [AES256, aws:kms], description: 'AES256 for server-managed keys, or aws:kms for a KMS key.'}
                                kmsKeyID: {type: string, maxLength: 2048, description: ID of the KMS key.}
                        azure:
                          type: object
                          description: A container of Azure Blob Storage.
                          required: [endpoint, container]
                          x-kubernetes-validations:
                            - rule: "!has(self.endpoint) || self.endpoint.matches('^https?://[^@?#]*$')"
                              fieldPath: .endpoint
                              message: spec.backup.destination.azure.endpoint must be a URL such as https://ACCOUNT.blob.core.windows.net, without a username, password or query; use credentialsSecretRef for credentials
                          properties:
                            endpoint: {type: string, minLength: 1, maxLength: 512, description: 'URL of the storage account, without the container, such as https://ACCOUNT.blob.core.windows.net.'}
                            container: {type: string, minLength: 3, maxLength: 63, description: Name of an existing container.}
                            key: {type: string, maxLength: 512, description: "Object key prefix. The full key is <prefix>/<namespace>/<cluster>/<name>-<uid>.db, as shown in the EtcdSnapshot's status.artifact.uri."}
                            credentialsSecretRef:
                              type: object
                              description: Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                            serviceAccountName: {type: string, maxLength: 253, description: "ServiceAccount of the Job's Pod, for workload identity."}
                            caBundleSecretRef:
                              type: object
                              description: Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                        gcs:
                          type: object
                          description: A bucket of Google Cloud Storage.
                          required: [bucket]
                          x-kubernetes-validations:
                            - rule: "!has(self.endpoint) || self.endpoint.matches('^https?://[^@?#]*$')"
                              fieldPath: .endpoint
                              message: spec.backup.destination.gcs.endpoint must be a URL such as https://storage.googleapis.com, without a username, password or query; use credentialsSecretRef for credentials
                            - rule: "!has(self.workloadIdentityProvider) || has(self.serviceAccountName) && self.serviceAccountName != '' && !has(self.credentialsSecretRef)"
                              fieldPath: .workloadIdentityProvider
                              message: spec.backup.destination.gcs.workloadIdentityProvider uses a ServiceAccount's token; set serviceAccountName and remove credentialsSecretRef
                          properties:
                            endpoint: {type: string, minLength: 1, maxLength: 512, description: 'A regional, private or sovereign endpoint. Defaults to https://storage.googleapis.com.'}
                            bucket: {type: string, minLength: 3, maxLength: 222, description: Name of an existing bucket.}
                            key: {type: string, maxLength: 512, description: "Object key prefix. The full key is <prefix>/<namespace>/<cluster>/<name>-<uid>.db, as shown in the EtcdSnapshot's status.artifact.uri."}
                            credentialsSecretRef:
                              type: object
                              description: Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                            serviceAccountName: {type: string, maxLength: 253, description: "ServiceAccount of the Job's Pod, for workload identity."}
                            caBundleSecretRef:
                              type: object
                              description: Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                            workloadIdentityProvider: {type: string, maxLength: 200, pattern: '^projects/[0-9]+/locations/global/workloadIdentityPools/[a-z0-9-]+/providers/[a-z0-9-]+$', description: 'Outside GKE, the provider that accepts the tokens of serviceAccountName: projects/PROJECT_NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER.'}
                        pvc:
                          type: object
                          description: A PersistentVolumeClaim in the same namespace.
                          required: [claimName]
                          properties:
                            claimName: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                            subPath: {type: string, maxLength: 512, description: Directory on the volume under which snapshots are stored.}
                        encryption:
                          type: object
                          description: Encrypts the database before it leaves the Pod, in addition to any encryption by the store.
                          required: [keySecretRef]
                          properties:
                            keySecretRef:
                              type: object
                              description: Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                    second:
                      type: object
                      description: >-
                        A second store, which gets its own snapshots and archive straight from etcd, so that neither
                        store delays the other or passes on a deletion. It inherits the other fields of spec.backup.
                        A cluster without volumes reads both stores, and restores from the one that is ahead.
                      required: [destination]
                      properties:
                        retention:
                          type: object
                          description: Replaces spec.backup.retention for this store.
                          properties:
                            keepLast: {type: integer, format: int32, minimum: 0, maximum: 1000, description: Number of most recent snapshots to keep.}
                            keepDaily: {type: integer, format: int32, minimum: 0, maximum: 1000, description: Number of days (UTC) for which to keep the day's last snapshot. Days without a snapshot do not count.}
                            keepWeekly: {type: integer, format: int32, minimum: 0, maximum: 1000, description: "Number of weeks (Monday to Sunday, UTC) for which to keep the week's last snapshot. Weeks without a snapshot do not count."}
                            maxAge:
                              type: string
                              maxLength: 20
                              pattern: ^[1-9][0-9]{0,8}(m|h|d)$
                              description: Maximum age of a snapshot, in minutes, hours or days, such as 90d.
                            maxTotalSize:
                              type: string
                              maxLength: 24
                              pattern: ^[1-9][0-9]{0,14}(Ki|Mi|Gi|Ti)?$
                              description: >-
                                Maximum total size, in bytes or with Ki, Mi, Gi or Ti. The oldest snapshots are deleted
                                first.
                        keepFor: {type: string, maxLength: 20, pattern: '^[1-9][0-9]{0,5}(m|h|d)$', description: Replaces spec.backup.continuous.keepFor for this store.}
                        destination:
                          type: object
                          description: Location of the second store. Its encryption defaults to that of the first.
                          # Generated by npm run generate from scripts/store-schema.ts: spec.backup.second.destination
                          x-kubernetes-validations:
                            - rule: '[has(self.s3), has(self.azure), has(self.gcs), has(self.pvc)].filter(given, given).size() == 1'
                              message: spec.backup.second.destination must have exactly one of s3, azure, gcs and pvc; set one and remove any others
                          properties:
                            s3:
                              type: object
                              description: An S3-compatible bucket.
                              required: [endpoint, bucket]
                              x-kubernetes-validations:
                                - rule: "!has(self.endpoint) || self.endpoint.matches('^https?://[^@]*$')"
                                  fieldPath: .endpoint
                                  message: spec.backup.second.destination.s3.endpoint must be a URL such as https://s3.example.org, without a username or password; use credentialsSecretRef for credentials
                              properties:
                                endpoint: {type: string, minLength: 1, maxLength: 512, description: 'URL of the server, such as https://s3.example.org.'}
                                bucket: {type: string, minLength: 1, maxLength: 255, description: Name of an existing bucket.}
                                key: {type: string, maxLength: 512, description: "Object key prefix. The full key is <prefix>/<namespace>/<cluster>/<name>-<uid>.db, as shown in the EtcdSnapshot's status.artifact.uri."}
                                region: {type: string, maxLength: 64, description: Region used to sign requests. Defaults to us-east-1.}
                                forcePathStyle: {type: boolean, description: Whether to use path-style rather than virtual-hosted-style URLs. Defaults to true.}
                                credentialsSecretRef:
                                  type: object
                                  description: Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
                                  required: [name]
                                  properties:
                                    name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                                serviceAccountName: {type: string, maxLength: 253, description: "ServiceAccount of the Job's Pod, for workload identity."}
                                caBundleSecretRef:
                                  type: object
                                  description: Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
                                  required: [name]
                                  properties:
                                    name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                                checksums: {type: string, enum: [WhenRequired, WhenSupported], description: 'When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.'}
                                serverSideEncryption:
                                  type: object
                                  description: Server-side encryption to request.
                                  required: [mode]
                                  x-kubernetes-validations:
                                    - rule: "!has(self.kmsKeyID) || self.mode == 'aws:kms'"
                                      fieldPath: .kmsKeyID
                                      message: spec.backup.second.destination.s3.serverSideEncryption.kmsKeyID requires mode aws:kms; set that mode, or remove kmsKeyID
                                  properties:
                                    mode: {type: string, enum: [AES256, aws:kms], description: 'AES256 for server-managed keys, or aws:kms for a KMS key.'}
                                    kmsKeyID: {type: string, maxLength: 2048, description: ID of the KMS key.}
                            azure:
                              type: object
                              description: A container of Azure Blob Storage.
                              required: [endpoint, container]
                              x-kubernetes-validations:
                                - rule: "!has(self.endpoint) || self.endpoint.matches('^https?://[^@?#]*$')"
                                  fieldPath: .endpoint
                                  message: spec.backup.second.destination.azure.endpoint must be a URL such as https://ACCOUNT.blob.core.windows.net, without a username, password or query; use credentialsSecretRef for credentials
                              properties:
                                endpoint: {type: string, minLength: 1, maxLength: 512, description: 'URL of the storage account, without the container, such as https://ACCOUNT.blob.core.windows.net.'}
                                container: {type: string, minLength: 3, maxLength: 63, description: Name of an existing container.}
                                key: {type: string, maxLength: 512, description: "Object key prefix. The full key is <prefix>/<namespace>/<cluster>/<name>-<uid>.db, as shown in the EtcdSnapshot's status.artifact.uri."}
                                credentialsSecretRef:
                                  type: object
                                  description: Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
                                  required: [name]
                                  properties:
                                    name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                                serviceAccountName: {type: string, maxLength: 253, description: "ServiceAccount of the Job's Pod, for workload identity."}
                                caBundleSecretRef:
                                  type: object
                                  description: Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
                                  required: [name]
                                  properties:
                                    name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                            gcs:
                              type: object
                              description: A bucket of Google Cloud Storage.
                              required: [bucket]
                              x-kubernetes-validations:
                                - rule: "!has(self.endpoint) || self.endpoint.matches('^https?://[^@?#]*$')"
                                  fieldPath: .endpoint
                                  message: spec.backup.second.destination.gcs.endpoint must be a URL such as https://storage.googleapis.com, without a username, password or query; use credentialsSecretRef for credentials
                                - rule: "!has(self.workloadIdentityProvider) || has(self.serviceAccountName) && self.serviceAccountName != '' && !has(self.credentialsSecretRef)"
                                  fieldPath: .workloadIdentityProvider
                                  message: spec.backup.second.destination.gcs.workloadIdentityProvider uses a ServiceAccount's token; set serviceAccountName and remove credentialsSecretRef
                              properties:
                                endpoint: {type: string, minLength: 1, maxLength: 512, description: 'A regional, private or sovereign endpoint. Defaults to https://storage.googleapis.com.'}
                                bucket: {type: string, minLength: 3, maxLength: 222, description: Name of an existing bucket.}
                                key: {type: string, maxLength: 512, description: "Object key prefix. The full key is <prefix>/<namespace>/<cluster>/<name>-<uid>.db, as shown in the EtcdSnapshot's status.artifact.uri."}
                                credentialsSecretRef:
                                  type: object
                                  description: Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
                                  required: [name]
                                  properties:
                                    name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                                serviceAccountName: {type: string, maxLength: 253, description: "ServiceAccount of the Job's Pod, for workload identity."}
                                caBundleSecretRef:
                                  type: object
                                  description: Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
                                  required: [name]
                                  properties:
                                    name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                                workloadIdentityProvider: {type: string, maxLength: 200, pattern: '^projects/[0-9]+/locations/global/workloadIdentityPools/[a-z0-9-]+/providers/[a-z0-9-]+$', description: 'Outside GKE, the provider that accepts the tokens of serviceAccountName: projects/PROJECT_NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER.'}
                            pvc:
                              type: object
                              description: A PersistentVolumeClaim in the same namespace.
                              required: [claimName]
                              properties:
                                claimName: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                                subPath: {type: string, maxLength: 512, description: Directory on the volume under which snapshots are stored.}
                            encryption:
                              type: object
                              description: Encrypts the database before it leaves the Pod, in addition to any encryption by the store.
                              required: [keySecretRef]
                              properties:
                                keySecretRef:
                                  type: object
                                  description: Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
                                  required: [name]
                                  properties:
                                    name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                bootstrap:
                  type: object
                  description: >-
                    Initial data of the cluster. It is read only at bootstrap, after which it can be removed but not
                    changed. If unset, the cluster starts empty, unless it finds backups or volumes under its name.
                  properties:
                    restore:
                      type: object
                      description: Initializes the cluster from a snapshot.
                      required: [source]
                      properties:
                        replaces:
                          type: string
                          maxLength: 16
                          pattern: ^[0-9a-f]+$
                          description: >-
                            Confirms the restore although the backup destination holds other data of this cluster. Set it to the
                            cluster ID that the BackupExists reason names.
                        source:
                          type: object
                          description: Storage location for snapshots.
                          # Generated by npm run generate from scripts/store-schema.ts: spec.bootstrap.restore.source
                          x-kubernetes-validations:
                            - rule: '[has(self.s3), has(self.azure), has(self.gcs), has(self.pvc)].filter(given, given).size() == 1'
                              message: spec.bootstrap.restore.source must have exactly one of s3, azure, gcs and pvc, even with archive, because a new cluster has no archive of its own; set one and remove any others
                            - rule: '!(has(self.archive) && has(self.skipHashCheck) && self.skipHashCheck)'
                              message: spec.bootstrap.restore.source.skipHashCheck applies only to snapshots; remove either it or archive
                          properties:
                            s3:
                              type: object
                              description: An S3-compatible bucket.
                              required: [endpoint, bucket, key]
                              x-kubernetes-validations:
                                - rule: "!has(self.endpoint) || self.endpoint.matches('^https?://[^@]*$')"
                                  fieldPath: .endpoint
                                  message: spec.bootstrap.restore.source.s3.endpoint must be a URL such as https://s3.example.org, without a username or password; use credentialsSecretRef for credentials
                              properties:
                                endpoint: {type: string, minLength: 1, maxLength: 512, description: 'URL of the server, such as https://s3.example.org.'}
                                bucket: {type: string, minLength: 1, maxLength: 255, description: Name of an existing bucket.}
                                key: {type: string, minLength: 1, maxLength: 512, description: "Full object key, as shown in the EtcdSnapshot's status.artifact.uri. With archive, the archive's directory."}
                                region: {type: string, maxLength: 64, description: Region used to sign requests. Defaults to us-east-1.}
                                forcePathStyle: {type: boolean, description: Whether to use path-style rather than virtual-hosted-style URLs. Defaults to true.}
                                credentialsSecretRef:
                                  type: object
                                  description: Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
                                  required: [name]
                                  properties:
                                    name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                                serviceAccountName: {type: string, maxLength: 253, description: "ServiceAccount of the Job's Pod, for workload identity."}
                                caBundleSecretRef:
                                  type: object
                                  description: Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
                                  required: [name]
                                  properties:
                                    name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                                checksums: {type: string, enum: [WhenRequired, WhenSupported], description: 'When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.'}
                            azure:
                              type: object
                              description: A container of Azure Blob Storage.
                              required: [endpoint, container, key]
                              x-kubernetes-validations:
                                - rule: "!has(self.endpoint) || self.endpoint.matches('^https?://[^@?#]*$')"
                                  fieldPath: .endpoint
                                  message: spec.bootstrap.restore.source.azure.endpoint must be a URL such as https://ACCOUNT.blob.core.windows.net, without a username, password or query; use credentialsSecretRef for credentials
                              properties:
                                endpoint: {type: string, minLength: 1, maxLength: 512, description: 'URL of the storage account, without the container, such as https://ACCOUNT.blob.core.windows.net.'}
                                container: {type: string, minLength: 3, maxLength: 63, description: Name of an existing container.}
                                key: {type: string, minLength: 1, maxLength: 512, description: "Full object key, as shown in the EtcdSnapshot's status.artifact.uri. With archive, the archive's directory."}
                                credentialsSecretRef:
                                  type: object
                                  description: Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
                                  required: [name]
                                  properties:
                                    name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                                serviceAccountName: {type: string, maxLength: 253, description: "ServiceAccount of the Job's Pod, for workload identity."}
                                caBundleSecretRef:
                                  type: object
                                  description: Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
                                  required: [name]
                                  properties:
                                    name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                            gcs:
                              type: object
                              description: A bucket of Google Cloud Storage.
                              required: [bucket, key]
                              x-kubernetes-validations:
                                - rule: "!has(self.endpoint) || self.endpoint.matches('^https?://[^@?#]*$')"
                                  fieldPath: .endpoint
                                  message: spec.bootstrap.restore.source.gcs.endpoint must be a URL such as https://storage.googleapis.com, without a username, password or query; use credentialsSecretRef for credentials
                                - rule: "!has(self.workloadIdentityProvider) || has(self.serviceAccountName) && self.serviceAccountName != '' && !has(self.credentialsSecretRef)"
                                  fieldPath: .workloadIdentityProvider
                                  message: spec.bootstrap.restore.source.gcs.workloadIdentityProvider uses a ServiceAccount's token; set serviceAccountName and remove credentialsSecretRef
                              properties:
                                endpoint: {type: string, minLength: 1, maxLength: 512, description: 'A regional, private or sovereign endpoint. Defaults to https://storage.googleapis.com.'}
                                bucket: {type: string, minLength: 3, maxLength: 222, description: Name of an existing bucket.}
                                key: {type: string, minLength: 1, maxLength: 512, description: "Full object key, as shown in the EtcdSnapshot's status.artifact.uri. With archive, the archive's directory."}
                                credentialsSecretRef:
                                  type: object
                                  description: Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
                                  required: [name]
                                  properties:
                                    name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                                serviceAccountName: {type: string, maxLength: 253, description: "ServiceAccount of the Job's Pod, for workload identity."}
                                caBundleSecretRef:
                                  type: object
                                  description: Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
                                  required: [name]
                                  properties:
                                    name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                                workloadIdentityProvider: {type: string, maxLength: 200, pattern: '^projects/[0-9]+/locations/global/workloadIdentityPools/[a-z0-9-]+/providers/[a-z0-9-]+$', description: 'Outside GKE, the provider that accepts the tokens of serviceAccountName: projects/PROJECT_NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER.'}
                            pvc:
                              type: object
                              description: A PersistentVolumeClaim in the same namespace.
                              required: [claimName, subPath]
                              properties:
                                claimName: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                                subPath: {type: string, minLength: 1, maxLength: 512, description: "Path of the file on the volume, as shown in the EtcdSnapshot's status.artifact.uri. With archive, the archive's directory."}
                            encryption:
                              type: object
                              description: Decrypts the snapshot or archive. Must be set if, and only if, it is encrypted. For the cluster's own archive, defaults to that of the backup destination.
                              required: [keySecretRef]
                              properties:
                                keySecretRef:
                                  type: object
                                  description: Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
                                  required: [name]
                                  properties:
                                    name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                            skipHashCheck: {type: boolean, description: "Accepts a copy of a member's member/snap/db, which lacks the hash that ends a snapshot. Damage to such a file can go undetected, and it lacks any writes that were only in the member's write-ahead log. A file that has a hash is still checked against it."}
                            archive:
                              type: object
                              description: Restores from a continuous backup instead of a snapshot. With a store, its key or subPath is the archive's directory, as shown in status.backups.archive.uri. Without one, the cluster's own archive is used, which a new cluster does not have.
                              x-kubernetes-validations:
                                - rule: '[has(self.time), has(self.revision), has(self.latest) && self.latest, has(self.closed) && self.closed].filter(given, given).size() == 1'
                                  message: 'spec.bootstrap.restore.source.archive must have exactly one of time, revision, latest: true and closed: true; set one and remove any others'
                              properties:
                                time: {type: string, maxLength: 64, description: 'Restores the data as it was at this time, such as 2026-12-24T09:14:00Z or 2026-12-24 10:14:00+01:00.', x-kubernetes-validations: [{rule: "self.matches('^[0-9]{4}(-[0-9]{2}){2}[Tt ]([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]+)?([Zz]|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$') && timestamp(self.substring(0, 10) + 'T00:00:00Z').getDate() == int(self.substring(8, 10))", message: spec.bootstrap.restore.source.archive.time must be an existing date and time with its zone; write it like 2026-12-24T09:14:00Z}]}
                                revision: {type: string, maxLength: 15, pattern: '^[1-9][0-9]*$', description: 'Restores the data as it was at this revision, in decimal and in quotes.'}
                                latest: {type: boolean, description: Restores the last archived revision.}
                                closed: {type: boolean, description: 'Restores the final revision of a cluster that was paused or deleted, so that no write is lost. A new cluster waits until the archive is closed.'}
                                clusterID: {type: string, maxLength: 16, pattern: '^[0-9a-f]+$', description: "The etcd cluster ID whose history is restored; each restore or recovery starts a new one. For the cluster's own archive, defaults to the ID that is being replaced. Otherwise it is required if several histories contain the time or revision, or if none replaces all the others."}
                takeover:
                  type: object
                  description: >-
                    Takes over a running etcd cluster and its data without downtime: new members join it, then the old
                    members are removed. With mode InPlace, the old members keep running until they have to change.
                  x-kubernetes-validations:
                    - rule: "!has(self.mode) || self.mode != 'InPlace' || has(self.statefulSet)"
                      message: spec.takeover.mode InPlace adopts the Pods of a StatefulSet; set spec.takeover.statefulSet to its name
                    - rule: '!has(self.statefulSet) || has(self.service)'
                      message: spec.takeover.statefulSet requires spec.takeover.service; set it to the StatefulSet's serviceName
                  properties:
                    mode:
                      type: string
                      enum: [Join, InPlace]
                      description: >-
                        Join, the default, replaces the old members at once. InPlace adopts them without restarting a Pod
                        or copying data, and replaces them only when one fails or a spec change requires new Pods or
                        volumes.
                    statefulSet:
                      type: string
                      minLength: 1
                      maxLength: 61
                      description: >-
                        StatefulSet that runs the old members. The operator adds its Pods to the client Service and the
                        PodDisruptionBudget, scales it down as they are replaced, and then points their DNS names at the
                        client Service for as long as this field is set.
                    service:
                      type: string
                      minLength: 1
                      maxLength: 63
                      description: >-
                        Service in the same namespace that selects all old members, usually their StatefulSet's headless
                        Service. Defaults to the name of this EtcdCluster, which is the name that
                        cozystack/etcd-operator uses.
                    clusterID:
                      type: string
                      pattern: '^[0-9a-f]{1,16}$'
                      description: >-
                        ID of the existing cluster, in lowercase hex. Setting it confirms the takeover. While it is
                        unset, the operator only checks the cluster and reports the ID in the Stalled condition.
                        Removing it before the first old member has left cancels the takeover and removes the new
                        members.
                    peerAutoTLS:
                      type: boolean
                      description: >-
                        Set to true if the old members run with --peer-auto-tls. The new members then also skip peer
                        certificate verification, and enable it in a rolling restart after the last old member has left.
                        Requires spec.tls.peer, with any CA.
                    operatorNamespace:
                      type: string
                      minLength: 1
                      maxLength: 63
                      description: >-
                        Restricts the check for a previous operator that is still running to this namespace. If unset,
                        such an operator in any namespace blocks the takeover.
                    keepOldMembers:
                      type: boolean
                      description: >-
                        Postpones removing the old members. Old and new members serve together until you unset this
                        field.
                recovery:
                  type: object
                  description: >-
                    Confirms recovery from one surviving member, a snapshot or an archive after permanent quorum loss. All
                    other data is discarded. When the Available condition has reason QuorumLost or AllDataLost, its
                    message shows the value to use. The confirmation applies to one cluster ID only, so it is safe to
                    leave in place afterwards.
                  required: [clusterID, acceptDataLoss]
                  x-kubernetes-validations:
                    - rule: '(has(self.survivor) ? 1 : 0) + (has(self.snapshot) ? 1 : 0) + (has(self.source) ? 1 : 0) == 1'
                      message: >-
                        spec.recovery must set exactly one of survivor, snapshot and source; the Available condition
                        shows the value to use
                  properties:
                    survivor:
                      type: string
                      maxLength: 63
                      description: Name of the EtcdMember to recover from.
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z]([-a-z0-9]*[a-z0-9])?-[0-9]+$')
                          message: >-
                            spec.recovery.survivor must be the name of an EtcdMember, such as demo-2; the Available
                            condition lists the survivors
                    snapshot:
                      type: string
                      minLength: 1
                      maxLength: 58
                      description: >-
                        Name of the EtcdSnapshot to recover from. It must be a snapshot of this cluster, in the same
                        namespace.
                    source:
                      type: object
                      description: A target in an archive, or the location of a snapshot for which the namespace has no EtcdSnapshot.
                      # Generated by npm run generate from scripts/store-schema.ts: spec.recovery.source
                      x-kubernetes-validations:
                        - rule: '[has(self.s3), has(self.azure), has(self.gcs), has(self.pvc)].filter(given, given).size() == 1 || has(self.archive) && !has(self.s3) && !has(self.azure) && !has(self.gcs) && !has(self.pvc)'
                          message: spec.recovery.source must have exactly one of s3, azure, gcs and pvc, or only archive for the cluster's own archive; set one and remove any others
                        - rule: '!(has(self.archive) && has(self.skipHashCheck) && self.skipHashCheck)'
                          message: spec.recovery.source.skipHashCheck applies only to snapshots; remove either it or archive
                      properties:
                        s3:
                          type: object
                          description: An S3-compatible bucket.
                          required: [endpoint, bucket, key]
                          x-kubernetes-validations:
                            - rule: "!has(self.endpoint) || self.endpoint.matches('^https?://[^@]*$')"
                              fieldPath: .endpoint
                              message: spec.recovery.source.s3.endpoint must be a URL such as https://s3.example.org, without a username or password; use credentialsSecretRef for credentials
                          properties:
                            endpoint: {type: string, minLength: 1, maxLength: 512, description: 'URL of the server, such as https://s3.example.org.'}
                            bucket: {type: string, minLength: 1, maxLength: 255, description: Name of an existing bucket.}
                            key: {type: string, minLength: 1, maxLength: 512, description: "Full object key, as shown in the EtcdSnapshot's status.artifact.uri. With archive, the archive's directory."}
                            region: {type: string, maxLength: 64, description: Region used to sign requests. Defaults to us-east-1.}
                            forcePathStyle: {type: boolean, description: Whether to use path-style rather than virtual-hosted-style URLs. Defaults to true.}
                            credentialsSecretRef:
                              type: object
                              description: Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. If unset, the Pod uses the workload identity of serviceAccountName.
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                            serviceAccountName: {type: string, maxLength: 253, description: "ServiceAccount of the Job's Pod, for workload identity."}
                            caBundleSecretRef:
                              type: object
                              description: Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                            checksums: {type: string, enum: [WhenRequired, WhenSupported], description: 'When to send additional request checksums. Defaults to WhenRequired, because many servers reject those of WhenSupported.'}
                        azure:
                          type: object
                          description: A container of Azure Blob Storage.
                          required: [endpoint, container, key]
                          x-kubernetes-validations:
                            - rule: "!has(self.endpoint) || self.endpoint.matches('^https?://[^@?#]*$')"
                              fieldPath: .endpoint
                              message: spec.recovery.source.azure.endpoint must be a URL such as https://ACCOUNT.blob.core.windows.net, without a username, password or query; use credentialsSecretRef for credentials
                          properties:
                            endpoint: {type: string, minLength: 1, maxLength: 512, description: 'URL of the storage account, without the container, such as https://ACCOUNT.blob.core.windows.net.'}
                            container: {type: string, minLength: 3, maxLength: 63, description: Name of an existing container.}
                            key: {type: string, minLength: 1, maxLength: 512, description: "Full object key, as shown in the EtcdSnapshot's status.artifact.uri. With archive, the archive's directory."}
                            credentialsSecretRef:
                              type: object
                              description: Secret in the same namespace with AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_URL. If unset, the Pod uses the workload identity of serviceAccountName.
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                            serviceAccountName: {type: string, maxLength: 253, description: "ServiceAccount of the Job's Pod, for workload identity."}
                            caBundleSecretRef:
                              type: object
                              description: Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                        gcs:
                          type: object
                          description: A bucket of Google Cloud Storage.
                          required: [bucket, key]
                          x-kubernetes-validations:
                            - rule: "!has(self.endpoint) || self.endpoint.matches('^https?://[^@?#]*$')"
                              fieldPath: .endpoint
                              message: spec.recovery.source.gcs.endpoint must be a URL such as https://storage.googleapis.com, without a username, password or query; use credentialsSecretRef for credentials
                            - rule: "!has(self.workloadIdentityProvider) || has(self.serviceAccountName) && self.serviceAccountName != '' && !has(self.credentialsSecretRef)"
                              fieldPath: .workloadIdentityProvider
                              message: spec.recovery.source.gcs.workloadIdentityProvider uses a ServiceAccount's token; set serviceAccountName and remove credentialsSecretRef
                          properties:
                            endpoint: {type: string, minLength: 1, maxLength: 512, description: 'A regional, private or sovereign endpoint. Defaults to https://storage.googleapis.com.'}
                            bucket: {type: string, minLength: 3, maxLength: 222, description: Name of an existing bucket.}
                            key: {type: string, minLength: 1, maxLength: 512, description: "Full object key, as shown in the EtcdSnapshot's status.artifact.uri. With archive, the archive's directory."}
                            credentialsSecretRef:
                              type: object
                              description: Secret in the same namespace with a service account key in credentials.json. If unset, the Pod uses the workload identity of serviceAccountName.
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                            serviceAccountName: {type: string, maxLength: 253, description: "ServiceAccount of the Job's Pod, for workload identity."}
                            caBundleSecretRef:
                              type: object
                              description: Secret whose ca.crt holds CAs to trust for this server, in addition to the public ones.
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                            workloadIdentityProvider: {type: string, maxLength: 200, pattern: '^projects/[0-9]+/locations/global/workloadIdentityPools/[a-z0-9-]+/providers/[a-z0-9-]+$', description: 'Outside GKE, the provider that accepts the tokens of serviceAccountName: projects/PROJECT_NUMBER/locations/global/workloadIdentityPools/POOL/providers/PROVIDER.'}
                        pvc:
                          type: object
                          description: A PersistentVolumeClaim in the same namespace.
                          required: [claimName, subPath]
                          properties:
                            claimName: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                            subPath: {type: string, minLength: 1, maxLength: 512, description: "Path of the file on the volume, as shown in the EtcdSnapshot's status.artifact.uri. With archive, the archive's directory."}
                        encryption:
                          type: object
                          description: Decrypts the snapshot or archive. Must be set if, and only if, it is encrypted. For the cluster's own archive, defaults to that of the backup destination.
                          required: [keySecretRef]
                          properties:
                            keySecretRef:
                              type: object
                              description: Secret in the same namespace. Its "key" entry holds 32 random bytes in base64 and encrypts new snapshots. Any other entries are previous keys in the same format, used to decrypt older snapshots.
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                        skipHashCheck: {type: boolean, description: "Accepts a copy of a member's member/snap/db, which lacks the hash that ends a snapshot. Damage to such a file can go undetected, and it lacks any writes that were only in the member's write-ahead log. A file that has a hash is still checked against it."}
                        archive:
                          type: object
                          description: Restores from a continuous backup instead of a snapshot. With a store, its key or subPath is the archive's directory, as shown in status.backups.archive.uri. Without one, the cluster's own archive is used, which a new cluster does not have.
                          x-kubernetes-validations:
                            - rule: '[has(self.time), has(self.revision), has(self.latest) && self.latest, has(self.closed) && self.closed].filter(given, given).size() == 1'
                              message: 'spec.recovery.source.archive must have exactly one of time, revision, latest: true and closed: true; set one and remove any others'
                          properties:
                            time: {type: string, maxLength: 64, description: 'Restores the data as it was at this time, such as 2026-12-24T09:14:00Z or 2026-12-24 10:14:00+01:00.', x-kubernetes-validations: [{rule: "self.matches('^[0-9]{4}(-[0-9]{2}){2}[Tt ]([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]+)?([Zz]|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$') && timestamp(self.substring(0, 10) + 'T00:00:00Z').getDate() == int(self.substring(8, 10))", message: spec.recovery.source.archive.time must be an existing date and time with its zone; write it like 2026-12-24T09:14:00Z}]}
                            revision: {type: string, maxLength: 15, pattern: '^[1-9][0-9]*$', description: 'Restores the data as it was at this revision, in decimal and in quotes.'}
                            latest: {type: boolean, description: Restores the last archived revision.}
                            closed: {type: boolean, description: 'Restores the final revision of a cluster that was paused or deleted, so that no write is lost. A new cluster waits until the archive is closed.'}
                            clusterID: {type: string, maxLength: 16, pattern: '^[0-9a-f]+$', description: "The etcd cluster ID whose history is restored; each restore or recovery starts a new one. For the cluster's own archive, defaults to the ID that is being replaced. Otherwise it is required if several histories contain the time or revision, or if none replaces all the others."}
                    clusterID:
                      type: string
                      maxLength: 16
                      description: ID of the lost cluster in lowercase hex, as shown in status.clusterID.
                      x-kubernetes-validations:
                        - rule: self.matches('^[0-9a-f]{1,16}$')
                          message: >-
                            spec.recovery.clusterID must be the lost cluster's ID in lowercase hex; see status.clusterID
                    acceptDataLoss:
                      type: boolean
                      description: Confirms that the most recent acknowledged writes may be lost.
                      x-kubernetes-validations:
                        - rule: self
                          message: >-
                            spec.recovery.acceptDataLoss must be true, because the most recent acknowledged writes may
                            be lost; otherwise remove spec.recovery
                version:
                  type: string
                  maxLength: 32
                  pattern: ^\d+\.\d+\.\d+$
                  description: >-
                    etcd version as MAJOR.MINOR.PATCH, without a leading v. The image tag is this version with a leading
                    v.
                  x-kubernetes-validations:
                    - rule: self.matches('^[0-9]+[.][0-9]+[.][0-9]+$')
                      message: spec.version must be MAJOR.MINOR.PATCH, such as 3.6.16; omit the leading v and any suffix
                # Policies only fill in unset fields, so fields that a policy may set have no schema default.
                storage:
                  type: object
                  default: {medium: ""}
                  description: Data storage of the members.
                  properties:
                    size:
                      x-kubernetes-int-or-string: true
                      maxLength: 32
                      pattern: ^\+?(\d+(\.\d*)?|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d{1,2})?$
                      description: >-
                        Size of each member's volume or tmpfs, such as 8Gi. After bootstrap it can only be increased,
                        except with replaceVolumes or to revert an incomplete expansion (see
                        status.smallestVolumeSize). Defaults to 1Gi.
                      x-kubernetes-validations:
                        - rule: isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('0')) > 0
                          message: >-
                            spec.storage.size must be > 0 and a quantity; set the capacity of one member, such as 8Gi
                            or 8G, not 8GB
                    growUpTo:
                      x-kubernetes-int-or-string: true
                      maxLength: 32
                      pattern: ^\+?(\d+(\.\d*)?|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d{1,2})?$
                      description: >-
                        Lets the operator expand the volumes up to this size as the data grows, and raise etcd's quota
                        with them, to at most 8 GiB, which takes 26Gi. size and options.quotaBackendBytes are then only
                        the starting values, and status.growth has the current ones. The StorageClass must allow
                        expansion.
                      x-kubernetes-validations:
                        - rule: isQuantity(string(self)) && quantity(string(self)).compareTo(quantity('1Gi')) >= 0
                          message: spec.storage.growUpTo must be a quantity of at least 1Gi; use a value such as 26Gi
                    medium:
                      type: string
                      default: ""
                      enum: ["", Memory]
                      description: >-
                        Empty for a PersistentVolumeClaim per member, or Memory for a tmpfs, which is fast but uses the
                        node's memory. A tmpfs is lost with its Pod, so losing a majority of the Pods at once loses all
                        data.
                    storageClassName:
                      type: string
                      maxLength: 253
                      description: >-
                        StorageClass of the volumes. If unset, the default class is used. An empty string means no
                        class, so you must provision the volumes in advance. Cannot be added, changed or removed after
                        bootstrap, except with replaceVolumes or to revert a change (see status.pendingStorageClass).
                    replaceVolumes:
                      type: boolean
                      description: >-
                        Allows another storageClassName or a smaller size after bootstrap. The operator then replaces
                        the members one at a time and deletes their old volumes, which needs room for one more member.
                        Has no effect with medium Memory.
                    ifExists:
                      type: string
                      enum: [Wait, Ignore]
                      description: >-
                        What a cluster does before it starts if the namespace has volumes of an etcd StatefulSet with
                        the same name, such as data-NAME-0. Wait (the default) waits until you restore or delete them,
                        and Ignore starts without their data. Volumes that are older than the cluster's own do not
                        count.
                    retention:
                      type: string
                      enum: [Delete, Retain]
                      description: >-
                        What happens to the volumes when the EtcdCluster is deleted. If unset, they are deleted after
                        retainFor if a final snapshot has their data, and otherwise kept. Delete deletes them after
                        retainFor in any case. Retain keeps them until you delete them. While they exist, reapplying the
                        same EtcdCluster resumes from their data.
                    retainFor:
                      type: string
                      maxLength: 10
                      pattern: ^[0-9]{1,9}(m|h|d)$
                      description: >-
                        How long to keep the volumes after the EtcdCluster is deleted, in minutes, hours or days, such
                        as 12h. 0h deletes them immediately, even without a final snapshot. Defaults to 3d, or to 0h if
                        retention is Delete. Ignored if retention is Retain.
                resources:
                  type: object
                  description: >-
                    Compute resources of each member's etcd container. Defaults to requests of 100m CPU and 128Mi
                    memory, with no limits.
                  x-kubernetes-validations:
                    # Before Kubernetes 1.34, a rule over all keys of the map exceeds the CEL cost budget.
                    - rule: >-
                        !has(self.limits) || !has(self.requests) ||
                        ['cpu', 'memory', 'ephemeral-storage'].all(name, !(name in self.requests) || !(name in self.limits) ||
                        quantity(string(self.requests[name])).compareTo(quantity(string(self.limits[name]))) <= 0)
                      message: >-
                        spec.resources.requests must not exceed spec.resources.limits for the same resource; lower the
                        request or raise the limit
                  properties:
                    requests:
                      type: object
                      maxProperties: 16
                      description: Resource requests of each member.
                      additionalProperties:
                        x-kubernetes-int-or-string: true
                        maxLength: 32
                        minimum: 0
                        pattern: ^\+?(\d+(\.\d*)?|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d{1,2})?$
                        description: A quantity such as 500m or 1Gi. Put a fraction such as "0.5" in quotes.
                        x-kubernetes-validations:
                          - rule: type(self) != string || !self.endsWith('B')
                            message: spec.resources.requests has a unit that ends with B; use a value such as 512Mi or 1Gi
                    limits:
                      type: object
                      maxProperties: 16
                      description: >-
                        Resource limits of each member. With storage.medium Memory, the operator adds storage.size to
                        the memory limit, because the data counts as memory usage.
                      additionalProperties:
                        x-kubernetes-int-or-string: true
                        maxLength: 32
                        minimum: 0
                        pattern: ^\+?(\d+(\.\d*)?|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d{1,2})?$
                        description: A quantity such as 500m or 1Gi. Put a fraction such as "0.5" in quotes.
                        x-kubernetes-validations:
                          - rule: type(self) != string || !self.endsWith('B')
                            message: spec.resources.limits has a unit that ends with B; use a value such as 512Mi or 1Gi
                helperPods:
                  type: object
                  description: >-
                    Settings for the Pods that take, test, restore and download snapshots, recover the cluster or run
                    etcdctl. They inherit the members' placement, pull Secrets and metadata. Changes restart no member.
                  properties:
                    resources:
                      type: object
                      description: >-
                        Compute resources of their containers. Omitted values are derived from spec.resources.
                        Containers that run etcd keep the members' memory limit.
                      x-kubernetes-validations:
                        - rule: >-
                            !has(self.limits) || !has(self.requests) ||
                            ['cpu', 'memory', 'ephemeral-storage'].all(name, !(name in self.requests) || !(name in self.limits) ||
                            quantity(string(self.requests[name])).compareTo(quantity(string(self.limits[name]))) <= 0)
                          message: >-
                            spec.helperPods.resources.requests must not exceed spec.helperPods.resources.limits for the same
                            resource; lower the request or raise the limit
                      properties:
                        requests:
                          type: object
                          maxProperties: 16
                          description: Resource requests of each container.
                          additionalProperties:
                            x-kubernetes-int-or-string: true
                            maxLength: 32
                            minimum: 0
                            pattern: ^\+?(\d+(\.\d*)?|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d{1,2})?$
                            description: A quantity such as 500m or 1Gi. Put a fraction such as "0.5" in quotes.
                            x-kubernetes-validations:
                              - rule: type(self) != string || !self.endsWith('B')
                                message: spec.helperPods.resources.requests has a unit that ends with B; use a value such as 512Mi or 1Gi
                        limits:
                          type: object
                          maxProperties: 16
                          description: Resource limits of each container.
                          additionalProperties:
                            x-kubernetes-int-or-string: true
                            maxLength: 32
                            minimum: 0
                            pattern: ^\+?(\d+(\.\d*)?|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d{1,2})?$
                            description: A quantity such as 500m or 1Gi. Put a fraction such as "0.5" in quotes.
                            x-kubernetes-validations:
                              - rule: type(self) != string || !self.endsWith('B')
                                message: spec.helperPods.resources.limits has a unit that ends with B; use a value such as 512Mi or 1Gi
                    proofVolume:
                      type: object
                      description: >-
                        The temporary volume of a restore test, which holds the decrypted data. By default it has the
                        members' StorageClass, or is an emptyDir if the members are in memory or their class has
                        reclaimPolicy Retain.
                      x-kubernetes-validations:
                        - rule: '!has(self.emptyDir) || !self.emptyDir || !has(self.storageClassName)'
                          message: >-
                            spec.helperPods.proofVolume.emptyDir and spec.helperPods.proofVolume.storageClassName are
                            mutually exclusive; remove one of them
                      properties:
                        emptyDir:
                          type: boolean
                          description: Use the node's ephemeral storage instead of a PersistentVolumeClaim.
                        storageClassName:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: >-
                            StorageClass of the volume. If its reclaimPolicy is Retain, an emptyDir is used instead, so
                            that no decrypted data is left behind.
                        minSize:
                          x-kubernetes-int-or-string: true
                          maxLength: 32
                          minimum: 0
                          pattern: ^\+?(\d+(\.\d*)?|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d{1,2})?$
                          description: >-
                            Minimum size, for storage that rejects small volumes. The volume is always large enough for
                            two copies of the snapshot.
                affinity:
                  type: object
                  description: >-
                    Scheduling constraints of the member Pods. Unless podAntiAffinity is set, members also prefer nodes
                    that run no other member of the cluster.
                  properties:
                    nodeAffinity:
                      type: object
                      description: Node affinity rules.
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          type: object
                          required: [nodeSelectorTerms]
                          x-kubernetes-map-type: atomic
                          description: Requirements that a node must meet to run a member.
                          properties:
                            nodeSelectorTerms:
                              type: array
                              maxItems: 64
                              x-kubernetes-list-type: atomic
                              description: Node selector terms, which are ORed.
                              items:
                                type: object
                                x-kubernetes-map-type: atomic
                                description: A node selector term.
                                properties:
                                  matchExpressions:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: Requirements on node labels, which are ANDed.
                                    items:
                                      type: object
                                      required: [key, operator]
                                      description: A node selector requirement.
                                      properties:
                                        key: {type: string, maxLength: 317, description: Label key or field name.}
                                        operator:
                                          type: string
                                          enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]
                                          description: Relationship of the key to the values.
                                        values:
                                          type: array
                                          maxItems: 1024
                                          x-kubernetes-list-type: atomic
                                          description: >-
                                            Values to compare with: one integer for Gt and Lt, empty for Exists and
                                            DoesNotExist.
                                          items: {type: string, maxLength: 253, description: A value.}
                                  matchFields:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: Requirements on node fields such as metadata.name, which are ANDed.
                                    items:
                                      type: object
                                      required: [key, operator]
                                      description: A node selector requirement.
                                      properties:
                                        key: {type: string, maxLength: 317, description: Label key or field name.}
                                        operator:
                                          type: string
                                          enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]
                                          description: Relationship of the key to the values.
                                        values:
                                          type: array
                                          maxItems: 1024
                                          x-kubernetes-list-type: atomic
                                          description: >-
                                            Values to compare with: one integer for Gt and Lt, empty for Exists and
                                            DoesNotExist.
                                          items: {type: string, maxLength: 253, description: A value.}
                        preferredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: atomic
                          description: Node preferences. The node with the highest sum of weights is preferred.
                          items:
                            type: object
                            required: [weight, preference]
                            description: A weighted node selector term.
                            properties:
                              weight:
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 100
                                description: 'Weight, 1 to 100.'
                              preference:
                                type: object
                                x-kubernetes-map-type: atomic
                                description: The node selector term.
                                properties:
                                  matchExpressions:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: Requirements on node labels, which are ANDed.
                                    items:
                                      type: object
                                      required: [key, operator]
                                      description: A node selector requirement.
                                      properties:
                                        key: {type: string, maxLength: 317, description: Label key or field name.}
                                        operator:
                                          type: string
                                          enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]
                                          description: Relationship of the key to the values.
                                        values:
                                          type: array
                                          maxItems: 1024
                                          x-kubernetes-list-type: atomic
                                          description: >-
                                            Values to compare with: one integer for Gt and Lt, empty for Exists and
                                            DoesNotExist.
                                          items: {type: string, maxLength: 253, description: A value.}
                                  matchFields:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: Requirements on node fields such as metadata.name, which are ANDed.
                                    items:
                                      type: object
                                      required: [key, operator]
                                      description: A node selector requirement.
                                      properties:
                                        key: {type: string, maxLength: 317, description: Label key or field name.}
                                        operator:
                                          type: string
                                          enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]
                                          description: Relationship of the key to the values.
                                        values:
                                          type: array
                                          maxItems: 1024
                                          x-kubernetes-list-type: atomic
                                          description: >-
                                            Values to compare with: one integer for Gt and Lt, empty for Exists and
                                            DoesNotExist.
                                          items: {type: string, maxLength: 253, description: A value.}
                    podAffinity:
                      type: object
                      description: Rules for co-locating members with other Pods.
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: atomic
                          description: Affinity terms that must all be satisfied to schedule a member.
                          items:
                            type: object
                            required: [topologyKey]
                            description: A Pod affinity term.
                            properties:
                              topologyKey:
                                type: string
                                maxLength: 317
                                description: >-
                                  Node label that defines the topology domain, such as kubernetes.io/hostname.
                              labelSelector:
                                type: object
                                x-kubernetes-map-type: atomic
                                description: >-
                                  Pods that the term applies to. An empty selector matches all Pods, and an unset one
                                  matches none.
                                properties:
                                  matchLabels:
                                    type: object
                                    maxProperties: 64
                                    description: Labels that must all match.
                                    additionalProperties: {type: string, maxLength: 253, description: Label value.}
                                  matchExpressions:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: Label selector requirements, which are ANDed.
                                    items:
                                      type: object
                                      required: [key, operator]
                                      description: A label selector requirement.
                                      properties:
                                        key: {type: string, maxLength: 317, description: Label key.}
                                        operator:
                                          type: string
                                          enum: [In, NotIn, Exists, DoesNotExist]
                                          description: Relationship of the key to the values.
                                        values:
                                          type: array
                                          maxItems: 1024
                                          x-kubernetes-list-type: atomic
                                          description: Values to compare with. Empty for Exists and DoesNotExist.
                                          items: {type: string, maxLength: 253, description: A value.}
                              matchLabelKeys:
                                type: array
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                                description: >-
                                  Keys of the member Pod's labels that are merged into labelSelector as "key in
                                  (value)".
                                items: {type: string, maxLength: 317, description: A label key.}
                              mismatchLabelKeys:
                                type: array
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                                description: >-
                                  Keys of the member Pod's labels that are merged into labelSelector as "key notin
                                  (value)".
                                items: {type: string, maxLength: 317, description: A label key.}
                              namespaces:
                                type: array
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                                description: >-
                                  Namespaces that the term applies to. Defaults to the cluster's namespace unless
                                  namespaceSelector is set.
                                items: {type: string, maxLength: 253, description: A namespace.}
                              namespaceSelector:
                                type: object
                                x-kubernetes-map-type: atomic
                                description: >-
                                  Selects namespaces in addition to those listed in namespaces. An empty selector
                                  matches all, and an unset one matches none.
                                properties:
                                  matchLabels:
                                    type: object
                                    maxProperties: 64
                                    description: Labels that must all match.
                                    additionalProperties: {type: string, maxLength: 253, description: Label value.}
                                  matchExpressions:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: Label selector requirements, which are ANDed.
                                    items:
                                      type: object
                                      required: [key, operator]
                                      description: A label selector requirement.
                                      properties:
                                        key: {type: string, maxLength: 317, description: Label key.}
                                        operator:
                                          type: string
                                          enum: [In, NotIn, Exists, DoesNotExist]
                                          description: Relationship of the key to the values.
                                        values:
                                          type: array
                                          maxItems: 1024
                                          x-kubernetes-list-type: atomic
                                          description: Values to compare with. Empty for Exists and DoesNotExist.
                                          items: {type: string, maxLength: 253, description: A value.}
                        preferredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: atomic
                          description: Preferred affinity terms. The node with the highest sum of weights is preferred.
                          items:
                            type: object
                            required: [weight, podAffinityTerm]
                            description: A weighted Pod affinity term.
                            properties:
                              weight:
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 100
                                description: 'Weight, 1 to 100.'
                              podAffinityTerm:
                                type: object
                                required: [topologyKey]
                                description: The Pod affinity term.
                                properties:
                                  topologyKey:
                                    type: string
                                    maxLength: 317
                                    description: >-
                                      Node label that defines the topology domain, such as kubernetes.io/hostname.
                                  labelSelector:
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    description: >-
                                      Pods that the term applies to. An empty selector matches all Pods, and an unset
                                      one matches none.
                                    properties:
                                      matchLabels:
                                        type: object
                                        maxProperties: 64
                                        description: Labels that must all match.
                                        additionalProperties: {type: string, maxLength: 253, description: Label value.}
                                      matchExpressions:
                                        type: array
                                        maxItems: 64
                                        x-kubernetes-list-type: atomic
                                        description: Label selector requirements, which are ANDed.
                                        items:
                                          type: object
                                          required: [key, operator]
                                          description: A label selector requirement.
                                          properties:
                                            key: {type: string, maxLength: 317, description: Label key.}
                                            operator:
                                              type: string
                                              enum: [In, NotIn, Exists, DoesNotExist]
                                              description: Relationship of the key to the values.
                                            values:
                                              type: array
                                              maxItems: 1024
                                              x-kubernetes-list-type: atomic
                                              description: Values to compare with. Empty for Exists and DoesNotExist.
                                              items: {type: string, maxLength: 253, description: A value.}
                                  matchLabelKeys:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: >-
                                      Keys of the member Pod's labels that are merged into labelSelector as "key in
                                      (value)".
                                    items: {type: string, maxLength: 317, description: A label key.}
                                  mismatchLabelKeys:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: >-
                                      Keys of the member Pod's labels that are merged into labelSelector as "key notin
                                      (value)".
                                    items: {type: string, maxLength: 317, description: A label key.}
                                  namespaces:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: >-
                                      Namespaces that the term applies to. Defaults to the cluster's namespace unless
                                      namespaceSelector is set.
                                    items: {type: string, maxLength: 253, description: A namespace.}
                                  namespaceSelector:
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    description: >-
                                      Selects namespaces in addition to those listed in namespaces. An empty selector
                                      matches all, and an unset one matches none.
                                    properties:
                                      matchLabels:
                                        type: object
                                        maxProperties: 64
                                        description: Labels that must all match.
                                        additionalProperties: {type: string, maxLength: 253, description: Label value.}
                                      matchExpressions:
                                        type: array
                                        maxItems: 64
                                        x-kubernetes-list-type: atomic
                                        description: Label selector requirements, which are ANDed.
                                        items:
                                          type: object
                                          required: [key, operator]
                                          description: A label selector requirement.
                                          properties:
                                            key: {type: string, maxLength: 317, description: Label key.}
                                            operator:
                                              type: string
                                              enum: [In, NotIn, Exists, DoesNotExist]
                                              description: Relationship of the key to the values.
                                            values:
                                              type: array
                                              maxItems: 1024
                                              x-kubernetes-list-type: atomic
                                              description: Values to compare with. Empty for Exists and DoesNotExist.
                                              items: {type: string, maxLength: 253, description: A value.}
                    podAntiAffinity:
                      type: object
                      description: Rules for keeping members apart from other Pods.
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: atomic
                          description: Anti-affinity terms that must all be satisfied to schedule a member.
                          items:
                            type: object
                            required: [topologyKey]
                            description: A Pod affinity term.
                            properties:
                              topologyKey:
                                type: string
                                maxLength: 317
                                description: >-
                                  Node label that defines the topology domain, such as kubernetes.io/hostname.
                              labelSelector:
                                type: object
                                x-kubernetes-map-type: atomic
                                description: >-
                                  Pods that the term applies to. An empty selector matches all Pods, and an unset one
                                  matches none.
                                properties:
                                  matchLabels:
                                    type: object
                                    maxProperties: 64
                                    description: Labels that must all match.
                                    additionalProperties: {type: string, maxLength: 253, description: Label value.}
                                  matchExpressions:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: Label selector requirements, which are ANDed.
                                    items:
                                      type: object
                                      required: [key, operator]
                                      description: A label selector requirement.
                                      properties:
                                        key: {type: string, maxLength: 317, description: Label key.}
                                        operator:
                                          type: string
                                          enum: [In, NotIn, Exists, DoesNotExist]
                                          description: Relationship of the key to the values.
                                        values:
                                          type: array
                                          maxItems: 1024
                                          x-kubernetes-list-type: atomic
                                          description: Values to compare with. Empty for Exists and DoesNotExist.
                                          items: {type: string, maxLength: 253, description: A value.}
                              matchLabelKeys:
                                type: array
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                                description: >-
                                  Keys of the member Pod's labels that are merged into labelSelector as "key in
                                  (value)".
                                items: {type: string, maxLength: 317, description: A label key.}
                              mismatchLabelKeys:
                                type: array
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                                description: >-
                                  Keys of the member Pod's labels that are merged into labelSelector as "key notin
                                  (value)".
                                items: {type: string, maxLength: 317, description: A label key.}
                              namespaces:
                                type: array
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                                description: >-
                                  Namespaces that the term applies to. Defaults to the cluster's namespace unless
                                  namespaceSelector is set.
                                items: {type: string, maxLength: 253, description: A namespace.}
                              namespaceSelector:
                                type: object
                                x-kubernetes-map-type: atomic
                                description: >-
                                  Selects namespaces in addition to those listed in namespaces. An empty selector
                                  matches all, and an unset one matches none.
                                properties:
                                  matchLabels:
                                    type: object
                                    maxProperties: 64
                                    description: Labels that must all match.
                                    additionalProperties: {type: string, maxLength: 253, description: Label value.}
                                  matchExpressions:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: Label selector requirements, which are ANDed.
                                    items:
                                      type: object
                                      required: [key, operator]
                                      description: A label selector requirement.
                                      properties:
                                        key: {type: string, maxLength: 317, description: Label key.}
                                        operator:
                                          type: string
                                          enum: [In, NotIn, Exists, DoesNotExist]
                                          description: Relationship of the key to the values.
                                        values:
                                          type: array
                                          maxItems: 1024
                                          x-kubernetes-list-type: atomic
                                          description: Values to compare with. Empty for Exists and DoesNotExist.
                                          items: {type: string, maxLength: 253, description: A value.}
                        preferredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: atomic
                          description: >-
                            Preferred anti-affinity terms. The node with the highest sum of weights is preferred.
                          items:
                            type: object
                            required: [weight, podAffinityTerm]
                            description: A weighted Pod affinity term.
                            properties:
                              weight:
                                type: integer
                                format: int32
                                minimum: 1
                                maximum: 100
                                description: 'Weight, 1 to 100.'
                              podAffinityTerm:
                                type: object
                                required: [topologyKey]
                                description: The Pod affinity term.
                                properties:
                                  topologyKey:
                                    type: string
                                    maxLength: 317
                                    description: >-
                                      Node label that defines the topology domain, such as kubernetes.io/hostname.
                                  labelSelector:
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    description: >-
                                      Pods that the term applies to. An empty selector matches all Pods, and an unset
                                      one matches none.
                                    properties:
                                      matchLabels:
                                        type: object
                                        maxProperties: 64
                                        description: Labels that must all match.
                                        additionalProperties: {type: string, maxLength: 253, description: Label value.}
                                      matchExpressions:
                                        type: array
                                        maxItems: 64
                                        x-kubernetes-list-type: atomic
                                        description: Label selector requirements, which are ANDed.
                                        items:
                                          type: object
                                          required: [key, operator]
                                          description: A label selector requirement.
                                          properties:
                                            key: {type: string, maxLength: 317, description: Label key.}
                                            operator:
                                              type: string
                                              enum: [In, NotIn, Exists, DoesNotExist]
                                              description: Relationship of the key to the values.
                                            values:
                                              type: array
                                              maxItems: 1024
                                              x-kubernetes-list-type: atomic
                                              description: Values to compare with. Empty for Exists and DoesNotExist.
                                              items: {type: string, maxLength: 253, description: A value.}
                                  matchLabelKeys:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: >-
                                      Keys of the member Pod's labels that are merged into labelSelector as "key in
                                      (value)".
                                    items: {type: string, maxLength: 317, description: A label key.}
                                  mismatchLabelKeys:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: >-
                                      Keys of the member Pod's labels that are merged into labelSelector as "key notin
                                      (value)".
                                    items: {type: string, maxLength: 317, description: A label key.}
                                  namespaces:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: >-
                                      Namespaces that the term applies to. Defaults to the cluster's namespace unless
                                      namespaceSelector is set.
                                    items: {type: string, maxLength: 253, description: A namespace.}
                                  namespaceSelector:
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    description: >-
                                      Selects namespaces in addition to those listed in namespaces. An empty selector
                                      matches all, and an unset one matches none.
                                    properties:
                                      matchLabels:
                                        type: object
                                        maxProperties: 64
                                        description: Labels that must all match.
                                        additionalProperties: {type: string, maxLength: 253, description: Label value.}
                                      matchExpressions:
                                        type: array
                                        maxItems: 64
                                        x-kubernetes-list-type: atomic
                                        description: Label selector requirements, which are ANDed.
                                        items:
                                          type: object
                                          required: [key, operator]
                                          description: A label selector requirement.
                                          properties:
                                            key: {type: string, maxLength: 317, description: Label key.}
                                            operator:
                                              type: string
                                              enum: [In, NotIn, Exists, DoesNotExist]
                                              description: Relationship of the key to the values.
                                            values:
                                              type: array
                                              maxItems: 1024
                                              x-kubernetes-list-type: atomic
                                              description: Values to compare with. Empty for Exists and DoesNotExist.
                                              items: {type: string, maxLength: 253, description: A value.}
                topologySpreadConstraints:
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  description: >-
                    How member Pods are spread across topology domains. Defaults to a best-effort spread across zones. A
                    constraint without a labelSelector counts the members of this cluster.
                  items:
                    type: object
                    required: [maxSkew, topologyKey, whenUnsatisfiable]
                    description: A topology spread constraint.
                    properties:
                      maxSkew:
                        type: integer
                        format: int32
                        minimum: 1
                        description: Maximum difference in the number of members between two domains.
                      topologyKey:
                        type: string
                        maxLength: 317
                        description: Node label that defines the topology domain, such as topology.kubernetes.io/zone.
                      whenUnsatisfiable:
                        type: string
                        enum: [DoNotSchedule, ScheduleAnyway]
                        description: >-
                          Whether a member that violates the constraint stays pending (DoNotSchedule) or is scheduled
                          (ScheduleAnyway).
                      minDomains:
                        type: integer
                        format: int32
                        minimum: 1
                        description: Minimum number of eligible domains. Requires DoNotSchedule.
                      nodeAffinityPolicy:
                        type: string
                        enum: [Honor, Ignore]
                        description: >-
                          Whether the skew includes nodes that nodeSelector and affinity exclude (Ignore) or not (Honor,
                          the default).
                      nodeTaintsPolicy:
                        type: string
                        enum: [Honor, Ignore]
                        description: >-
                          Whether the skew includes nodes with untolerated taints (Ignore, the default) or not (Honor).
                      labelSelector:
                        type: object
                        x-kubernetes-map-type: atomic
                        description: >-
                          Pods to count. An empty selector matches all Pods. Defaults to the members of this cluster.
                        properties:
                          matchLabels:
                            type: object
                            maxProperties: 64
                            description: Labels that must all match.
                            additionalProperties: {type: string, maxLength: 253, description: Label value.}
                          matchExpressions:
                            type: array
                            maxItems: 64
                            x-kubernetes-list-type: atomic
                            description: Label selector requirements, which are ANDed.
                            items:
                              type: object
                              required: [key, operator]
                              description: A label selector requirement.
                              properties:
                                key: {type: string, maxLength: 317, description: Label key.}
                                operator:
                                  type: string
                                  enum: [In, NotIn, Exists, DoesNotExist]
                                  description: Relationship of the key to the values.
                                values:
                                  type: array
                                  maxItems: 1024
                                  x-kubernetes-list-type: atomic
                                  description: Values to compare with. Empty for Exists and DoesNotExist.
                                  items: {type: string, maxLength: 253, description: A value.}
                      matchLabelKeys:
                        type: array
                        maxItems: 64
                        x-kubernetes-list-type: atomic
                        description: >-
                          Keys of the member Pod's labels that are merged into labelSelector as "key in (value)".
                        items: {type: string, maxLength: 317, description: A label key.}
                tolerations:
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  description: Tolerations of the member Pods.
                  items:
                    type: object
                    description: A toleration.
                    properties:
                      key:
                        type: string
                        maxLength: 317
                        description: Taint key. Empty matches all keys and requires operator Exists.
                      operator:
                        type: string
                        enum: ["", Exists, Equal, Lt, Gt]
                        description: >-
                          How value is compared with the taint's value. Exists matches any value, and Lt and Gt compare
                          integers if the API server supports them. Defaults to Equal.
                      value: {type: string, maxLength: 63, description: Taint value. Must be empty with Exists.}
                      effect:
                        type: string
                        enum: ["", NoSchedule, PreferNoSchedule, NoExecute]
                        description: Taint effect. Empty matches all effects.
                      tolerationSeconds:
                        type: integer
                        format: int64
                        description: >-
                          Seconds for which a NoExecute taint is tolerated. If unset, it is tolerated indefinitely.
                nodeSelector:
                  type: object
                  maxProperties: 64
                  description: Labels that a node must have to run a member.
                  x-kubernetes-validations:
                    - rule: >-
                        self.all(key,
                        key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                      message: >-
                        spec.nodeSelector has an invalid label key; use up to 63 letters, digits, '-', '_' and '.', with an
                        optional DNS prefix and '/'
                  additionalProperties:
                    type: string
                    maxLength: 63
                    pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                    description: Label value.
                priorityClassName: {type: string, maxLength: 253, description: PriorityClass of the member Pods.}
                additionalMetadata:
                  type: object
                  description: >-
                    Labels and annotations to add to every object created for the cluster. Keys under
                    etcd-operator.cozystack.io and keys that the operator sets itself are ignored.
                  properties:
                    labels:
                      type: object
                      maxProperties: 64
                      description: Labels.
                      x-kubernetes-validations:
                        - rule: >-
                            self.all(key,
                            key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: >-
                            spec.additionalMetadata.labels has an invalid key; use up to 63 letters, digits, '-', '_' and '.',
                            with an optional DNS prefix and '/'
                      additionalProperties:
                        type: string
                        maxLength: 63
                        pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                        description: Label value.
                    annotations:
                      type: object
                      maxProperties: 64
                      description: Annotations. Their values may total at most 32768 characters.
                      x-kubernetes-validations:
                        - rule: >-
                            self.all(key,
                            key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: >-
                            spec.additionalMetadata.annotations has an invalid key; use up to 63 letters, digits, '-', '_' and
                            '.', with an optional DNS prefix and '/'
                        # A cluster with nine members stores about 40 copies.
                        - rule: self.map(key, self[key].size()).sum() <= 32768
                          message: >-
                            spec.additionalMetadata.annotations values must not total more than 32768 characters,
                            because they are copied to every object of the cluster; shorten them
                      additionalProperties: {type: string, maxLength: 32768, description: Annotation value.}
                podMetadata:
                  type: object
                  description: >-
                    Labels and annotations to add to member Pods, but not to Services, volumes or other objects. They
                    take precedence over additionalMetadata, and helper Pods inherit both in the same way. Keys under
                    etcd-operator.cozystack.io and keys that the operator sets itself are ignored.
                  properties:
                    labels:
                      type: object
                      maxProperties: 64
                      description: Labels.
                      x-kubernetes-validations:
                        - rule: >-
                            self.all(key,
                            key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: >-
                            spec.podMetadata.labels has an invalid key; use up to 63 letters, digits, '-', '_' and '.',
                            with an optional DNS prefix and '/'
                      additionalProperties:
                        type: string
                        maxLength: 63
                        pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                        description: Label value.
                    annotations:
                      type: object
                      maxProperties: 64
                      description: Annotations. Their values may total at most 32768 characters.
                      x-kubernetes-validations:
                        - rule: >-
                            self.all(key,
                            key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: >-
                            spec.podMetadata.annotations has an invalid key; use up to 63 letters, digits, '-', '_' and
                            '.', with an optional DNS prefix and '/'
                        - rule: self.map(key, self[key].size()).sum() <= 32768
                          message: >-
                            spec.podMetadata.annotations values must not total more than 32768 characters,
                            because they are copied to every member; shorten them
                      additionalProperties: {type: string, maxLength: 32768, description: Annotation value.}
                options:
                  type: object
                  description: >-
                    etcd configuration. Unset options use etcd's default unless their description states another.
                  x-kubernetes-validations:
                    - rule: >-
                        !has(self.autoCompactionMode) || self.autoCompactionMode != 'revision' ||
                        !has(self.autoCompactionRetention) || self.autoCompactionRetention.matches('^[0-9]+$')
                      fieldPath: .autoCompactionRetention
                      message: >-
                        spec.options.autoCompactionRetention must be a number of revisions when autoCompactionMode is
                        revision; use a number such as 1000, or mode periodic for a duration
                  # npm run generate writes these from api/etcd-options.ts.
                  properties:
                    quotaBackendBytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 281474976710656
                      description: >-
                        Maximum database size in bytes, at which etcd rejects writes until space is freed. 0 means
                        etcd's default of 2 GiB. If unset, a cluster that starts empty gets a quota that fits
                        storage.size, up to 2 GiB, and other clusters get 2 GiB.
                    autoCompactionMode:
                      type: string
                      enum:
                        - periodic
                        - revision
                      description: Whether autoCompactionRetention is a duration (periodic) or a number of revisions (revision).
                    autoCompactionRetention:
                      type: string
                      maxLength: 64
                      pattern: ^([0-9]+|([0-9]+([.][0-9]*)?(ns|us|µs|ms|s|m|h))+)$
                      description: >-
                        History to keep during automatic compaction: in periodic mode a duration such as 30m or 1h30m,
                        or a number of hours; in revision mode a number of revisions. The operator also discards the
                        oldest revisions when they fill the database, unless this is 0.
                      x-kubernetes-validations:
                        - rule: self.matches('^([0-9]+|([0-9]+([.][0-9]*)?(ns|us|µs|ms|s|m|h))+)$')
                          message: >-
                            spec.options.autoCompactionRetention must be a duration or a number; use 30m or 1h30m, or a
                            number of hours (mode periodic) or revisions (mode revision)
                    snapshotCount:
                      type: integer
                      format: int64
                      minimum: 1
                      maximum: 9007199254740991
                      description: Number of committed transactions after which a member saves a Raft snapshot and
                        truncates its log.
                    maxRequestBytes:
                      type: integer
                      format: int64
                      minimum: 65536
                      maximum: 10485760
                      description: >-
                        Maximum request size in bytes. Defaults to 1.5 MiB. A large request delays all others, and many
                        of them can cause a leader election. Clients have their own limits: etcd's Go client sends at
                        most 2 MiB by default.
                    logLevel:
                      type: string
                      enum:
                        - debug
                        - info
                        - warn
                      description: Minimum level of the messages that etcd logs. Defaults to info.
                    electionTimeoutMilliseconds:
                      type: integer
                      format: int64
                      minimum: 1000
                      maximum: 10000
                      description: >-
                        How long members wait for an unresponsive leader before starting an election. Defaults to 1000.
                        Increase it if slow disks or networks cause frequent leader changes. Writes then stall longer
                        after a leader failure, and the minimum lease TTL is 1.5 times this value.
                    maxTxnOps:
                      type: integer
                      format: int64
                      minimum: 1
                      maximum: 100000
                      description: >-
                        Maximum number of operations per transaction. Defaults to 128. A large transaction delays all
                        other requests.
                    watchProgressNotifyInterval:
                      type: string
                      maxLength: 20
                      pattern: ^([0-9]{1,3}(ms|s|m|h)){1,2}$
                      description: >-
                        How often etcd reports the current revision to idle watches that request progress notifications,
                        as those of kube-apiserver do. Defaults to 10m; kubeadm uses 5s. etcd raises values below 100ms
                        to that minimum.
                      x-kubernetes-validations:
                        - rule: self.matches('^([0-9]{1,3}(ms|s|m|h)){1,2}$')
                          message: spec.options.watchProgressNotifyInterval must be a duration; use 5s or 1m30s
                    tlsMinVersion:
                      type: string
                      enum:
                        - TLS1.2
                        - TLS1.3
                      description: >-
                        Lowest TLS version that members accept from clients and peers, where spec.tls enables TLS.
                        Defaults to TLS1.2. Requires etcd 3.5.8 or later.
                    cipherSuites:
                      type: array
                      maxItems: 8
                      items:
                        type: string
                        enum:
                          - TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256
                          - TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384
                          - TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256
                          - TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305
                          - TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256
                          - TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384
                          - TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256
                          - TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305
                        description: IANA name of a cipher suite.
                      description: >-
                        Cipher suites that members accept from clients and peers that use TLS 1.2. Defaults to Go's.
                        Include a suite for the key type of each certificate, ECDSA or RSA. TLS 1.3 stays enabled, and
                        its suites cannot be configured. Requires etcd 3.5.8 or later.
                      x-kubernetes-validations:
                        - rule: "'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256' in self || 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'
                            in self"
                          message: >-
                            spec.options.cipherSuites lacks the suite that HTTP/2 requires; add
                            TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256 or TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256
                    authTokenTTLSeconds:
                      type: integer
                      format: int64
                      minimum: 60
                      maximum: 31536000
                      description: >-
                        How long a member accepts the token from a password login after its last use on that member.
                        Defaults to 300. Increase it for clients that do not log in again. Members keep all unexpired
                        tokens in memory and lose them when they restart.
                    grpcKeepaliveInterval:
                      type: string
                      maxLength: 20
                      pattern: ^([0-9]{1,3}(ms|s|m|h)){1,2}$
                      description: >-
                        How long a client connection may be idle before the member pings it. Defaults to 2h. Only for
                        clusters without spec.tls.client, because etcd does not ping TLS connections.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('^([0-9]{1,3}(ms|s|m|h)){1,2}$') && duration(self) >= duration('1s') &&
                            duration(self) <= duration('24h')
                          message: spec.options.grpcKeepaliveInterval must be a duration within its limits; use 1s to 24h
                    grpcKeepaliveTimeout:
                      type: string
                      maxLength: 20
                      pattern: ^([0-9]{1,3}(ms|s|m|h)){1,2}$
                      description: >-
                        How long a member waits for the response to a ping before it closes the connection. Defaults to
                        20s. Only for clusters without spec.tls.client.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('^([0-9]{1,3}(ms|s|m|h)){1,2}$') && duration(self) >= duration('1s') &&
                            duration(self) <= duration('24h')
                          message: spec.options.grpcKeepaliveTimeout must be a duration within its limits; use 1s to 24h
                    grpcKeepaliveMinTime:
                      type: string
                      maxLength: 20
                      pattern: ^([0-9]{1,3}(ms|s|m|h)){1,2}$
                      description: >-
                        Shortest interval at which clients may ping before they are disconnected with too_many_pings.
                        Defaults to 5s. At most 9s, because the operator pings every 10s. etcd does not limit pings on
                        TLS connections.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('^([0-9]{1,3}(ms|s|m|h)){1,2}$') && duration(self) >= duration('1ms') &&
                            duration(self) <= duration('9s')
                          message: spec.options.grpcKeepaliveMinTime must be a duration within its limits; use 1ms to 9s
                    backendFreelistType:
                      type: string
                      enum:
                        - map
                        - array
                      description: >-
                        How the database tracks its free pages. Defaults to map. array reuses the first free pages of
                        the file, but is slower in a large, fragmented database.
                    metrics:
                      type: string
                      enum:
                        - basic
                        - extensive
                      description: >-
                        Detail of the metrics of members. Defaults to basic. extensive adds the histogram
                        grpc_server_handling_seconds for each gRPC method.
                    heartbeatIntervalMilliseconds:
                      type: integer
                      format: int64
                      minimum: 50
                      maximum: 500
                      description: >-
                        How often the leader contacts the other members. Defaults to 100. A value above a fifth of
                        electionTimeoutMilliseconds, which etcd would reject, is lowered to that.
                extraArgs:
                  type: object
                  maxProperties: 64
                  description: >-
                    etcd flags by name, without the leading dashes. Accepts all except those that the operator sets or
                    that endanger data or security. If a flag has a field in options, that takes precedence.
                  # npm run generate writes these from api/etcd-options.ts and api/etcd-flags.ts.
                  x-kubernetes-validations:
                    - rule: >-
                        self.all(flag, flag in ['quota-backend-bytes', 'auto-compaction-mode',
                        'auto-compaction-retention', 'snapshot-count', 'max-request-bytes', 'log-level',
                        'election-timeout', 'max-txn-ops', 'watch-progress-notify-interval',
                        'experimental-watch-progress-notify-interval', 'tls-min-version', 'cipher-suites',
                        'auth-token-ttl', 'grpc-keepalive-interval', 'grpc-keepalive-timeout',
                        'grpc-keepalive-min-time', 'backend-bbolt-freelist-type', 'metrics', 'heartbeat-interval',
                        'experimental-initial-corrupt-check', 'strict-reconfig-check', 'pre-vote', 'logger'] ||
                        flag.matches('^(experimental-)?(backend-batch-interval|backend-batch-limit|bcrypt-cost|bootstrap-defrag-threshold-megabytes|compact-hash-check-enabled|compact-hash-check-time|compaction-batch-limit|compaction-sleep-interval|corrupt-check-time|cors|distributed-tracing-address|distributed-tracing-sampling-rate|distributed-tracing-service-name|enable-distributed-tracing|enable-grpc-gateway|enable-lease-checkpoint|enable-lease-checkpoint-persist|enable-pprof|host-whitelist|initial-election-tick-advance|log-format|max-concurrent-streams|max-snapshots|max-wals|snapshot-catchup-entries|stop-grpc-service-on-defrag|tls-max-version|txn-mode-write-with-shared-buffer|warning-apply-duration|warning-unary-request-duration|feature-gates|name|initial-cluster.*|discovery.*|max-learners|downgrade-check-time|config-file|listen-.*|.*advertise-.*|socket-reuse-.*|data-dir|wal-dir|cert-file|key-file|trusted-ca-file|client-.*|peer-.*|auto-tls|self-signed-cert-validity|auth-token|log-outputs|enable-log-rotation|log-rotation-config-json|unsafe-no-fsync|force-new-cluster|enable-v2.*|v2-deprecation|proxy.*|memory-mlock|raft-read-timeout|raft-write-timeout|distributed-tracing-instance-id)$'))
                      message: >-
                        spec.extraArgs has a key that is not a flag of etcd 3.5 to 3.7; check its spelling, and leave
                        out the leading dashes
                    - rule: >-
                        self.all(flag,
                        !flag.matches('^(experimental-)?(name|initial-cluster.*|discovery.*|max-learners|downgrade-check-time|config-file)$'))
                      message: >-
                        spec.extraArgs cannot set name, initial-cluster*, discovery*, max-learners, downgrade-check-time
                        or config-file, because the operator configures, adds and downgrades the members; remove it
                    - rule: self.all(flag, !flag.matches('^(experimental-)?(listen-.*|.*advertise-.*|socket-reuse-.*)$'))
                      message: >-
                        spec.extraArgs cannot set listen-*, *advertise-* or socket-reuse-*, because the Services and
                        probes depend on the ports and addresses; use spec.externalService for other names
                    - rule: self.all(flag, !flag.matches('^(experimental-)?(data-dir|wal-dir)$'))
                      message: >-
                        spec.extraArgs cannot set data-dir or wal-dir, because the operator finds a member's data by its
                        path; use spec.storage
                    - rule: >-
                        self.all(flag,
                        !flag.matches('^(experimental-)?(cert-file|key-file|trusted-ca-file|client-.*|peer-.*|auto-tls|self-signed-cert-validity)$'))
                      message: >-
                        spec.extraArgs cannot set cert-file, key-file, trusted-ca-file, client-*, peer-*, auto-tls or
                        self-signed-cert-validity, because the operator mounts the certificates and decides whom members
                        trust; use spec.tls
                    - rule: self.all(flag, !flag.matches('^(experimental-)?(auth-token)$'))
                      message: spec.extraArgs cannot set auth-token, because the operator mounts the signing key; use
                        spec.auth.jwt
                    - rule: >-
                        self.all(flag,
                        !flag.matches('^(experimental-)?(log-outputs|enable-log-rotation|log-rotation-config-json)$'))
                      message: >-
                        spec.extraArgs cannot set log-outputs, enable-log-rotation or log-rotation-config-json, because
                        the operator reads the cause of a crash from the container's output; remove it
                    - rule: self.all(flag, !flag.matches('^(experimental-)?(unsafe-no-fsync)$'))
                      message: >-
                        spec.extraArgs cannot set unsafe-no-fsync, because a power failure would lose acknowledged
                        writes; remove it
                    - rule: self.all(flag, !flag.matches('^(experimental-)?(force-new-cluster)$'))
                      message: >-
                        spec.extraArgs cannot set force-new-cluster, because each member would form a cluster of its
                        own; use spec.recovery after a quorum loss
                    - rule: self.all(flag, !flag.matches('^(experimental-)?(enable-v2.*|v2-deprecation|proxy.*)$'))
                      message: >-
                        spec.extraArgs cannot set enable-v2*, v2-deprecation or proxy*, because backups and spec.auth do
                        not cover the v2 API; remove it
                    - rule: self.all(flag, !flag.matches('^(experimental-)?(memory-mlock)$'))
                      message: >-
                        spec.extraArgs cannot set memory-mlock, because members lack the capability IPC_LOCK, so all of
                        them would fail once the database outgrows the node's limit; remove it
                    - rule: self.all(flag, !flag.matches('^(experimental-)?(raft-read-timeout|raft-write-timeout)$'))
                      message: >-
                        spec.extraArgs cannot set raft-read-timeout or raft-write-timeout, because members use a
                        configuration file, from which etcd does not read these; remove it
                    - rule: self.all(flag, !flag.matches('^(experimental-)?(distributed-tracing-instance-id)$'))
                      message: >-
                        spec.extraArgs cannot set distributed-tracing-instance-id, because it must differ between
                        members, which all get the same flags; remove it
                    - rule: >-
                        self.all(flag,
                        !flag.matches('^(experimental-)?(backend-batch-interval|compact-hash-check-time|compaction-sleep-interval|corrupt-check-time|warning-apply-duration|warning-unary-request-duration)$')
                        || self[flag].matches('^([0-9]{1,3}(ms|s|m|h)){1,2}$'))
                      message: >-
                        spec.extraArgs has an invalid backend-batch-interval, compact-hash-check-time,
                        compaction-sleep-interval, corrupt-check-time, warning-apply-duration or
                        warning-unary-request-duration; use a duration such as 100ms or 1m30s
                    - rule: >-
                        self.all(flag,
                        !flag.matches('^(experimental-)?(backend-batch-limit|bootstrap-defrag-threshold-megabytes|compaction-batch-limit|distributed-tracing-sampling-rate|snapshot-catchup-entries)$')
                        || self[flag].matches('^[0-9]{1,10}$'))
                      message: >-
                        spec.extraArgs has an invalid backend-batch-limit, bootstrap-defrag-threshold-megabytes,
                        compaction-batch-limit, distributed-tracing-sampling-rate or snapshot-catchup-entries; use a
                        whole number
                    - rule: self.all(flag, !flag.matches('^(experimental-)?(bcrypt-cost)$') ||
                        self[flag].matches('^1[0-3]$'))
                      message: spec.extraArgs has an invalid bcrypt-cost; use a whole number from 10, etcd's default, to 13
                    - rule: >-
                        self.all(flag,
                        !flag.matches('^(experimental-)?(compact-hash-check-enabled|enable-distributed-tracing|enable-grpc-gateway|enable-lease-checkpoint|enable-lease-checkpoint-persist|enable-pprof|initial-election-tick-advance|stop-grpc-service-on-defrag|txn-mode-write-with-shared-buffer)$')
                        || self[flag].matches('^(true|false)$'))
                      message: >-
                        spec.extraArgs has an invalid compact-hash-check-enabled, enable-distributed-tracing,
                        enable-grpc-gateway, enable-lease-checkpoint, enable-lease-checkpoint-persist, enable-pprof,
                        initial-election-tick-advance, stop-grpc-service-on-defrag or txn-mode-write-with-shared-buffer;
                        use true or false
                    - rule: >-
                        self.all(flag, !flag.matches('^(experimental-)?(cors)$') ||
                        self[flag].matches('^([*]|https?://[^,/ ]+:[0-9]+(,https?://[^,/ ]+:[0-9]+)*)$'))
                      message: >-
                        spec.extraArgs has an invalid cors; use * or a list of origins with ports, such as
                        https://ui.example.org:8443
                    - rule: >-
                        self.all(flag,
                        !flag.matches('^(experimental-)?(distributed-tracing-address|distributed-tracing-service-name|host-whitelist)$')
                        || self[flag].matches('^[!-~]+$'))
                      message: >-
                        spec.extraArgs has an invalid distributed-tracing-address, distributed-tracing-service-name or
                        host-whitelist; use ASCII text without spaces
                    - rule: >-
                        self.all(flag, !flag.matches('^(experimental-)?(log-format)$') ||
                        self[flag].matches('^(json|console)$'))
                      message: spec.extraArgs has an invalid log-format; use json or console
                    - rule: >-
                        self.all(flag, !flag.matches('^(experimental-)?(max-concurrent-streams)$') ||
                        self[flag].matches('^[1-9][0-9]{2,9}$'))
                      message: spec.extraArgs has an invalid max-concurrent-streams; use a whole number, at least 100
                    - rule: >-
                        self.all(flag, !flag.matches('^(experimental-)?(max-snapshots|max-wals)$') ||
                        self[flag].matches('^[1-9][0-9]{0,3}$'))
                      message: spec.extraArgs has an invalid max-snapshots or max-wals; use a whole number from 1 to 9999
                    - rule: >-
                        self.all(flag, !flag.matches('^(experimental-)?(tls-max-version)$') ||
                        self[flag].matches('^(TLS1[.]2|TLS1[.]3)$'))
                      message: spec.extraArgs has an invalid tls-max-version; use TLS1.2 or TLS1.3
                    - rule: >-
                        self.all(flag, !flag.matches('^(experimental-)?(feature-gates)$') ||
                        self[flag].matches('^((CompactHashCheck|FastLeaseKeepAlive|LeaseCheckpoint|LeaseCheckpointPersist|PriorityRequest|SetMemberLocalAddr|StopGRPCServiceOnDefrag|TxnModeWriteWithSharedBuffer)=(true|false)|InitialCorruptCheck=true)(,((CompactHashCheck|FastLeaseKeepAlive|LeaseCheckpoint|LeaseCheckpointPersist|PriorityRequest|SetMemberLocalAddr|StopGRPCServiceOnDefrag|TxnModeWriteWithSharedBuffer)=(true|false)|InitialCorruptCheck=true))*$'))
                      message: >-
                        spec.extraArgs has an invalid feature-gates; use a list such as A=true,B=false of
                        CompactHashCheck, FastLeaseKeepAlive, LeaseCheckpoint, LeaseCheckpointPersist, PriorityRequest,
                        SetMemberLocalAddr, StopGRPCServiceOnDefrag, TxnModeWriteWithSharedBuffer
                    - rule: >-
                        !('quota-backend-bytes' in self) || (self['quota-backend-bytes'].matches('^[0-9]{1,16}$') &&
                        int(self['quota-backend-bytes']) >= 0 && int(self['quota-backend-bytes']) <= 281474976710656)
                      message: >-
                        spec.extraArgs has an invalid quota-backend-bytes; use a whole number of bytes up to 256 TiB, or
                        0 for etcd's default (a negative number would disable the quota)
                    - rule: "!('auto-compaction-mode' in self) || (self['auto-compaction-mode'] in ['periodic', 'revision'])"
                      message: spec.extraArgs has an invalid auto-compaction-mode; use periodic or revision
                    - rule: >-
                        !('auto-compaction-retention' in self) ||
                        (self['auto-compaction-retention'].matches('^([0-9]+|([0-9]+([.][0-9]*)?(ns|us|µs|ms|s|m|h))+)$'))
                      message: >-
                        spec.extraArgs has an invalid auto-compaction-retention; use a duration such as 30m or 1h30m, or
                        a whole number
                    - rule: >-
                        !('snapshot-count' in self) || (self['snapshot-count'].matches('^[0-9]{1,16}$') &&
                        int(self['snapshot-count']) >= 1 && int(self['snapshot-count']) <= 9007199254740991)
                      message: spec.extraArgs has an invalid snapshot-count; use a whole number of transactions, at least 1
                    - rule: >-
                        !('max-request-bytes' in self) || (self['max-request-bytes'].matches('^[0-9]{1,16}$') &&
                        int(self['max-request-bytes']) >= 65536 && int(self['max-request-bytes']) <= 10485760)
                      message: >-
                        spec.extraArgs has an invalid max-request-bytes; use a whole number of bytes from 65536 (64 KiB)
                        to 10485760 (10 MiB)
                    - rule: "!('log-level' in self) || (self['log-level'] in ['debug', 'info', 'warn'])"
                      message: spec.extraArgs has an invalid log-level; use debug, info or warn
                    - rule: >-
                        !('election-timeout' in self) || (self['election-timeout'].matches('^[0-9]{1,16}$') &&
                        int(self['election-timeout']) >= 1000 && int(self['election-timeout']) <= 10000)
                      message: >-
                        spec.extraArgs has an invalid election-timeout; use a whole number of milliseconds from 1000 to
                        10000
                    - rule: >-
                        !('max-txn-ops' in self) || (self['max-txn-ops'].matches('^[0-9]{1,16}$') &&
                        int(self['max-txn-ops']) >= 1 && int(self['max-txn-ops']) <= 100000)
                      message: spec.extraArgs has an invalid max-txn-ops; use a whole number of operations from 1 to 100000
                    - rule: >-
                        !('watch-progress-notify-interval' in self) ||
                        (self['watch-progress-notify-interval'].matches('^([0-9]{1,3}(ms|s|m|h)){1,2}$'))
                      message: spec.extraArgs has an invalid watch-progress-notify-interval; use a duration such as 5s or 1m30s
                    - rule: >-
                        !('experimental-watch-progress-notify-interval' in self) ||
                        (self['experimental-watch-progress-notify-interval'].matches('^([0-9]{1,3}(ms|s|m|h)){1,2}$'))
                      message: >-
                        spec.extraArgs has an invalid experimental-watch-progress-notify-interval; use a duration such
                        as 5s or 1m30s
                    - rule: "!('tls-min-version' in self) || (self['tls-min-version'] in ['TLS1.2', 'TLS1.3'])"
                      message: spec.extraArgs has an invalid tls-min-version; use TLS1.2 or TLS1.3
                    - rule: >-
                        !('cipher-suites' in self) ||
                        (self['cipher-suites'].matches('^(TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256|TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384|TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256|TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305|TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256|TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384|TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256|TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305)(,(TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256|TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384|TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256|TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305|TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256|TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384|TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256|TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305)){0,7}$')
                        &&
                        self['cipher-suites'].matches('TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256|TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256'))
                      message: >-
                        spec.extraArgs has an invalid cipher-suites; use a list of ECDHE suites with AES-GCM or ChaCha20
                        that includes TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256 or TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256
                    - rule: >-
                        !('auth-token-ttl' in self) || (self['auth-token-ttl'].matches('^[0-9]{1,16}$') &&
                        int(self['auth-token-ttl']) >= 60 && int(self['auth-token-ttl']) <= 31536000)
                      message: >-
                        spec.extraArgs has an invalid auth-token-ttl; use a whole number of seconds from 60 to 31536000
                        (one year)
                    - rule: >-
                        !('grpc-keepalive-interval' in self) ||
                        (self['grpc-keepalive-interval'].matches('^([0-9]{1,3}(ms|s|m|h)){1,2}$') &&
                        duration(self['grpc-keepalive-interval']) >= duration('1s') &&
                        duration(self['grpc-keepalive-interval']) <= duration('24h'))
                      message: spec.extraArgs has an invalid grpc-keepalive-interval; use a duration from 1s to 24h
                    - rule: >-
                        !('grpc-keepalive-timeout' in self) ||
                        (self['grpc-keepalive-timeout'].matches('^([0-9]{1,3}(ms|s|m|h)){1,2}$') &&
                        duration(self['grpc-keepalive-timeout']) >= duration('1s') &&
                        duration(self['grpc-keepalive-timeout']) <= duration('24h'))
                      message: spec.extraArgs has an invalid grpc-keepalive-timeout; use a duration from 1s to 24h
                    - rule: >-
                        !('grpc-keepalive-min-time' in self) ||
                        (self['grpc-keepalive-min-time'].matches('^([0-9]{1,3}(ms|s|m|h)){1,2}$') &&
                        duration(self['grpc-keepalive-min-time']) >= duration('1ms') &&
                        duration(self['grpc-keepalive-min-time']) <= duration('9s'))
                      message: spec.extraArgs has an invalid grpc-keepalive-min-time; use a duration from 1ms to 9s
                    - rule: >-
                        !('backend-bbolt-freelist-type' in self) || (self['backend-bbolt-freelist-type'] in ['map',
                        'array'])
                      message: spec.extraArgs has an invalid backend-bbolt-freelist-type; use map or array
                    - rule: "!('metrics' in self) || (self['metrics'] in ['basic', 'extensive'])"
                      message: spec.extraArgs has an invalid metrics; use basic or extensive
                    - rule: >-
                        !('heartbeat-interval' in self) || (self['heartbeat-interval'].matches('^[0-9]{1,16}$') &&
                        int(self['heartbeat-interval']) >= 50 && int(self['heartbeat-interval']) <= 500)
                      message: spec.extraArgs has an invalid heartbeat-interval; use a whole number of milliseconds from
                        50 to 500
                    - rule: >-
                        !('experimental-initial-corrupt-check' in self) || self['experimental-initial-corrupt-check'] ==
                        'true'
                      message: >-
                        spec.extraArgs has an invalid experimental-initial-corrupt-check; every member requires true, so
                        use that or remove the flag
                    - rule: "!('strict-reconfig-check' in self) || self['strict-reconfig-check'] == 'true'"
                      message: >-
                        spec.extraArgs has an invalid strict-reconfig-check; every member requires true, so use that or
                        remove the flag
                    - rule: "!('pre-vote' in self) || self['pre-vote'] == 'true'"
                      message: spec.extraArgs has an invalid pre-vote; every member requires true, so use that or remove
                        the flag
                    - rule: "!('logger' in self) || self['logger'] == 'zap'"
                      message: spec.extraArgs has an invalid logger; every member requires zap, so use that or remove the flag
                  additionalProperties: {type: string, maxLength: 512, description: Flag value.}
                clientService:
                  type: object
                  description: Configuration of the client Service.
                  properties:
                    ipFamilyPolicy:
                      type: string
                      enum: [SingleStack, PreferDualStack, RequireDualStack]
                      description: Whether the Service has addresses of both IP families. Defaults to SingleStack.
                    trafficDistribution:
                      type: string
                      enum: [PreferClose, PreferSameZone, PreferSameNode]
                      description: >-
                        Routing preference of the Service. PreferClose and PreferSameZone prefer members in the client's
                        zone, and PreferSameNode (Kubernetes 1.34 or later) those on its node. If unset, there is no
                        preference.
                externalService:
                  type: object
                  required: [type, names]
                  description: >-
                    Creates the Service <name>-external for clients outside the Kubernetes cluster. Requires mutual TLS
                    or spec.auth, and routes to members only while they enforce one of them. You can add, change or
                    remove it at any time without restarting members.
                  x-kubernetes-validations:
                    - rule: self.type == 'NodePort' || !has(self.nodePort)
                      fieldPath: .nodePort
                      message: spec.externalService.nodePort requires type NodePort; change the type, or remove the port
                    - rule: >-
                        self.type == 'LoadBalancer' ||
                        (!has(self.loadBalancerClass) && !has(self.loadBalancerSourceRanges))
                      fieldPath: .type
                      message: >-
                        spec.externalService.type must be LoadBalancer with loadBalancerClass or
                        loadBalancerSourceRanges; change the type, or remove these fields
                    - rule: >-
                        self.type == 'NodePort' || oldSelf.type == 'NodePort' || (has(self.loadBalancerClass) ?
                        has(oldSelf.loadBalancerClass) && self.loadBalancerClass == oldSelf.loadBalancerClass :
                        !has(oldSelf.loadBalancerClass))
                      fieldPath: .loadBalancerClass
                      message: >-
                        spec.externalService.loadBalancerClass is immutable, as it is in a Service; remove
                        spec.externalService, and add it again once the Service is gone
                  properties:
                    type: {type: string, enum: [LoadBalancer, NodePort], description: Type of the Service.}
                    names:
                      type: array
                      minItems: 1
                      maxItems: 8
                      x-kubernetes-list-type: set
                      description: >-
                        DNS names and IP addresses that clients connect to. The first is published as the endpoint.
                        cert-manager adds them to the server certificate, and your own certificate must include them.
                        The operator creates no DNS records.
                      items:
                        type: string
                        maxLength: 253
                        description: A DNS name without a wildcard, or an IP address.
                        x-kubernetes-validations:
                          - rule: >-
                              self.matches(r'^([a-z0-9]([-a-z0-9]*[a-z0-9])?\.)*[a-z]([-a-z0-9]*[a-z0-9])?$') ||
                              self.matches(r'^((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d)$') ||
                              self.lowerAscii().matches(r'^([\da-f]{1,4}(:[\da-f]{1,4}){5}:([\da-f]{1,4}:[\da-f]{1,4}|((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d))|([\da-f]{1,4}(:[\da-f]{1,4})*)?::(([\da-f]{1,4}:)*([\da-f]{1,4}|((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d)))?)$') &&
                              !(self.contains('::') && self.matches(r'^:*([^:]+:+){6}([^:]+:+[^:/]|\d+\.)'))
                            message: >-
                              spec.externalService.names has an invalid name; use a lowercase DNS name or an IP address,
                              without a scheme, port or wildcard
                    nodePort:
                      type: integer
                      format: int32
                      minimum: 1
                      maximum: 65535
                      description: Port on every node, with type NodePort. If unset, Kubernetes chooses one.
                    annotations:
                      type: object
                      maxProperties: 32
                      description: Annotations of this Service, such as those for a load balancer or external-dns.
                      x-kubernetes-validations:
                        - rule: >-
                            self.all(key,
                            key.matches('^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                          message: >-
                            spec.externalService.annotations has an invalid key; use up to 63 letters, digits, '-', '_' and '.',
                            with an optional DNS prefix and '/'
                      additionalProperties: {type: string, maxLength: 4096, description: Annotation value.}
                    loadBalancerClass:
                      type: string
                      minLength: 1
                      maxLength: 317
                      description: Load balancer implementation. Defaults to that of the cloud provider. Immutable.
                    loadBalancerSourceRanges:
                      type: array
                      minItems: 1
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      description: Client addresses that the load balancer admits, if it supports that. Defaults to all.
                      items:
                        type: string
                        maxLength: 49
                        description: IP range in CIDR notation, such as 192.0.2.0/24.
                        x-kubernetes-validations:
                          - rule: >-
                              self.matches(r'^((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d)/(3[0-2]|[12]?\d)$') ||
                              self.lowerAscii().matches(r'^([\da-f]{1,4}(:[\da-f]{1,4}){5}:([\da-f]{1,4}:[\da-f]{1,4}|((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d))|([\da-f]{1,4}(:[\da-f]{1,4})*)?::(([\da-f]{1,4}:)*([\da-f]{1,4}|((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d)))?)/(12[0-8]|(1[01]|[1-9]?)\d)$') &&
                              !(self.contains('::') && self.matches(r'^:*([^:]+:+){6}([^:]+:+[^:/]|\d+\.)'))
                            message: >-
                              spec.externalService.loadBalancerSourceRanges has an invalid range; use a value such as
                              192.0.2.0/24
                    ipFamilyPolicy:
                      type: string
                      enum: [SingleStack, PreferDualStack, RequireDualStack]
                      description: Whether the Service has addresses of both IP families. Defaults to SingleStack.
                    externalTrafficPolicy:
                      type: string
                      enum: [Cluster, Local]
                      description: >-
                        Local preserves client addresses, but only nodes that run a member accept connections. Defaults
                        to Cluster.
                tls:
                  type: object
                  description: >-
                    TLS for client and peer connections, configured separately. You can enable TLS and change its
                    Secrets and issuers on a running cluster. Once members use it (see status.pendingTLS), only
                    plaintextClients disables client TLS. Peers keep TLS for good.
                  x-kubernetes-validations:
                    - rule: '!has(self.client) || !has(self.plaintextClients) || !self.plaintextClients'
                      message: spec.tls.plaintextClients and spec.tls.client are mutually exclusive; remove one of them
                  properties:
                    plaintextClients:
                      type: boolean
                      description: >-
                        Makes members serve clients without TLS, even if they have used it so far. With managed, only the
                        peers get TLS.
                    managed:
                      type: boolean
                      description: >-
                        Enables mutual TLS for clients and peers, from two CAs that cert-manager creates and renews for
                        this cluster. client and peer each take precedence if they are set.
                    client:
                      type: object
                      description: >-
                        TLS between clients and members, with certificates from your own Secret or from cert-manager. If
                        unset, clients connect in plaintext.
                      x-kubernetes-validations:
                        - rule: has(self.serverSecretRef) != has(self.certManager)
                          message: >-
                            spec.tls.client requires exactly one of serverSecretRef and certManager; specify the Secret
                            with the server certificate, or a cert-manager issuer
                        - rule: '!has(self.operatorClientSecretRef) || !has(self.certManager)'
                          fieldPath: .operatorClientSecretRef
                          message: >-
                            spec.tls.client.operatorClientSecretRef cannot be used with certManager; set
                            certManager.operatorClientIssuerRef instead
                        - rule: '!has(self.gatewayClientSecretRef) || has(self.operatorClientSecretRef)'
                          fieldPath: .gatewayClientSecretRef
                          message: >-
                            spec.tls.client.gatewayClientSecretRef requires mutual TLS with your own Secrets; set
                            operatorClientSecretRef, or remove gatewayClientSecretRef
                      properties:
                        serverSecretRef:
                          type: object
                          required: [name]
                          description: >-
                            Secret with the server certificate (tls.crt, tls.key and ca.crt). It must be valid for all
                            current and future members. With operatorClientSecretRef, clients must present a certificate
                            signed by this ca.crt (see
                            https://github.com/etcd-operator/etcd-operator/blob/main/docs/guides/own-certificates.md#using-your-own-secrets).
                          properties:
                            name: {type: string, minLength: 1, maxLength: 253, description: Name of the Secret.}
                        operatorClientSecretRef:
                          type: object
                          required: [name]
                          description: >-
                            Secret with the operator's client certificate (tls.crt and tls.key). Setting it enables
                            mutual TLS, so members reject clients without a certificate.
                          properties:
                            name: {type: string, minLength: 1, maxLength: 253, description: Name of the Secret.}
                        gatewayClientSecretRef:
                          type: object
                          required: [name]
                          description: >-
                            Secret with a client certificate for etcd's JSON gateway (tls.crt and tls.key), which needs
                            one if the server certificate is not valid for client authentication. It must not have a
                            common name. Running members use it after their next restart.
                          properties:
                            name: {type: string, minLength: 1, maxLength: 253, description: Name of the Secret.}
                        certManager:
                          type: object
                          required: [serverIssuerRef]
                          description: Uses cert-manager to issue and renew the certificates.
                          x-kubernetes-validations:
                            - rule: >-
                                !has(self.renewBefore) || duration(self.renewBefore) < duration(has(self.duration) ?
                                self.duration : '2160h')
                              fieldPath: .renewBefore
                              message: >-
                                spec.tls.client.certManager.renewBefore must be shorter than duration (default 2160h),
                                or certificates would be due for renewal when issued; lower it or raise duration
                            - rule: '!has(self.consumer) || has(self.operatorClientIssuerRef)'
                              fieldPath: .consumer
                              message: >-
                                spec.tls.client.certManager.consumer requires mutual TLS; set operatorClientIssuerRef,
                                or remove consumer
                          properties:
                            serverIssuerRef:
                              type: object
                              required: [name]
                              description: Issuer of the server certificate.
                              x-kubernetes-validations:
                                - rule: >-
                                    self.?group.orValue('cert-manager.io') != 'cert-manager.io' || self.kind in
                                    ['Issuer', 'ClusterIssuer']
                                  fieldPath: .kind
                                  message: >-
                                    spec.tls.client.certManager.serverIssuerRef.kind must be Issuer or
                                    ClusterIssuer; for an external issuer, also set group
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Name of the issuer.}
                                kind:
                                  type: string
                                  default: Issuer
                                  maxLength: 63
                                  pattern: ^[A-Z][A-Za-z0-9]*$
                                  description: >-
                                    Issuer (in the cluster's namespace), ClusterIssuer, or the kind of an external
                                    issuer.
                                group:
                                  type: string
                                  maxLength: 253
                                  pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                                  description: >-
                                    API group of an external issuer, which is restricted like a ClusterIssuer. Defaults
                                    to cert-manager.io.
                            operatorClientIssuerRef:
                              type: object
                              required: [name]
                              description: >-
                                Issuer of the operator's client certificate. Setting it enables mutual TLS, so members
                                reject clients without a certificate from this issuer.
                              x-kubernetes-validations:
                                - rule: >-
                                    self.?group.orValue('cert-manager.io') != 'cert-manager.io' || self.kind in
                                    ['Issuer', 'ClusterIssuer']
                                  fieldPath: .kind
                                  message: >-
                                    spec.tls.client.certManager.operatorClientIssuerRef.kind must be Issuer or
                                    ClusterIssuer; for an external issuer, also set group
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Name of the issuer.}
                                kind:
                                  type: string
                                  default: Issuer
                                  maxLength: 63
                                  pattern: ^[A-Z][A-Za-z0-9]*$
                                  description: >-
                                    Issuer (in the cluster's namespace), ClusterIssuer, or the kind of an external
                                    issuer.
                                group:
                                  type: string
                                  maxLength: 253
                                  pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                                  description: >-
                                    API group of an external issuer, which is restricted like a ClusterIssuer. Defaults
                                    to cert-manager.io.
                            dnsNames:
                              type: array
                              maxItems: 32
                              x-kubernetes-list-type: set
                              description: >-
                                Additional DNS names for the server certificate, such as that of a load balancer. The
                                names of the Services and of every member are always included.
                              items:
                                type: string
                                minLength: 1
                                maxLength: 253
                                pattern: ^(\*\.)?([a-z0-9]([-a-z0-9]*[a-z0-9])?\.)*[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                description: A DNS name. The first label may be *.
                            ipAddresses:
                              type: array
                              maxItems: 32
                              x-kubernetes-list-type: set
                              description: Additional IP addresses for the server certificate.
                              items:
                                type: string
                                minLength: 1
                                maxLength: 45
                                description: 'An IPv4 or IPv6 address.'
                                x-kubernetes-validations:
                                  # Kubernetes 1.30 has neither isIP nor isCIDR. The last line limits the number of groups around "::".
                                  - rule: >-
                                      self.matches(r'^((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d)$') ||
                                      self.lowerAscii().matches(r'^([\da-f]{1,4}(:[\da-f]{1,4}){5}:([\da-f]{1,4}:[\da-f]{1,4}|((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d))|([\da-f]{1,4}(:[\da-f]{1,4})*)?::(([\da-f]{1,4}:)*([\da-f]{1,4}|((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d)))?)$') &&
                                      !(self.contains('::') && self.matches(r'^:*([^:]+:+){6}([^:]+:+[^:/]|\d+\.)'))
                                    message: >-
                                      spec.tls.client.certManager.ipAddresses has an invalid IP address; use a value
                                      such as 203.0.113.7, and list names under dnsNames
                            duration:
                              type: string
                              maxLength: 32
                              pattern: ^(\d+(h|m|s))+$
                              description: >-
                                Certificate lifetime. You can change it at any time, and cert-manager then reissues the
                                certificate. Defaults to 2160h.
                              x-kubernetes-validations:
                                - rule: duration(self) >= duration('1h')
                                  message: >-
                                    spec.tls.client.certManager.duration must be at least 1h, cert-manager's minimum;
                                    use a value such as 2160h
                            renewBefore:
                              type: string
                              maxLength: 32
                              pattern: ^(\d+(h|m|s))+$
                              description: >-
                                How long before expiry cert-manager renews a certificate. Defaults to a third of its
                                lifetime. Renewal does not restart members.
                              x-kubernetes-validations:
                                - rule: duration(self) >= duration('5m')
                                  message: >-
                                    spec.tls.client.certManager.renewBefore must be at least 5m, cert-manager's minimum;
                                    use a value such as 720h
                            includeCommonName:
                              type: boolean
                              description: >-
                                Gives the members' certificate a common name, for issuers that require one. It is
                                *.<cluster>.<namespace>.svc, or another name of the members, such as localhost, if that
                                exceeds 64 characters or is the consumer's common name. Defaults to false.
                            privateKey:
                              type: object
                              description: Private key options. Each renewal generates a new key.
                              x-kubernetes-validations:
                                - rule: >-
                                    !has(self.size) || (self.algorithm == 'RSA' ? self.size in [2048, 3072, 4096] :
                                    self.size in [256, 384, 521])
                                  message: >-
                                    spec.tls.client.certManager.privateKey.size is invalid for the algorithm; use 256,
                                    384 or 521 for ECDSA and 2048, 3072 or 4096 for RSA
                              properties:
                                algorithm:
                                  type: string
                                  default: ECDSA
                                  enum: [ECDSA, RSA]
                                  description: >-
                                    ECDSA, or RSA for clients that do not support ECDSA. RSA handshakes are more
                                    expensive for members.
                                size:
                                  type: integer
                                  format: int32
                                  description: >-
                                    Key size in bits: 256 (default), 384 or 521 for ECDSA, and 2048 (default), 3072 or
                                    4096 for RSA.
                            consumer:
                              type: object
                              description: >-
                                Also issues a client certificate for applications, stored in the Secret named in
                                status.connection.secretName.
                              properties:
                                commonName:
                                  type: string
                                  maxLength: 64
                                  description: >-
                                    Common name of the certificate. Defaults to the cluster's name. With spec.auth,
                                    applications authenticate as the etcd user of this name, so root gives full access
                                    to every application that mounts the Secret. If empty, the certificate has no common
                                    name and applications log in with a password, as etcd's JSON gateway requires.
                    peer:
                      type: object
                      description: >-
                        TLS between members. It is always mutual, so a process without a certificate from the same CA
                        cannot join. If unset, the operator generates a certificate once clients use TLS or passwords.
                      x-kubernetes-validations:
                        - rule: has(self.secretRef) != has(self.certManager)
                          message: >-
                            spec.tls.peer requires exactly one of secretRef and certManager; specify the Secret with the
                            peer certificate, or a cert-manager issuer
                      properties:
                        secretRef:
                          type: object
                          required: [name]
                          description: >-
                            Secret with the peer certificate (tls.crt, tls.key and ca.crt). It must be valid for all
                            current and future members (see
                            https://github.com/etcd-operator/etcd-operator/blob/main/docs/guides/own-certificates.md#using-your-own-secrets).
                          properties:
                            name: {type: string, minLength: 1, maxLength: 253, description: Name of the Secret.}
                        certManager:
                          type: object
                          required: [issuerRef]
                          description: Uses cert-manager to issue and renew the certificate.
                          x-kubernetes-validations:
                            - rule: >-
                                !has(self.renewBefore) || duration(self.renewBefore) < duration(has(self.duration) ?
                                self.duration : '2160h')
                              fieldPath: .renewBefore
                              message: >-
                                spec.tls.peer.certManager.renewBefore must be shorter than duration (default 2160h), or
                                certificates would be due for renewal when issued; lower it or raise duration
                          properties:
                            issuerRef:
                              type: object
                              required: [name]
                              description: >-
                                Issuer of the peer certificate. Use a dedicated CA, because any process with a
                                certificate from it can join as a member.
                              x-kubernetes-validations:
                                - rule: >-
                                    self.?group.orValue('cert-manager.io') != 'cert-manager.io' || self.kind in
                                    ['Issuer', 'ClusterIssuer']
                                  fieldPath: .kind
                                  message: >-
                                    spec.tls.peer.certManager.issuerRef.kind must be Issuer or
                                    ClusterIssuer; for an external issuer, also set group
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Name of the issuer.}
                                kind:
                                  type: string
                                  default: Issuer
                                  maxLength: 63
                                  pattern: ^[A-Z][A-Za-z0-9]*$
                                  description: >-
                                    Issuer (in the cluster's namespace), ClusterIssuer, or the kind of an external
                                    issuer.
                                group:
                                  type: string
                                  maxLength: 253
                                  pattern: ^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$
                                  description: >-
                                    API group of an external issuer, which is restricted like a ClusterIssuer. Defaults
                                    to cert-manager.io.
                            duration:
                              type: string
                              maxLength: 32
                              pattern: ^(\d+(h|m|s))+$
                              description: >-
                                Certificate lifetime. You can change it at any time, and cert-manager then reissues the
                                certificate. Defaults to 2160h.
                              x-kubernetes-validations:
                                - rule: duration(self) >= duration('1h')
                                  message: >-
                                    spec.tls.peer.certManager.duration must be at least 1h, cert-manager's minimum; use
                                    a value such as 2160h
                            renewBefore:
                              type: string
                              maxLength: 32
                              pattern: ^(\d+(h|m|s))+$
                              description: >-
                                How long before expiry cert-manager renews a certificate. Defaults to a third of its
                                lifetime. Renewal does not restart members.
                              x-kubernetes-validations:
                                - rule: duration(self) >= duration('5m')
                                  message: >-
                                    spec.tls.peer.certManager.renewBefore must be at least 5m, cert-manager's minimum;
                                    use a value such as 720h
                            includeCommonName:
                              type: boolean
                              description: >-
                                Gives the members' certificate a common name, for issuers that require one. It is
                                *.<cluster>.<namespace>.svc, or another name of the members, such as localhost, if that
                                exceeds 64 characters or is the consumer's common name. Defaults to false.
                            privateKey:
                              type: object
                              description: Private key options. Each renewal generates a new key.
                              x-kubernetes-validations:
                                - rule: >-
                                    !has(self.size) || (self.algorithm == 'RSA' ? self.size in [2048, 3072, 4096] :
                                    self.size in [256, 384, 521])
                                  message: >-
                                    spec.tls.peer.certManager.privateKey.size is invalid for the algorithm; use 256, 384
                                    or 521 for ECDSA and 2048, 3072 or 4096 for RSA
                              properties:
                                algorithm:
                                  type: string
                                  default: ECDSA
                                  enum: [ECDSA, RSA]
                                  description: >-
                                    ECDSA, or RSA for clients that do not support ECDSA. RSA handshakes are more
                                    expensive for members.
                                size:
                                  type: integer
                                  format: int32
                                  description: >-
                                    Key size in bits: 256 (default), 384 or 521 for ECDSA, and 2048 (default), 3072 or
                                    4096 for RSA.
                auth:
                  type: object
                  description: >-
                    etcd authentication, which you can enable or disable at any time. The root password comes from a
                    Secret and changes when you update that Secret.
                  x-kubernetes-validations:
                    - rule: '!has(self.rootCredentialsSecretRef) || !has(self.rootWithoutPassword) || !self.rootWithoutPassword'
                      fieldPath: .rootWithoutPassword
                      message: >-
                        spec.auth.rootWithoutPassword and spec.auth.rootCredentialsSecretRef are mutually exclusive;
                        remove one of them
                  properties:
                    enabled:
                      type: boolean
                      description: >-
                        Whether clients must authenticate. Requires client TLS or allowPlaintext. Authentication is off by
                        default, but once it is on, only an explicit false disables it.
                    allowPlaintext:
                      type: boolean
                      description: >-
                        Allows authentication without spec.tls.client, for existing clients that cannot use TLS yet.
                        Passwords, including that of root, then cross the network unencrypted, and the cluster reports
                        Exposed. EtcdUsers and spec.externalService still need TLS.
                    jwt:
                      type: object
                      required: [secretRef]
                      description: >-
                        Makes members issue JSON Web Tokens instead of simple tokens. They survive the restart of a
                        member, but expire after a fixed time and whenever a user or role changes. Can only be added or
                        removed while authentication is disabled.
                      properties:
                        secretRef:
                          type: object
                          required: [name, key]
                          description: The private key in PEM format, or the HMAC secret. Members read it when they start.
                          properties:
                            name: {type: string, minLength: 1, maxLength: 253, description: Name of the Secret.}
                            key: {type: string, maxLength: 253, pattern: '^[-._a-zA-Z0-9]+$', description: Key in the Secret.}
                        signMethod:
                          type: string
                          enum: [RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512, HS256, HS384, HS512]
                          description: Signature algorithm, which must fit the key. Defaults to RS256.
                        ttl:
                          type: string
                          maxLength: 20
                          pattern: '^([1-9][0-9]{0,5}[smh])([0-9]{1,2}[sm]){0,2}$'
                          description: How long a token is valid, such as 10m. Defaults to 5m.
                    allowUsers:
                      type: array
                      maxItems: 16
                      x-kubernetes-list-type: atomic
                      description: >-
                        Which other namespaces may have EtcdUsers for this cluster, and with which keys. EtcdUsers in the
                        cluster's own namespace are always allowed. Narrowing a rule revokes what it no longer allows.
                      items:
                        type: object
                        required: [namespaceSelector, prefixes]
                        properties:
                          namespaceSelector:
                            type: object
                            description: Selects namespaces by label. An empty selector selects all of them.
                            properties:
                              matchLabels:
                                type: object
                                maxProperties: 16
                                description: Labels that the namespace must have.
                                additionalProperties: {type: string, maxLength: 63, description: Label value.}
                              matchExpressions:
                                type: array
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                                description: Requirements that the namespace's labels must all meet.
                                items:
                                  type: object
                                  required: [key, operator]
                                  x-kubernetes-validations:
                                    - rule: (self.operator in ['In', 'NotIn']) == (has(self.values) && size(self.values) > 0)
                                      message: >-
                                        spec.auth.allowUsers[].namespaceSelector needs values with In and NotIn, and none with other
                                        operators; correct the expression
                                  properties:
                                    key: {type: string, minLength: 1, maxLength: 317, description: Label key.}
                                    operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist], description: How to compare the label.}
                                    values:
                                      type: array
                                      maxItems: 256
                                      x-kubernetes-list-type: atomic
                                      description: Label values, for In and NotIn.
                                      items: {type: string, maxLength: 63}
                          prefixes:
                            type: array
                            minItems: 1
                            maxItems: 32
                            x-kubernetes-list-type: atomic
                            description: >-
                              An EtcdUser may ask for these prefixes and any below them. Each ends in a slash. {namespace}
                              stands for the EtcdUser's namespace, as in /tenants/{namespace}/.
                            items:
                              type: string
                              maxLength: 256
                              x-kubernetes-validations:
                                - rule: self.matches('^([!-z|~]|[{]namespace[}])*/$')
                                  message: >-
                                    spec.auth.allowUsers[].prefixes must end in a slash and be printable ASCII, with braces only in
                                    {namespace}; use a prefix such as /tenants/{namespace}/
                          access: {type: string, enum: [Read, ReadWrite], description: The most that an EtcdUser may ask for. Defaults to ReadWrite.}
                    resetRootPasswordOnRestore:
                      type: boolean
                      description: >-
                        Set to restore a snapshot or archive whose root password is lost. If the data accepts no
                        password that the operator has, root gets the one from rootCredentialsSecretRef. Applies at
                        bootstrap, to an EtcdRestore and to a recovery from a backup. Has no effect with in-memory
                        storage. Defaults to true if the password is generated.
                    rootWithoutPassword:
                      type: boolean
                      description: >-
                        Set for taken-over or restored data whose root user has no password. The operator then
                        authenticates with its client certificate, whose common name must be root. It cannot enable
                        authentication in this mode.
                    rootCredentialsSecretRef:
                      type: object
                      required: [name]
                      description: >-
                        Secret of type kubernetes.io/basic-auth or Opaque with the root password in its password key.
                        If unset, the operator generates the Secret <cluster>-generated-root.
                      properties:
                        name: {type: string, minLength: 1, maxLength: 253, description: Name of the Secret.}
                defragmentation:
                  type: object
                  description: >-
                    Scheduled defragmentation, one member at a time. The operator creates the EtcdDefragPolicy
                    <name>-of-claim from these fields. If unset, members are defragmented only on request or when the
                    database is full.
                  properties:
                    freeSpaceAbove:
                      x-kubernetes-int-or-string: true
                      maxLength: 32
                      pattern: ^\+?(\d+(\.\d*)?|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d{1,2})?$
                      description: >-
                        Free space in a member's database file above which it is defragmented. Defaults to 200Mi.
                      x-kubernetes-validations:
                        - rule: quantity(string(self)).compareTo(quantity('0')) > 0
                          message: spec.defragmentation.freeSpaceAbove must be > 0; omit it to use 200Mi
                    schedule:
                      type: string
                      minLength: 1
                      maxLength: 164
                      description: >-
                        When to check the free space, as a five-field cron expression in UTC. For another time zone, add
                        a prefix such as "CRON_TZ=Europe/Berlin ". Defaults to hourly.
                    suspend: {type: boolean, description: Suspends the schedule. Use it to opt out of a policy's default.}
                networkPolicy:
                  type: object
                  description: >-
                    Creates a NetworkPolicy that allows connections to members only from other members, the operator,
                    snapshot Pods and the sources listed here. If unset, any Pod can connect. Requires a network plugin
                    that enforces NetworkPolicies. You can add, change or remove it at any time without restarting
                    members.
                  properties:
                    clients:
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      description: >-
                        Sources allowed to connect to the client port, 2379. Defaults to all Pods in the cluster's
                        namespace. An empty list allows no applications.
                      items:
                        type: object
                        description: Pods or IP addresses, as in a NetworkPolicyPeer.
                        x-kubernetes-validations:
                          - rule: has(self.ipBlock) != (has(self.podSelector) || has(self.namespaceSelector))
                            message: >-
                              spec.networkPolicy.clients has an entry with both ipBlock and a selector, or with neither;
                              set either ipBlock, or podSelector and/or namespaceSelector
                        properties:
                          podSelector:
                            type: object
                            x-kubernetes-map-type: atomic
                            description: >-
                              Selects Pods in the namespaces matched by namespaceSelector, or in the cluster's namespace
                              if that is unset.
                            properties:
                              matchLabels:
                                type: object
                                description: Labels that must all match.
                                additionalProperties: {type: string, description: Label value.}
                              matchExpressions:
                                type: array
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                                description: Label selector requirements, which are ANDed.
                                items:
                                  type: object
                                  required: [key, operator]
                                  description: A label selector requirement.
                                  properties:
                                    key: {type: string, maxLength: 317, description: Label key.}
                                    operator:
                                      type: string
                                      enum: [In, NotIn, Exists, DoesNotExist]
                                      description: Relationship of the key to the values.
                                    values:
                                      type: array
                                      maxItems: 64
                                      x-kubernetes-list-type: atomic
                                      description: Values to compare with. Empty for Exists and DoesNotExist.
                                      items: {type: string, maxLength: 63, description: A value.}
                          namespaceSelector:
                            type: object
                            x-kubernetes-map-type: atomic
                            description: >-
                              Selects namespaces by label. To match by name, use the label kubernetes.io/metadata.name.
                            properties:
                              matchLabels:
                                type: object
                                description: Labels that must all match.
                                additionalProperties: {type: string, description: Label value.}
                              matchExpressions:
                                type: array
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                                description: Label selector requirements, which are ANDed.
                                items:
                                  type: object
                                  required: [key, operator]
                                  description: A label selector requirement.
                                  properties:
                                    key: {type: string, maxLength: 317, description: Label key.}
                                    operator:
                                      type: string
                                      enum: [In, NotIn, Exists, DoesNotExist]
                                      description: Relationship of the key to the values.
                                    values:
                                      type: array
                                      maxItems: 64
                                      x-kubernetes-list-type: atomic
                                      description: Values to compare with. Empty for Exists and DoesNotExist.
                                      items: {type: string, maxLength: 63, description: A value.}
                          ipBlock:
                            type: object
                            required: [cidr]
                            description: IP range of nodes or of hosts outside the Kubernetes cluster.
                            properties:
                              cidr:
                                type: string
                                maxLength: 49
                                description: IP range in CIDR notation, such as 192.0.2.0/24.
                                x-kubernetes-validations:
                                  # Kubernetes 1.30 has neither isIP nor isCIDR. The last line limits the number of groups around "::".
                                  - rule: >-
                                      self.matches(r'^((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d)/(3[0-2]|[12]?\d)$') ||
                                      self.lowerAscii().matches(r'^([\da-f]{1,4}(:[\da-f]{1,4}){5}:([\da-f]{1,4}:[\da-f]{1,4}|((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d))|([\da-f]{1,4}(:[\da-f]{1,4})*)?::(([\da-f]{1,4}:)*([\da-f]{1,4}|((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d)))?)/(12[0-8]|(1[01]|[1-9]?)\d)$') &&
                                      !(self.contains('::') && self.matches(r'^:*([^:]+:+){6}([^:]+:+[^:/]|\d+\.)'))
                                    message: spec.networkPolicy.clients has an invalid cidr; use a value such as 192.0.2.0/24
                              except:
                                type: array
                                maxItems: 32
                                x-kubernetes-list-type: atomic
                                description: Ranges to exclude from cidr.
                                items: {type: string, maxLength: 49, description: 'A CIDR, such as 192.0.2.0/28.'}
                    metrics:
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      description: >-
                        Sources allowed to scrape the metrics port, 2381, such as the Prometheus namespace. If unset,
                        only the operator can.
                      items:
                        type: object
                        description: Pods or IP addresses, as in a NetworkPolicyPeer.
                        x-kubernetes-validations:
                          - rule: has(self.ipBlock) != (has(self.podSelector) || has(self.namespaceSelector))
                            message: >-
                              spec.networkPolicy.metrics has an entry with both ipBlock and a selector, or with neither;
                              set either ipBlock, or podSelector and/or namespaceSelector
                        properties:
                          podSelector:
                            type: object
                            x-kubernetes-map-type: atomic
                            description: >-
                              Selects Pods in the namespaces matched by namespaceSelector, or in the cluster's namespace
                              if that is unset.
                            properties:
                              matchLabels:
                                type: object
                                description: Labels that must all match.
                                additionalProperties: {type: string, description: Label value.}
                              matchExpressions:
                                type: array
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                                description: Label selector requirements, which are ANDed.
                                items:
                                  type: object
                                  required: [key, operator]
                                  description: A label selector requirement.
                                  properties:
                                    key: {type: string, maxLength: 317, description: Label key.}
                                    operator:
                                      type: string
                                      enum: [In, NotIn, Exists, DoesNotExist]
                                      description: Relationship of the key to the values.
                                    values:
                                      type: array
                                      maxItems: 64
                                      x-kubernetes-list-type: atomic
                                      description: Values to compare with. Empty for Exists and DoesNotExist.
                                      items: {type: string, maxLength: 63, description: A value.}
                          namespaceSelector:
                            type: object
                            x-kubernetes-map-type: atomic
                            description: >-
                              Selects namespaces by label. To match by name, use the label kubernetes.io/metadata.name.
                            properties:
                              matchLabels:
                                type: object
                                description: Labels that must all match.
                                additionalProperties: {type: string, description: Label value.}
                              matchExpressions:
                                type: array
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                                description: Label selector requirements, which are ANDed.
                                items:
                                  type: object
                                  required: [key, operator]
                                  description: A label selector requirement.
                                  properties:
                                    key: {type: string, maxLength: 317, description: Label key.}
                                    operator:
                                      type: string
                                      enum: [In, NotIn, Exists, DoesNotExist]
                                      description: Relationship of the key to the values.
                                    values:
                                      type: array
                                      maxItems: 64
                                      x-kubernetes-list-type: atomic
                                      description: Values to compare with. Empty for Exists and DoesNotExist.
                                      items: {type: string, maxLength: 63, description: A value.}
                          ipBlock:
                            type: object
                            required: [cidr]
                            description: IP range of nodes or of hosts outside the Kubernetes cluster.
                            properties:
                              cidr:
                                type: string
                                maxLength: 49
                                description: IP range in CIDR notation, such as 192.0.2.0/24.
                                x-kubernetes-validations:
                                  # Kubernetes 1.30 has neither isIP nor isCIDR. The last line limits the number of groups around "::".
                                  - rule: >-
                                      self.matches(r'^((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d)/(3[0-2]|[12]?\d)$') ||
                                      self.lowerAscii().matches(r'^([\da-f]{1,4}(:[\da-f]{1,4}){5}:([\da-f]{1,4}:[\da-f]{1,4}|((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d))|([\da-f]{1,4}(:[\da-f]{1,4})*)?::(([\da-f]{1,4}:)*([\da-f]{1,4}|((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d)))?)/(12[0-8]|(1[01]|[1-9]?)\d)$') &&
                                      !(self.contains('::') && self.matches(r'^:*([^:]+:+){6}([^:]+:+[^:/]|\d+\.)'))
                                    message: spec.networkPolicy.metrics has an invalid cidr; use a value such as 192.0.2.0/24
                              except:
                                type: array
                                maxItems: 32
                                x-kubernetes-list-type: atomic
                                description: Ranges to exclude from cidr.
                                items: {type: string, maxLength: 49, description: 'A CIDR, such as 192.0.2.0/28.'}
                imagePullSecrets:
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  description: Image pull Secrets in the cluster's namespace.
                  items:
                    type: object
                    x-kubernetes-map-type: atomic
                    description: A Secret reference.
                    properties:
                      name: {type: string, maxLength: 253, description: Name of the Secret. Entries without a name are ignored.}
                image:
                  type: object
                  description: The etcd container image.
                  properties:
                    repository:
                      type: string
                      maxLength: 255
                      description: >-
                        Image repository without a tag or digest. The tag comes from spec.version. Defaults to the
                        repository that the operator was installed with.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('^([a-zA-Z0-9][-a-zA-Z0-9.]*(:[0-9]+)?/)?[a-z0-9]+([._-]+[a-z0-9]+)*(/[a-z0-9]+([._-]+[a-z0-9]+)*)*$')
                          message: >-
                            spec.image.repository must be an image repository without a tag or digest, such as
                            registry.example.org/mirror/etcd; the tag comes from spec.version
                    digests:
                      type: object
                      maxProperties: 64
                      description: >-
                        Digests by tag, such as v3.6.16. Members and helper Pods run the image with the digest of the tag
                        that follows from version and imageTagSuffix.
                      additionalProperties:
                        type: string
                        maxLength: 71
                        pattern: '^sha256:[0-9a-f]{64}$'
                        description: Image digest, as sha256 followed by a colon and 64 hexadecimal digits.
                imageRepository:
                  type: string
                  maxLength: 255
                  description: The same as image.repository, for compatibility with cozystack/etcd-operator manifests.
                  x-kubernetes-validations:
                    - rule: >-
                        self.matches('^([a-zA-Z0-9][-a-zA-Z0-9.]*(:[0-9]+)?/)?[a-z0-9]+([._-]+[a-z0-9]+)*(/[a-z0-9]+([._-]+[a-z0-9]+)*)*$')
                      message: >-
                        spec.imageRepository must be an image repository without a tag or digest, such as
                        registry.example.org/mirror/etcd; the tag comes from spec.version
                imageTagSuffix:
                  type: string
                  maxLength: 64
                  description: Text to append to the image's tag, which is v followed by the version. For example, -fips.
                  x-kubernetes-validations:
                    - rule: self.matches('^([-._a-zA-Z][-._a-zA-Z0-9]*)?$')
                      message: >-
                        spec.imageTagSuffix must be the end of an image tag that does not start with a digit, such as
                        -fips; for a digest, use spec.image.digests
                rebalance:
                  type: boolean
                  description: >-
                    Moves a member when the loss of one node or zone would cost the quorum and a better node exists. The
                    member gets a new volume, and the move needs room for one more member. Defaults to true.
                slowMembers:
                  type: string
                  enum: [Avoid, Report, Ignore]
                  description: >-
                    What to do about a member whose disk or network is much slower than the others'. Avoid (the default)
                    reports it as MemberSlow, moves leadership away from it, restarts it once to move its clients, and
                    keeps it out of the client Service until it recovers. Report only reports it. Ignore suits members
                    that are far apart on purpose.
                suspend:
                  type: boolean
                  description: >-
                    Suspends all of the operator's actions on this cluster's members, including repairs, for manual
                    maintenance. The members keep running and the status stays up to date. To stop the members instead,
                    set replicas to 0.
                minReadySeconds:
                  type: integer
                  format: int32
                  minimum: 0
                  maximum: 600
                  description: >-
                    Seconds for which the other members must have been ready in the client Service before the operator
                    takes a member out of it, so that a load balancer can follow. That member then keeps running for as
                    long, so that it can let go. Defaults to 180 if externalService is a LoadBalancer, and otherwise to 0.
                progressDeadlineSeconds:
                  type: integer
                  format: int32
                  minimum: 1
                  description: >-
                    Seconds after which an unfinished change is reported as DeadlineExceeded. The operator keeps working
                    on it. Defaults to 600. The operator adds twice minReadySeconds for each member.
            status:
              type: object
              description: Observed state of the cluster. Crossplane adds the conditions.
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: >-
                    The metadata.generation that this status reflects. It lags until the operator has processed a
                    change.
                phase:
                  type: string
                  description: >-
                    Summary of the cluster's state; see the conditions for details. Pending, Bootstrapping: first start.
                    Running: matches the spec. Updating, Growing, Shrinking: a spec change is in progress. Moving: a
                    member is leaving a drained node. Restoring: loading data from a snapshot or survivor. Paused,
                    Resuming: scaled to or from 0. Degraded: a member is down unexpectedly. QuorumLost, Failed: needs
                    your attention.
                members: {type: string, description: 'Ready members / desired members, such as 3/3.'}
                readyMembers:
                  type: integer
                  format: int32
                  description: Number of members that serve clients. The scale subresource reports it as replicas.
                selector:
                  type: string
                  description: Label selector of the member Pods, for the scale subresource.
                clusterID:
                  type: string
                  description: >-
                    etcd cluster ID in lowercase hex. Once it is set, the operator never bootstraps the cluster again.
                version:
                  type: string
                  description: Running etcd version, or the lowest and highest if members differ.
                leader: {type: string, description: Name of the EtcdMember that is the leader.}
                voters: {type: integer, format: int32, description: Members that etcd lists as voters.}
                learners:
                  type: integer
                  format: int32
                  description: 'Members that etcd lists as learners, which do not vote yet.'
                oldMembers: {type: integer, format: int32, description: Old members that remain during a takeover.}
                backups:
                  type: object
                  description: Latest snapshots and restore tests of spec.backup. See also the BackupHealthy condition.
                  properties:
                    archive:
                      # Generated by npm run generate from scripts/archive-schema.ts: unconstrained status
                      type: object
                      description: State of continuous backup when it was last observed. The archive may be further ahead.
                      properties:
                        uri: {type: string, description: 'Directory of the archive, such as s3://bucket/key or pvc://claim/path.'}
                        clusterID: {type: string, description: ID of the etcd cluster that is being archived.}
                        archivedRevision: {type: string, description: 'Last stored revision, in decimal.'}
                        archivedUntil: {type: string, format: date-time, description: 'Every write that was acknowledged before this time has been stored, except those in gaps.'}
                        lagSeconds: {type: integer, format: int64, description: 'Age of archivedUntil when it was observed, rounded down. Unset if the archiver does not respond.'}
                        windows: {type: array, description: 'The newest restorable windows, oldest first. Anything between two windows is a gap.', items: {type: object, description: A range in which every revision can be restored., properties: {fromRevision: {type: string, description: 'First revision, in decimal.'}, toRevision: {type: string, description: 'Last revision, in decimal.'}, from: {type: string, format: date-time, description: Earliest time.}, to: {type: string, format: date-time, description: Latest time.}}}}
                        needsBase: {type: boolean, description: 'Whether new writes cannot be restored until a base snapshot is stored: at first, and after a gap.'}
                        lastGapTime: {type: string, format: date-time, description: When the last gap was detected.}
                        lastLossTime: {type: string, format: date-time, description: When stored data was last found to have disappeared before keepFor.}
                        finalRevision: {type: string, description: 'Revision at which the archive was closed, because the cluster is paused or being deleted, in decimal.'}
                        sizeBytes: {type: integer, format: int64, description: Size of this cluster ID's base snapshots and log.}
                        testedRevision: {type: string, description: 'Revision up to which restore tests have read the log, in decimal.'}
                        lastTestTime: {type: string, format: date-time, description: When the last restore test that included the archive finished.}
                        failure:
                          type: object
                          description: The last failed verification. It is removed when the archive passes a restore test.
                          properties:
                            reason: {type: string, description: Reason in BackupHealthy.}
                            message: {type: string, description: Human-readable details.}
                            snapshot: {type: string, description: The EtcdSnapshot whose restore test found it. Unset if the archiver did.}
                        damaged: {type: array, description: Objects of the archive that failed verification. The windows do not rely on them., items: {type: string, description: File name of the object.}}
                        keyIDs: {type: array, description: The encryption keys that the windows rely on., items: {type: string, description: ID of the key.}}
                        missingKeyIDs: {type: array, description: 'Encryption keys that parts of the archive need, but that the Secret lacks. The windows leave those parts out.', items: {type: string, description: ID of the key.}}
                    lastSnapshot: {type: string, description: Most recently started EtcdSnapshot.}
                    lastSuccessfulTime: {type: string, format: date-time, description: When the last complete snapshot was taken.}
                    lastProofTime: {type: string, format: date-time, description: When the last restore test finished.}
                    lastProofResult: {type: string, description: 'Result of the last restore test: Passed, Failed or Blocked.'}
                    lastProvenTime: {type: string, format: date-time, description: When a restore test last passed.}
                    otherHistory:
                      type: object
                      description: >-
                        The newest data in the destination that is stored under this cluster's name, but that the cluster neither
                        continues nor has replaced.
                      properties:
                        clusterID: {type: string, description: ID of the etcd cluster that it came from.}
                        revision: {type: string, description: 'Its last revision, in decimal.'}
                        time: {type: string, format: date-time, description: When it was last added to.}
                    second:
                      type: object
                      description: State of spec.backup.second. Its EtcdSnapshotSchedule has the details.
                      properties:
                        schedule: {type: string, description: Name of that EtcdSnapshotSchedule.}
                        lastSuccessfulTime: {type: string, format: date-time, description: When the last complete snapshot was taken.}
                        archivedUntil: {type: string, format: date-time, description: 'Every write that was acknowledged before this time has been stored, except those in gaps.'}
                        lagSeconds: {type: integer, format: int64, description: 'Age of archivedUntil when it was observed, rounded down. Unset if the archiver does not respond.'}
                policy:
                  type: object
                  description: Effect of EtcdPolicies on this cluster.
                  properties:
                    matched: {type: array, items: {type: string}, description: Policies that select this namespace.}
                    given: {type: object, additionalProperties: {type: string}, description: "Fields set by a policy, each with the policy's name."}
                    violations: {type: object, additionalProperties: {type: string}, description: 'Limit violations, by policy. They do not affect an existing cluster.'}
                    waiting: {type: object, additionalProperties: {type: string}, description: 'Fields that will be applied at the next spec edit, by policy.'}
                    audited: {type: object, additionalProperties: {type: string}, description: 'Fields that policies in Audit mode would apply in Enforce mode, by policy.'}
                connection:
                  type: object
                  description: Objects in the same namespace that applications need to connect to this cluster.
                  properties:
                    configMapName:
                      type: string
                      description: >-
                        ConfigMap with the key endpoints and, with TLS, the key ca.crt for verifying members. During a
                        CA rotation, ca.crt contains both the old and the new CA.
                    secretName:
                      type: string
                      description: >-
                        Secret with the client certificate for applications (tls.crt, tls.key and ca.crt), always one
                        that members currently accept. Set only with spec.tls.client.certManager.consumer.
                external:
                  type: object
                  description: The Service for spec.externalService, once it exists.
                  properties:
                    name: {type: string, description: Name of the Service.}
                    endpoint:
                      type: string
                      description: >-
                        URL for clients outside the Kubernetes cluster, from the first of spec.externalService.names.
                        Unset while a load balancer has no address.
                    addresses:
                      type: array
                      description: Addresses of the load balancer, to which the names must resolve.
                      items: {type: string, description: An IP address or DNS name.}
                caChange:
                  type: string
                  description: >-
                    Phase of the CA rotation in progress, if any: TrustingBoth, Announcing, Delivering or DroppingOld.
                pendingTLS:
                  type: array
                  description: >-
                    The parts of spec.tls that no member uses or is about to use, and that you can therefore still
                    remove: Client, Mutual (the requirement of a client certificate) or Peer.
                  items: {type: string}
                pendingStorageClass:
                  type: boolean
                  description: >-
                    Set while no member has data on a volume of spec.storage.storageClassName, so that you can return to
                    the previous class without replaceVolumes.
                certificatesExpireAt:
                  type: string
                  description: Earliest expiry time of the certificates in use.
                growth:
                  type: object
                  description: What the operator has raised under growUpTo. Each value applies where the spec has a lower one.
                  properties:
                    size: {type: string, description: Size of each volume.}
                    quotaBackendBytes: {type: integer, format: int64, description: Quota of each member in bytes.}
                database:
                  type: object
                  description: >-
                    The database of the member that is closest to its quota. It is updated at most once a minute, when
                    the size has changed by 1% of the quota or has doubled, and by at least 4 MiB.
                  properties:
                    sizeBytes: {type: integer, format: int64, description: 'Size of the file, including free pages.'}
                    quotaBytes: {type: integer, format: int64, description: Size at which etcd rejects writes.}
                    used: {type: string, description: 'The size as a share of the quota, such as 42%.'}
                    time: {type: string, format: date-time, description: When these values were last updated.}
                specChanges:
                  type: array
                  description: The last 20 changes of the spec, newest last. kubectl etcd timeline shows them.
                  items:
                    type: object
                    properties:
                      generation: {type: integer, format: int64, description: The metadata.generation after the change.}
                      time: {type: string, format: date-time, description: When the operator first saw the change.}
                      manager: {type: string, description: The field manager that made it. Unset if it only removed fields.}
                      fields:
                        type: array
                        description: The first ten fields that it changed. Long values are cut off.
                        items:
                          type: object
                          properties:
                            field: {type: string, description: 'Path of the field, such as spec.version.'}
                            from: {type: string, description: The old value. Unset if the field was added.}
                            to: {type: string, description: The new value. Unset if the field was removed.}
                      moreFields: {type: integer, format: int32, description: Number of further fields that it changed.}
                      outcome:
                        type: string
                        description: 'InProgress, Applied, Failed if the cluster was Stalled, or Superseded if the next change arrived first.'
                      reason: {type: string, description: The reason of Stalled if it has failed.}
                      endedAt: {type: string, format: date-time, description: When it got this outcome.}
                recordedSpec:
                  type: string
                  description: The spec as JSON, with which the operator compares the next one to record specChanges.
                smallestVolumeSize:
                  type: string
                  description: >-
                    Size of the smallest member volume, set only while it is smaller than spec.storage.size. You can
                    lower spec.storage.size to this value to revert the expansion.
                authEnabled: {type: boolean, description: Whether etcd authentication is enabled.}
                takenNames:
                  type: array
                  items: {type: string}
                  description: >-
                    Unrelated objects that have a name that this cluster needs, as Kind/name. The operator leaves them
                    unchanged and continues once they are gone.
                stalledBy:
                  type: object
                  description: >-
                    Set while the cluster is Stalled because of an object that is refused or cannot work, or because of
                    a value that an EtcdPolicy may have given it.
                  properties:
                    reason: {type: string, description: Reason of the Stalled condition.}
                    object: {type: string, description: 'The object, as Kind/name. Unset if the stall has another cause.'}
                    sources:
                      type: array
                      description: Where the values that can cause the stall come from.
                      items:
                        type: object
                        properties:
                          field: {type: string, description: 'The field, such as spec.resources. Unset for a patch of a generated object.'}
                          policy: {type: string, description: The EtcdPolicy that gives the value. Unset if the EtcdCluster has it.}
                          patchTarget: {type: string, description: Target of the policy's patch. Unset for a default.}
                addedFields:
                  type: array
                  description: >-
                    Fields that somebody else has added to the cluster's objects. They are in force, and stay until you
                    remove them from the object.
                  items:
                    type: object
                    properties:
                      object: {type: string, description: 'The object, as Kind/name.'}
                      fields:
                        type: array
                        description: Paths of the fields, and of lists that have additional items.
                        items: {type: string}
                refusedObjects:
                  type: array
                  description: Objects that the API server has refused, and that stay as they are until the next attempt.
                  items:
                    type: object
                    properties:
                      key: {type: string, description: Name of the object in the Composition.}
                      message: {type: string, description: The API server's error.}
                      inputHash: {type: string, description: Hash of the spec and the policies. A change of either starts an attempt at once.}
                      retryAt: {type: string, format: date-time, description: When the next attempt is due.}
                lastRecovery:
                  type: string
                  description: >-
                    Source of the last recovery from quorum loss, and what was lost. The EtcdQuorum lists all recoveries
                    in status.recovered.
                lastHandledReconcileAt:
                  type: string
                  description: >-
                    Last value of the crossplane.io/reconcile-requested-at annotation that Crossplane handled.
