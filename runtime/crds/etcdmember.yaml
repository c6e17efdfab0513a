apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: etcdmembers.etcd-operator.cozystack.io
spec:
  group: etcd-operator.cozystack.io
  scope: Namespaced
  names:
    kind: EtcdMember
    listKind: EtcdMemberList
    plural: etcdmembers
    singular: etcdmember
    categories: [etcd-operator]
  versions:
    - name: v1alpha2
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Cluster, type: string, jsonPath: .spec.clusterName}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Version, type: string, jsonPath: .status.version, description: Running etcd version.}
        - {name: Leader, type: boolean, jsonPath: .status.isLeader}
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
        - {name: Pod, type: string, priority: 1, jsonPath: .status.podName}
        - {name: Member ID, type: string, priority: 1, jsonPath: .status.memberID}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          description: >-
            EtcdMember is a slot for one member of an etcd cluster. It is managed by the operator; do not edit it. The
            slot holds one incarnation at a time: an etcd member ID, a Pod and a volume. Delete the EtcdMember to
            replace its incarnation.
          type: object
          required: [spec]
          # This rule is at the root because only root rules can read the status.
          x-kubernetes-validations:
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) || !has(oldSelf.spec.storage.medium) ||
                (has(self.spec.storage.medium) && self.spec.storage.medium == oldSelf.spec.storage.medium)
              fieldPath: .spec.storage.medium
              message: storage.medium is immutable after bootstrap
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              description: Desired state of the member, written by the composition functions.
              required: [clusterName, version, storage]
              # cozystack/etcd-operator uses this kind with different fields. Unknown fields are preserved here and below,
              # or the first write would prune them and that operator could not use its members again. Fields that its
              # members lack are required only on creation, or the API server would reject removing their finalizers.
              x-kubernetes-preserve-unknown-fields: true
              x-kubernetes-validations:
                - rule: self.clusterName == oldSelf.clusterName
                  message: clusterName is immutable; a member cannot move to another cluster
                - rule: oldSelf.hasValue() || has(self.template)
                  optionalOldSelf: true
                  message: template is required
              properties:
                clusterName:
                  type: string
                  minLength: 1
                  maxLength: 63
                  description: Name of the EtcdCluster, in the same namespace.
                version:
                  type: string
                  maxLength: 32
                  pattern: ^\d+\.\d+\.\d+$
                  description: Desired etcd version, without a leading v.
                storage:
                  type: object
                  description: Data storage of the member.
                  x-kubernetes-preserve-unknown-fields: true
                  x-kubernetes-validations:
                    - rule: oldSelf.hasValue() || has(self.medium)
                      optionalOldSelf: true
                      message: storage.medium is required
                    - rule: oldSelf.hasValue() || has(self.retention)
                      optionalOldSelf: true
                      message: storage.retention is required
                  properties:
                    medium:
                      type: string
                      enum: ["", Memory]
                      description: Empty for a PersistentVolumeClaim. Memory for a tmpfs, which is lost with its Pod.
                    retention:
                      type: string
                      enum: [Delete, Retain]
                      description: >-
                        What happens to the volume when the cluster is deleted. Retain also keeps the volume of a member
                        that was replaced because etcd could not start on it.
                    retainFor:
                      type: string
                      maxLength: 10
                      pattern: ^[0-9]{1,9}(m|h|d)$
                      description: >-
                        How long to keep the volume after the cluster is deleted, if retention is Delete and a final
                        snapshot has its data. If unset or zero, it is deleted immediately, with or without a snapshot.
                    alwaysExpires:
                      type: boolean
                      description: >-
                        Whether the volume is deleted after retainFor even if no snapshot has its data. True if the
                        EtcdCluster sets retention to Delete.
                options:
                  type: object
                  description: etcd configuration. Unset options use etcd's defaults.
                  x-kubernetes-preserve-unknown-fields: true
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
                      description: The flags from the EtcdCluster's spec.extraArgs that have no field here, without experimental-.
                      additionalProperties:
                        type: string
                        description: Flag value.
                derivedQuota:
                  type: boolean
                  description: >-
                    True if options.quotaBackendBytes was derived from the size of the volume because the EtcdCluster
                    sets none. Such a quota is lifted before the member starts on existing data that may exceed it.
                tls:
                  type: object
                  description: Secrets with the member's certificates, which the template mounts.
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    client:
                      type: object
                      required: [secretName, mutual]
                      description: Server certificate. If unset, clients connect in plaintext.
                      properties:
                        secretName: {type: string, maxLength: 253, description: 'Secret with tls.crt, tls.key and ca.crt.'}
                        mutual: {type: boolean, description: Whether clients must present a certificate.}
                        clientCASecretName: {type: string, maxLength: 253, description: Secret whose ca.crt verifies client certificates. Set when mutual is true.}
                    peer:
                      type: object
                      required: [secretName]
                      description: Peer certificate. If unset, members communicate in plaintext.
                      properties:
                        secretName: {type: string, maxLength: 253, description: 'Secret with tls.crt, tls.key and ca.crt.'}
                jwt:
                  type: object
                  required: [signMethod]
                  description: How the member signs tokens with the key that the template mounts. If unset, it issues simple tokens.
                  properties:
                    signMethod: {type: string, pattern: '^[A-Z]{2}[0-9]{3}$', description: Signature algorithm.}
                    ttl: {type: string, maxLength: 20, pattern: '^[0-9smh]+$', description: How long a token is valid.}
                template:
                  type: object
                  description: >-
                    Template for the member's Pod. It omits what differs between incarnations: the name, hostname,
                    PersistentVolumeClaim volume and configuration annotation.
                  required: [metadata, spec]
                  properties:
                    metadata:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      description: Labels and annotations of the Pod.
                    spec:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      description: The PodSpec.
                volumeClaimTemplate:
                  type: object
                  description: Template for the member's PersistentVolumeClaim. Unset for in-memory storage.
                  required: [metadata, spec]
                  properties:
                    metadata:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      description: Labels and annotations of the PersistentVolumeClaim.
                    spec:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      description: The PersistentVolumeClaimSpec.
                helperPods:
                  type: object
                  description: The EtcdCluster's spec.helperPods with policy defaults applied.
                  properties:
                    resources: {type: object, x-kubernetes-preserve-unknown-fields: true, description: Compute resources of the containers.}
                    proofVolume:
                      type: object
                      description: The temporary volume of a restore test.
                      properties:
                        emptyDir: {type: boolean, description: Whether to use the node's ephemeral storage.}
                        storageClassName: {type: string, maxLength: 253, description: StorageClass of the volume.}
                        minSize: {x-kubernetes-int-or-string: true, description: Minimum size of the volume.}
                helperTemplate:
                  type: object
                  description: >-
                    Settings of helper Pods after the HelperPod patches of policies. If unset, they are taken from
                    template.
                  required: [metadata, spec]
                  properties:
                    metadata:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      description: Labels and annotations in addition to those of template.
                    spec:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      description: The PodSpec fields that all helper Pods share.
                resourceRefs:
                  type: array
                  maxItems: 32
                  description: >-
                    Pod, volume and Jobs of the current incarnation, for crossplane resource trace. The controller
                    records them before creating them.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [kind, name]
                  items:
                    type: object
                    required: [apiVersion, kind, name]
                    properties:
                      apiVersion: {type: string, maxLength: 253, description: API version of the object.}
                      kind: {type: string, maxLength: 63, description: Kind of the object.}
                      name: {type: string, maxLength: 253, description: 'Name of the object, in the same namespace.'}
            status:
              type: object
              description: Observed state of the member, written by the controller.
              x-kubernetes-preserve-unknown-fields: true
              properties:
                phase:
                  type: string
                  enum: [Pending, Provisioning, Learner, Voter, Restarting, Paused, Leaving, Removed, Failed]
                  description: Phase of the current incarnation.
                incarnation: {type: string, description: 'Random suffix in the names of the Pod, the volume and the etcd member.'}
                memberID: {type: string, description: etcd member ID in lowercase hex.}
                clusterID: {type: string, description: 'etcd cluster ID in lowercase hex. Once it is set, the operator never bootstraps the cluster again.'}
                clusterUID: {type: string, description: UID of the EtcdCluster that the member originally belonged to.}
                podName: {type: string, description: Name of the Pod.}
                podUID: {type: string, description: UID of the Pod. In-memory data is lost with this Pod.}
                pvcName: {type: string, description: Name of the PersistentVolumeClaim. Unset for in-memory storage.}
                isVoter: {type: boolean, description: Whether etcd lists the member as a voter.}
                isLeader: {type: boolean, description: Whether the member is the leader.}
                version: {type: string, description: Running etcd version.}
                bootstrapSource: {type: string, description: 'URI of spec.bootstrap.restore of the EtcdCluster, which is recorded on a retained volume.'}
                dataDifference:
                  type: object
                  description: >-
                    Set if two consecutive comparisons found that this member's data differs from that of others. It is
                    removed when the member is replaced or a later comparison finds no difference.
                  required: [revision, noMajority]
                  properties:
                    revision: {type: string, pattern: '^[0-9]{1,19}$', description: The revision at which the difference was confirmed.}
                    noMajority: {type: boolean, description: 'True if the hashes do not show whose data is correct, so the operator replaces no member.'}
                slowness:
                  type: object
                  description: Set while the member is slow, with the figures from when that was found.
                  required: [cause, milliseconds, quorumMilliseconds]
                  properties:
                    cause: {type: string, enum: [Fsync, Commit, Network, Hung], description: 'What is slow: an fsync of the write-ahead log, a commit of the database, or a round trip from the other members. Hung means that no fsync completes.'}
                    milliseconds: {type: integer, minimum: 0, maximum: 86400000, description: Its mean latency.}
                    quorumMilliseconds: {type: integer, minimum: 0, maximum: 86400000, description: The mean latency that a majority of the members achieves.}
                readyDetails:
                  type: object
                  description: Machine-readable details of the Ready condition, written in the same update.
                  properties:
                    node: {type: string, description: 'The unavailable node that hosts the Pod or its volume.'}
                    etcdReachable: {type: boolean, description: 'Set with reason NodeLost. True if etcd on that node still responds, which means that the machine is running and its Node must not be deleted.'}
                    volumeIsLimit: {type: boolean, description: 'Set with reason SpaceLow. True if the volume would be full before the database reaches its quota.'}
                    mostlyFree: {type: boolean, description: 'Set with reason SpaceLow. True if more than half of the database file is free space.'}
                    messageWithoutReplacement: {type: string, description: 'The message as it applies while no member can be replaced, for example without a quorum. Absent if it is the same.'}
                observedGeneration: {type: integer, format: int64, description: The metadata.generation that this status reflects.}
                conditions:
                  type: array
                  description: 'Ready: the member can serve clients. Synced: the controller was able to apply the spec.'
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, lastTransitionTime]
                    properties:
                      type: {type: string, description: Ready or Synced.}
                      status: {type: string, enum: ["True", "False", Unknown], description: 'True, False or Unknown.'}
                      reason: {type: string, description: 'Machine-readable reason, also used in Events, logs and metrics.'}
                      message: {type: string, description: Human-readable details and next steps.}
                      lastTransitionTime: {type: string, format: date-time, description: When the status last changed.}
                      observedGeneration: {type: integer, format: int64, description: The metadata.generation that the condition reflects.}
