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
    # The category must not be named etcd: kubectl prefers a category to a short name, and "kubectl get etcd NAME" would fail.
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
        - {name: MEMBERS, type: string, jsonPath: .status.members, description: Members that serve / members asked for.}
        - {name: VERSION, type: string, jsonPath: .status.version, description: The etcd version that runs.}
        - {name: LEADER, type: string, jsonPath: .status.leader, description: The member that leads.}
        - {name: PHASE, type: string, jsonPath: .status.phase, description: The state of the cluster in one word.}
        - {name: CLUSTER ID, type: string, priority: 1, jsonPath: .status.clusterID, description: etcd's cluster ID.}
      schema:
        openAPIV3Schema:
          type: object
          description: >-
            EtcdCluster is one etcd cluster. You write it: apply it to make the cluster, edit it to change the cluster,
            delete it to delete the cluster.
          # Put validation rules on the root, on spec or on its fields. Not under status: the API server refuses a status that
          # breaks a rule, so every condition would keep its old value. Do not make all of spec immutable: Crossplane writes into it.
          x-kubernetes-validations:
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
              message: >-
                metadata.name must begin with a letter and hold only lower-case letters, digits and '-', since Services
                are named after it; choose such a name, of 55 characters at most
            # Rules about changes are here and not beside their fields, because only here can a rule read the status. Until the
            # status has a cluster ID there is no data to lose, so a person can correct every field.
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) ||
                !has(oldSelf.spec.tls) || has(self.spec.tls) ||
                (!has(oldSelf.spec.tls.client) && !has(oldSelf.spec.tls.peer))
              fieldPath: .spec.tls
              message: >-
                spec.tls cannot be removed once the cluster has formed, since clients and members that require TLS could
                no longer connect; put it back, or move the data to a new EtcdCluster by a snapshot
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) ||
                !has(self.spec.tls) || !has(oldSelf.spec.tls) || !has(oldSelf.spec.tls.client) || has(self.spec.tls.client)
              fieldPath: .spec.tls.client
              message: >-
                spec.tls.client cannot be removed once the cluster has formed, since clients that require TLS could no
                longer connect and all others would send data unencrypted; put it back, or move the data to a new
                EtcdCluster by a snapshot
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) ||
                !has(self.spec.tls) || !has(oldSelf.spec.tls) || !has(oldSelf.spec.tls.peer) || has(self.spec.tls.peer)
              fieldPath: .spec.tls.peer
              message: >-
                spec.tls.peer cannot be removed once the cluster has formed, since members would replicate unencrypted and
                accept any process as a member; put it back, or move the data to a new EtcdCluster by a snapshot
            # Turning mutual TLS off is allowed, but not as a side effect: a claim that moves to cert-manager easily forgets the issuer.
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) ||
                self.spec.?tls.?client.?certManager.hasValue() == oldSelf.spec.?tls.?client.?certManager.hasValue() ||
                !(oldSelf.spec.?tls.?client.?operatorClientSecretRef.hasValue() ||
                oldSelf.spec.?tls.?client.?certManager.?operatorClientIssuerRef.hasValue()) ||
                self.spec.?tls.?client.?operatorClientSecretRef.hasValue() ||
                self.spec.?tls.?client.?certManager.?operatorClientIssuerRef.hasValue() ||
                !self.spec.?tls.?client.hasValue()
              fieldPath: .spec.tls.client
              message: >-
                spec.tls.client would turn mutual TLS off, and members would accept clients without a certificate; name
                certManager.operatorClientIssuerRef for cert-manager, or operatorClientSecretRef beside serverSecretRef. To
                turn mutual TLS off, first remove only the field that turned it on, and make this change afterwards
            # An empty spec.bootstrap means the same as none.
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) ||
                (self.spec.?bootstrap.?restore.hasValue() ?
                oldSelf.spec.?bootstrap.?restore.hasValue() &&
                self.spec.bootstrap.restore == oldSelf.spec.bootstrap.restore :
                !oldSelf.spec.?bootstrap.?restore.hasValue())
              fieldPath: .spec.bootstrap
              message: >-
                spec.bootstrap.restore cannot be added, changed or removed once the cluster has formed, since it is read only
                before that; put it back as it was, and make an EtcdRestore or restore into a new EtcdCluster
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) ||
                !has(oldSelf.spec.storage.size) ||
                quantity(has(self.spec.storage.size) ? string(self.spec.storage.size) : '1Gi')
                .compareTo(quantity(string(oldSelf.spec.storage.size))) >= 0
              fieldPath: .spec.storage.size
              message: >-
                spec.storage.size cannot be shrunk once the cluster has formed, since Kubernetes cannot shrink volumes; set
                it back to its former value or larger
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) ||
                self.spec.storage.medium == oldSelf.spec.storage.medium
              fieldPath: .spec.storage.medium
              message: >-
                spec.storage.medium is immutable once the cluster has formed; make a new EtcdCluster with the other medium
                and move the data by a snapshot
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) ||
                has(self.spec.storage.storageClassName) == has(oldSelf.spec.storage.storageClassName)
              fieldPath: .spec.storage.storageClassName
              message: >-
                spec.storage.storageClassName cannot be added or removed once the cluster has formed, since the class of a
                volume is fixed; put it back as it was
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) ||
                !has(self.spec.storage.storageClassName) || !has(oldSelf.spec.storage.storageClassName) ||
                self.spec.storage.storageClassName == oldSelf.spec.storage.storageClassName
              fieldPath: .spec.storage.storageClassName
              message: >-
                spec.storage.storageClassName is immutable once the cluster has formed, since the class of a volume cannot
                change; make a new EtcdCluster with the other class and move the data by a snapshot
          properties:
            metadata:
              type: object
              properties:
                # The name of a member's Pod has eight characters more. It is a host name, which may have 63.
                name: {type: string, maxLength: 55}
            spec:
              type: object
              required: [version]
              description: What the cluster should be.
              x-kubernetes-validations:
                - rule: self.replicas > 0 || self.storage.medium != 'Memory'
                  fieldPath: .replicas
                  message: >-
                    replicas=0 with spec.storage.medium=Memory would lose all data, which lives only in the Pods; keep
                    at least one replica, or delete the EtcdCluster
                - rule: '!has(self.auth) || !self.auth.enabled || (has(self.tls) && has(self.tls.client))'
                  fieldPath: .auth.enabled
                  message: >-
                    spec.auth.enabled needs spec.tls.client, since passwords would otherwise be sent unencrypted; add
                    tls.client, or leave auth off
                - rule: '!has(self.bootstrap) || !has(self.bootstrap.restore) || self.storage.medium != ''Memory'''
                  fieldPath: .bootstrap.restore
                  message: >-
                    spec.bootstrap.restore needs a volume to restore onto; leave spec.storage.medium empty
              properties:
                replicas:
                  type: integer
                  format: int32
                  default: 3
                  minimum: 0
                  maximum: 9
                  description: >-
                    Number of voting members, 0 to 9. Choose an odd number: 3 members survive the loss of one, 5 the
                    loss of two. 0 pauses a cluster that has its data on volumes: its Pods are deleted, and each member
                    keeps its identity and data.
                  x-kubernetes-validations:
                    - rule: self >= 0 && self <= 9
                      message: >-
                        spec.replicas must be 0 to 9, because every write waits for a majority of the members and more
                        of them only make it slower; use 3, 5 or 7
                backup:
                  type: object
                  description: >-
                    Takes snapshots of this cluster by a schedule, the first one as soon as the cluster serves. The
                    operator makes an EtcdSnapshotSchedule of the same name from these fields.
                  required: [schedule, destination]
                  properties:
                    schedule:
                      type: string
                      minLength: 1
                      maxLength: 100
                      description: >-
                        When snapshots are taken: a cron expression with five fields. "30 2 * * *" means 02:30 every
                        night, "*/30 * * * *" means every half hour.
                    timeZone:
                      type: string
                      minLength: 1
                      maxLength: 64
                      description: Time zone of the schedule, such as Europe/Berlin. UTC when absent.
                    suspend: {type: boolean, description: 'While true, the schedule takes no snapshots. Stored snapshots stay.'}
                    startingDeadlineSeconds:
                      type: integer
                      format: int64
                      minimum: 10
                      maximum: 2592000
                      description: >-
                        How many seconds late a snapshot may begin, if the runtime or the cluster was unavailable at
                        its time. 3600 when absent. If several times were missed, only the last one is made up for.
                    concurrencyPolicy:
                      type: string
                      enum: [Forbid, Allow]
                      description: Whether a snapshot may begin while the previous one still runs. Forbid when absent.
                    retention:
                      type: object
                      description: >-
                        Which stored snapshots are kept, of those that this schedule took of this cluster. Each keep
                        field keeps some; without any of them all are kept. Then maxAge and maxTotalSize delete more.
                        The newest good snapshot is never deleted.
                      properties:
                        keepLast: {type: integer, format: int32, minimum: 0, maximum: 1000, description: Keeps this many of the newest snapshots.}
                        keepDaily: {type: integer, format: int32, minimum: 0, maximum: 1000, description: Keeps the newest snapshot of each of this many days (UTC). Days without a snapshot do not count.}
                        keepWeekly: {type: integer, format: int32, minimum: 0, maximum: 1000, description: 'Keeps the newest snapshot of each of this many weeks (Monday to Sunday, UTC). Weeks without a snapshot do not count.'}
                        maxAge:
                          type: string
                          maxLength: 20
                          pattern: ^[1-9][0-9]{0,8}(m|h|d)$
                          description: Deletes snapshots that are older. In minutes, hours or days, such as 90d.
                        maxTotalSize:
                          type: string
                          maxLength: 24
                          pattern: ^[1-9][0-9]{0,14}(Ki|Mi|Gi|Ti)?$
                          description: >-
                            Deletes the oldest snapshots while all together are larger. In bytes, or with Ki, Mi, Gi or
                            Ti.
                    proof:
                      type: object
                      description: >-
                        Proves that snapshots can be restored: restores them into a temporary etcd and compares its data
                        with what was taken. When absent, a snapshot is proven only if its annotation
                        etcd-operator.cozystack.io/prove asks for it.
                      required: [every]
                      properties:
                        every: {type: integer, format: int32, minimum: 1, maximum: 1000, description: 'Proves one of this many snapshots, beginning with the first. 1 proves every snapshot.'}
                    destination:
                      type: object
                      description: Where the snapshot is stored.
                      # Generated by npm run generate from scripts/store-schema.ts: spec.backup.destination
                      x-kubernetes-validations:
                        - rule: '[has(self.s3), has(self.pvc)].filter(given, given).size() == 1'
                          message: spec.backup.destination must have exactly one of s3 and pvc; add the one that is meant, or take the others out
                      properties:
                        s3:
                          type: object
                          description: A bucket of an S3-compatible server.
                          required: [endpoint, bucket]
                          x-kubernetes-validations:
                            - rule: self.endpoint.startsWith('https://') || self.endpoint.startsWith('http://')
                              fieldPath: .endpoint
                              message: spec.backup.destination.s3.endpoint must be a URL; write it like https://s3.example.org
                            - rule: '!self.endpoint.contains("@")'
                              fieldPath: .endpoint
                              message: spec.backup.destination.s3.endpoint must not contain a user or a password; put the credentials into the Secret of credentialsSecretRef
                          properties:
                            endpoint: {type: string, minLength: 1, maxLength: 512, description: 'URL of the server, such as https://s3.example.org.'}
                            bucket: {type: string, minLength: 1, maxLength: 255, description: Name of the bucket. It must exist.}
                            key: {type: string, maxLength: 512, description: Prefix of the object's key. The whole key is <prefix>/<namespace>/<cluster>/<name>-<uid>.db. status.artifact.uri of the EtcdSnapshot shows it.}
                            region: {type: string, maxLength: 64, description: Region for which requests are signed. us-east-1 when absent.}
                            forcePathStyle: {type: boolean, description: 'Whether requests name the bucket in the path of the URL, not in its host name. True when absent.'}
                            credentialsSecretRef:
                              type: object
                              description: Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. When absent, the Pod logs in by the workload identity of serviceAccountName.
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Its name.}
                            serviceAccountName: {type: string, maxLength: 253, description: "ServiceAccount of the Job's Pod, for a store that identifies Pods by it."}
                            caBundleSecretRef:
                              type: object
                              description: 'Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.'
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Its name.}
                            checksums: {type: string, enum: [WhenRequired, WhenSupported], description: 'When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.'}
                            serverSideEncryption:
                              type: object
                              description: Encryption that the server should use.
                              required: [mode]
                              x-kubernetes-validations:
                                - rule: "!has(self.kmsKeyID) || self.mode == 'aws:kms'"
                                  fieldPath: .kmsKeyID
                                  message: spec.backup.destination.s3.serverSideEncryption.kmsKeyID has an effect only with mode aws:kms; set that mode, or remove kmsKeyID
                              properties:
                                mode: {type: string, enum: [AES256, aws:kms], description: 'AES256: the server uses its own keys. aws:kms: it uses a key of its key service.'}
                                kmsKeyID: {type: string, maxLength: 2048, description: ID of the key in the key service.}
                        pvc:
                          type: object
                          description: A PersistentVolumeClaim in the same namespace.
                          required: [claimName]
                          properties:
                            claimName: {type: string, minLength: 1, maxLength: 253, description: Its name.}
                            subPath: {type: string, maxLength: 512, description: Folder on the volume below which the file is stored.}
                        encryption:
                          type: object
                          description: Encrypts the database before it leaves the Pod, in addition to any encryption by the store.
                          required: [keySecretRef]
                          properties:
                            keySecretRef:
                              type: object
                              description: Secret in the same namespace. Its entry "key" has 32 random bytes in base64, which encrypt new snapshots. Every other entry is an older key of the same form, with which older snapshots can still be read.
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Its name.}
                bootstrap:
                  type: object
                  description: >-
                    The data that the cluster begins with. It is read once, when the cluster forms, and cannot change
                    once the cluster has formed. When absent, the cluster begins empty.
                  properties:
                    restore:
                      type: object
                      description: Begins with the data of a snapshot.
                      required: [source]
                      properties:
                        source:
                          type: object
                          description: Where the snapshot is stored.
                          # Generated by npm run generate from scripts/store-schema.ts: spec.bootstrap.restore.source
                          x-kubernetes-validations:
                            - rule: '[has(self.s3), has(self.pvc)].filter(given, given).size() == 1'
                              message: spec.bootstrap.restore.source must have exactly one of s3 and pvc; add the one that is meant, or take the others out
                          properties:
                            s3:
                              type: object
                              description: A bucket of an S3-compatible server.
                              required: [endpoint, bucket, key]
                              x-kubernetes-validations:
                                - rule: self.endpoint.startsWith('https://') || self.endpoint.startsWith('http://')
                                  fieldPath: .endpoint
                                  message: spec.bootstrap.restore.source.s3.endpoint must be a URL; write it like https://s3.example.org
                                - rule: '!self.endpoint.contains("@")'
                                  fieldPath: .endpoint
                                  message: spec.bootstrap.restore.source.s3.endpoint must not contain a user or a password; put the credentials into the Secret of credentialsSecretRef
                              properties:
                                endpoint: {type: string, minLength: 1, maxLength: 512, description: 'URL of the server, such as https://s3.example.org.'}
                                bucket: {type: string, minLength: 1, maxLength: 255, description: Name of the bucket. It must exist.}
                                key: {type: string, minLength: 1, maxLength: 512, description: The exact key of the object. status.artifact.uri of its EtcdSnapshot shows it.}
                                region: {type: string, maxLength: 64, description: Region for which requests are signed. us-east-1 when absent.}
                                forcePathStyle: {type: boolean, description: 'Whether requests name the bucket in the path of the URL, not in its host name. True when absent.'}
                                credentialsSecretRef:
                                  type: object
                                  description: Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. When absent, the Pod logs in by the workload identity of serviceAccountName.
                                  required: [name]
                                  properties:
                                    name: {type: string, minLength: 1, maxLength: 253, description: Its name.}
                                serviceAccountName: {type: string, maxLength: 253, description: "ServiceAccount of the Job's Pod, for a store that identifies Pods by it."}
                                caBundleSecretRef:
                                  type: object
                                  description: 'Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.'
                                  required: [name]
                                  properties:
                                    name: {type: string, minLength: 1, maxLength: 253, description: Its name.}
                                checksums: {type: string, enum: [WhenRequired, WhenSupported], description: 'When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.'}
                            pvc:
                              type: object
                              description: A PersistentVolumeClaim in the same namespace.
                              required: [claimName, subPath]
                              properties:
                                claimName: {type: string, minLength: 1, maxLength: 253, description: Its name.}
                                subPath: {type: string, minLength: 1, maxLength: 512, description: The exact path of the file on the volume. status.artifact.uri of its EtcdSnapshot shows it.}
                            encryption:
                              type: object
                              description: Decrypts the snapshot. When present, the snapshot must be encrypted. When absent, it must not be.
                              required: [keySecretRef]
                              properties:
                                keySecretRef:
                                  type: object
                                  description: Secret in the same namespace. Its entry "key" has 32 random bytes in base64, which encrypt new snapshots. Every other entry is an older key of the same form, with which older snapshots can still be read.
                                  required: [name]
                                  properties:
                                    name: {type: string, minLength: 1, maxLength: 253, description: Its name.}
                takeover:
                  type: object
                  description: >-
                    Takes over an etcd cluster that runs already, with its data and without an interruption: new members
                    join it, then its old members leave. Afterwards this field has no effect.
                  properties:
                    service:
                      type: string
                      minLength: 1
                      maxLength: 63
                      description: >-
                        A Service in the same namespace that leads to all old members, usually the headless one of their
                        StatefulSet. When absent, the Service with the name of this EtcdCluster, as the Go operator of
                        this API makes it.
                    clusterID:
                      type: string
                      pattern: '^[0-9a-f]{1,16}$'
                      description: >-
                        etcd's ID of that cluster, in lower-case hex. With it you consent to the takeover. While it is
                        absent, the operator only checks that cluster, and the condition Stalled shows its ID. Remove
                        the ID again before the first old member has left, and the new members leave instead.
                    peerAutoTLS:
                      type: boolean
                      description: >-
                        Set it if the old members run with --peer-auto-tls. Like them, the new members then check no
                        certificate of a peer. When the last old member has left, they restart one by one and check
                        them. Needs spec.tls.peer, with any CA.
                    operatorNamespace:
                      type: string
                      minLength: 1
                      maxLength: 63
                      description: >-
                        The only namespace in which to look for an older operator that still runs. When absent, such an
                        operator in any namespace stops the takeover.
                    keepOldMembers:
                      type: boolean
                      description: >-
                        While true, no old member leaves. Old and new members then serve together until you remove this
                        field.
                recovery:
                  type: object
                  description: >-
                    Your consent to continue with one surviving member, or with a stored snapshot, when the quorum is
                    lost for good. All other data is given up. The message of the condition Available prints what to
                    write here, when its reason is QuorumLost or AllDataLost. The consent counts for one cluster ID
                    only, so it may stay here after the recovery.
                  required: [clusterID, acceptDataLoss]
                  x-kubernetes-validations:
                    - rule: '(has(self.survivor) ? 1 : 0) + (has(self.snapshot) ? 1 : 0) + (has(self.source) ? 1 : 0) == 1'
                      message: >-
                        spec.recovery must name exactly one of survivor, snapshot and source; the condition Available
                        prints what to put there
                  properties:
                    survivor:
                      type: string
                      maxLength: 63
                      description: Name of the EtcdMember whose data the cluster continues with.
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z]([-a-z0-9]*[a-z0-9])?-[0-9]+$')
                          message: >-
                            spec.recovery.survivor must be the name of an EtcdMember, such as demo-2; the condition
                            Available lists the survivors
                    snapshot:
                      type: string
                      minLength: 1
                      maxLength: 58
                      description: >-
                        Name of the EtcdSnapshot that the cluster continues with. It must be a snapshot of this cluster,
                        in the same namespace.
                    source:
                      type: object
                      description: Where the snapshot is stored, if the namespace has no EtcdSnapshot for it.
                      # Generated by npm run generate from scripts/store-schema.ts: spec.recovery.source
                      x-kubernetes-validations:
                        - rule: '[has(self.s3), has(self.pvc)].filter(given, given).size() == 1'
                          message: spec.recovery.source must have exactly one of s3 and pvc; add the one that is meant, or take the others out
                      properties:
                        s3:
                          type: object
                          description: A bucket of an S3-compatible server.
                          required: [endpoint, bucket, key]
                          x-kubernetes-validations:
                            - rule: self.endpoint.startsWith('https://') || self.endpoint.startsWith('http://')
                              fieldPath: .endpoint
                              message: spec.recovery.source.s3.endpoint must be a URL; write it like https://s3.example.org
                            - rule: '!self.endpoint.contains("@")'
                              fieldPath: .endpoint
                              message: spec.recovery.source.s3.endpoint must not contain a user or a password; put the credentials into the Secret of credentialsSecretRef
                          properties:
                            endpoint: {type: string, minLength: 1, maxLength: 512, description: 'URL of the server, such as https://s3.example.org.'}
                            bucket: {type: string, minLength: 1, maxLength: 255, description: Name of the bucket. It must exist.}
                            key: {type: string, minLength: 1, maxLength: 512, description: The exact key of the object. status.artifact.uri of its EtcdSnapshot shows it.}
                            region: {type: string, maxLength: 64, description: Region for which requests are signed. us-east-1 when absent.}
                            forcePathStyle: {type: boolean, description: 'Whether requests name the bucket in the path of the URL, not in its host name. True when absent.'}
                            credentialsSecretRef:
                              type: object
                              description: Secret in the same namespace with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and, for temporary credentials, AWS_SESSION_TOKEN. When absent, the Pod logs in by the workload identity of serviceAccountName.
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Its name.}
                            serviceAccountName: {type: string, maxLength: 253, description: "ServiceAccount of the Job's Pod, for a store that identifies Pods by it."}
                            caBundleSecretRef:
                              type: object
                              description: 'Secret with ca.crt: CA certificates to trust for this server, in addition to the well-known ones.'
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Its name.}
                            checksums: {type: string, enum: [WhenRequired, WhenSupported], description: 'When requests contain an additional checksum. WhenRequired when absent, since many servers refuse the checksums of WhenSupported.'}
                        pvc:
                          type: object
                          description: A PersistentVolumeClaim in the same namespace.
                          required: [claimName, subPath]
                          properties:
                            claimName: {type: string, minLength: 1, maxLength: 253, description: Its name.}
                            subPath: {type: string, minLength: 1, maxLength: 512, description: The exact path of the file on the volume. status.artifact.uri of its EtcdSnapshot shows it.}
                        encryption:
                          type: object
                          description: Decrypts the snapshot. When present, the snapshot must be encrypted. When absent, it must not be.
                          required: [keySecretRef]
                          properties:
                            keySecretRef:
                              type: object
                              description: Secret in the same namespace. Its entry "key" has 32 random bytes in base64, which encrypt new snapshots. Every other entry is an older key of the same form, with which older snapshots can still be read.
                              required: [name]
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Its name.}
                    clusterID:
                      type: string
                      maxLength: 16
                      description: >-
                        etcd's ID of the cluster that is given up, in lower-case hex. status.clusterID shows it.
                      x-kubernetes-validations:
                        - rule: self.matches('^[0-9a-f]{1,16}$')
                          message: >-
                            spec.recovery.clusterID must be the lost cluster's ID in lower-case hex; status.clusterID
                            shows it
                    acceptDataLoss:
                      type: boolean
                      description: Accepts that the last acknowledged writes may be lost.
                      x-kubernetes-validations:
                        - rule: self
                          message: >-
                            spec.recovery.acceptDataLoss must be true, since the last acknowledged writes may be lost;
                            without that consent leave spec.recovery out
                version:
                  type: string
                  maxLength: 32
                  pattern: ^\d+\.\d+\.\d+$
                  description: >-
                    The version of etcd that the members run: three numbers without a leading v. The tag of the image is
                    the same with a leading v.
                  x-kubernetes-validations:
                    - rule: self.matches('^[0-9]+[.][0-9]+[.][0-9]+$')
                      message: >-
                        spec.version must be three numbers such as 3.6.16; write it without a leading v and without a
                        suffix
                # A policy can only give what a user left out. So the API server adds no default that a policy may want to give.
                storage:
                  type: object
                  default: {medium: ""}
                  description: Where members keep their data.
                  properties:
                    size:
                      x-kubernetes-int-or-string: true
                      maxLength: 32
                      pattern: ^\+?(\d+(\.\d*)?|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d{1,2})?$
                      description: >-
                        Capacity for each member, as a quantity such as 8Gi: the size of its volume, or of its tmpfs. It
                        can grow, but not shrink once the cluster has formed. 1Gi when absent.
                      x-kubernetes-validations:
                        - rule: quantity(string(self)).compareTo(quantity('0')) > 0
                          message: 'spec.storage.size must be > 0; give the capacity of one member, such as 8Gi'
                    medium:
                      type: string
                      default: ""
                      enum: ["", Memory]
                      description: >-
                        Empty: each member has a PersistentVolumeClaim. Memory: each member has a tmpfs, which is fast
                        and uses the memory of its node. A tmpfs is lost with its Pod, so all data is lost if a majority
                        of the Pods is lost at once.
                    storageClassName:
                      type: string
                      maxLength: 253
                      description: >-
                        StorageClass of the volumes. When absent, the default class. The empty string means no class, so
                        a person must make the volumes beforehand. The field cannot be added, changed or removed once the
                        cluster has formed.
                    retention:
                      type: string
                      enum: [Delete, Retain]
                      description: >-
                        What happens to the volumes after the EtcdCluster was deleted. Delete: they are deleted, at once
                        or after the time in retainFor. Retain: they stay until a person deletes them. While they stay,
                        the same EtcdCluster applied again continues on their data. Delete when absent.
                    retainFor:
                      type: string
                      maxLength: 10
                      pattern: ^[0-9]{1,9}(m|h|d)$
                      description: >-
                        How long the volumes stay after the EtcdCluster was deleted: minutes, hours or days, such as 12h.
                        0h deletes them at once. 3d when absent, or 0h if retention is Delete. It has no effect if
                        retention is Retain.
                resources:
                  type: object
                  description: >-
                    CPU and memory of each member's etcd container, as in a Pod. When absent, the operator requests 100m
                    CPU and 128Mi memory and sets no limits.
                  x-kubernetes-validations:
                    # Before Kubernetes 1.34, a rule over all keys of the map exceeds the CEL cost budget.
                    - rule: >-
                        !has(self.limits) || !has(self.requests) ||
                        ['cpu', 'memory', 'ephemeral-storage'].all(name, !(name in self.requests) || !(name in self.limits) ||
                        quantity(string(self.requests[name])).compareTo(quantity(string(self.limits[name]))) <= 0)
                      message: >-
                        spec.resources.requests must not be above spec.resources.limits for the same resource; lower the
                        request or raise the limit
                  properties:
                    requests:
                      type: object
                      maxProperties: 16
                      description: What the scheduler reserves for a member, by name of the resource.
                      additionalProperties:
                        x-kubernetes-int-or-string: true
                        maxLength: 32
                        minimum: 0
                        pattern: ^\+?(\d+(\.\d*)?|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d{1,2})?$
                        description: A quantity such as 500m or 1Gi.
                    limits:
                      type: object
                      maxProperties: 16
                      description: >-
                        The most that a member may use, by name of the resource. With storage.medium Memory, the
                        operator adds storage.size to the memory limit, since the data counts as memory.
                      additionalProperties:
                        x-kubernetes-int-or-string: true
                        maxLength: 32
                        minimum: 0
                        pattern: ^\+?(\d+(\.\d*)?|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d{1,2})?$
                        description: A quantity such as 500m or 1Gi.
                affinity:
                  type: object
                  description: >-
                    Where members may run, as in a Pod. When absent, members prefer nodes that hold no other member of
                    the cluster.
                  properties:
                    nodeAffinity:
                      type: object
                      description: Nodes that members need or prefer.
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          type: object
                          required: [nodeSelectorTerms]
                          x-kubernetes-map-type: atomic
                          description: Nodes a member may be placed on.
                          properties:
                            nodeSelectorTerms:
                              type: array
                              maxItems: 64
                              x-kubernetes-list-type: atomic
                              description: Alternatives; a node has to meet one of them.
                              items:
                                type: object
                                x-kubernetes-map-type: atomic
                                description: One alternative.
                                properties:
                                  matchExpressions:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: Requirements on labels of the node; all must hold.
                                    items:
                                      type: object
                                      required: [key, operator]
                                      description: One requirement on a node.
                                      properties:
                                        key: {type: string, maxLength: 317, description: Name of the label or field.}
                                        operator:
                                          type: string
                                          enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]
                                          description: How it is compared with the values.
                                        values:
                                          type: array
                                          maxItems: 1024
                                          x-kubernetes-list-type: atomic
                                          description: >-
                                            Values to compare with; one integer for Gt and Lt, none for Exists and
                                            DoesNotExist.
                                          items: {type: string, maxLength: 253, description: A value.}
                                  matchFields:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: >-
                                      Requirements on fields of the node, such as metadata.name; all must hold.
                                    items:
                                      type: object
                                      required: [key, operator]
                                      description: One requirement on a node.
                                      properties:
                                        key: {type: string, maxLength: 317, description: Name of the label or field.}
                                        operator:
                                          type: string
                                          enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]
                                          description: How it is compared with the values.
                                        values:
                                          type: array
                                          maxItems: 1024
                                          x-kubernetes-list-type: atomic
                                          description: >-
                                            Values to compare with; one integer for Gt and Lt, none for Exists and
                                            DoesNotExist.
                                          items: {type: string, maxLength: 253, description: A value.}
                        preferredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: atomic
                          description: Nodes that are better; the one with the highest sum of weights is chosen.
                          items:
                            type: object
                            required: [weight, preference]
                            description: A kind of node and its weight.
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
                                description: The kind of node.
                                properties:
                                  matchExpressions:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: Requirements on labels of the node; all must hold.
                                    items:
                                      type: object
                                      required: [key, operator]
                                      description: One requirement on a node.
                                      properties:
                                        key: {type: string, maxLength: 317, description: Name of the label or field.}
                                        operator:
                                          type: string
                                          enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]
                                          description: How it is compared with the values.
                                        values:
                                          type: array
                                          maxItems: 1024
                                          x-kubernetes-list-type: atomic
                                          description: >-
                                            Values to compare with; one integer for Gt and Lt, none for Exists and
                                            DoesNotExist.
                                          items: {type: string, maxLength: 253, description: A value.}
                                  matchFields:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: >-
                                      Requirements on fields of the node, such as metadata.name; all must hold.
                                    items:
                                      type: object
                                      required: [key, operator]
                                      description: One requirement on a node.
                                      properties:
                                        key: {type: string, maxLength: 317, description: Name of the label or field.}
                                        operator:
                                          type: string
                                          enum: [In, NotIn, Exists, DoesNotExist, Gt, Lt]
                                          description: How it is compared with the values.
                                        values:
                                          type: array
                                          maxItems: 1024
                                          x-kubernetes-list-type: atomic
                                          description: >-
                                            Values to compare with; one integer for Gt and Lt, none for Exists and
                                            DoesNotExist.
                                          items: {type: string, maxLength: 253, description: A value.}
                    podAffinity:
                      type: object
                      description: Pods that members need or prefer to be near.
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: atomic
                          description: Terms that must all hold when a member is placed (near such Pods).
                          items:
                            type: object
                            required: [topologyKey]
                            description: One condition on the Pods of a place.
                            properties:
                              topologyKey:
                                type: string
                                maxLength: 317
                                description: >-
                                  Node label whose equal values make one place, such as kubernetes.io/hostname.
                              labelSelector:
                                type: object
                                x-kubernetes-map-type: atomic
                                description: >-
                                  Pods that the term applies to. An empty selector selects all Pods, an absent one none.
                                properties:
                                  matchLabels:
                                    type: object
                                    maxProperties: 64
                                    description: Labels that must all be present with these values.
                                    additionalProperties: {type: string, maxLength: 253, description: Value of the label.}
                                  matchExpressions:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: Requirements that must all hold.
                                    items:
                                      type: object
                                      required: [key, operator]
                                      description: One requirement on a label.
                                      properties:
                                        key: {type: string, maxLength: 317, description: Name of the label.}
                                        operator:
                                          type: string
                                          enum: [In, NotIn, Exists, DoesNotExist]
                                          description: How the label is compared with the values.
                                        values:
                                          type: array
                                          maxItems: 1024
                                          x-kubernetes-list-type: atomic
                                          description: Values to compare with; none for Exists and DoesNotExist.
                                          items: {type: string, maxLength: 253, description: A value.}
                              matchLabelKeys:
                                type: array
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                                description: >-
                                  Label keys whose values are taken from the member's own Pod and added to
                                  labelSelector.
                                items: {type: string, maxLength: 317, description: A label key.}
                              mismatchLabelKeys:
                                type: array
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                                description: >-
                                  Label keys whose values, taken from the member's own Pod, the other Pods must not
                                  have.
                                items: {type: string, maxLength: 317, description: A label key.}
                              namespaces:
                                type: array
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                                description: >-
                                  Namespaces of those Pods; the cluster's own when neither this nor namespaceSelector is
                                  given.
                                items: {type: string, maxLength: 253, description: A namespace.}
                              namespaceSelector:
                                type: object
                                x-kubernetes-map-type: atomic
                                description: >-
                                  Namespaces of those Pods, in addition to the field namespaces. An empty selector
                                  selects all namespaces, an absent one none.
                                properties:
                                  matchLabels:
                                    type: object
                                    maxProperties: 64
                                    description: Labels that must all be present with these values.
                                    additionalProperties: {type: string, maxLength: 253, description: Value of the label.}
                                  matchExpressions:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: Requirements that must all hold.
                                    items:
                                      type: object
                                      required: [key, operator]
                                      description: One requirement on a label.
                                      properties:
                                        key: {type: string, maxLength: 317, description: Name of the label.}
                                        operator:
                                          type: string
                                          enum: [In, NotIn, Exists, DoesNotExist]
                                          description: How the label is compared with the values.
                                        values:
                                          type: array
                                          maxItems: 1024
                                          x-kubernetes-list-type: atomic
                                          description: Values to compare with; none for Exists and DoesNotExist.
                                          items: {type: string, maxLength: 253, description: A value.}
                        preferredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: atomic
                          description: >-
                            Terms that should hold (near such Pods); the node with the highest sum of weights is chosen.
                          items:
                            type: object
                            required: [weight, podAffinityTerm]
                            description: A condition and its weight.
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
                                description: The condition on the Pods of a place.
                                properties:
                                  topologyKey:
                                    type: string
                                    maxLength: 317
                                    description: >-
                                      Node label whose equal values make one place, such as kubernetes.io/hostname.
                                  labelSelector:
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    description: >-
                                      Pods that the term applies to. An empty selector selects all Pods, an absent one
                                      none.
                                    properties:
                                      matchLabels:
                                        type: object
                                        maxProperties: 64
                                        description: Labels that must all be present with these values.
                                        additionalProperties: {type: string, maxLength: 253, description: Value of the label.}
                                      matchExpressions:
                                        type: array
                                        maxItems: 64
                                        x-kubernetes-list-type: atomic
                                        description: Requirements that must all hold.
                                        items:
                                          type: object
                                          required: [key, operator]
                                          description: One requirement on a label.
                                          properties:
                                            key: {type: string, maxLength: 317, description: Name of the label.}
                                            operator:
                                              type: string
                                              enum: [In, NotIn, Exists, DoesNotExist]
                                              description: How the label is compared with the values.
                                            values:
                                              type: array
                                              maxItems: 1024
                                              x-kubernetes-list-type: atomic
                                              description: Values to compare with; none for Exists and DoesNotExist.
                                              items: {type: string, maxLength: 253, description: A value.}
                                  matchLabelKeys:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: >-
                                      Label keys whose values are taken from the member's own Pod and added to
                                      labelSelector.
                                    items: {type: string, maxLength: 317, description: A label key.}
                                  mismatchLabelKeys:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: >-
                                      Label keys whose values, taken from the member's own Pod, the other Pods must not
                                      have.
                                    items: {type: string, maxLength: 317, description: A label key.}
                                  namespaces:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: >-
                                      Namespaces of those Pods; the cluster's own when neither this nor
                                      namespaceSelector is given.
                                    items: {type: string, maxLength: 253, description: A namespace.}
                                  namespaceSelector:
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    description: >-
                                      Namespaces of those Pods, in addition to the field namespaces. An empty selector
                                      selects all namespaces, an absent one none.
                                    properties:
                                      matchLabels:
                                        type: object
                                        maxProperties: 64
                                        description: Labels that must all be present with these values.
                                        additionalProperties: {type: string, maxLength: 253, description: Value of the label.}
                                      matchExpressions:
                                        type: array
                                        maxItems: 64
                                        x-kubernetes-list-type: atomic
                                        description: Requirements that must all hold.
                                        items:
                                          type: object
                                          required: [key, operator]
                                          description: One requirement on a label.
                                          properties:
                                            key: {type: string, maxLength: 317, description: Name of the label.}
                                            operator:
                                              type: string
                                              enum: [In, NotIn, Exists, DoesNotExist]
                                              description: How the label is compared with the values.
                                            values:
                                              type: array
                                              maxItems: 1024
                                              x-kubernetes-list-type: atomic
                                              description: Values to compare with; none for Exists and DoesNotExist.
                                              items: {type: string, maxLength: 253, description: A value.}
                    podAntiAffinity:
                      type: object
                      description: Pods that members must or should stay away from.
                      properties:
                        requiredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: atomic
                          description: Terms that must all hold when a member is placed (away from such Pods).
                          items:
                            type: object
                            required: [topologyKey]
                            description: One condition on the Pods of a place.
                            properties:
                              topologyKey:
                                type: string
                                maxLength: 317
                                description: >-
                                  Node label whose equal values make one place, such as kubernetes.io/hostname.
                              labelSelector:
                                type: object
                                x-kubernetes-map-type: atomic
                                description: >-
                                  Pods that the term applies to. An empty selector selects all Pods, an absent one none.
                                properties:
                                  matchLabels:
                                    type: object
                                    maxProperties: 64
                                    description: Labels that must all be present with these values.
                                    additionalProperties: {type: string, maxLength: 253, description: Value of the label.}
                                  matchExpressions:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: Requirements that must all hold.
                                    items:
                                      type: object
                                      required: [key, operator]
                                      description: One requirement on a label.
                                      properties:
                                        key: {type: string, maxLength: 317, description: Name of the label.}
                                        operator:
                                          type: string
                                          enum: [In, NotIn, Exists, DoesNotExist]
                                          description: How the label is compared with the values.
                                        values:
                                          type: array
                                          maxItems: 1024
                                          x-kubernetes-list-type: atomic
                                          description: Values to compare with; none for Exists and DoesNotExist.
                                          items: {type: string, maxLength: 253, description: A value.}
                              matchLabelKeys:
                                type: array
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                                description: >-
                                  Label keys whose values are taken from the member's own Pod and added to
                                  labelSelector.
                                items: {type: string, maxLength: 317, description: A label key.}
                              mismatchLabelKeys:
                                type: array
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                                description: >-
                                  Label keys whose values, taken from the member's own Pod, the other Pods must not
                                  have.
                                items: {type: string, maxLength: 317, description: A label key.}
                              namespaces:
                                type: array
                                maxItems: 64
                                x-kubernetes-list-type: atomic
                                description: >-
                                  Namespaces of those Pods; the cluster's own when neither this nor namespaceSelector is
                                  given.
                                items: {type: string, maxLength: 253, description: A namespace.}
                              namespaceSelector:
                                type: object
                                x-kubernetes-map-type: atomic
                                description: >-
                                  Namespaces of those Pods, in addition to the field namespaces. An empty selector
                                  selects all namespaces, an absent one none.
                                properties:
                                  matchLabels:
                                    type: object
                                    maxProperties: 64
                                    description: Labels that must all be present with these values.
                                    additionalProperties: {type: string, maxLength: 253, description: Value of the label.}
                                  matchExpressions:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: Requirements that must all hold.
                                    items:
                                      type: object
                                      required: [key, operator]
                                      description: One requirement on a label.
                                      properties:
                                        key: {type: string, maxLength: 317, description: Name of the label.}
                                        operator:
                                          type: string
                                          enum: [In, NotIn, Exists, DoesNotExist]
                                          description: How the label is compared with the values.
                                        values:
                                          type: array
                                          maxItems: 1024
                                          x-kubernetes-list-type: atomic
                                          description: Values to compare with; none for Exists and DoesNotExist.
                                          items: {type: string, maxLength: 253, description: A value.}
                        preferredDuringSchedulingIgnoredDuringExecution:
                          type: array
                          maxItems: 64
                          x-kubernetes-list-type: atomic
                          description: >-
                            Terms that should hold (away from such Pods); the node with the highest sum of weights is
                            chosen.
                          items:
                            type: object
                            required: [weight, podAffinityTerm]
                            description: A condition and its weight.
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
                                description: The condition on the Pods of a place.
                                properties:
                                  topologyKey:
                                    type: string
                                    maxLength: 317
                                    description: >-
                                      Node label whose equal values make one place, such as kubernetes.io/hostname.
                                  labelSelector:
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    description: >-
                                      Pods that the term applies to. An empty selector selects all Pods, an absent one
                                      none.
                                    properties:
                                      matchLabels:
                                        type: object
                                        maxProperties: 64
                                        description: Labels that must all be present with these values.
                                        additionalProperties: {type: string, maxLength: 253, description: Value of the label.}
                                      matchExpressions:
                                        type: array
                                        maxItems: 64
                                        x-kubernetes-list-type: atomic
                                        description: Requirements that must all hold.
                                        items:
                                          type: object
                                          required: [key, operator]
                                          description: One requirement on a label.
                                          properties:
                                            key: {type: string, maxLength: 317, description: Name of the label.}
                                            operator:
                                              type: string
                                              enum: [In, NotIn, Exists, DoesNotExist]
                                              description: How the label is compared with the values.
                                            values:
                                              type: array
                                              maxItems: 1024
                                              x-kubernetes-list-type: atomic
                                              description: Values to compare with; none for Exists and DoesNotExist.
                                              items: {type: string, maxLength: 253, description: A value.}
                                  matchLabelKeys:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: >-
                                      Label keys whose values are taken from the member's own Pod and added to
                                      labelSelector.
                                    items: {type: string, maxLength: 317, description: A label key.}
                                  mismatchLabelKeys:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: >-
                                      Label keys whose values, taken from the member's own Pod, the other Pods must not
                                      have.
                                    items: {type: string, maxLength: 317, description: A label key.}
                                  namespaces:
                                    type: array
                                    maxItems: 64
                                    x-kubernetes-list-type: atomic
                                    description: >-
                                      Namespaces of those Pods; the cluster's own when neither this nor
                                      namespaceSelector is given.
                                    items: {type: string, maxLength: 253, description: A namespace.}
                                  namespaceSelector:
                                    type: object
                                    x-kubernetes-map-type: atomic
                                    description: >-
                                      Namespaces of those Pods, in addition to the field namespaces. An empty selector
                                      selects all namespaces, an absent one none.
                                    properties:
                                      matchLabels:
                                        type: object
                                        maxProperties: 64
                                        description: Labels that must all be present with these values.
                                        additionalProperties: {type: string, maxLength: 253, description: Value of the label.}
                                      matchExpressions:
                                        type: array
                                        maxItems: 64
                                        x-kubernetes-list-type: atomic
                                        description: Requirements that must all hold.
                                        items:
                                          type: object
                                          required: [key, operator]
                                          description: One requirement on a label.
                                          properties:
                                            key: {type: string, maxLength: 317, description: Name of the label.}
                                            operator:
                                              type: string
                                              enum: [In, NotIn, Exists, DoesNotExist]
                                              description: How the label is compared with the values.
                                            values:
                                              type: array
                                              maxItems: 1024
                                              x-kubernetes-list-type: atomic
                                              description: Values to compare with; none for Exists and DoesNotExist.
                                              items: {type: string, maxLength: 253, description: A value.}
                topologySpreadConstraints:
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  description: >-
                    How members are spread over zones, nodes and other places, as in a Pod. When absent, members are
                    spread over zones as far as possible. A constraint without a labelSelector counts the members of
                    this cluster.
                  items:
                    type: object
                    required: [maxSkew, topologyKey, whenUnsatisfiable]
                    description: One constraint on the spread.
                    properties:
                      maxSkew:
                        type: integer
                        format: int32
                        minimum: 1
                        description: Largest difference in the number of members between two places.
                      topologyKey:
                        type: string
                        maxLength: 317
                        description: >-
                          Node label whose equal values make one place, such as topology.kubernetes.io/zone.
                      whenUnsatisfiable:
                        type: string
                        enum: [DoNotSchedule, ScheduleAnyway]
                        description: Whether a member waits (DoNotSchedule) or is placed anyway (ScheduleAnyway).
                      minDomains:
                        type: integer
                        format: int32
                        minimum: 1
                        description: Number of places that must exist; only with DoNotSchedule.
                      nodeAffinityPolicy:
                        type: string
                        enum: [Honor, Ignore]
                        description: >-
                          Whether nodes that nodeSelector and affinity exclude count (Ignore) or not (Honor, Kubernetes'
                          default).
                      nodeTaintsPolicy:
                        type: string
                        enum: [Honor, Ignore]
                        description: >-
                          Whether nodes with taints that members do not tolerate count (Ignore, Kubernetes' default) or
                          not (Honor).
                      labelSelector:
                        type: object
                        x-kubernetes-map-type: atomic
                        description: Pods that are counted. An empty selector selects all Pods, an absent one none.
                        properties:
                          matchLabels:
                            type: object
                            maxProperties: 64
                            description: Labels that must all be present with these values.
                            additionalProperties: {type: string, maxLength: 253, description: Value of the label.}
                          matchExpressions:
                            type: array
                            maxItems: 64
                            x-kubernetes-list-type: atomic
                            description: Requirements that must all hold.
                            items:
                              type: object
                              required: [key, operator]
                              description: One requirement on a label.
                              properties:
                                key: {type: string, maxLength: 317, description: Name of the label.}
                                operator:
                                  type: string
                                  enum: [In, NotIn, Exists, DoesNotExist]
                                  description: How the label is compared with the values.
                                values:
                                  type: array
                                  maxItems: 1024
                                  x-kubernetes-list-type: atomic
                                  description: Values to compare with; none for Exists and DoesNotExist.
                                  items: {type: string, maxLength: 253, description: A value.}
                      matchLabelKeys:
                        type: array
                        maxItems: 64
                        x-kubernetes-list-type: atomic
                        description: >-
                          Label keys whose values are taken from the member's own Pod and added to labelSelector.
                        items: {type: string, maxLength: 317, description: A label key.}
                tolerations:
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  description: 'Taints of nodes that members tolerate, as in a Pod.'
                  items:
                    type: object
                    description: One toleration.
                    properties:
                      key:
                        type: string
                        maxLength: 317
                        description: Key of the taint; empty tolerates every key and needs operator Exists.
                      operator:
                        type: string
                        enum: ["", Exists, Equal, Lt, Gt]
                        description: >-
                          How value is compared with the taint's: Equal when absent; Exists takes any value; Lt and Gt
                          compare integers where the API server allows them.
                      value: {type: string, maxLength: 253, description: Value of the taint; none with Exists.}
                      effect:
                        type: string
                        enum: ["", NoSchedule, PreferNoSchedule, NoExecute]
                        description: Effect of the taint; empty tolerates every effect.
                      tolerationSeconds:
                        type: integer
                        format: int64
                        description: Seconds a member stays on a node with a NoExecute taint; absent means for ever.
                nodeSelector:
                  type: object
                  maxProperties: 64
                  description: Labels that a node must carry to run a member.
                  x-kubernetes-validations:
                    - rule: >-
                        self.all(key,
                        key.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'))
                      message: >-
                        spec.nodeSelector has a key that is not a label name; use letters, digits, '-', '_' and '.',
                        with an optional DNS prefix and '/'
                  additionalProperties:
                    type: string
                    maxLength: 63
                    pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                    description: Value of the label.
                priorityClassName: {type: string, maxLength: 253, description: 'PriorityClass of the members'' Pods.'}
                additionalMetadata:
                  type: object
                  description: >-
                    Labels and annotations for every object that is made for the cluster. The operator ignores keys of
                    the group etcd-operator.cozystack.io and keys that it sets itself.
                  properties:
                    labels:
                      type: object
                      maxProperties: 64
                      description: Labels.
                      x-kubernetes-validations:
                        - rule: >-
                            self.all(key,
                            key.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'))
                          message: >-
                            spec.additionalMetadata.labels has a key that is not a label name; use letters, digits, '-',
                            '_' and '.', with an optional DNS prefix and '/'
                      additionalProperties:
                        type: string
                        maxLength: 63
                        pattern: ^(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])?$
                        description: Value of the label.
                    annotations:
                      type: object
                      maxProperties: 64
                      description: Annotations. Their values may have 32768 characters in all.
                      x-kubernetes-validations:
                        - rule: >-
                            self.all(key,
                            key.matches('^([a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?$'))
                          message: >-
                            spec.additionalMetadata.annotations has a key that is not an annotation name; use letters,
                            digits, '-', '_' and '.', with an optional DNS prefix and '/'
                        # With nine members there are about 40 copies.
                        - rule: self.map(key, self[key].size()).sum() <= 32768
                          message: >-
                            spec.additionalMetadata.annotations has values of more than 32768 characters in all, which
                            are copied to every object of the cluster; shorten them
                      additionalProperties: {type: string, maxLength: 32768, description: Value of the annotation.}
                options:
                  type: object
                  description: Settings of etcd. An absent one has the default that its description names, or else that of etcd.
                  x-kubernetes-validations:
                    - rule: >-
                        !has(self.autoCompactionMode) || self.autoCompactionMode != 'revision' ||
                        !has(self.autoCompactionRetention) || self.autoCompactionRetention.matches('^[0-9]+$')
                      fieldPath: .autoCompactionRetention
                      message: >-
                        spec.options.autoCompactionRetention must be a bare number of revisions when autoCompactionMode
                        is revision; give one such as 1000, or use mode periodic for a duration
                  # npm run generate writes these from api/etcd-options.ts.
                  properties:
                    quotaBackendBytes:
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                      description: >-
                        Largest size of the database in bytes. At this size etcd refuses writes until space is freed. 0
                        means etcd's default of 2 GiB. If you set none, a cluster that starts empty gets a quota that
                        fits storage.size, at most 2 GiB, and other clusters get 2 GiB.
                    autoCompactionMode:
                      type: string
                      enum:
                        - periodic
                        - revision
                      description: Whether autoCompactionRetention counts time (periodic) or revisions (revision).
                    autoCompactionRetention:
                      type: string
                      maxLength: 64
                      pattern: ^([0-9]+|([0-9]+([.][0-9]*)?(ns|us|µs|ms|s|m|h))+)$
                      description: >-
                        How much history etcd keeps when it compacts by itself. With mode periodic: a duration such as
                        30m or 1h30m, or a number of hours. With mode revision: a number of revisions. When 0 or absent,
                        etcd does not compact by itself.
                      x-kubernetes-validations:
                        - rule: self.matches('^([0-9]+|([0-9]+([.][0-9]*)?(ns|us|µs|ms|s|m|h))+)$')
                          message: >-
                            spec.options.autoCompactionRetention must be a duration or a bare number; write 30m or
                            1h30m, or a number of hours (mode periodic) or revisions (mode revision)
                    snapshotCount:
                      type: integer
                      format: int64
                      minimum: 1
                      maximum: 9007199254740991
                      description: >-
                        After this many committed transactions a member writes its raft state to disk and drops older
                        log entries.
                    maxRequestBytes:
                      type: integer
                      format: int64
                      minimum: 65536
                      maximum: 10485760
                      description: >-
                        Largest request that etcd accepts, in bytes. 1.5 MiB when absent. A large request delays all
                        others, and many of them can make the leader lose its role. Clients have their own limits:
                        etcd's Go client sends at most 2 MiB by default.
                    logLevel:
                      type: string
                      enum:
                        - debug
                        - info
                        - warn
                      description: The least important lines that etcd writes into its log. info when absent.
                    electionTimeoutMilliseconds:
                      type: integer
                      format: int64
                      minimum: 1000
                      maximum: 10000
                      description: >-
                        How long members wait for a silent leader before they elect another one. 1000 when absent. More
                        helps if slow disks or networks change the leader often. But after a loss of the leader, writes
                        wait longer, and the shortest possible lease lasts one and a half times as long.
                    maxTxnOps:
                      type: integer
                      format: int64
                      minimum: 1
                      maximum: 100000
                      description: Most operations in one transaction. 128 when absent. A large transaction delays all
                        other requests.
                extraArgs:
                  type: object
                  maxProperties: 32
                  description: >-
                    Settings of etcd by the names of its flags, as in manifests for the Go operator of this API. Only flags
                    that options has, too. If a setting is in both, options counts.
                  # npm run generate writes these from api/etcd-options.ts.
                  x-kubernetes-validations:
                    - rule: >-
                        self.all(flag, flag in ['quota-backend-bytes', 'auto-compaction-mode',
                        'auto-compaction-retention', 'snapshot-count', 'max-request-bytes', 'log-level',
                        'election-timeout', 'max-txn-ops', 'experimental-initial-corrupt-check',
                        'strict-reconfig-check'])
                      message: >-
                        spec.extraArgs may have only quota-backend-bytes, auto-compaction-mode,
                        auto-compaction-retention, snapshot-count, max-request-bytes, log-level, election-timeout,
                        max-txn-ops; take the others out. The operator sets them itself: certificates by spec.tls,
                        passwords by spec.auth
                    - rule: >-
                        !('quota-backend-bytes' in self) || (self['quota-backend-bytes'].matches('^[0-9]{1,16}$') &&
                        int(self['quota-backend-bytes']) >= 0 && int(self['quota-backend-bytes']) <= 9007199254740991)
                      message: >-
                        spec.extraArgs has a wrong quota-backend-bytes; give a whole number of bytes, 0 for etcd's
                        default (a negative number would switch the quota off)
                    - rule: "!('auto-compaction-mode' in self) || (self['auto-compaction-mode'] in ['periodic', 'revision'])"
                      message: spec.extraArgs has a wrong auto-compaction-mode; give periodic or revision
                    - rule: >-
                        !('auto-compaction-retention' in self) ||
                        (self['auto-compaction-retention'].matches('^([0-9]+|([0-9]+([.][0-9]*)?(ns|us|µs|ms|s|m|h))+)$'))
                      message: >-
                        spec.extraArgs has a wrong auto-compaction-retention; give a duration such as 30m or 1h30m, or a
                        whole number
                    - rule: >-
                        !('snapshot-count' in self) || (self['snapshot-count'].matches('^[0-9]{1,16}$') &&
                        int(self['snapshot-count']) >= 1 && int(self['snapshot-count']) <= 9007199254740991)
                      message: spec.extraArgs has a wrong snapshot-count; give a whole number of transactions, at least 1
                    - rule: >-
                        !('max-request-bytes' in self) || (self['max-request-bytes'].matches('^[0-9]{1,16}$') &&
                        int(self['max-request-bytes']) >= 65536 && int(self['max-request-bytes']) <= 10485760)
                      message: >-
                        spec.extraArgs has a wrong max-request-bytes; give a whole number of bytes from 65536 (64 KiB)
                        to 10485760 (10 MiB)
                    - rule: "!('log-level' in self) || (self['log-level'] in ['debug', 'info', 'warn'])"
                      message: spec.extraArgs has a wrong log-level; give debug, info or warn
                    - rule: >-
                        !('election-timeout' in self) || (self['election-timeout'].matches('^[0-9]{1,16}$') &&
                        int(self['election-timeout']) >= 1000 && int(self['election-timeout']) <= 10000)
                      message: spec.extraArgs has a wrong election-timeout; give a whole number of milliseconds from 1000
                        to 10000
                    - rule: >-
                        !('max-txn-ops' in self) || (self['max-txn-ops'].matches('^[0-9]{1,16}$') &&
                        int(self['max-txn-ops']) >= 1 && int(self['max-txn-ops']) <= 100000)
                      message: spec.extraArgs has a wrong max-txn-ops; give a whole number of operations from 1 to 100000
                    - rule: >-
                        !('experimental-initial-corrupt-check' in self) || self['experimental-initial-corrupt-check'] ==
                        'true'
                      message: >-
                        spec.extraArgs has a wrong experimental-initial-corrupt-check; give true, since every member
                        needs it, or take it out
                    - rule: "!('strict-reconfig-check' in self) || self['strict-reconfig-check'] == 'true'"
                      message: >-
                        spec.extraArgs has a wrong strict-reconfig-check; give true, since every member needs it, or
                        take it out
                  additionalProperties: {type: string, maxLength: 64, description: Value of the flag.}
                clientService:
                  type: object
                  description: Settings of the Service for clients.
                  properties:
                    trafficDistribution:
                      type: string
                      enum: [PreferClose, PreferSameZone, PreferSameNode]
                      description: >-
                        Which members the Service prefers: PreferClose and PreferSameZone those in the zone of the client,
                        PreferSameNode those on its node, which needs Kubernetes 1.34. When absent, all alike.
                tls:
                  type: object
                  description: >-
                    Encrypts the connections of clients and the connections between members, each by its own field. You
                    can turn it on in a running cluster, and change its Secrets and issuers. You cannot turn it off
                    once the cluster has formed.
                  properties:
                    client:
                      type: object
                      description: >-
                        TLS between clients and members, with certificates from your own Secret or from cert-manager.
                        When absent, clients connect without encryption.
                      x-kubernetes-validations:
                        - rule: has(self.serverSecretRef) != has(self.certManager)
                          message: >-
                            spec.tls.client needs exactly one of serverSecretRef and certManager; name the Secret that
                            holds the server's certificate, or the issuer that cert-manager gets it from
                        - rule: '!has(self.operatorClientSecretRef) || !has(self.certManager)'
                          fieldPath: .operatorClientSecretRef
                          message: >-
                            spec.tls.client.operatorClientSecretRef cannot be used with certManager; remove it and name
                            certManager.operatorClientIssuerRef instead
                      properties:
                        serverSecretRef:
                          type: object
                          required: [name]
                          description: >-
                            Secret with the certificate that members show to clients: tls.crt, tls.key and ca.crt. It
                            must be valid for every member that the cluster can ever have, see docs/guides/tls.md. With
                            operatorClientSecretRef, clients must show a certificate that this ca.crt has signed.
                          properties:
                            name: {type: string, minLength: 1, maxLength: 253, description: Name of the Secret.}
                        operatorClientSecretRef:
                          type: object
                          required: [name]
                          description: >-
                            Secret with the certificate that the operator shows to members: tls.crt and tls.key. If it
                            is present, mutual TLS is on: members refuse clients without a certificate.
                          properties:
                            name: {type: string, minLength: 1, maxLength: 253, description: Name of the Secret.}
                        certManager:
                          type: object
                          required: [serverIssuerRef]
                          description: Lets cert-manager issue and renew the certificates.
                          x-kubernetes-validations:
                            - rule: >-
                                !has(self.renewBefore) || duration(self.renewBefore) < duration(has(self.duration) ?
                                self.duration : '2160h')
                              fieldPath: .renewBefore
                              message: >-
                                spec.tls.client.certManager.renewBefore must be shorter than duration (2160h when
                                absent), or a certificate would be old when it is issued; lower it or raise duration
                            - rule: '!has(self.consumer) || has(self.operatorClientIssuerRef)'
                              fieldPath: .consumer
                              message: >-
                                spec.tls.client.certManager.consumer is useful only if members ask clients for a
                                certificate; name operatorClientIssuerRef, or remove consumer
                          properties:
                            serverIssuerRef:
                              type: object
                              required: [name]
                              description: Issuer of the certificate that members show to clients.
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Name of the issuer.}
                                kind:
                                  type: string
                                  default: Issuer
                                  enum: [Issuer, ClusterIssuer]
                                  description: 'Issuer, which is in the namespace of the cluster, or ClusterIssuer.'
                            operatorClientIssuerRef:
                              type: object
                              required: [name]
                              description: >-
                                Issuer of the certificate that the operator shows to members. If it is present, mutual
                                TLS is on: members refuse clients without a certificate of this issuer.
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Name of the issuer.}
                                kind:
                                  type: string
                                  default: Issuer
                                  enum: [Issuer, ClusterIssuer]
                                  description: 'Issuer, which is in the namespace of the cluster, or ClusterIssuer.'
                            dnsNames:
                              type: array
                              maxItems: 32
                              x-kubernetes-list-type: set
                              description: >-
                                More names by which clients reach the members, such as that of a load balancer. The
                                certificate always contains the names of the Services and of every member.
                              items:
                                type: string
                                minLength: 1
                                maxLength: 253
                                pattern: ^(\*\.)?([a-z0-9]([-a-z0-9]*[a-z0-9])?\.)*[a-z0-9]([-a-z0-9]*[a-z0-9])?$
                                description: 'A DNS name; its first label may be *.'
                            ipAddresses:
                              type: array
                              maxItems: 32
                              x-kubernetes-list-type: set
                              description: More IP addresses by which clients reach the members.
                              items:
                                type: string
                                minLength: 1
                                maxLength: 45
                                description: 'An IPv4 or IPv6 address.'
                                x-kubernetes-validations:
                                  # Kubernetes 1.30 has neither isIP nor isCIDR. The last line limits the groups around "::".
                                  - rule: >-
                                      self.matches(r'^((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d)$') ||
                                      self.matches(r'(?i)^([\da-f]{1,4}(:[\da-f]{1,4}){5}:([\da-f]{1,4}:[\da-f]{1,4}|((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d))|([\da-f]{1,4}(:[\da-f]{1,4})*)?::(([\da-f]{1,4}:)*([\da-f]{1,4}|((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d)))?)$') &&
                                      !(self.contains('::') && self.matches(r'^:*([^:]+:+){6}([^:]+:+[^:/]|\d+\.)'))
                                    message: >-
                                      spec.tls.client.certManager.ipAddresses has a value that is no IP address; write
                                      one such as 203.0.113.7, and names under dnsNames
                            duration:
                              type: string
                              maxLength: 32
                              pattern: ^(\d+(h|m|s))+$
                              description: >-
                                How long a certificate is valid. 2160h when absent. You can change it at any time;
                                cert-manager then issues a new certificate.
                              x-kubernetes-validations:
                                - rule: duration(self) >= duration('1h')
                                  message: >-
                                    spec.tls.client.certManager.duration must be at least 1h, the least that
                                    cert-manager issues; give one such as 2160h
                            renewBefore:
                              type: string
                              maxLength: 32
                              pattern: ^(\d+(h|m|s))+$
                              description: >-
                                How long before its end cert-manager renews a certificate. When absent, after two thirds
                                of its life. No member restarts for a renewal.
                              x-kubernetes-validations:
                                - rule: duration(self) >= duration('5m')
                                  message: >-
                                    spec.tls.client.certManager.renewBefore must be at least 5m, the least that
                                    cert-manager takes; give one such as 720h
                            privateKey:
                              type: object
                              description: Kind of the private keys. Each renewal makes a new key.
                              x-kubernetes-validations:
                                - rule: >-
                                    !has(self.size) || (self.algorithm == 'RSA' ? self.size in [2048, 3072, 4096] :
                                    self.size in [256, 384, 521])
                                  message: >-
                                    spec.tls.client.certManager.privateKey.size does not fit the algorithm; give 256,
                                    384 or 521 for ECDSA and 2048, 3072 or 4096 for RSA
                              properties:
                                algorithm:
                                  type: string
                                  default: ECDSA
                                  enum: [ECDSA, RSA]
                                  description: >-
                                    ECDSA, or RSA if a client does not support ECDSA. Handshakes with RSA cost members
                                    more.
                                size:
                                  type: integer
                                  format: int32
                                  description: >-
                                    Bits of the key: 256, 384 or 521 for ECDSA (256 when absent), 2048, 3072 or 4096 for
                                    RSA (2048 when absent).
                            consumer:
                              type: object
                              description: >-
                                Lets cert-manager also issue a client certificate for applications.
                                status.connection.secretName names the Secret that has it.
                              properties:
                                commonName:
                                  type: string
                                  minLength: 1
                                  maxLength: 64
                                  description: >-
                                    Common name of the certificate. The name of the cluster when absent. With spec.auth,
                                    the application acts as the etcd user of this name. With root, every application
                                    that mounts the Secret may do everything.
                    peer:
                      type: object
                      description: >-
                        TLS between members. It is always mutual: a process without a certificate of the same CA cannot
                        join. When absent, members connect to each other without encryption.
                      x-kubernetes-validations:
                        - rule: has(self.secretRef) != has(self.certManager)
                          message: >-
                            spec.tls.peer needs exactly one of secretRef and certManager; name the Secret that holds the
                            members' certificate, or the issuer that cert-manager gets it from
                      properties:
                        secretRef:
                          type: object
                          required: [name]
                          description: >-
                            Secret with the certificate that members show to each other: tls.crt, tls.key and ca.crt. It
                            must be valid for every member that the cluster can ever have, see docs/guides/tls.md.
                          properties:
                            name: {type: string, minLength: 1, maxLength: 253, description: Name of the Secret.}
                        certManager:
                          type: object
                          required: [issuerRef]
                          description: Lets cert-manager issue and renew the certificate.
                          x-kubernetes-validations:
                            - rule: >-
                                !has(self.renewBefore) || duration(self.renewBefore) < duration(has(self.duration) ?
                                self.duration : '2160h')
                              fieldPath: .renewBefore
                              message: >-
                                spec.tls.peer.certManager.renewBefore must be shorter than duration (2160h when absent),
                                or a certificate would be old when it is issued; lower it or raise duration
                          properties:
                            issuerRef:
                              type: object
                              required: [name]
                              description: >-
                                Issuer of the certificate that members show to each other. Any process with a
                                certificate of its CA can join as a member, so use this CA for nothing else.
                              properties:
                                name: {type: string, minLength: 1, maxLength: 253, description: Name of the issuer.}
                                kind:
                                  type: string
                                  default: Issuer
                                  enum: [Issuer, ClusterIssuer]
                                  description: 'Issuer, which is in the namespace of the cluster, or ClusterIssuer.'
                            duration:
                              type: string
                              maxLength: 32
                              pattern: ^(\d+(h|m|s))+$
                              description: >-
                                How long a certificate is valid. 2160h when absent. You can change it at any time;
                                cert-manager then issues a new certificate.
                              x-kubernetes-validations:
                                - rule: duration(self) >= duration('1h')
                                  message: >-
                                    spec.tls.peer.certManager.duration must be at least 1h, the least that cert-manager
                                    issues; give one such as 2160h
                            renewBefore:
                              type: string
                              maxLength: 32
                              pattern: ^(\d+(h|m|s))+$
                              description: >-
                                How long before its end cert-manager renews a certificate. When absent, after two thirds
                                of its life. No member restarts for a renewal.
                              x-kubernetes-validations:
                                - rule: duration(self) >= duration('5m')
                                  message: >-
                                    spec.tls.peer.certManager.renewBefore must be at least 5m, the least that
                                    cert-manager takes; give one such as 720h
                            privateKey:
                              type: object
                              description: Kind of the private keys. Each renewal makes a new key.
                              x-kubernetes-validations:
                                - rule: >-
                                    !has(self.size) || (self.algorithm == 'RSA' ? self.size in [2048, 3072, 4096] :
                                    self.size in [256, 384, 521])
                                  message: >-
                                    spec.tls.peer.certManager.privateKey.size does not fit the algorithm; give 256, 384
                                    or 521 for ECDSA and 2048, 3072 or 4096 for RSA
                              properties:
                                algorithm:
                                  type: string
                                  default: ECDSA
                                  enum: [ECDSA, RSA]
                                  description: >-
                                    ECDSA, or RSA if a client does not support ECDSA. Handshakes with RSA cost members
                                    more.
                                size:
                                  type: integer
                                  format: int32
                                  description: >-
                                    Bits of the key: 256, 384 or 521 for ECDSA (256 when absent), 2048, 3072 or 4096 for
                                    RSA (2048 when absent).
                auth:
                  type: object
                  description: >-
                    Users and permissions in etcd. When enabled, the user root has the password of the Secret, and an
                    edit of the Secret changes it. You can turn it on and off at any time.
                  x-kubernetes-validations:
                    - rule: '!self.enabled || has(self.rootCredentialsSecretRef) || (has(self.rootWithoutPassword) && self.rootWithoutPassword)'
                      fieldPath: .rootCredentialsSecretRef
                      message: >-
                        spec.auth.enabled needs spec.auth.rootCredentialsSecretRef, the Secret with root's password;
                        name it
                    - rule: '!has(self.rootCredentialsSecretRef) || !has(self.rootWithoutPassword) || !self.rootWithoutPassword'
                      fieldPath: .rootWithoutPassword
                      message: >-
                        spec.auth.rootWithoutPassword contradicts spec.auth.rootCredentialsSecretRef; remove one of them
                  properties:
                    enabled:
                      type: boolean
                      default: false
                      description: >-
                        Whether clients must log in. Needs spec.tls.client, since passwords would otherwise be sent
                        unencrypted.
                    rootWithoutPassword:
                      type: boolean
                      description: >-
                        For data that was taken over or restored, and whose user root has no password. The operator logs
                        in with its client certificate, which needs the common name root. It cannot turn authentication
                        on in this way.
                    rootCredentialsSecretRef:
                      type: object
                      required: [name]
                      description: >-
                        Secret of type kubernetes.io/basic-auth with root's password under the key password.
                      properties:
                        name: {type: string, minLength: 1, maxLength: 253, description: Name of the Secret.}
                defragmentation:
                  type: object
                  description: >-
                    Defragments members whose database files have much free space, one at a time. The operator makes the
                    EtcdDefragPolicy <name>-of-claim from these fields. When absent, it defragments only a full database,
                    and on request.
                  properties:
                    freeSpaceAbove:
                      x-kubernetes-int-or-string: true
                      maxLength: 32
                      pattern: ^\+?(\d+(\.\d*)?|\.\d+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?\d{1,2})?$
                      description: Defragments a member with more free space than this in its database file. 200Mi when absent.
                      x-kubernetes-validations:
                        - rule: quantity(string(self)).compareTo(quantity('0')) > 0
                          message: 'spec.defragmentation.freeSpaceAbove must be > 0; remove it for 200Mi'
                    schedule:
                      type: string
                      minLength: 1
                      maxLength: 164
                      description: >-
                        When the operator looks at the free space: a cron expression with five fields, in UTC. With
                        "CRON_TZ=Europe/Berlin " before it, in that time zone. Every hour when absent.
                    suspend: {type: boolean, description: 'While true, no run begins. Set it to turn off the default of a policy.'}
                networkPolicy:
                  type: object
                  description: >-
                    Makes a NetworkPolicy that lets only some Pods connect to the members: other members, the operator, the
                    Pods that take snapshots, and those named here. When absent, every Pod can connect. It needs a network
                    plug-in that enforces NetworkPolicies. You can add, change and remove it at any time; no member restarts.
                  properties:
                    clients:
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      description: >-
                        Who may connect as a client, on port 2379. When absent, all Pods in the namespace of the cluster.
                        With an empty list, no application.
                      items:
                        type: object
                        description: Pods or addresses, as in a rule of a NetworkPolicy.
                        x-kubernetes-validations:
                          - rule: has(self.ipBlock) != (has(self.podSelector) || has(self.namespaceSelector))
                            message: >-
                              spec.networkPolicy.clients has an entry with both ipBlock and a selector, or with neither; give it
                              ipBlock, or podSelector, namespaceSelector or both
                        properties:
                          podSelector:
                            type: object
                            x-kubernetes-map-type: atomic
                            description: >-
                              Pods with these labels, in the namespaces of namespaceSelector, or without it in that of the
                              cluster.
                            properties:
                              matchLabels:
                                type: object
                                description: Labels that must all be present with these values.
                                additionalProperties: {type: string, description: Value of the label.}
                              matchExpressions:
                                type: array
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                                description: Requirements that must all hold.
                                items:
                                  type: object
                                  required: [key, operator]
                                  description: One requirement on a label.
                                  properties:
                                    key: {type: string, maxLength: 317, description: Name of the label.}
                                    operator:
                                      type: string
                                      enum: [In, NotIn, Exists, DoesNotExist]
                                      description: How the label is compared with the values.
                                    values:
                                      type: array
                                      maxItems: 64
                                      x-kubernetes-list-type: atomic
                                      description: Values to compare with; none for Exists and DoesNotExist.
                                      items: {type: string, maxLength: 63, description: A value.}
                          namespaceSelector:
                            type: object
                            x-kubernetes-map-type: atomic
                            description: >-
                              Namespaces with these labels. Each namespace has its name as label kubernetes.io/metadata.name.
                            properties:
                              matchLabels:
                                type: object
                                description: Labels that must all be present with these values.
                                additionalProperties: {type: string, description: Value of the label.}
                              matchExpressions:
                                type: array
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                                description: Requirements that must all hold.
                                items:
                                  type: object
                                  required: [key, operator]
                                  description: One requirement on a label.
                                  properties:
                                    key: {type: string, maxLength: 317, description: Name of the label.}
                                    operator:
                                      type: string
                                      enum: [In, NotIn, Exists, DoesNotExist]
                                      description: How the label is compared with the values.
                                    values:
                                      type: array
                                      maxItems: 64
                                      x-kubernetes-list-type: atomic
                                      description: Values to compare with; none for Exists and DoesNotExist.
                                      items: {type: string, maxLength: 63, description: A value.}
                          ipBlock:
                            type: object
                            required: [cidr]
                            description: Addresses outside of the Kubernetes cluster, or of nodes.
                            properties:
                              cidr:
                                type: string
                                maxLength: 49
                                description: 'The addresses, such as 192.0.2.0/24.'
                                x-kubernetes-validations:
                                  # Kubernetes 1.30 has neither isIP nor isCIDR. The last line limits the groups around "::".
                                  - rule: >-
                                      self.matches(r'^((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d)/(3[0-2]|[12]?\d)$') ||
                                      self.matches(r'(?i)^([\da-f]{1,4}(:[\da-f]{1,4}){5}:([\da-f]{1,4}:[\da-f]{1,4}|((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d))|([\da-f]{1,4}(:[\da-f]{1,4})*)?::(([\da-f]{1,4}:)*([\da-f]{1,4}|((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d)))?)/(12[0-8]|(1[01]|[1-9]?)\d)$') &&
                                      !(self.contains('::') && self.matches(r'^:*([^:]+:+){6}([^:]+:+[^:/]|\d+\.)'))
                                    message: spec.networkPolicy.clients has a cidr that is none; write one such as 192.0.2.0/24
                              except:
                                type: array
                                maxItems: 32
                                x-kubernetes-list-type: atomic
                                description: Addresses in cidr that are not meant.
                                items: {type: string, maxLength: 49, description: 'Addresses, such as 192.0.2.0/28.'}
                    metrics:
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: atomic
                      description: >-
                        Who may read the metrics of members, on port 2381, such as the namespace of Prometheus. When absent,
                        only the operator.
                      items:
                        type: object
                        description: Pods or addresses, as in a rule of a NetworkPolicy.
                        x-kubernetes-validations:
                          - rule: has(self.ipBlock) != (has(self.podSelector) || has(self.namespaceSelector))
                            message: >-
                              spec.networkPolicy.metrics has an entry with both ipBlock and a selector, or with neither; give it
                              ipBlock, or podSelector, namespaceSelector or both
                        properties:
                          podSelector:
                            type: object
                            x-kubernetes-map-type: atomic
                            description: >-
                              Pods with these labels, in the namespaces of namespaceSelector, or without it in that of the
                              cluster.
                            properties:
                              matchLabels:
                                type: object
                                description: Labels that must all be present with these values.
                                additionalProperties: {type: string, description: Value of the label.}
                              matchExpressions:
                                type: array
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                                description: Requirements that must all hold.
                                items:
                                  type: object
                                  required: [key, operator]
                                  description: One requirement on a label.
                                  properties:
                                    key: {type: string, maxLength: 317, description: Name of the label.}
                                    operator:
                                      type: string
                                      enum: [In, NotIn, Exists, DoesNotExist]
                                      description: How the label is compared with the values.
                                    values:
                                      type: array
                                      maxItems: 64
                                      x-kubernetes-list-type: atomic
                                      description: Values to compare with; none for Exists and DoesNotExist.
                                      items: {type: string, maxLength: 63, description: A value.}
                          namespaceSelector:
                            type: object
                            x-kubernetes-map-type: atomic
                            description: >-
                              Namespaces with these labels. Each namespace has its name as label kubernetes.io/metadata.name.
                            properties:
                              matchLabels:
                                type: object
                                description: Labels that must all be present with these values.
                                additionalProperties: {type: string, description: Value of the label.}
                              matchExpressions:
                                type: array
                                maxItems: 16
                                x-kubernetes-list-type: atomic
                                description: Requirements that must all hold.
                                items:
                                  type: object
                                  required: [key, operator]
                                  description: One requirement on a label.
                                  properties:
                                    key: {type: string, maxLength: 317, description: Name of the label.}
                                    operator:
                                      type: string
                                      enum: [In, NotIn, Exists, DoesNotExist]
                                      description: How the label is compared with the values.
                                    values:
                                      type: array
                                      maxItems: 64
                                      x-kubernetes-list-type: atomic
                                      description: Values to compare with; none for Exists and DoesNotExist.
                                      items: {type: string, maxLength: 63, description: A value.}
                          ipBlock:
                            type: object
                            required: [cidr]
                            description: Addresses outside of the Kubernetes cluster, or of nodes.
                            properties:
                              cidr:
                                type: string
                                maxLength: 49
                                description: 'The addresses, such as 192.0.2.0/24.'
                                x-kubernetes-validations:
                                  # Kubernetes 1.30 has neither isIP nor isCIDR. The last line limits the groups around "::".
                                  - rule: >-
                                      self.matches(r'^((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d)/(3[0-2]|[12]?\d)$') ||
                                      self.matches(r'(?i)^([\da-f]{1,4}(:[\da-f]{1,4}){5}:([\da-f]{1,4}:[\da-f]{1,4}|((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d))|([\da-f]{1,4}(:[\da-f]{1,4})*)?::(([\da-f]{1,4}:)*([\da-f]{1,4}|((25[0-5]|(2[0-4]|1\d|[1-9]?)\d)\.){3}(25[0-5]|(2[0-4]|1\d|[1-9]?)\d)))?)/(12[0-8]|(1[01]|[1-9]?)\d)$') &&
                                      !(self.contains('::') && self.matches(r'^:*([^:]+:+){6}([^:]+:+[^:/]|\d+\.)'))
                                    message: spec.networkPolicy.metrics has a cidr that is none; write one such as 192.0.2.0/24
                              except:
                                type: array
                                maxItems: 32
                                x-kubernetes-list-type: atomic
                                description: Addresses in cidr that are not meant.
                                items: {type: string, maxLength: 49, description: 'Addresses, such as 192.0.2.0/28.'}
                imagePullSecrets:
                  type: array
                  maxItems: 64
                  x-kubernetes-list-type: atomic
                  description: Secrets for pulling the image, in the namespace of the cluster.
                  items:
                    type: object
                    x-kubernetes-map-type: atomic
                    description: One Secret.
                    properties:
                      name: {type: string, maxLength: 253, description: Name of the Secret. An entry without a name has no effect.}
                image:
                  type: object
                  description: Where the etcd image comes from.
                  properties:
                    repository:
                      type: string
                      maxLength: 255
                      description: >-
                        Repository of the image, without tag or digest: spec.version decides the tag. When absent, the
                        operator uses the repository that it was installed with.
                      x-kubernetes-validations:
                        - rule: >-
                            self.matches('^([a-zA-Z0-9][-a-zA-Z0-9.]*(:[0-9]+)?/)?[a-z0-9]+([._-]+[a-z0-9]+)*(/[a-z0-9]+([._-]+[a-z0-9]+)*)*$')
                          message: >-
                            spec.image.repository must be an image repository without tag or digest, such as
                            registry.example.org/mirror/etcd; the tag comes from spec.version
                progressDeadlineSeconds:
                  type: integer
                  format: int32
                  minimum: 1
                  description: >-
                    Seconds after which the operator reports an unfinished change as late. It continues to work on the
                    change. 600 when absent.
            status:
              type: object
              description: The state of the cluster, as the runtime found it. Crossplane adds conditions.
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: >-
                    The metadata.generation that this status describes. It is behind while the operator has not taken up
                    a change yet.
                phase:
                  type: string
                  description: >-
                    The state of the cluster in one word. Pending and Bootstrapping: it forms. Running: it is as you
                    asked. Updating, Growing, Shrinking: a change of the claim is under way. Moving: a member leaves a
                    node that is being drained. Restoring: it gets the data of a snapshot or survivor. Paused and
                    Resuming: replicas is 0, or was. Degraded: a member is down that nobody stopped on purpose.
                    QuorumLost and Failed: it needs help. The conditions say why.
                members: {type: string, description: 'Members that serve / members asked for, as in 3/3.'}
                readyMembers:
                  type: integer
                  format: int32
                  description: Number of members that serve clients. The scale subresource shows it as replicas.
                selector:
                  type: string
                  description: 'Label selector of the members'' Pods, for the scale subresource.'
                clusterID:
                  type: string
                  description: >-
                    etcd's cluster ID in lower-case hex. Once it is set, the operator never bootstraps the cluster
                    again.
                version:
                  type: string
                  description: >-
                    The etcd version that runs, or the lowest and the highest while members run different ones.
                leader: {type: string, description: Name of the EtcdMember that leads.}
                voters: {type: integer, format: int32, description: Members that etcd lists as voters.}
                learners:
                  type: integer
                  format: int32
                  description: 'Members that etcd lists as learners, which do not vote yet.'
                oldMembers: {type: integer, format: int32, description: Members of the cluster that is being taken over which have not left yet.}
                backups:
                  type: object
                  description: >-
                    The latest snapshots and proofs of spec.backup. The condition BackupHealthy says whether all is
                    well.
                  properties:
                    lastSnapshot: {type: string, description: The EtcdSnapshot that was last begun.}
                    lastSuccessfulTime: {type: string, format: date-time, description: When the last complete snapshot was taken.}
                    lastProofTime: {type: string, format: date-time, description: When the last proof ended.}
                    lastProofResult: {type: string, description: 'Result of that proof: Passed, Failed or Blocked.'}
                    lastProvenTime: {type: string, format: date-time, description: When a proof last passed.}
                policy:
                  type: object
                  description: What the EtcdPolicies of the platform team mean for this cluster.
                  properties:
                    matched: {type: array, items: {type: string}, description: The policies that are for this namespace.}
                    given: {type: object, additionalProperties: {type: string}, description: 'Each field that the cluster has from a policy, with the name of that policy.'}
                    violations: {type: object, additionalProperties: {type: string}, description: 'By policy: what its limits do not allow. Nothing happens to a cluster that exists.'}
                    waiting: {type: object, additionalProperties: {type: string}, description: 'By policy: fields that the cluster gets with the next edit of its spec.'}
                    audited: {type: object, additionalProperties: {type: string}, description: 'By policy in mode Audit: fields that the cluster would get in mode Enforce.'}
                connection:
                  type: object
                  description: >-
                    What an application needs to connect to this cluster: names of objects in the same namespace.
                  properties:
                    configMapName:
                      type: string
                      description: >-
                        ConfigMap with the keys endpoints and, with TLS, ca.crt. Clients verify the members with ca.crt.
                        While the CA changes, it contains the old and the new one.
                    secretName:
                      type: string
                      description: >-
                        Secret with the client certificate for applications: tls.crt, tls.key and ca.crt. It always has
                        the certificate that members accept now. Present with spec.tls.client.certManager.consumer.
                caChange:
                  type: string
                  description: >-
                    Phase of a change of the CA: TrustingBoth, Announcing, Delivering or DroppingOld. Absent while no CA
                    changes.
                certificatesExpireAt:
                  type: string
                  description: When the first of the certificates in use expires, unless it is renewed before.
                authEnabled: {type: boolean, description: Whether etcd asks clients to log in.}
                lastRecovery:
                  type: string
                  description: >-
                    What the cluster continued with after it last lost its quorum, and what was lost. status.recovered
                    of the EtcdQuorum lists every recovery.
                lastHandledReconcileAt:
                  type: string
                  description: >-
                    The last value of the annotation crossplane.io/reconcile-requested-at that Crossplane acted on.
