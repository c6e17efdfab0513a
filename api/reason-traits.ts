/** Declares how the code treats each reason. A reason without an entry is a compile error. */
import type { Reason } from './reasons.ts';

type Trait =
  /** Only reports a state. Every other reason has a remedy in `kubectl etcd explain`, which the compiler checks. */
  | 'informational'
  /** A condition is temporarily False although nothing is wrong. */
  | 'transient'
  /** A store has not stored anything yet, which is not a failure. */
  | 'backupPending'

  // Members
  /** A member's problem. The status is updated as soon as it ends, even if the member is still starting. */
  | 'memberProblem'
  /** A normal or passing state of a member, which its phase already describes. */
  | 'memberNormal'
  /** The member is unreachable. During quorum loss, this only restates the loss itself. */
  | 'memberUnreachable'
  /** The member has no usable copy of the cluster's data. */
  | 'dataLost'
  /** The member stays stopped until the user intervenes. Its volume is kept, because it may hold another's data. */
  | 'dataRefused'

  // Clusters
  /** No member has the cluster's data, although other Pods or volumes may. */
  | 'dataElsewhere'
  /** A reason for Degraded that concerns the whole cluster rather than one member, and so has its own Event. */
  | 'clusterWide'
  /** A normal bootstrap passes through it. The dashboard shows any other reason of a new cluster as a problem at once. */
  | 'normalBootstrap'

  // Restores
  /** A new cluster is only waiting for its search of the backups, or for other objects. */
  | 'normalBeforeRestore'
  /** An EtcdRestore is proceeding normally. */
  | 'restoreProgress'
  /** A restore can fail with it, so its series in the metric of restores starts at zero. */
  | 'restoreFailure'
  /** A restore in place fails for good. It retries after other failures, such as connection errors to the store. */
  | 'endsRestore'
  /** No retry of a new cluster's restore overcomes it, so the cluster is Stalled. */
  | 'stallsBootstrap'
  /** The snapshot itself is bad, so a new cluster or a recovery waits much longer before reading it again. */
  | 'badSnapshot'
  /** A restore's failure that may mean that the current data has no backup either. */
  | 'backupGone'

  // Other kinds
  /** An EtcdUser stays not ready until somebody acts. */
  | 'blocksUser'
  /** An EtcdPolicy keeps the cluster's spec from being applied. */
  | 'policyRefusal'

  // Events in `kubectl etcd timeline`
  /** Announces a membership change. */
  | 'startsOperation'
  /** Ends a membership change. */
  | 'endsOperation'
  /** Gets no entry, because a status record or another entry already covers it. */
  | 'coveredInTimeline';

const TRAITS = {
  // Steady state
  Serving: ['informational', 'memberNormal', 'coveredInTimeline'],
  Accepted: ['informational'],
  Settled: ['informational', 'endsOperation', 'coveredInTimeline'],
  QuorumHealthy: ['informational'],
  QuorumAvailable: [],
  PodsNotReady: [],
  Paused: ['informational', 'memberNormal', 'normalBeforeRestore'],
  ClusterSuspended: ['memberProblem'],

  // Placement
  MembersSpread: ['informational'],
  QuorumOnOneNode: [],
  QuorumInOneZone: [],
  PlacementUnknown: ['informational'],

  // In progress
  Creating: ['memberNormal', 'normalBootstrap', 'normalBeforeRestore'],
  Bootstrapping: ['normalBootstrap', 'normalBeforeRestore'],
  BootstrapRestarted: ['normalBeforeRestore'],
  Starting: ['memberNormal', 'normalBootstrap'],
  Proving: ['memberNormal', 'normalBootstrap', 'coveredInTimeline'],
  Learner: ['memberNormal'],
  Restarting: ['memberNormal'],
  Adding: ['startsOperation'],
  Removing: ['startsOperation'],
  Replacing: ['memberNormal', 'startsOperation'],
  ChangeAbandoned: ['informational', 'endsOperation', 'coveredInTimeline'],
  MemberListOrphan: ['startsOperation'],
  Leaving: ['memberNormal'],
  Removed: ['informational', 'memberNormal', 'endsOperation'],
  Deleting: [],
  FieldsAdded: ['informational'],
  Orphaned: [],
  Adopting: [],
  Returning: [],
  ReturnRefused: [],
  VolumesRetained: [],
  LeaderMoved: ['informational'],
  Downgrading: [],
  RolloutQueued: [],
  RestartDeferred: [],
  RollingOut: [],
  RolloutHeld: [],
  RolloutFailed: [],
  UpgradeRefused: [],

  // Takeover of an existing cluster
  TakingOver: ['startsOperation'],
  AdoptedInPlace: ['informational', 'memberNormal'],
  OldMemberDown: [],
  StatefulSetScaledUp: ['clusterWide'],
  TakeoverBlocked: ['dataElsewhere'],
  TakeoverConsent: ['dataElsewhere'],

  // Policies
  PolicyKept: ['informational'],
  PolicyRefused: ['policyRefusal'],
  PolicyViolated: [],
  PolicyBroken: ['policyRefusal'],
  PolicyMissing: [],

  ObjectRefused: [],
  RemovalPending: [],
  StorageKept: [],
  TlsRemovalRefused: [],
  NamesRefused: [],

  // External access
  ExternalServiceReady: ['informational'],
  ExternalServiceNotConfigured: ['informational'],
  ExternalServiceRefused: [],
  ExternalServiceClosed: [],
  ExternalServicePending: [],
  ExternalServiceRejected: [],
  ExternalNameMissing: [],
  ExternalClientsNotAllowed: [],

  // Certificates and credentials
  CertificatesValid: ['informational'],
  CertificateExpiring: [],
  CertificateExpired: [],
  CertificateNotYetValid: [],
  CertificateUnreadable: [],
  SecretMissing: ['restoreFailure', 'blocksUser'],
  SecretUnread: [],
  SecretWrongType: [],
  SecretTooLarge: ['blocksUser'],
  SecretIncomplete: ['blocksUser'],
  ConfiguringAuth: [],
  AuthEnabled: ['informational'],
  AuthDisabled: ['informational'],
  PasswordChanged: ['informational'],
  AuthRequiredNotConfigured: ['restoreFailure', 'endsRestore', 'stallsBootstrap'],
  AuthCredentialsRejected: ['restoreFailure', 'endsRestore', 'stallsBootstrap'],
  KeyMismatch: [],
  CaMismatch: [],
  CaChanging: ['transient'],
  UserSecretsOutdated: [],
  CaChangedAtOnce: [],
  SecretTaken: ['blocksUser'],
  TLSHandshakeFailed: ['memberProblem'],
  AuthNotEnforced: [],
  TLSNotEnforced: [],
  SanMissing: [],
  CommonNameNotAllowed: [],
  UsageMissing: [],

  // Gaps in TLS and authentication
  NothingExposed: ['informational'],
  ClientsNotAuthenticated: ['informational'],
  PasswordEndsWithNewline: [],
  PasswordHasStrayCharacters: [],
  PasswordsInPlaintext: [],
  PeersUnprotected: [],
  ServerCertificateIsRoot: [],
  IssuerShared: [],

  // EtcdUsers
  UserReady: ['informational'],
  OwnCertificateNeeded: [],
  UserPending: [],
  AuthNotEnabled: ['blocksUser'],
  NamespaceNotAllowed: ['blocksUser'],
  UserExpired: ['blocksUser'],
  PrefixNotAllowed: ['blocksUser'],
  TooManyUsers: ['blocksUser'],
  NameTaken: ['blocksUser'],
  LoginUnsupported: ['blocksUser'],
  UsersNotIsolated: [],
  SecretNotLabelled: ['blocksUser'],

  // Problems in Kubernetes
  Unschedulable: ['memberProblem'],
  VolumeNotProvisioned: ['memberProblem'],
  VolumeGrowing: [],
  VolumeNotGrown: ['memberProblem'],
  VolumeLost: ['memberProblem', 'dataLost', 'restoreFailure'],
  ImagePullFailed: ['memberProblem'],
  PodRefused: ['restoreFailure'],
  ReadFailed: [],
  WriteRefused: ['blocksUser'],
  NodeLost: ['memberProblem', 'memberUnreachable', 'restoreFailure'],
  ContainerNotCreated: ['memberProblem'],
  OtherContainerFails: ['memberProblem'],

  // Problems in etcd
  EtcdRefused: [],
  OptionsRefused: ['memberProblem'],
  VersionUnsupported: ['memberProblem', 'clusterWide'],
  OutOfMemory: ['memberProblem', 'restoreFailure'],
  VolumeEmpty: ['memberProblem', 'dataLost'],
  VolumeFull: ['memberProblem', 'restoreFailure', 'endsRestore', 'stallsBootstrap'],
  DataCorrupt: ['memberProblem', 'dataLost'],
  DataDiffers: ['memberProblem'],
  NotAnswering: ['memberProblem', 'memberUnreachable'],
  MemberSlow: ['memberProblem'],
  MemoryLow: [],
  SpaceLow: ['memberProblem'],
  HistoryCompacted: ['informational'],
  SpaceFragmented: [],
  SpaceExhausted: ['memberProblem'],
  DefragWaiting: [],
  Defragmenting: [],
  DefragComplete: ['informational'],
  DefragFailed: [],
  CorruptAlarm: ['memberProblem'],
  CrashLooping: ['memberProblem'],

  // cert-manager
  CertificatesIssued: ['informational'],
  CertManagerNotInstalled: [],
  CertificateNotIssued: [],

  // Manual intervention and recovery
  ForeignData: ['memberProblem', 'dataLost', 'dataRefused'],
  ForeignIdentity: ['memberProblem', 'dataLost', 'dataRefused'],
  RevisionTooLow: ['memberProblem', 'dataLost', 'dataRefused'],
  VolumeCopied: ['memberProblem'],
  OperationUnknown: [],
  MemberListUnknownMember: [],
  ReplacementHeld: [],
  RepairDelayed: [],
  RepairExhausted: [],
  MemoryLost: ['memberProblem', 'dataLost'],
  QuorumLost: ['restoreFailure'],
  Recovering: ['coveredInTimeline'],
  RecoveryRefused: [],
  RecoveryBlocked: [],
  SeedingFailed: ['restoreFailure'],
  BudgetTaken: ['clusterWide'],
  EtcdMemberMissing: ['dataElsewhere'],
  ForeignMembers: ['dataElsewhere', 'clusterWide'],
  AllDataLost: [],
  DeadlineExceeded: [],
  InvariantBroken: [],
  ClusterUnreachable: [],

  // Snapshots
  Restoring: ['memberNormal', 'normalBootstrap', 'normalBeforeRestore', 'restoreProgress', 'coveredInTimeline'],
  RestoreWaiting: ['restoreProgress'],
  RestoreVerifying: ['restoreProgress', 'coveredInTimeline'],
  RestoreRefused: ['restoreFailure'],
  RestoreFailed: ['restoreFailure'],
  RestoreGivenUp: ['informational', 'restoreFailure'],
  RestoreBlocked: [],
  RestoreComplete: [],
  KeysPreviewed: [],
  KeysRestored: [],
  SnapshotNotComplete: ['restoreFailure'],
  SnapshotNotOpened: ['restoreFailure', 'endsRestore', 'stallsBootstrap'],
  SnapshotStored: ['informational'],
  SnapshotRunning: [],
  SnapshotJobWaiting: [],
  Recreated: [],
  SnapshotMissing: ['restoreFailure', 'endsRestore', 'backupGone'],
  SnapshotTooNew: ['restoreFailure', 'endsRestore', 'stallsBootstrap'],
  SnapshotFailed: [],
  SnapshotKeyMissing: ['restoreFailure', 'stallsBootstrap'],
  SnapshotNotEncrypted: ['restoreFailure', 'endsRestore', 'stallsBootstrap', 'badSnapshot'],
  SnapshotHashMissing: ['restoreFailure', 'endsRestore', 'stallsBootstrap', 'badSnapshot'],
  SnapshotFormatUnsupported: ['restoreFailure', 'endsRestore', 'stallsBootstrap', 'badSnapshot'],
  SnapshotKeyUnusable: ['restoreFailure', 'stallsBootstrap'],
  SnapshotDamaged: ['restoreFailure', 'endsRestore', 'stallsBootstrap', 'badSnapshot', 'backupGone'],
  NoSnapshotSource: [],
  ClusterNotFound: ['blocksUser'],
  ClusterPaused: [],
  AgentImageUnknown: [],
  Scheduled: ['informational', 'coveredInTimeline'],
  ScheduleSuspended: [],
  ScheduleInvalid: [],
  LastSnapshotRunning: [],
  LastSnapshotFailed: [],
  LastSnapshotMissing: [],
  LastSnapshotTaken: [],
  BackupFresh: ['informational', 'coveredInTimeline'],
  VolumesExist: ['clusterWide'],
  BackupExists: [],
  BackupNotConfigured: ['informational'],
  BackupPending: ['transient', 'backupPending', 'coveredInTimeline'],
  BackupFailed: [],
  BackupBlocked: [],
  BackupKeyMissing: [],
  BackupOverdue: [],
  ProofRunning: [],
  ProofWaiting: [],
  ProofPassed: ['informational'],
  SnapshotDiffers: [],
  SnapshotUnrestorable: [],
  ProofFailed: [],
  ProofBlocked: [],
  ArchivePending: ['informational', 'transient', 'backupPending', 'coveredInTimeline'],
  ArchiveLagging: [],
  ArchiveGap: [],
  ArchiveDiverged: [],
  ArchiveOpen: ['restoreFailure', 'endsRestore'],
  ArchiveMaintenanceFailed: [],
  ArchiveDamaged: ['restoreFailure', 'endsRestore', 'stallsBootstrap', 'badSnapshot', 'backupGone'],
  ArchiveDiffers: [],
  ArchiveTargetUnavailable: ['restoreFailure', 'endsRestore', 'backupGone'],
  ProofOverdue: [],
  StoreAccessDenied: ['restoreFailure'],
  StoreMissing: ['restoreFailure'],
  StoreKeyTaken: [],
  StoreFull: [],
  StoreClockSkew: ['restoreFailure'],
  StoreUnreachable: ['restoreFailure'],
  StoreRefused: ['restoreFailure'],

  // Composition functions
  SpecChanged: ['normalBootstrap'],
  RecordLost: [],
  CrossplaneUnresponsive: [],
  NotReported: [],
  Unrenderable: [],
  TooLarge: [],
  FunctionDefect: [],
} as const satisfies Record<Reason, readonly Trait[]>;

export type ReasonWith<T extends Trait> = { [R in Reason]: T extends (typeof TRAITS)[R][number] ? R : never }[Reason];

const traitsByReason: ReadonlyMap<string, readonly Trait[]> = new Map(Object.entries(TRAITS));

/** A reason that this version does not know, such as Crossplane's or a later release's, has no traits. */
export const hasTrait = (reason: string, trait: Trait): boolean => traitsByReason.get(reason)?.includes(trait) === true;

export const reasonsWith = <T extends Trait>(trait: T): ReasonWith<T>[] =>
  Object.keys(TRAITS).filter((reason) => hasTrait(reason, trait)) as ReasonWith<T>[];
