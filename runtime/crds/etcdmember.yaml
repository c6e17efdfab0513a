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
        - {name: Version, type: string, jsonPath: .status.version, description: The etcd version that runs.}
        - {name: Leader, type: boolean, jsonPath: .status.isLeader}
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
        - {name: Pod, type: string, priority: 1, jsonPath: .status.podName}
        - {name: Member ID, type: string, priority: 1, jsonPath: .status.memberID}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          description: >-
            EtcdMember is a slot for one member of an etcd cluster. It is only for reading: the operator writes it. At
            any time the slot has one incarnation: an etcd member ID, a Pod and a volume. Delete the EtcdMember to
            replace its incarnation.
          type: object
          required: [spec]
          # The rule is here, because only here can it read the status.
          x-kubernetes-validations:
            - rule: >-
                !has(self.status) || !has(self.status.clusterID) || !has(oldSelf.spec.storage.medium) ||
                (has(self.spec.storage.medium) && self.spec.storage.medium == oldSelf.spec.storage.medium)
              fieldPath: .spec.storage.medium
              message: storage.medium cannot change once the cluster has formed
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              description: What the member should be. The composition functions write all of it.
              required: [clusterName, version, storage]
              # The Go operator has members of this kind with other fields. Here and below unknown fields are preserved: the first write
              # would drop them, and that operator could not use its members again. Fields that its members lack are required of new
              # members only. Otherwise the API server would refuse to remove the finalizer of those members.
              x-kubernetes-preserve-unknown-fields: true
              x-kubernetes-validations:
                - rule: self.clusterName == oldSelf.clusterName
                  message: clusterName cannot change; a member belongs to one cluster for life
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
                  description: The etcd version this member should run, without a leading v.
                storage:
                  type: object
                  description: Where the member keeps its data.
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
                        What happens to the volume when the whole cluster is deleted. Retain also keeps the volume of a
                        member that was replaced because its data was damaged. The volumes of other replaced members are
                        always deleted.
                    retainFor:
                      type: string
                      maxLength: 10
                      pattern: ^[0-9]{1,9}(m|h|d)$
                      description: >-
                        How long the volume stays after the whole cluster was deleted, if retention is Delete. It is
                        deleted at once when this is absent.
                options:
                  type: object
                  description: Settings of etcd. For each one that is absent, etcd uses its own default.
                  x-kubernetes-preserve-unknown-fields: true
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
                derivedQuota:
                  type: boolean
                  description: >-
                    True if options.quotaBackendBytes was derived from the size of the volume because the EtcdCluster
                    sets none. Such a quota is lifted before the member starts on existing data that may exceed it.
                tls:
                  type: object
                  description: The Secrets whose certificates the member uses. The template mounts them.
                  x-kubernetes-preserve-unknown-fields: true
                  properties:
                    client:
                      type: object
                      required: [secretName, mutual]
                      description: >-
                        Certificate that the member shows to clients. When absent, clients connect without encryption.
                      properties:
                        secretName: {type: string, maxLength: 253, description: 'Secret with tls.crt, tls.key and ca.crt.'}
                        mutual: {type: boolean, description: Whether clients must show a certificate.}
                        clientCASecretName: {type: string, maxLength: 253, description: 'Secret whose ca.crt has signed the clients'' certificates. Present when mutual is true.'}
                    peer:
                      type: object
                      required: [secretName]
                      description: >-
                        Certificate that the members show to each other. When absent, they connect without encryption.
                      properties:
                        secretName: {type: string, maxLength: 253, description: 'Secret with tls.crt, tls.key and ca.crt.'}
                template:
                  type: object
                  description: >-
                    The member's Pod without what differs between incarnations: name, hostname, the data volume of a
                    PersistentVolumeClaim, and the configuration annotation.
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
                  description: The member's PersistentVolumeClaim without its name. Absent when the data is in memory.
                  required: [metadata, spec]
                  properties:
                    metadata:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      description: Labels and annotations of the claim.
                    spec:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                      description: The PersistentVolumeClaimSpec.
                resourceRefs:
                  type: array
                  maxItems: 32
                  description: >-
                    The Pod, volume and Jobs of the present incarnation. The runtime writes them down before it makes
                    them. crossplane resource trace reads this list.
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
              description: The state of the member, written by the runtime.
              x-kubernetes-preserve-unknown-fields: true
              properties:
                phase:
                  type: string
                  enum: [Pending, Provisioning, Learner, Voter, Restarting, Paused, Leaving, Removed, Failed]
                  description: Phase of the present incarnation.
                incarnation: {type: string, description: 'The token in the names of the Pod, the volume and the etcd member.'}
                memberID: {type: string, description: etcd's member ID in lower-case hex.}
                clusterID: {type: string, description: 'etcd''s cluster ID in lower-case hex. Once it is set, the operator never bootstraps the cluster again.'}
                clusterUID: {type: string, description: UID of the EtcdCluster to which the member first belonged.}
                podName: {type: string, description: Name of the Pod.}
                podUID: {type: string, description: UID of the Pod. Data in memory is lost with this Pod.}
                pvcName: {type: string, description: Name of the PersistentVolumeClaim. Absent when the data is in memory.}
                isVoter: {type: boolean, description: Whether etcd lists the member as a voter.}
                isLeader: {type: boolean, description: Whether the member leads.}
                version: {type: string, description: The etcd version that runs.}
                readyDetails:
                  type: object
                  description: >-
                    Machine-readable details of the Ready condition, written in the same update. Absent if the status
                    was written by an operator that predates this field.
                  properties:
                    node: {type: string, description: 'The unavailable node that hosts the Pod or its volume.'}
                    etcdReachable: {type: boolean, description: 'Set with reason NodeLost. True if etcd on that node still responds, which means that the machine is running and its Node must not be deleted.'}
                    messageWithoutReplacement: {type: string, description: 'The message as it applies while no member can be replaced, for example without a quorum. Absent if it is the same.'}
                observedGeneration: {type: integer, format: int64, description: The metadata.generation that this status describes.}
                conditions:
                  type: array
                  description: 'Ready: the member may serve clients. Synced: the runtime could do what the spec asks.'
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, lastTransitionTime]
                    properties:
                      type: {type: string, description: Ready or Synced.}
                      status: {type: string, enum: ["True", "False", Unknown], description: 'True, False or Unknown.'}
                      reason: {type: string, description: 'The reason in one word. Events, logs and metrics use the same word.'}
                      message: {type: string, description: 'What was found, and what to do.'}
                      lastTransitionTime: {type: string, format: date-time, description: When status last changed.}
                      observedGeneration: {type: integer, format: int64, description: The metadata.generation that the condition describes.}
