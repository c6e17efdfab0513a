const REFUSED_DATA =
  'The runtime has stopped the Pod and keeps the volume, until you replace the member or put the right volume back.';

/**
 * Every reason that a condition, an event, a log line or a metric of this project can have. One reason means the same
 * everywhere. Its text tells the reader what to do.
 */
export const REASONS = {
  // Nothing to do
  Serving: 'The member serves clients. Nothing to do.',
  Accepted: 'The operator carries out the claim as it is written. Nothing to do.',
  Settled: 'The cluster is as the claim asks. Nothing to do.',
  QuorumHealthy: 'Every member serves. Nothing to do.',
  QuorumAvailable:
    'A majority of the members serves, but not all. The conditions of each EtcdMember say which one is missing and why.',
  PodsNotReady:
    'etcd has its quorum, but Kubernetes calls most Pods not ready, so the Service does not lead clients to them. Look at the nodes of these Pods.',
  Paused: 'replicas is 0: no Pod runs, and the runtime keeps each identity and volume. Raise replicas to resume.',

  // In progress
  Creating:
    'The runtime has not acted on this cluster yet. If this lasts, look at the runtime Deployment and its logs.',
  Bootstrapping: 'The members are starting for the first time. Wait.',
  BootstrapRestarted:
    'The runtime gave up the attempt to form the cluster and begins another one. Read the message for the cause.',
  Starting: 'The member is starting. Wait: etcd can take minutes to replay a large write-ahead log.',
  Proving: 'The member runs. The runtime checks its identity and revision before clients can reach it. Wait.',
  Learner: 'The member is catching up as a learner. Wait.',
  Restarting: 'The member is being restarted on its own data. Wait.',
  Adding: 'A member is being added. Wait.',
  Removing: 'A member is being removed. Wait.',
  Replacing: 'A member is being replaced. Wait.',
  MemberListOrphan:
    'etcd lists a member of this cluster of which nothing is left in Kubernetes. The runtime removes it from the list. Wait.',
  Leaving: 'The member is leaving the cluster. Wait.',
  Removed: 'The member has left the cluster and its volume is gone. Nothing to do.',
  Deleting: 'The cluster is being deleted. Wait.',
  Orphaned:
    'The claim was deleted with --cascade=orphan: Pods and volumes stay, and the operator no longer looks after them. Apply the claim again to change that.',
  Adopting: 'The claim was applied again and takes over the running cluster. Wait.',
  Returning:
    'The EtcdCluster was deleted and applied again, and its volumes were still there. Its members come back with their data. Wait.',
  ReturnRefused:
    'An EtcdCluster of this name was deleted, and this one cannot continue on its volumes. The message says what to change in the claim, or how to delete the old data.',
  VolumesRetained:
    'The EtcdCluster was deleted and its volumes stay for a while. Apply the same EtcdCluster again to get its data back, or delete the volumes.',
  LeaderMoved: 'The runtime moved leadership to another member, for the cause that the message names. Nothing to do.',
  Downgrading:
    'etcd rewrites its data so that the lower version can read it; then the members change version one at a time. Wait, or set version back to cancel.',
  RollingOut: 'The runtime brings a change of the claim to one member after another. Wait.',
  RolloutHeld: 'The runtime cannot change this member without losing its data. Raise replicas to 3 first.',
  UpgradeRefused:
    'etcd cannot safely go from the running version to the one in the claim. Set version as the message says.',

  // Takeover of a cluster that ran before
  TakingOver:
    'New members join the cluster that ran before this EtcdCluster, and its old members leave. status.oldMembers tells how many are left. Wait.',
  TakeoverBlocked:
    'The cluster that spec.takeover names cannot be taken over as it is. Nothing has been changed in it. Do what the message says.',
  TakeoverConsent:
    'The cluster that spec.takeover names was checked and can be taken over. To consent, set spec.takeover.clusterID to the ID in the message.',

  // Policies of the platform team
  PolicyKept: 'The claim keeps to every limit of the platform team. Nothing to do.',
  PolicyRefused:
    'A limit of the platform team does not allow what the claim asks for. The message names field, value and policy. Change the claim, or ask the platform team. A running cluster keeps what was accepted before.',
  PolicyViolated:
    'The cluster has something that a limit of the platform team does not allow: it was there before the limit, or the policy only audits. Nothing happens to it. Change the claim as the message says.',
  PolicyBroken:
    'A patch in an EtcdPolicy cannot be applied. The platform team has to correct it. A running cluster keeps what it has.',
  PolicyMissing:
    'There is no EtcdPolicy, although one comes with the operator. Clusters keep what they have from deleted policies. Apply the policies again.',

  StorageKept:
    'The claim asks for storage to which a running cluster cannot change. The cluster keeps the storage that it has. Do what the message says.',
  TlsRemovalRefused:
    'The claim would turn TLS off, or mutual TLS with a change of the source of certificates. Members keep their certificates. Do what the message says.',
  NamesRefused:
    'The claim asks a ClusterIssuer for names that may belong to other namespaces. The certificate is issued without them. Remove them, or name an Issuer of the namespace.',

  // Certificates and credentials
  CertificatesValid: 'Every certificate in use is valid, and none ends soon. Nothing to do.',
  CertificateExpiring:
    'A certificate ends soon and was not renewed; the message has its name and the date. Renew the Secret, or find out why cert-manager does not.',
  CertificateExpired: 'A certificate has expired. Put a new one into the Secret; nothing needs to be restarted.',
  CertificateNotYetValid: 'A certificate is not valid yet. Check the clocks, or issue the certificate again.',
  CertificateUnreadable:
    'etcd cannot use a certificate or key in the Secret. The message says why. Put a correct one in.',
  SecretMissing:
    'A Secret is missing that the claim names, or that cert-manager should make. Create it, or look at the Certificate that should fill it.',
  SecretUnread: 'The runtime cannot read a Secret. The message says why; the runtime may lack the right to read it.',
  SecretWrongType: 'The Secret has the wrong type. Delete it and create it again with a type that the message names.',
  SecretTooLarge:
    'A Secret has a password longer than the 72 bytes that etcd accepts, or more or larger certificates and keys than the operator reads. The message says what is allowed.',
  SecretIncomplete: 'The Secret lacks a key. Add the key that the message names.',
  ConfiguringAuth: 'The runtime is turning authentication on or off. Wait.',
  AuthEnabled: 'etcd asks for passwords from now on. Nothing to do.',
  AuthDisabled: 'etcd no longer asks for passwords. Nothing to do.',
  PasswordChanged: 'root has the password from the Secret now. Nothing to do.',
  AuthRequiredNotConfigured:
    'etcd asks for passwords, and the claim does not set auth. Set auth.enabled, and name the Secret with the password of root.',
  AuthCredentialsRejected:
    "etcd refuses root's password from the Secret, and every earlier one that the runtime knows. Put the password that etcd accepts into the Secret; for restored data, that is the one from the time of the snapshot. Once the runtime can log in, change the Secret again.",
  KeyMismatch: 'The certificate and the key in the Secret do not belong together. Put in a pair that does.',
  CaMismatch:
    'No authority in ca.crt has signed the certificate. Put the right ca.crt in, or issue the certificate again.',
  CaChanging:
    'The runtime brings a certificate of another CA to the members. First all members trust both CAs, then they show the new certificate, then they stop trusting the former CA. Wait.',
  CaChangedAtOnce:
    "The Secret has a certificate of a CA that running members do not trust. Members cannot keep the one that they show: it has expired, or the Secret with the runtime's copy was deleted. Put a certificate of the former CA into the Secret, with both CAs in ca.crt; the runtime then finishes the change. Or delete all Pods at once and accept the interruption.",
  SecretTaken:
    'The runtime needs the name of this Secret for its own copy, and did not make this one. Find out who made it, then delete it.',
  TLSHandshakeFailed:
    'A new TLS connection to a member fails, so new clients cannot connect either. The message quotes the TLS error. Correct the certificate, its chain or ca.crt in the Secret.',
  AuthNotEnforced:
    'spec.auth asks for passwords, but etcd still accepts clients without one. If this lasts, the condition Degraded names the cause.',
  TLSNotEnforced:
    'The spec asks for TLS or for client certificates, but a member still accepts connections without them. Wait for the rollout, or see why it does not continue.',
  SanMissing: 'The certificate lacks names that members or clients use. Issue it with the names in the message.',
  UsageMissing: 'The certificate does not allow this use. Issue it with the extended key usages in the message.',

  // Ways around TLS and passwords
  NothingExposed: 'The operator knows no way around the TLS and the passwords that the claim asks for. Nothing to do.',
  PeersUnprotected:
    'Clients must log in, but members accept every process that reaches port 2380. Add spec.tls.peer to the claim.',
  IssuerShared:
    'Other namespaces can get certificates that the members accept. Name an Issuer of the namespace in the field that the message gives.',

  // Problems in Kubernetes
  Unschedulable:
    'The scheduler finds no node for the Pod. Free resources, or change resources, affinity, tolerations or nodeSelector in the claim.',
  VolumeNotProvisioned:
    'Kubernetes cannot make the volume. Check storage.storageClassName and the provisioner; the message quotes the cause.',
  VolumeGrowing: 'Kubernetes is expanding the volumes while the members run. Wait.',
  VolumeNotGrown:
    'A volume is smaller than storage.size, because its expansion was refused, failed or has not finished in five minutes. The members keep running. The message names the cause; check that the StorageClass allows expansion and that its driver works.',
  VolumeLost: 'The volume no longer exists. Find out who deleted it.',
  ImagePullFailed:
    'The kubelet cannot pull the image. Check version, image.repository and imagePullSecrets in the claim.',
  PodRefused:
    'The API server refuses the Pod or volume, because of a ResourceQuota, a LimitRange, an admission webhook or a policy. Read the message.',
  WriteRefused: 'The API server refuses a write of the runtime. Read the message; the runtime may lack a right.',
  NodeLost:
    'The node of this member, or of the volume that is being filled for it, is unavailable. Bring it back. Delete its Node object only if the machine is off for good.',
  ContainerNotCreated: 'The kubelet cannot create the container. The message and the events of the Pod say why.',
  OtherContainerFails:
    'A container other than etcd does not work, so this member gets no clients. An EtcdPolicy or a webhook has added it: correct it there.',

  // Problems in etcd
  EtcdRefused:
    'etcd refuses a change that the runtime asks for, or does not confirm it in time. Read the message. The runtime tries again.',
  OptionsRefused: 'etcd does not take these options. Correct spec.options in the claim.',
  VersionUnsupported:
    'This version of etcd is older than the data, or the operator does not support it. Set version as the message says.',
  OutOfMemory: 'etcd was killed for lack of memory. Raise resources.limits.memory in the claim.',
  VolumeEmpty:
    'The member has joined before, and finds no data on its volume. etcd does not start on it. The runtime replaces the member while the others hold quorum.',
  VolumeFull: 'The volume is full. Enlarge storage.size, to three times options.quotaBackendBytes plus 400 MB.',
  DataCorrupt:
    'The data on the volume is damaged, and etcd cannot start on it. The runtime replaces the member while the others hold quorum. Check the disk.',
  DataDiffers:
    "The member's data differs from that of the others at the same revision. etcd does not start on it; the others keep serving. Where a majority agrees, the runtime replaces the member.",
  NotAnswering:
    'etcd runs and does not answer. If its process hangs, the kubelet restarts it within two minutes. If the disk is too slow, it does not: a restart would not help.',
  SpaceLow:
    'The database is close to its quota, at which etcd refuses every write, or to what its volume holds. Delete keys, let etcd compact (options.autoCompactionRetention), or raise the limit that the message names: options.quotaBackendBytes or storage.size.',
  SpaceFragmented:
    'The database file is much larger than its content. The runtime defragments it when it reaches the quota.',
  SpaceExhausted:
    'The database has reached its quota, and etcd refuses every write. Delete keys and compact (etcdctl compact --physical) until at most three quarters of the quota are in use, or raise options.quotaBackendBytes. The runtime then defragments the database and disarms the alarm.',
  DefragWaiting:
    'The defragmentation has not begun yet. The message says what it waits for: for every member to serve, or for the end of another change.',
  Defragmenting:
    'The runtime defragments the database of one member after the other. Wait; if this lasts, look at the conditions of the EtcdCluster.',
  DefragComplete: 'Each member was defragmented, or had too little free space for it. Nothing to do.',
  DefragFailed:
    'The runtime has ended the defragmentation early, and no data is lost. Remove the cause that the message names, then make another EtcdDefrag.',
  CorruptAlarm:
    'etcd has found that members have different data, and refuses every write. Where a majority agrees, the runtime replaces the member that differs and disarms the alarm. Otherwise restore a snapshot. Delete an EtcdMember only if you know that its data is wrong.',
  CrashLooping: 'etcd ends again and again. The message quotes its last output.',

  // Certificates
  CertificatesIssued: 'cert-manager has issued every certificate. Nothing to do.',
  CertManagerNotInstalled:
    'The claim asks for certificates of cert-manager, which is not installed. Install it; nothing else has to be done.',
  CertificateNotIssued:
    'cert-manager has not issued a certificate. Look at that Certificate, its CertificateRequest and its issuer.',

  // A person has to decide
  ForeignData: `The data belongs to another cluster. ${REFUSED_DATA}`,
  ForeignIdentity: `The data belongs to another member. ${REFUSED_DATA}`,
  RevisionTooLow: `The data is older than what this member has acknowledged. ${REFUSED_DATA}`,
  VolumeCopied:
    'The volume was copied from another namespace. A member on it would have the IDs of the original and disrupt that cluster, so none starts. Recover from the copy, which gives it a cluster ID of its own.',
  OperationUnknown:
    'A newer runtime has begun something that this one does not know. Install the newer runtime again, or report this.',
  MemberListUnknownMember: 'etcd lists a member that has no EtcdMember. Find out who added it.',
  ReplacementHeld:
    'Replacing this member now would cost quorum or data. The runtime replaces it once the others are healthy, and an only member once replicas was raised.',
  RepairDelayed:
    'The last repair did not help, so the runtime waits before the next one. Read the message for the cause, and remove the cause meanwhile.',
  RepairExhausted:
    'The runtime has repaired the member several times for the same cause, and it is still unhealthy. Remove the cause, then allow another repair: kubectl annotate etcdmember NAME etcd-operator.cozystack.io/retry=',
  MemoryLost:
    'The member keeps its data in memory and lost it with its Pod. The runtime replaces the member as soon as the others hold quorum.',
  QuorumLost:
    'Fewer than a majority of the voters answer. Bring the others back if you can; the runtime does not touch the data meanwhile.',
  Recovering: 'The runtime recovers the cluster from the survivor or the snapshot that the claim names. Wait.',
  RecoveryRefused:
    'The runtime does not follow the consent in spec.recovery. The message says why: remove that cause, or correct or remove the consent.',
  RecoveryBlocked:
    'The recovery waits for Pods on nodes that do not answer. They belong to the lost cluster, and could still take writes, or to the recovery itself. Make sure that their nodes are off, then act as the message says.',
  SeedingFailed:
    'The runtime could not fill a volume from the survivor or the snapshot, and tries again. Survivor and snapshot are untouched. Read the message.',
  BudgetTaken:
    'A PodDisruptionBudget with the name of this cluster was made for something else, so the cluster has none. Delete it and create it again under another name. The runtime then makes one that keeps a majority of the members during drains.',
  EtcdMemberMissing:
    'Pods or volumes of this cluster exist, but their EtcdMembers do not. Crossplane makes them again; if this lasts, do what the message says.',
  ForeignMembers:
    'Pods or volumes have the label of this cluster, but this operator did not make them for it. They may hold its data. Find out whose they are; while they have the label, the operator forms, restores and deletes nothing.',
  AllDataLost:
    'No member has data any more. To go back to a stored snapshot, add the line that the message prints to the claim.',
  DeadlineExceeded:
    'The change takes longer than progressDeadlineSeconds, and the runtime continues it. Read the other conditions for the cause.',
  InvariantBroken:
    'The safety check of the runtime stopped a decision. This is a defect: please report it with the message.',
  ClusterUnreachable: 'No member answers the runtime. Check the network between the runtime and the Pods.',

  // Snapshots
  Restoring: 'The runtime brings the data of a snapshot into the cluster. Wait; if this lasts, read the message.',
  RestoreWaiting: 'The restore has not begun or cannot go on yet. The message says what it waits for.',
  RestoreVerifying:
    'The runtime restores the snapshot onto a new volume and opens it there. The cluster keeps serving its own data. Wait.',
  RestoreRefused:
    'The runtime does not carry out this restore and has touched nothing. The message says why; make another EtcdRestore, or correct the claim.',
  RestoreFailed:
    'The runtime gave the restore up, and the cluster keeps its own data. Read the message, then make another EtcdRestore.',
  RestoreGivenUp: 'The runtime gave the restore up, and the cluster keeps its own data. Nothing to do.',
  RestoreBlocked:
    'The restore waits for the end of Pods that could still take writes. Make sure that their nodes are off, then act as the message says; or delete the EtcdRestore.',
  RestoreComplete:
    'Every member serves the restored data. When you no longer need the replaced data, delete the EtcdRestore.',
  SnapshotNotComplete:
    'The EtcdSnapshot does not exist or is not complete. Correct the name, or wait until the snapshot is complete.',
  SnapshotNotOpened:
    'etcd does not start on the data of the snapshot. The runtime has touched nothing. Restore another snapshot.',
  SnapshotStored: 'The snapshot is stored, verified and has its manifest. Nothing to do.',
  SnapshotRunning: 'The snapshot is being taken. Wait; status.progress shows how far it is.',
  SnapshotJobWaiting: 'The Pod of the Job does not start. Read the message.',
  SnapshotMissing:
    'The store has no such snapshot: it was deleted, or the bucket, key or path is wrong. Name or take another snapshot.',
  SnapshotTooNew:
    'The snapshot comes from a newer etcd than the one that is to start on it. Set spec.version as the message says.',
  SnapshotFailed: 'The snapshot failed. Read the message, remove the cause, and make another EtcdSnapshot.',
  SnapshotKeyMissing:
    'The snapshot is encrypted. The source names no Secret with keys, or that Secret lacks the right key. Name the Secret, or put the key into it, as the message says.',
  SnapshotNotEncrypted:
    'The source names a Secret with keys, but the snapshot is not encrypted. Take encryption out of the source. If the snapshot was stored encrypted, another object has replaced it: name or take another snapshot.',
  SnapshotKeyUnusable:
    'The Secret with the encryption keys does not exist or holds no usable key. Correct it as the message says. The runtime does not try a failed EtcdSnapshot again: make another one.',
  SnapshotDamaged:
    'The database was damaged in the member, on its way or in the store, so it is not used. Name or take another snapshot. If that repeats, replace the member that it came from.',
  NoSnapshotSource: 'No member can give its database now. See the conditions of the EtcdCluster.',
  ClusterNotFound: 'This namespace has no such EtcdCluster. Correct spec.clusterRef.',
  ClusterPaused: 'The cluster is paused, so no member runs. Raise replicas; the snapshot or the restore then goes on.',
  AgentImageUnknown:
    'The runtime runs outside a cluster and does not know which image its Jobs need. Start it with --agent-image.',
  Scheduled: 'The runtime acts at the times of the schedule. Nothing to do.',
  ScheduleSuspended:
    'spec.suspend is true, so the runtime begins nothing at the times of the schedule. Set it to false to go on.',
  ScheduleInvalid:
    'The runtime does not understand the schedule or its time zone, or the schedule names no time that ever comes. Correct spec.schedule or spec.timeZone of the schedule; in a claim, correct them in spec.backup.',
  LastSnapshotRunning:
    'The EtcdCluster was deleted, and its data would be deleted with it. So its members run until a last snapshot is stored. Wait, or let the runtime go on without it, as the message says.',
  LastSnapshotFailed:
    'The last snapshot before the deletion of the EtcdCluster has failed. Its members still run for some minutes. Remove the cause and try again, or go on without it, as the message says.',
  LastSnapshotMissing:
    'The members of a deleted EtcdCluster ended without a last snapshot, as the message explains. Earlier snapshots are still in the store.',
  LastSnapshotTaken:
    'The data of the deleted EtcdCluster is in the snapshot that the message names. To use it, name it in bootstrap.restore of a new EtcdCluster.',
  BackupFresh: 'The last good snapshot is recent enough. Nothing to do.',
  BackupNotConfigured:
    'spec.backup was removed, so the operator takes no more snapshots for this EtcdCluster. Nothing to do.',
  BackupPending: 'The runtime has not taken a snapshot yet. Wait; if this lasts, see the condition Active.',
  BackupFailed:
    'The last snapshot failed. Read the message and remove the cause; the runtime takes the next snapshot at its time.',
  BackupOverdue:
    'The last good snapshot is older than two intervals. See the conditions of the EtcdCluster and of its snapshots.',
  ProofRunning: 'The runtime restores the snapshot into a temporary etcd to test it. Wait.',
  ProofWaiting: 'The proof has not begun or its Pod does not start. Read the message.',
  ProofPassed: 'The snapshot was restored, and the data is what was taken. Nothing to do.',
  SnapshotDiffers:
    'The restored data differs from what the manifest says. Take another snapshot. If that repeats, replace the member that it came from.',
  SnapshotUnrestorable:
    'etcd cannot start on the stored data. Take another snapshot. If that repeats, replace the member that it came from.',
  ProofFailed:
    'The last proof found a snapshot that cannot be trusted. The message names it and the cause. The runtime proves the next snapshot by itself. To prove another one: kubectl annotate etcdsnapshot NAME etcd-operator.cozystack.io/prove=now',
  ProofBlocked:
    'The runtime could not find out whether the snapshot can be restored. Read the message and remove the cause. Then annotate the EtcdSnapshot again, or wait for the next snapshot.',
  ProofOverdue:
    'Since the last proof, the schedule has begun more than twice as many snapshots as it allows without one. See the condition Proven of the snapshots, and their Jobs.',
  StoreAccessDenied:
    'The store refuses the credentials, or they lack a right that the message names. Correct them. A restore then goes on by itself; for a snapshot, make another EtcdSnapshot.',
  StoreMissing:
    'The bucket or volume does not exist. Create it. A restore then goes on by itself; for a snapshot, make another EtcdSnapshot.',
  StoreKeyTaken: 'The store has another snapshot under this key. Choose another prefix, and make another EtcdSnapshot.',
  StoreFull: 'The store is full. Enlarge it or delete old snapshots, then make another EtcdSnapshot.',
  StoreClockSkew:
    'The store refuses requests because the clock of the node is wrong. Set that clock. A restore then goes on by itself; for a snapshot, make another EtcdSnapshot.',
  StoreUnreachable:
    'The store cannot be reached or fails, also after several tries. Check endpoint, network and certificates. A restore then goes on by itself; for a snapshot, make another EtcdSnapshot.',
  StoreRefused: 'The store refuses the request. Read the message, remove the cause, then make another EtcdSnapshot.',

  // The functions
  SpecChanged: 'The claim was changed, and the runtime has not answered yet. Wait.',
  RecordLost:
    'The status of the EtcdQuorum is gone although the cluster exists. The runtime writes it again; if this lasts, look at the runtime Deployment.',
  NotReported: 'The runtime does not report this. Look at the runtime Deployment and its version.',
  Unrenderable:
    'The functions cannot make objects from the claim, so they change nothing. The message says what to correct.',
  TooLarge:
    'The claim makes more data than Crossplane can carry, so nothing was changed. Shorten the field that the message names.',
  FunctionDefect: 'A function failed because of a defect, and nothing was changed. Please report it with the message.',
} as const;

export type Reason = keyof typeof REASONS;

/** Reasons that only report a state. Every other reason has a remedy in `kubectl etcd explain`, which the compiler checks. */
export type InformationalReason = Extract<
  Reason,
  | 'Serving'
  | 'Accepted'
  | 'Settled'
  | 'QuorumHealthy'
  | 'Removed'
  | 'LeaderMoved'
  | 'PolicyKept'
  | 'CertificatesValid'
  | 'AuthEnabled'
  | 'AuthDisabled'
  | 'PasswordChanged'
  | 'NothingExposed'
  | 'DefragComplete'
  | 'CertificatesIssued'
  | 'RestoreGivenUp'
  | 'SnapshotStored'
  | 'Scheduled'
  | 'BackupFresh'
  | 'BackupNotConfigured'
  | 'ProofPassed'
  | 'Paused'
>;
