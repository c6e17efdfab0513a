const REFUSED_DATA =
  'The operator has stopped the Pod and keeps the volume until you replace the member or put the correct volume back.';

/**
 * Every reason used in conditions, Events, logs and metrics, with its meaning and the next step for the user. A reason
 * means the same wherever it appears. `kubectl etcd explain` prints these texts and replaces NAME with the member's name.
 * reason-traits.ts declares how the code treats each one.
 */
export const REASONS = {
  // Steady state
  Serving: 'The member is serving clients. No action is needed.',
  Accepted: 'The spec is applied as written. No action is needed.',
  Settled: 'The cluster is in steady state and matches its spec. No action is needed.',
  QuorumHealthy: 'All members are serving. No action is needed.',
  QuorumAvailable:
    'A majority of the members is serving, but not all. The conditions of the EtcdMembers show which are unavailable and why.',
  PodsNotReady:
    'etcd has quorum, but Kubernetes reports most Pods as not ready, so the Service does not route clients to them. Check the nodes of these Pods.',
  Paused: 'replicas is 0, so no Pods are running. Member identities and volumes are kept. Increase replicas to resume.',
  ClusterSuspended:
    'spec.suspend is true, so the operator neither changes nor repairs the members. Remove the field to resume.',

  // Placement
  MembersSpread:
    'The cluster keeps its quorum if any one node is lost. The message says whether that holds for zones too.',
  QuorumOnOneNode:
    'Losing the node in the message would cost the quorum. The operator moves a member once a better node has room, unless spec.rebalance is false. The message says why it has not.',
  QuorumInOneZone:
    'Losing the zone in the message would cost the quorum. The operator moves a member once a better node has room, unless spec.rebalance is false. The message says why it has not.',
  PlacementUnknown:
    'The node of a voter is not known, for example because its Pod is not scheduled, or the cluster has fewer than three members.',

  // In progress
  Creating:
    'On the Ready condition of an EtcdCluster, Crossplane gives this reason whatever the cause, so read Progressing instead. Otherwise the operator has not reconciled this cluster yet. If that persists, check the etcd-operator-runtime Deployment and its logs.',
  Bootstrapping: 'The members are starting for the first time. Wait for them to become ready.',
  BootstrapRestarted:
    'The operator abandoned a bootstrap attempt and is starting a new one. See the message for the cause.',
  Starting: 'The member is starting. Wait, because etcd can take minutes to replay a large write-ahead log.',
  Proving:
    'The member is running. Wait while the operator verifies its identity and revision before routing clients to it.',
  Learner: 'The member is a learner. Wait for it to catch up with the leader.',
  Restarting: 'The member is restarting with its existing data. Wait for it to become ready.',
  Adding: 'A member is being added. Wait for it to join.',
  Removing: 'A member is being removed. Wait for this to finish.',
  Replacing: 'A member is being replaced. Wait for this to finish.',
  ChangeAbandoned:
    'The operator abandoned a membership change that was no longer needed or no longer safe, and starts a new one if necessary. No action is needed.',
  MemberListOrphan:
    'etcd lists a member of this cluster whose Kubernetes objects no longer exist. Wait for the operator to remove it from the member list.',
  Leaving: 'The member is leaving the cluster. Wait for this to finish.',
  Removed: 'The member has left the cluster and its volume is deleted. No action is needed.',
  Deleting: 'The cluster is being deleted. Wait for this to finish.',
  FieldsAdded:
    'Somebody else has added these fields to an object of the cluster, and the operator leaves them. Remove them unless they are intended.',
  Orphaned:
    'The EtcdCluster was deleted with --cascade=orphan, so its Pods and volumes remain but are no longer managed. Reapply the EtcdCluster to reattach them.',
  Adopting: 'The EtcdCluster was reapplied and is being reattached to the running cluster. Wait for this to finish.',
  Returning:
    'The members are resuming from volumes that were paused, retained or recreated, after comparing them with any backups. Wait for them to become ready.',
  ReturnRefused:
    'This EtcdCluster cannot resume from the retained volumes of a deleted one with the same name. The message explains what to change in the spec, or how to delete the old data.',
  VolumesRetained:
    'The EtcdCluster was deleted and its volumes are retained for now. Reapply the same EtcdCluster to get its data back, or delete the volumes.',
  LeaderMoved: 'Leadership has moved to another member for the reason in the message. No action is needed.',
  Downgrading:
    'etcd is migrating its data for the lower version, after which members are downgraded one at a time. Wait, or revert spec.version to cancel.',
  RestartDeferred:
    'The operator keeps a member running, because no new Pod could start at present, even with the previous settings. The message gives the cause, such as a cordoned node or a webhook that is down. The change continues by itself once that has ended.',
  RolloutQueued:
    'The operator limits how many clusters restart members at a time, and this one waits for its turn. If that lasts, other clusters have failed during their rollouts.',
  RollingOut: 'The operator is rolling out a spec change, one member at a time. Wait for this to finish.',
  RolloutHeld: 'The operator cannot update this member without losing its data. Increase replicas to 3 first.',
  RolloutFailed:
    'A member cannot run with the changed settings, so the operator keeps or restores the previous ones. Correct or revert the change. If its cause lay elsewhere and is fixed, run kubectl etcd retry for a member.',
  UpgradeRefused:
    'etcd cannot safely move from the running version to the requested one. Set spec.version as described in the message.',

  // Takeover of an existing cluster
  TakingOver:
    'New members are joining the existing cluster and its old members are being removed. Wait; status.oldMembers shows how many remain.',
  AdoptedInPlace:
    'The members of a StatefulSet were adopted in place and serve the clients. The EtcdMembers stay empty until a repair or a spec change replaces those members.',
  OldMemberDown:
    'A member that was adopted in place is not serving, or its Service no longer selects it. If its Pod fails and does not recover, all adopted members are replaced.',
  StatefulSetScaledUp:
    'The StatefulSet in spec.takeover runs Pods again for members that the operator has removed. Stop Helm, Argo CD or Flux from managing it, and scale it down as the message says.',
  TakeoverBlocked:
    'The cluster in spec.takeover cannot be taken over in its current state, and has not been modified. Follow the instructions in the message.',
  TakeoverConsent:
    'The cluster in spec.takeover passed the checks and can be taken over. To confirm, set spec.takeover.clusterID to the ID in the message.',

  // Policies
  PolicyKept: 'The spec is within all policy limits. No action is needed.',
  PolicyRefused:
    'The spec violates a policy limit; the message gives the field, value and policy. Change the spec, or contact your platform team. A running cluster keeps its last accepted spec.',
  PolicyViolated:
    'The cluster violates a policy limit but is not affected, because it predates the limit or the policy is in Audit mode. Change the spec as described in the message.',
  PolicyBroken:
    "A patch in an EtcdPolicy cannot be applied or would cut off the members, and the policy's owner must fix it. A running cluster keeps its current configuration.",
  PolicyMissing:
    'No EtcdPolicy exists, although one is installed with the operator. Clusters keep the settings from the deleted policies. Reapply the policies.',

  ObjectRefused:
    'The API server refuses an object that the cluster needs, for example because it is invalid or exceeds a quota. The rest of the spec is applied. Correct what the message names; the operator keeps trying.',
  RemovalPending:
    'An object of the cluster has yet to be deleted. If this persists, check the controllers whose finalizers it has.',
  StorageKept:
    'The spec requests a storage change that a running cluster cannot make, so it keeps its current storage. Follow the instructions in the message.',
  TlsRemovalRefused:
    'The spec would disable client TLS, or disable mutual TLS while changing the certificate source. Members keep their certificates. The message names the way back, such as tls.plaintextClients.',
  NamesRefused:
    'The spec requests names from a ClusterIssuer or an external issuer that may belong to other namespaces, so the certificate is issued without them. Remove them, or use a namespaced Issuer.',

  // External access
  ExternalServiceReady: 'The external Service routes clients to the members. No action is needed.',
  ExternalServiceNotConfigured: 'spec.externalService was removed. No action is needed.',
  ExternalServiceRefused:
    'spec.externalService is ignored because the cluster has neither mutual TLS nor authentication. Enable one of them, which existing clients must then use too, or remove the field.',
  ExternalServiceClosed:
    'External clients are kept out until the members are observed to enforce mutual TLS or authentication. If this persists, see the Exposed and Degraded conditions.',
  ExternalServicePending:
    'The external Service is being applied, or its load balancer has no address yet. If this persists, check the Events of the Service and that a load balancer controller is installed.',
  ExternalServiceRejected:
    'The external Service exceeds a ResourceQuota or was rejected, for example because its node port is taken. See the message and the Events of the EtcdCluster.',
  ExternalNameMissing:
    'The server certificate lacks a name in spec.externalService.names, so clients that use it cannot verify the members. Reissue your certificate with it, or wait for cert-manager.',
  ExternalClientsNotAllowed:
    'spec.networkPolicy admits no IP range, so it probably blocks external clients. Add an ipBlock to spec.networkPolicy.clients.',

  // Certificates and credentials
  CertificatesValid: 'All certificates in use are valid, and none expires soon. No action is needed.',
  CertificateExpiring:
    'A certificate expires soon and has not been renewed; the message gives its name and expiry date. Update the Secret, or find out why cert-manager is not renewing it.',
  CertificateExpired: 'A certificate has expired. Update the Secret with a new one; no restart is needed.',
  CertificateNotYetValid: 'A certificate is not valid yet. Check for clock skew, or reissue the certificate.',
  CertificateUnreadable:
    'etcd cannot use a certificate or key in the Secret. See the message for the cause, and replace it.',
  SecretMissing:
    'A Secret that the spec references or cert-manager should create does not exist. Create it, unless cert-manager issues it. In that case wait, and check its Certificate if the Secret is still missing after a minute.',
  SecretUnread:
    'The operator cannot read a Secret, possibly because it lacks permission. See the message for the cause.',
  SecretWrongType: 'The Secret has the wrong type. Delete it and recreate it with a type listed in the message.',
  SecretTooLarge:
    "A Secret contains a password longer than etcd's 72-byte limit, or exceeds the operator's limits on the number or size of certificates and keys. The message gives the limit.",
  SecretIncomplete: 'The Secret is missing a key. Add the key named in the message.',
  ConfiguringAuth: 'The operator is enabling or disabling authentication. Wait for this to finish.',
  AuthEnabled: 'etcd now requires authentication. No action is needed.',
  AuthDisabled: 'etcd no longer requires authentication. No action is needed.',
  PasswordChanged:
    'A password in etcd was updated from its Secret. No action is needed, unless clients still log in with the old one.',
  AuthRequiredNotConfigured:
    'etcd requires authentication, but the spec does not set auth.enabled. Set it to false to disable authentication, or to true. If the operator does not have the root password, reference its Secret.',
  AuthCredentialsRejected:
    'etcd rejects the root password in the Secret and every previous one that the operator has. Put the password that etcd accepts in the Secret; for restored data, that is the one in use when the snapshot was taken. Once the operator can authenticate, you can change it again.',
  KeyMismatch:
    'The private key in the Secret does not fit its use. For TLS, supply a certificate and key that match. For auth.jwt, supply an unencrypted private key in PEM format, of the type that signMethod needs.',
  CaMismatch: 'The certificate is not signed by any CA in ca.crt. Correct ca.crt, or reissue the certificate.',
  CaChanging:
    'A CA rotation is in progress: members first trust both CAs, then present the new certificate, and finally stop trusting the old CA. Wait for this to finish.',
  UserSecretsOutdated:
    'A CA rotation stopped waiting for the Secrets of some EtcdUsers, which could not be updated. Their applications cannot connect until they are. Check the conditions of the EtcdUsers in the message.',
  CaChangedAtOnce:
    "The Secret has a certificate from a CA that the running members do not trust, and they cannot keep their current one because it has expired or the operator's copy was deleted. Put a certificate from the old CA in the Secret, with both CAs in ca.crt, so that the operator can finish the rotation. Alternatively, if the members have volumes, delete all Pods at once and accept the downtime. An in-memory cluster would lose all its data that way.",
  SecretTaken:
    'Another Secret has the name that the operator needs for its own. For a cluster, find out who created that Secret, then delete it. For an EtcdUser, keep it and change spec.secret.name.',
  TLSHandshakeFailed:
    'The TLS handshake with a member fails, so new clients cannot connect either. The message quotes the TLS error. Fix the certificate, its chain or ca.crt in the Secret.',
  AuthNotEnforced:
    'spec.auth enables authentication, but etcd still accepts unauthenticated clients. If this persists, see the Degraded condition for the cause.',
  TLSNotEnforced:
    'The spec requires TLS or client certificates, but a member still accepts connections without them. Wait for the rollout, or check why it is stuck.',
  SanMissing: 'The certificate is missing names that members or clients use. Reissue it with the names in the message.',
  CommonNameNotAllowed:
    "The client certificate for etcd's JSON gateway has a common name, so requests without a login could act as that user. It is not used. Reissue it without a common name.",
  UsageMissing:
    'The certificate is not valid for this purpose. Reissue it with the extended key usages in the message.',

  // Gaps in TLS and authentication
  NothingExposed:
    'The operator has verified that every member authenticates its clients and its peers. No action is needed.',
  ClientsNotAuthenticated:
    'Clients need neither a certificate nor a password, so whoever can reach the members can read and change all data. Set spec.tls.managed or spec.auth to authenticate them.',
  PasswordEndsWithNewline:
    'A password in a Secret ends with a newline, which is part of the password, so clients that strip it cannot log in. Remove the newline from the Secret, and the operator changes the password.',
  PasswordHasStrayCharacters:
    'A password in a Secret has quotes, whitespace or a byte order mark around it, or is not UTF-8 text. It is used as it is. Write only the password to the Secret, and the operator changes it in etcd.',
  PasswordsInPlaintext:
    'Clients log in without TLS, as spec.auth.allowPlaintext permits, so anyone who can read the traffic learns their passwords. spec.tls.client ends that, but locks out every client that still uses http, so prepare them first.',
  PeersUnprotected:
    'Clients use TLS or passwords, but members still accept any process that can reach port 2380 as a peer. They switch to peer TLS in a rollout, once all of them are serving and a takeover has no old members left.',
  ServerCertificateIsRoot:
    "The server certificate has the common name root, so etcd's JSON gateway can give requests without a login full access. Reissue it without a common name.",
  IssuerShared:
    'Other namespaces can obtain certificates that the members accept, or, with an external issuer, may be able to. Use a namespaced Issuer in the field named in the message.',

  // EtcdUsers
  UserReady: 'etcd has the user, and the Secret has its credentials. No action is needed.',
  OwnCertificateNeeded:
    'etcd has the user, but the cluster requires client certificates and the operator has no issuer. Give the application a certificate as described in the message.',
  UserPending: 'The operator is creating or updating the user and its Secret. Wait for this to finish.',
  AuthNotEnabled:
    'EtcdUsers need authentication and client TLS. Add what the message names to the EtcdCluster, which locks out every client that does not log in or uses http.',
  NamespaceNotAllowed:
    "No rule in the cluster's spec.auth.allowUsers selects this namespace, so any earlier credentials are revoked. An administrator must label the namespace or add a rule.",
  UserExpired:
    'The time in spec.validUntil has passed, so the credentials are revoked. Delete the EtcdUser, or set a later time.',
  PrefixNotAllowed:
    'The cluster does not allow this namespace the prefix or access named in the message. Correct spec.permissions of the EtcdUser.',
  TooManyUsers: 'The namespace has reached its limit of EtcdUsers for this cluster. Delete one that is not needed.',
  NameTaken:
    'The operator needs the name of something that it did not create, and leaves that unchanged. For a cluster, status.takenNames lists the objects: delete them if nothing uses them, revert the edit that needs them, or give a new EtcdCluster another name. For an EtcdUser, rename it or delete the etcd user.',
  LoginUnsupported:
    'A certificate login needs mutual TLS, and a namespace and name of at most 63 characters together. Recreate the EtcdUser with a password login or a shorter name.',
  UsersNotIsolated:
    'The applications of EtcdUsers can access keys outside their prefixes. After a revocation or an alarm, the operator ends this by restarting the members. Otherwise enable authentication or upgrade etcd, as the message describes.',
  SecretNotLabelled:
    'The Secret in spec.passwordSecretRef does not name this EtcdUser in its etcd-operator.cozystack.io/password-for label. Add the label.',

  // Problems in Kubernetes
  Unschedulable:
    'The Pod cannot be scheduled on any node. Unless an autoscaler is adding one, free up capacity, or change resources, affinity, topologySpreadConstraints, tolerations or nodeSelector in the spec.',
  VolumeNotProvisioned:
    'Kubernetes cannot provision the volume. Check storage.storageClassName and the provisioner; the message quotes the cause.',
  VolumeGrowing: 'Kubernetes is expanding the volumes while the members keep running. Wait for this to finish.',
  VolumeNotGrown:
    'A volume is smaller than storage.size because its expansion was rejected, failed or did not finish within five minutes. The members keep running. See the message for the cause, and check that the StorageClass allows expansion and that its driver is working. To revert the expansion, lower storage.size to status.smallestVolumeSize.',
  VolumeLost: 'The volume no longer exists. Find out who deleted it.',
  ImagePullFailed:
    'The kubelet cannot pull the image. Check version, image.repository and imagePullSecrets in the spec.',
  PodRefused:
    'The API server rejected a Pod or volume, because of an invalid value such as a label or annotation, or because of a ResourceQuota, LimitRange, admission webhook or policy. Correct what the message names.',
  ReadFailed:
    'The operator cannot read an object from the API server, and changes nothing until it can. See the message for details.',
  WriteRefused:
    'The API server rejected a write from the operator, because of an invalid value, an admission webhook or policy, or a missing permission. See the message for details.',
  NodeLost:
    'The node of this member, or of the volume being seeded for it, is unavailable. Bring the node back, and delete its Node object only if the machine is permanently off.',
  ContainerNotCreated: "The kubelet cannot create the container. See the message and the Pod's Events for the cause.",
  OtherContainerFails:
    'A container other than etcd is failing, so this member receives no client traffic. Fix it in the EtcdPolicy or webhook that added it.',

  // Problems in etcd
  EtcdRefused:
    'etcd rejected a request from the operator or did not confirm it in time. The operator will retry. See the message for details.',
  OptionsRefused: 'etcd does not accept these options. Correct spec.options or spec.extraArgs.',
  VersionUnsupported:
    'This etcd version is older than the data, is not supported by the operator, or is not the one in the image. Correct spec.version or the image as described in the message.',
  OutOfMemory: 'etcd was OOM-killed. Increase resources.limits.memory in the spec.',
  VolumeEmpty:
    'The member had already joined but its volume is empty, so etcd is not started. The operator replaces the member as long as the others have quorum.',
  VolumeFull: 'The volume is full. Increase storage.size to about 3.2 times options.quotaBackendBytes plus 200 MB.',
  DataCorrupt:
    'The data on the volume is corrupt, so etcd cannot start. The operator replaces the member as long as the others have quorum. Check the disk.',
  DataDiffers:
    "The member's data differs from the others' at the same revision, according to etcd's startup check or the operator's periodic comparison. The operator replaces the member if a majority agrees. Otherwise, restore a snapshot.",
  NotAnswering:
    'etcd is running but not responding. If the process is hung, the kubelet restarts it within two minutes. If the disk is too slow, it is not restarted, because that would not help.',
  MemberSlow:
    "The member's disk or network is slow, as the figures in the message show. If the others are much faster, the operator keeps leadership and new clients away from it until it recovers. Fix the disk or node, or replace the member.",
  MemoryLow:
    "The database is larger than the member's memory request or limit. Raise it to about twice the size of the database, which usually needs no restart.",
  SpaceLow:
    'The database is close to its quota, at which etcd rejects writes, or to the capacity of its volume. Defragment it if most of it is free space. Otherwise delete keys, or raise the limit named in the message: options.quotaBackendBytes or storage.size. With storage.growUpTo, the operator raises both up to that size.',
  HistoryCompacted:
    'The operator discarded the oldest revisions, because they were filling the database. Current values are kept. A client that asks for a discarded revision gets an error and has to read the keys again.',
  SpaceFragmented:
    'The database file is much larger than the data in it. The operator defragments it after a compaction, or when it reaches the quota.',
  SpaceExhausted:
    'The database has reached its quota, so etcd rejects writes. The operator compacts and defragments the database, and disarms the alarm. If current values take more than 85% of the quota, delete keys or raise options.quotaBackendBytes.',
  DefragWaiting:
    'The defragmentation is waiting for all members to be ready or for another change to finish. See the message for details.',
  Defragmenting:
    'The operator is defragmenting the members one at a time. Wait; if this persists, check the conditions of the EtcdCluster.',
  DefragComplete:
    'Every member was defragmented, or skipped because it had too little space to reclaim. No action is needed.',
  DefragFailed:
    'The operator aborted the defragmentation, and no data was lost. Fix the cause in the message, then create a new EtcdDefrag.',
  CorruptAlarm:
    "etcd detected that the members' data differs, and rejects writes. If a majority agrees, the operator replaces the divergent member and disarms the alarm. Otherwise, restore a snapshot. Delete an EtcdMember only if you are sure that its data is wrong.",
  CrashLooping: 'etcd keeps crashing. The message quotes its last output.',

  // cert-manager
  CertificatesIssued: 'cert-manager has issued all certificates. No action is needed.',
  CertManagerNotInstalled:
    'The spec uses cert-manager, which is not installed. Install it, and the operator continues automatically.',
  CertificateNotIssued:
    'cert-manager has not issued a certificate. Check the Certificate, its CertificateRequest and its issuer.',

  // Manual intervention and recovery
  ForeignData: `The data belongs to another cluster. ${REFUSED_DATA}`,
  ForeignIdentity: `The data belongs to another member. ${REFUSED_DATA}`,
  RevisionTooLow: `The data is older than what this member has acknowledged. ${REFUSED_DATA}`,
  VolumeCopied:
    "The volume was copied from another namespace. No member is started on it, because it would have the original's IDs and disrupt that cluster. Recover from the copy, which gives it a new cluster ID.",
  OperationUnknown:
    'A newer operator version started an operation that this version does not support. Reinstall the newer version, or report this.',
  MemberListUnknownMember: 'etcd lists a member that has no EtcdMember. Find out who added it.',
  ReplacementHeld:
    'A member keeps running because it cannot be replaced or moved safely: another member is unhealthy, there is no room for one more member, the data would not fit, or rebalancing has used up its attempts. Fix the cause in the message.',
  RepairDelayed:
    'The last repair did not help, so the operator is backing off before the next one. Meanwhile, fix the cause in the message.',
  RepairExhausted:
    'The member is still unhealthy after several repairs for the same cause. Fix the cause, then allow another repair: kubectl annotate etcdmember NAME etcd-operator.cozystack.io/retry=',
  MemoryLost:
    "The member's in-memory data was lost with its Pod. The operator replaces the member as soon as the others have quorum.",
  QuorumLost:
    'Fewer than a majority of the voters can reach each other. Bring the others back if you can; the operator does not touch the data in the meantime.',
  Recovering:
    'The operator is recovering the cluster from the survivor or snapshot in the spec. Wait for this to finish.',
  RecoveryRefused:
    'The operator rejected spec.recovery. Fix the cause in the message, or correct or remove spec.recovery.',
  RecoveryBlocked:
    'The recovery is waiting for Pods on unreachable nodes. They belong either to the lost cluster, and could still accept writes, or to the recovery itself. Make sure that their nodes are powered off, then follow the instructions in the message.',
  SeedingFailed:
    'The operator could not seed a volume from the survivor, snapshot or archive, and will retry. The source is unmodified. See the message for the cause.',
  BudgetTaken:
    "An unrelated PodDisruptionBudget has this cluster's name, so the cluster has none, or it selects the members too, so Kubernetes refuses to evict them. Delete it, or recreate it with another name and selector. The operator's own budget preserves quorum during drains.",
  EtcdMemberMissing:
    'Pods or volumes of this cluster exist without their EtcdMembers. Crossplane recreates them; if this persists, check that Crossplane is running.',
  ForeignMembers:
    "Pods or volumes have this cluster's label, but this operator did not create them for it. They may hold its data, so find out who owns them. While they have the label, the operator does not bootstrap, restore or delete anything.",
  AllDataLost:
    'No member has any data left. To recover from a stored snapshot, add the line from the message to the spec.',
  DeadlineExceeded:
    'The change is taking longer than progressDeadlineSeconds, and the operator is still working on it. See the other conditions for the cause.',
  InvariantBroken:
    "A safety check blocked one of the operator's steps. This is a bug; please report it with the message.",
  ClusterUnreachable: 'The operator cannot reach any member. Check the network between the operator and the Pods.',

  // Snapshots
  Restoring: 'The operator is restoring a snapshot into the cluster. Wait; if this persists, see the message.',
  RestoreWaiting: 'The restore cannot start or continue yet. The message shows what it is waiting for.',
  RestoreVerifying:
    'The operator is reading and verifying the backup on a new volume while the cluster keeps serving its current data. Wait for this to finish.',
  RestoreRefused:
    'The operator rejected this restore and changed nothing. See the message for the cause, then create a new EtcdRestore or correct the EtcdCluster.',
  RestoreFailed:
    'The operator abandoned the restore, and the cluster keeps its previous data, apart from single keys that were already restored. See the message for the cause, then create a new EtcdRestore.',
  RestoreGivenUp: 'The operator abandoned the restore, and the cluster keeps its previous data. No action is needed.',
  RestoreBlocked:
    'The restore is waiting for Pods that could still accept writes to terminate. Make sure that their nodes are powered off and follow the instructions in the message, or delete the EtcdRestore.',
  RestoreComplete:
    'All members are serving the restored data. Delete the EtcdRestore when you no longer need the replaced data.',
  KeysPreviewed:
    'The EtcdRestore is a preview and wrote nothing. To write the keys, create another with the confirmation in the message.',
  KeysRestored:
    'The selected keys were written into the running cluster. See status.keyChanges for those that were skipped.',
  SnapshotNotComplete:
    'The EtcdSnapshot does not exist or is not complete. Correct the name, or wait for the snapshot to complete.',
  SnapshotNotOpened:
    "etcd cannot start on the snapshot's data, so the operator changed nothing. Restore a different snapshot.",
  SnapshotStored: 'The snapshot is stored and verified, and its manifest is written. No action is needed.',
  SnapshotRunning: 'The snapshot is being taken. Wait; status.progress shows the progress.',
  SnapshotJobWaiting:
    'The Job or its Pod was rejected, or the Pod is not starting. Fix the cause in the message; the Job then starts automatically.',
  Recreated:
    'The object is a copy of an earlier EtcdSnapshot, EtcdRestore or EtcdDefrag, for example from a Velero backup, so it does not run again. To run it, create a new one as described in the message.',
  SnapshotMissing:
    'The snapshot is not in the store: it was deleted, or the bucket, key or path is wrong. Use a different snapshot, or take a new one.',
  SnapshotTooNew:
    'The snapshot is from a newer etcd version than the one that would run on it. Set spec.version as described in the message.',
  SnapshotFailed: 'The snapshot failed. Fix the cause in the message, then create a new EtcdSnapshot.',
  SnapshotKeyMissing:
    'The snapshot is encrypted, but the source references no key Secret, or that Secret lacks the matching key. Reference the Secret or add the key, as described in the message.',
  SnapshotNotEncrypted:
    'The source references a key Secret, but the snapshot is not encrypted. Remove encryption from the source; with kubectl etcd restore, pass the URI and --no-decrypt. If the snapshot was originally encrypted, it has been overwritten, so use a different snapshot or take a new one.',
  SnapshotHashMissing:
    "The file is an etcd database without the hash that ends a snapshot, such as a copy of a member's member/snap/db. Use a snapshot if you have one; otherwise set skipHashCheck in the source.",
  SnapshotFormatUnsupported:
    'The file is neither an etcd snapshot nor a gzip file of one. Unpack it, or correct the key or path, as described in the message.',
  SnapshotKeyUnusable:
    'The encryption key Secret does not exist or has no usable key. Fix it as described in the message. A failed EtcdSnapshot is not retried, so create a new one.',
  SnapshotDamaged:
    'The database was corrupted in the member, in transit or in the store, so it is not used. Use a different snapshot, or take a new one. If this recurs, replace the source member.',
  NoSnapshotSource: 'No member can provide a snapshot right now. Check the conditions of the EtcdCluster.',
  ClusterNotFound:
    'The EtcdCluster in spec.clusterRef does not exist. Create it, or recreate this object with the right reference.',
  ClusterPaused: 'The cluster is paused, so no members are running. Increase replicas to resume it.',
  AgentImageUnknown:
    'The operator is running outside Kubernetes and cannot determine the image for its Jobs. Start it with --agent-image.',
  Scheduled: 'The schedule is active. No action is needed.',
  ScheduleSuspended:
    'spec.suspend is true, or spec.backup.suspend of the EtcdCluster, so scheduled runs are skipped. Set it to false to resume.',
  ScheduleInvalid:
    'The schedule or its time zone is invalid, or the schedule never fires. Correct spec.schedule or spec.timeZone of the schedule, or the same fields in spec.backup or spec.defragmentation of the EtcdCluster.',
  LastSnapshotRunning:
    'The EtcdCluster is being deleted along with its data, so its members keep running until a final snapshot is stored. Wait, or skip the snapshot as described in the message.',
  LastSnapshotFailed:
    'The final snapshot before deleting the EtcdCluster failed. The members keep running for a few more minutes. Fix the cause and retry, or skip the snapshot, as described in the message.',
  LastSnapshotMissing:
    'The members of a deleted EtcdCluster were stopped without a final snapshot; the message explains why. Earlier snapshots are still in the store.',
  LastSnapshotTaken:
    "The deleted EtcdCluster's data is in the snapshot named in the message. To use it, reference it in bootstrap.restore of a new EtcdCluster.",
  BackupFresh: 'The last good snapshot is recent enough. No action is needed.',
  VolumesExist:
    'The namespace has volumes of a previous etcd with the same name, whose data this cluster does not have. Restore from one of them, or set spec.storage.ifExists to Ignore.',
  BackupExists:
    "The backup destination holds data under this cluster's name that the cluster does not have. List it with kubectl etcd restore, then restore it or set spec.backup.ifExists to Ignore.",
  BackupNotConfigured:
    'spec.backup was removed, so the operator no longer takes snapshots of this EtcdCluster. No action is needed.',
  BackupPending: 'No snapshot has been taken yet. Wait; if this persists, check the Active condition.',
  BackupFailed:
    'The last snapshot failed. Fix the cause in the message; the schedule retries after a delay that grows from a minute to an hour.',
  BackupBlocked:
    'A scheduled snapshot cannot start, because an object was rejected or its Pod is not starting. Fix the cause in the message; the snapshot then starts automatically. For a LimitRange or ResourceQuota, set helperPods.resources.',
  BackupKeyMissing:
    'Stored backups need an encryption key that their Secret no longer has. Put the key back into the Secret, under any entry.',
  BackupOverdue:
    'The last good snapshot is more than two schedule intervals old. Check the conditions of the EtcdCluster and its snapshots.',
  ProofRunning: 'The operator is testing the snapshot by restoring it into a temporary etcd. Wait for the result.',
  ProofWaiting: 'The restore test has not started, or its Pod is not starting. See the message for the cause.',
  ProofPassed: 'The restore test passed: the restored data matches the original. No action is needed.',
  SnapshotDiffers:
    'The restored data does not match the manifest. Take a new snapshot. If this recurs, replace the source member.',
  SnapshotUnrestorable:
    'etcd cannot start on the stored data. Take a new snapshot. If this recurs, replace the source member.',
  ProofFailed:
    'A snapshot failed the last restore test; the message gives its name and the cause. The operator tests the next snapshot automatically. To test a different one: kubectl annotate etcdsnapshot NAME etcd-operator.cozystack.io/prove=now',
  ProofBlocked:
    'The restore test cannot start or was inconclusive. Fix the cause in the message; for a LimitRange or ResourceQuota, set helperPods.resources. A schedule repeats an inconclusive test by itself; to repeat it now, annotate the EtcdSnapshot again.',
  ArchivePending: 'The archiver is starting or is storing its first base snapshot. No action is needed.',
  ArchiveLagging:
    'Recent writes have not been archived, because the archiver is not running or cannot reach etcd or the store. Fix the cause in the message; the archiver then continues automatically.',
  ArchiveGap:
    'The archiver missed some revisions, and later ones cannot be restored until it has stored a new base snapshot. If this persists, fix the cause in the message.',
  ArchiveDiverged:
    "The cluster's history differs from the one archived under its cluster ID, or a copy of the cluster is writing to it, so nothing is being archived. Use another prefix in the backup destination.",
  ArchiveOpen:
    'The archive has not been closed, so the cluster that writes to it may still be running. Pause or delete that cluster; this one then continues automatically.',
  ArchiveMaintenanceFailed:
    'The archiver cannot take a base snapshot, merge segments or delete old data, so the archive keeps growing. Fix the cause in the message.',
  ArchiveDamaged:
    'An object of the archive is damaged or missing; the message names it. Restore to a target that does not depend on it, or from a snapshot.',
  ArchiveDiffers:
    'A restore from the archive gave different data than a snapshot at the same revision. Either may be wrong, so check the members for corruption.',
  ArchiveTargetUnavailable:
    'The archive does not contain the requested time or revision, or several of its histories do. Use a target or cluster ID from the message.',
  ProofOverdue:
    "More than twice the configured number of snapshots have started since the last restore test. Check the snapshots' Proven condition and their Jobs.",
  StoreAccessDenied:
    'The store rejected the credentials, or they lack the permission named in the message. Correct them. Restores and schedules then continue automatically; otherwise create a new EtcdSnapshot.',
  StoreMissing:
    'The bucket or volume does not exist. Create it. Restores and schedules then continue automatically; otherwise create a new EtcdSnapshot.',
  StoreKeyTaken:
    'The store already has a different snapshot under this key. Create a new EtcdSnapshot with another prefix.',
  StoreFull: 'The store is full. Expand it or delete old snapshots, then create a new EtcdSnapshot.',
  StoreClockSkew:
    "The store rejects requests because the node's clock is wrong. Correct the clock. Restores and schedules then continue automatically; otherwise create a new EtcdSnapshot.",
  StoreUnreachable:
    'The store is still unreachable or failing after several retries. Check the endpoint, NetworkPolicies, proxy and certificates. Restores and schedules then continue automatically; otherwise create a new EtcdSnapshot.',
  StoreRefused: 'The store rejected the request. Fix the cause in the message, then create a new EtcdSnapshot.',

  // Composition functions
  SpecChanged: 'The spec has changed. Wait for the controller to process it.',
  RecordLost:
    'The cluster exists, but the status of its EtcdQuorum is missing. The controller rebuilds it; if this persists, check the etcd-operator-runtime Deployment.',
  CrossplaneUnresponsive:
    'Crossplane is down or overloaded, so the operator reports the health of the cluster itself. Spec changes wait. Check the Crossplane Pods.',
  NotReported:
    'The controller has not reported this condition. Check the etcd-operator-runtime Deployment and its version.',
  Unrenderable:
    'The composition functions cannot render objects from the spec, so nothing was changed. The message shows what to correct.',
  TooLarge:
    'The spec renders more data than Crossplane can handle, so nothing was changed. Shorten the field named in the message.',
  FunctionDefect:
    'A composition function failed because of a bug, and nothing was changed. Please report it with the message.',
} as const;

export type Reason = keyof typeof REASONS;
