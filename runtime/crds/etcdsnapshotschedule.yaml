apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: etcdsnapshotschedules.etcd-operator.cozystack.io
spec:
  group: etcd-operator.cozystack.io
  scope: Namespaced
  names:
    kind: EtcdSnapshotSchedule
    listKind: EtcdSnapshotScheduleList
    plural: etcdsnapshotschedules
    singular: etcdsnapshotschedule
    categories: [etcd-operator]
  versions:
    - name: v1alpha2
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Cluster, type: string, jsonPath: .spec.clusterRef.name}
        - {name: Schedule, type: string, jsonPath: .spec.schedule}
        - {name: Suspend, type: boolean, jsonPath: .spec.suspend}
        - {name: Last Success, type: date, jsonPath: .status.lastSuccessfulTime}
        - {name: Last Proof, type: date, jsonPath: .status.lastProof.time}
        - {name: Healthy, type: string, jsonPath: '.status.conditions[?(@.type=="BackupHealthy")].status'}
        - {name: Reason, type: string, priority: 1, jsonPath: '.status.conditions[?(@.type=="BackupHealthy")].reason'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          description: >-
            EtcdSnapshotSchedule takes snapshots of an EtcdCluster in the same namespace on a cron schedule. The first
            is taken as soon as the cluster is available, and old ones are deleted according to the retention policy.
            You create it directly or through the EtcdCluster's spec.backup. Deleting it deletes neither EtcdSnapshots
            nor stored data.
          type: object
          required: [spec]
          x-kubernetes-validations:
            - rule: size(self.metadata.name) <= 55
              message: >-
                metadata.name must be at most 55 characters, as for an EtcdCluster, because snapshots are named after it
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              description: Source cluster, schedule, destination and retention of the snapshots.
              required: [clusterRef, schedule, destination]
              x-kubernetes-validations:
                - rule: self.clusterRef.name == oldSelf.clusterRef.name
                  fieldPath: .clusterRef.name
                  message: >-
                    the cluster of a schedule is immutable, because its retention policy deletes that cluster's
                    snapshots; create a new schedule
              properties:
                clusterRef:
                  type: object
                  description: The EtcdCluster, in the same namespace.
                  required: [name]
                  properties:
                    name: {type: string, minLength: 1, maxLength: 63, description: Name of the EtcdCluster.}
                schedule:
                  type: string
                  minLength: 1
                  maxLength: 100
                  description: >-
                    Snapshot schedule as a five-field cron expression, such as "30 2 * * *" (daily at 02:30) or "*/30 *
                    * * *" (every half hour).
                timeZone:
                  type: string
                  minLength: 1
                  maxLength: 64
                  description: Time zone of the schedule, such as Europe/Berlin. Defaults to UTC.
                suspend: {type: boolean, description: Suspends the schedule and stops its archiver. Stored snapshots are kept.}
                startingDeadlineSeconds:
                  type: integer
                  format: int64
                  minimum: 10
                  maximum: 2592000
                  description: >-
                    Deadline in seconds for starting a snapshot that was missed because the operator or the cluster was
                    unavailable. If several were missed, only the latest is taken. Defaults to no deadline.
                concurrencyPolicy:
                  type: string
                  enum: [Forbid, Allow]
                  description: Whether a snapshot may start while the previous one is still running. Defaults to Forbid.
                ifExists:
                  type: string
                  enum: [Restore, Wait, Ignore]
                  description: >-
                    Copied from spec.backup.ifExists of the EtcdCluster. With Ignore, the next snapshot records that
                    this cluster replaces any other history in the destination.
                retention:
                  type: object
                  description: >-
                    Retention policy for the snapshots that this schedule took of this cluster. A snapshot is kept if
                    any keep field selects it, or if none is set. maxAge and maxTotalSize are applied afterwards. The
                    newest good snapshot is never deleted.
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
                        Maximum total size, in bytes or with Ki, Mi, Gi or Ti. The oldest snapshots are deleted first.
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
                  # Generated by npm run generate from scripts/store-schema.ts: spec.destination
                  x-kubernetes-validations:
                    - rule: '[has(self.s3), has(self.azure), has(self.gcs), has(self.pvc)].filter(given, given).size() == 1'
                      message: spec.destination must have exactly one of s3, azure, gcs and pvc; set one and remove any others
                  properties:
                    s3:
                      type: object
                      description: An S3-compatible bucket.
                      required: [endpoint, bucket]
                      x-kubernetes-validations:
                        - rule: "!has(self.endpoint) || self.endpoint.matches('^https?://[^@]*$')"
                          fieldPath: .endpoint
                          message: spec.destination.s3.endpoint must be a URL such as https://s3.example.org, without a username or password; use credentialsSecretRef for credentials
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
                              message: spec.destination.s3.serverSideEncryption.kmsKeyID requires mode aws:kms; set that mode, or remove kmsKeyID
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
                          message: spec.destination.azure.endpoint must be a URL such as https://ACCOUNT.blob.core.windows.net, without a username, password or query; use credentialsSecretRef for credentials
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
                          message: spec.destination.gcs.endpoint must be a URL such as https://storage.googleapis.com, without a username, password or query; use credentialsSecretRef for credentials
                        - rule: "!has(self.workloadIdentityProvider) || has(self.serviceAccountName) && self.serviceAccountName != '' && !has(self.credentialsSecretRef)"
                          fieldPath: .workloadIdentityProvider
                          message: spec.destination.gcs.workloadIdentityProvider uses a ServiceAccount's token; set serviceAccountName and remove credentialsSecretRef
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
            status:
              type: object
              description: Progress and result.
              properties:
                lastScheduleTime: {type: string, format: date-time, description: Scheduled time of the most recently started snapshot.}
                lastSuccessfulTime: {type: string, format: date-time, description: When the last complete snapshot was taken.}
                lastSnapshot: {type: string, description: Name of the most recently started EtcdSnapshot.}
                snapshotsSinceProof: {type: integer, format: int32, description: Number of snapshots started since the last tested one.}
                lastProvenTime: {type: string, format: date-time, description: When a restore test last passed.}
                lastProof:
                  type: object
                  description: The last restore test of one of the schedule's snapshots.
                  required: [snapshot, result, reason, time]
                  properties:
                    snapshot: {type: string, description: Name of the EtcdSnapshot.}
                    result: {type: string, enum: [Passed, Failed, Blocked], description: 'Passed: the snapshot is restorable and its data matches. Failed: it is not restorable, or its data differs. Blocked: the test was inconclusive.'}
                    reason: {type: string, description: 'Machine-readable reason, also used in conditions, Events, logs and metrics.'}
                    message: {type: string, description: Human-readable details and next steps.}
                    time: {type: string, format: date-time, description: Finish time.}
                archive:
                  # Generated by npm run generate from scripts/archive-schema.ts: status
                  type: object
                  description: State of continuous backup when it was last observed. The archive may be further ahead.
                  required: [uri, clusterID]
                  properties:
                    uri: {type: string, description: 'Directory of the archive, such as s3://bucket/key or pvc://claim/path.'}
                    clusterID: {type: string, description: ID of the etcd cluster that is being archived.}
                    archivedRevision: {type: string, description: 'Last stored revision, in decimal.'}
                    archivedUntil: {type: string, format: date-time, description: 'Every write that was acknowledged before this time has been stored, except those in gaps.'}
                    lagSeconds: {type: integer, format: int64, description: 'Age of archivedUntil when it was observed, rounded down. Unset if the archiver does not respond.'}
                    windows: {type: array, maxItems: 16, description: 'The newest restorable windows, oldest first. Anything between two windows is a gap.', items: {type: object, description: A range in which every revision can be restored., required: [fromRevision, toRevision, from, to], properties: {fromRevision: {type: string, description: 'First revision, in decimal.'}, toRevision: {type: string, description: 'Last revision, in decimal.'}, from: {type: string, format: date-time, description: Earliest time.}, to: {type: string, format: date-time, description: Latest time.}}}}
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
                      required: [reason, message]
                      properties:
                        reason: {type: string, enum: [ArchiveDamaged, ArchiveDiffers], description: Reason in BackupHealthy.}
                        message: {type: string, description: Human-readable details.}
                        snapshot: {type: string, description: The EtcdSnapshot whose restore test found it. Unset if the archiver did.}
                    damaged: {type: array, maxItems: 16, description: Objects of the archive that failed verification. The windows do not rely on them., items: {type: string, description: File name of the object.}}
                    keyIDs: {type: array, maxItems: 16, description: The encryption keys that the windows rely on., items: {type: string, description: ID of the key.}}
                    missingKeyIDs: {type: array, maxItems: 16, description: 'Encryption keys that parts of the archive need, but that the Secret lacks. The windows leave those parts out.', items: {type: string, description: ID of the key.}}
                missingKeyIDs:
                  type: array
                  maxItems: 16
                  description: Encryption keys that the schedule's snapshots or archive need, but that their Secret lacks.
                  items: {type: string, description: ID of the key.}
                otherHistory:
                  type: object
                  description: >-
                    The newest data in the destination that is stored under this cluster's name, but that the cluster neither
                    continues nor has replaced.
                  required: [clusterID, revision, time]
                  properties:
                    clusterID: {type: string, description: ID of the etcd cluster that it came from.}
                    revision: {type: string, description: 'Its last revision, in decimal.'}
                    time: {type: string, format: date-time, description: When it was last added to.}
                stored:
                  type: object
                  description: Snapshots that remained after retention was last applied.
                  properties:
                    count: {type: integer, format: int32, description: Number of snapshots.}
                    sizeBytes: {type: integer, format: int64, description: Total size of the remaining snapshots.}
                    oldest: {type: string, format: date-time, description: When the oldest remaining snapshot was taken.}
                observedGeneration: {type: integer, format: int64, description: The metadata.generation that this status reflects.}
                conditions:
                  type: array
                  description: >-
                    Active: the schedule is running. BackupHealthy: a recent good snapshot exists and the last restore
                    test passed. Ready: both.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, lastTransitionTime]
                    properties:
                      type: {type: string, description: 'Active, BackupHealthy or Ready.'}
                      status: {type: string, enum: ['True', 'False', Unknown], description: 'True, False or Unknown.'}
                      reason: {type: string, description: 'Machine-readable reason, also used in Events, logs and metrics.'}
                      message: {type: string, description: Human-readable details and next steps.}
                      lastTransitionTime: {type: string, format: date-time, description: When the status last changed.}
                      observedGeneration: {type: integer, format: int64, description: The metadata.generation that the condition reflects.}
