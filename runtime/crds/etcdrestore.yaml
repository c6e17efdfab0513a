apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: etcdrestores.etcd-operator.cozystack.io
spec:
  group: etcd-operator.cozystack.io
  scope: Namespaced
  names:
    kind: EtcdRestore
    listKind: EtcdRestoreList
    plural: etcdrestores
    singular: etcdrestore
    categories: [etcd-operator]
  versions:
    - name: v1alpha2
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Cluster, type: string, jsonPath: .spec.clusterRef.name}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: From, type: string, jsonPath: .status.verified.revision, description: The snapshot's revision.}
        - {name: Replaces, type: string, jsonPath: .status.before.revision, description: Last revision of the replaced data.}
        - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
        - {name: URI, type: string, priority: 1, jsonPath: .status.uri}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          description: >-
            EtcdRestore replaces the data of a running EtcdCluster in the same namespace with a snapshot, or with a
            point in time from a continuous backup. The operator verifies the data first, while the cluster keeps
            serving. The spec is immutable, so create a new
            EtcdRestore for each restore. Deleting it before the Joining phase cancels the restore and returns the
            cluster to its previous data. From Joining on, the restore cannot be undone, and deleting it deletes the
            volumes with the replaced data once all members are serving, unless storage.retention is Retain. With
            spec.keys, it instead writes the selected keys into the running cluster, and deleting it stops those writes.
          type: object
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              description: The snapshot or archive target to restore, and your confirmation of the data loss.
              required: [clusterRef, source]
              x-kubernetes-validations:
                - rule: self == oldSelf
                  message: the spec of an EtcdRestore is immutable; create a new one
                - rule: has(self.keys) || has(self.clusterID) && has(self.acceptDataLoss)
                  message: spec.clusterID and spec.acceptDataLoss are required to replace all data; set both, or select keys with spec.keys
                - rule: '!has(self.keys) || !has(self.clusterID) && !has(self.acceptDataLoss)'
                  message: spec.clusterID and spec.acceptDataLoss confirm replacing all data, so they cannot be combined with spec.keys; remove both, and use spec.keys.confirm
              properties:
                clusterRef:
                  type: object
                  description: The EtcdCluster, in the same namespace.
                  required: [name]
                  properties:
                    name: {type: string, minLength: 1, maxLength: 63, description: Name of the EtcdCluster.}
                clusterID:
                  type: string
                  maxLength: 16
                  description: >-
                    ID of the cluster whose data is replaced, in lowercase hex. The restored cluster gets a new ID, so
                    reapplying the same EtcdRestore, for example from Git, has no effect.
                  x-kubernetes-validations:
                    - rule: self.matches('^[0-9a-f]{1,16}$')
                      message: spec.clusterID must be the ID of the running cluster in lowercase hex; see status.clusterID of the EtcdCluster
                acceptDataLoss:
                  type: boolean
                  description: Confirms that everything written after the snapshot will be lost.
                  x-kubernetes-validations:
                    - rule: self
                      message: spec.acceptDataLoss must be true, because everything written after the snapshot is discarded
                keys:
                  type: object
                  description: Restores only these keys, as ordinary writes. Without confirm, the EtcdRestore is a preview and writes nothing.
                  x-kubernetes-validations:
                    - rule: has(self.prefixes) || has(self.names)
                      message: spec.keys selects no key; set prefixes or names
                    - rule: has(self.prefixes) || !has(self.containing)
                      message: spec.keys.containing narrows down prefixes; set prefixes, or remove it
                  properties:
                    prefixes:
                      type: array
                      minItems: 1
                      maxItems: 64
                      description: Selects the keys that start with one of these. An empty prefix selects all keys.
                      items: {type: string, maxLength: 256, description: A key prefix.}
                    containing: {type: string, minLength: 1, maxLength: 256, description: 'Narrows prefixes down to the keys that contain this text, such as /shop/ for a Kubernetes namespace.'}
                    names:
                      type: array
                      minItems: 1
                      maxItems: 64
                      description: Selects these keys.
                      items: {type: string, minLength: 1, maxLength: 512, description: A whole key.}
                    mode: {type: string, enum: [Missing, Exact], description: 'Missing, the default, creates the keys that do not exist. Exact also reverts changed keys, and deletes selected keys that the source lacks.'}
                    targetPrefix: {type: string, minLength: 1, maxLength: 256, description: 'Is put before each key, so that you can look at the restored keys without touching the originals.'}
                    confirm:
                      type: object
                      description: Writes the keys. Copy both values from status.keyChanges of a preview.
                      required: [clusterID, revision]
                      properties:
                        clusterID: {type: string, pattern: '^[0-9a-f]{1,16}$', description: ID of the running cluster.}
                        revision: {type: string, maxLength: 15, pattern: '^[1-9][0-9]*$', description: 'Keys that anyone has written or deleted after this revision are left alone, so applying the EtcdRestore again, for example from Git, has no effect.'}
                source:
                  type: object
                  description: The snapshot or archive target to restore.
                  # Generated by npm run generate from scripts/store-schema.ts: spec.source, or snapshotRef
                  x-kubernetes-validations:
                    - rule: '[has(self.snapshotRef), has(self.s3), has(self.azure), has(self.gcs), has(self.pvc)].filter(given, given).size() == 1 || has(self.archive) && !has(self.snapshotRef) && !has(self.s3) && !has(self.azure) && !has(self.gcs) && !has(self.pvc)'
                      message: spec.source must have exactly one of snapshotRef, s3, azure, gcs and pvc, or only archive for the cluster's own archive; set one and remove any others
                    - rule: '!(has(self.archive) && has(self.snapshotRef))'
                      message: spec.source.snapshotRef applies only to snapshots; remove either it or archive
                    - rule: '!(has(self.archive) && has(self.skipHashCheck) && self.skipHashCheck)'
                      message: spec.source.skipHashCheck applies only to snapshots; remove either it or archive
                  properties:
                    snapshotRef:
                      type: object
                      description: A complete EtcdSnapshot in the same namespace, whose status the stored data must match. An encrypted snapshot is decrypted with the Secret that encrypted it, or with the one specified in encryption.
                      required: [name]
                      properties:
                        name: {type: string, minLength: 1, maxLength: 253, description: Object name.}
                    s3:
                      type: object
                      description: An S3-compatible bucket.
                      required: [endpoint, bucket, key]
                      x-kubernetes-validations:
                        - rule: "!has(self.endpoint) || self.endpoint.matches('^https?://[^@]*$')"
                          fieldPath: .endpoint
                          message: spec.source.s3.endpoint must be a URL such as https://s3.example.org, without a username or password; use credentialsSecretRef for credentials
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
                          message: spec.source.azure.endpoint must be a URL such as https://ACCOUNT.blob.core.windows.net, without a username, password or query; use credentialsSecretRef for credentials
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
                          message: spec.source.gcs.endpoint must be a URL such as https://storage.googleapis.com, without a username, password or query; use credentialsSecretRef for credentials
                        - rule: "!has(self.workloadIdentityProvider) || has(self.serviceAccountName) && self.serviceAccountName != '' && !has(self.credentialsSecretRef)"
                          fieldPath: .workloadIdentityProvider
                          message: spec.source.gcs.workloadIdentityProvider uses a ServiceAccount's token; set serviceAccountName and remove credentialsSecretRef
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
                          message: 'spec.source.archive must have exactly one of time, revision, latest: true and closed: true; set one and remove any others'
                      properties:
                        time: {type: string, maxLength: 64, description: 'Restores the data as it was at this time, such as 2026-12-24T09:14:00Z or 2026-12-24 10:14:00+01:00.', x-kubernetes-validations: [{rule: "self.matches('^[0-9]{4}(-[0-9]{2}){2}[Tt ]([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]+)?([Zz]|[+-]([01][0-9]|2[0-3]):[0-5][0-9])$') && timestamp(self.substring(0, 10) + 'T00:00:00Z').getDate() == int(self.substring(8, 10))", message: spec.source.archive.time must be an existing date and time with its zone; write it like 2026-12-24T09:14:00Z}]}
                        revision: {type: string, maxLength: 15, pattern: '^[1-9][0-9]*$', description: 'Restores the data as it was at this revision, in decimal and in quotes.'}
                        latest: {type: boolean, description: Restores the last archived revision.}
                        closed: {type: boolean, description: 'Restores the final revision of a cluster that was paused or deleted, so that no write is lost. A new cluster waits until the archive is closed.'}
                        clusterID: {type: string, maxLength: 16, pattern: '^[0-9a-f]+$', description: "The etcd cluster ID whose history is restored; each restore or recovery starts a new one. For the cluster's own archive, defaults to the ID that is being replaced. Otherwise it is required if several histories contain the time or revision, or if none replaces all the others."}
            status:
              type: object
              description: Progress and result.
              properties:
                phase:
                  type: string
                  enum: [Pending, Verifying, Switching, Joining, Writing, Complete, Failed]
                  description: >-
                    The cluster is untouched until Verifying ends, and unavailable during Switching. During Joining it
                    serves the restored data while the other members join. Failed means that it keeps its previous data.
                    A restore of keys has Writing instead of Switching and Joining, and may have written some if it fails.
                obsolete:
                  type: boolean
                  description: >-
                    True if the restore was refused because the cluster that it confirms had already been replaced, as when
                    Git applies it again after a rebuild. Health checks do not count this as a failure.
                uri: {type: string, description: 'URI of the snapshot: s3://bucket/key or pvc://claim/path. For an archive, the target follows, as in ?revision=42.'}
                verified:
                  type: object
                  description: Result of opening the restored snapshot with etcd on a new volume.
                  required: [at, revision, keys, sha256]
                  properties:
                    at: {type: string, format: date-time, description: When the snapshot was verified.}
                    revision: {type: string, description: 'Last revision in the snapshot, in decimal.'}
                    time: {type: string, format: date-time, description: Time as of which the data from an archive is complete. Unset for a snapshot.}
                    keys: {type: string, description: 'Number of keys in the snapshot, in decimal.'}
                    sha256: {type: string, description: SHA-256 of the stored snapshot.}
                    sizeBytes: {type: integer, format: int64, description: 'Size of the snapshot, after any decompression.'}
                    etcdVersion: {type: string, description: etcd version of the snapshot's source. Unset without a manifest.}
                    clusterID: {type: string, description: ID of the snapshot's source cluster. Unset without a manifest.}
                    hash: {type: string, description: "etcd's hash of the keys, if the manifest has one to compare with."}
                keyChanges:
                  type: object
                  description: What a restore of keys did or, in a preview, would do. After a restart of its Pod, keys that were already restored count as unchanged, and those already deleted not at all.
                  required: [clusterID, revision, sourceRevision, created, reverted, deleted, unchanged, changedMeanwhile, leaseExpired, sizeBytes]
                  properties:
                    clusterID: {type: string, description: ID of the cluster that the source was compared with.}
                    revision: {type: string, description: 'Revision of the cluster before the restore, in decimal. It confirms a preview, and is the target that undoes the restore.'}
                    sourceRevision: {type: string, description: 'Revision of the source, in decimal.'}
                    sourceTime: {type: string, format: date-time, description: Time of the source. Unset for a snapshot without a manifest.}
                    created: {type: integer, format: int64, description: Number of missing keys that come back.}
                    reverted: {type: integer, format: int64, description: Number of keys that get their earlier value.}
                    deleted: {type: integer, format: int64, description: Number of keys that are deleted because the source lacks them.}
                    unchanged: {type: integer, format: int64, description: Number of keys that need no write.}
                    changedMeanwhile: {type: integer, format: int64, description: Number of keys that are skipped because they were written or deleted after the revision.}
                    leaseExpired: {type: integer, format: int64, description: Number of keys that are skipped because their lease no longer exists.}
                    sizeBytes: {type: integer, format: int64, description: Size of the keys and values that are written.}
                    sample:
                      type: array
                      maxItems: 15
                      description: The first three keys of each outcome other than unchanged. Values are never shown.
                      items:
                        type: object
                        required: [outcome, key]
                        properties:
                          outcome: {type: string, enum: [created, reverted, deleted, changedMeanwhile, leaseExpired], description: The count that includes the key.}
                          key: {type: string, maxLength: 100, description: 'The key or its end, with bytes other than printable ASCII written as \xNN.'}
                before:
                  type: object
                  description: The data that was replaced.
                  properties:
                    clusterID: {type: string, description: etcd cluster ID.}
                    revision: {type: string, description: 'Last revision, in decimal.'}
                    volumes:
                      type: array
                      maxItems: 16
                      description: >-
                        PersistentVolumeClaims with the replaced data, kept until this EtcdRestore is deleted.
                      items: {type: string, description: Name of the PersistentVolumeClaim.}
                after:
                  type: object
                  description: The restored data.
                  properties:
                    clusterID: {type: string, description: etcd cluster ID.}
                    revision: {type: string, description: Revision at which the restored cluster started. etcd reports earlier revisions to watchers as compacted.}
                lost: {type: string, description: Revisions of the replaced data that the restored data does not contain.}
                stoppedAt: {type: string, format: date-time, description: When the cluster was closed to clients.}
                servedAt: {type: string, format: date-time, description: When the cluster started serving the restored data.}
                startTime: {type: string, format: date-time, description: Start time.}
                completionTime: {type: string, format: date-time, description: When the run completed or failed.}
                observedGeneration: {type: integer, format: int64, description: The metadata.generation that this status reflects.}
                conditions:
                  type: array
                  description: The Ready condition.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, lastTransitionTime]
                    properties:
                      type: {type: string, description: Ready.}
                      status: {type: string, enum: ['True', 'False', Unknown], description: 'True, False or Unknown.'}
                      reason: {type: string, description: 'Machine-readable reason, also used in Events, logs and metrics.'}
                      message: {type: string, description: Human-readable details and next steps.}
                      lastTransitionTime: {type: string, format: date-time, description: When the status last changed.}
                      observedGeneration: {type: integer, format: int64, description: The metadata.generation that the condition reflects.}
