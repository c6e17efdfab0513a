/** What a person can do about each reason. The texts of api/reasons.ts say the same in words. */

import type { InformationalReason, Reason } from '../../api/reasons.ts';
import {
  all,
  changedPod,
  defrags,
  describe,
  edit,
  image,
  issuance,
  logs,
  mayReturn,
  nodeAway,
  nodes,
  nodesBack,
  type Offer,
  policies,
  recovery,
  restores,
  retry,
  runtime,
  secrets,
  silent,
  snapshots,
  storage,
  watch,
} from './actions.ts';
import {
  avoidNode,
  backToSnapshot,
  beingRepaired,
  chooseData,
  foreignObjects,
  growVolume,
  inspectUnknownMember,
  makeRoom,
  pastRepairs,
  replaceRefused,
  runningVersion,
  seeding,
  stillWrites,
  store,
  volume,
} from './data-actions.ts';

const CHANGES = 'docs/guides/scaling-and-updates.md';
const DELETION = 'docs/guides/deletion.md';
const DATA = 'docs/runbooks/data-corruption.md';
const PODS = 'docs/runbooks/pod-not-running.md';
const POLICY = 'docs/guides/policies.md';
const SPACE = 'docs/runbooks/database-full.md';
const TLS = 'docs/guides/tls.md';
const QUORUM_LOSS = 'docs/runbooks/quorum-loss.md';
const RESTORES = 'docs/guides/restore.md';
const SECRETS = 'docs/guides/rotation.md';
const SNAPSHOTS = 'docs/guides/backup.md';

const FIELD = 'the field that the message names';

export type RemedyDefinition = { readonly offer: Offer; readonly page?: string };

type Group = RemedyDefinition & { readonly reasons: readonly Reason[] };

const GROUPS = [
  // Something is under way.
  {
    reasons: [
      'Bootstrapping',
      'BootstrapRestarted',
      'Starting',
      'Proving',
      'Learner',
      'Restarting',
      'Adding',
      'TakingOver',
      'Removing',
      'Replacing',
      'Leaving',
      'RollingOut',
      'VolumeGrowing',
      'Adopting',
      'Returning',
      'Deleting',
      'ConfiguringAuth',
      'MemberListOrphan',
      'EtcdRefused',
      'SpaceFragmented',
      'ReplacementHeld',
      'QuorumAvailable',
    ],
    offer: watch,
  },
  { reasons: ['Downgrading'], offer: watch, page: CHANGES },
  { reasons: ['CaChanging'], offer: watch, page: SECRETS },
  {
    reasons: ['VolumeLost', 'VolumeEmpty', 'DataCorrupt', 'DataDiffers', 'MemoryLost'],
    offer: beingRepaired,
    page: DATA,
  },
  { reasons: ['CorruptAlarm'], offer: chooseData, page: DATA },
  { reasons: ['DefragWaiting', 'Defragmenting', 'DefragFailed'], offer: all(watch, defrags), page: SPACE },

  // The runtime may not work.
  {
    reasons: [
      'Creating',
      'SpecChanged',
      'RecordLost',
      'NotReported',
      'WriteRefused',
      'OperationUnknown',
      'InvariantBroken',
      'EtcdMemberMissing',
      'AgentImageUnknown',
      'FunctionDefect',
    ],
    offer: runtime,
  },
  { reasons: ['DeadlineExceeded', 'ClusterUnreachable'], offer: all(describe, runtime) },
  { reasons: ['PodsNotReady'], offer: all(nodes('find the nodes that are not ready, and bring them back'), describe) },

  // The claim asks for something that cannot be done.
  { reasons: ['RolloutHeld', 'ClusterPaused'], offer: edit('replicas') },
  { reasons: ['UpgradeRefused'], offer: edit('version'), page: CHANGES },
  { reasons: ['VersionUnsupported'], offer: all(runningVersion, edit('that version', 'set')) },
  { reasons: ['SnapshotTooNew'], offer: edit('version') },
  { reasons: ['StorageKept'], offer: edit('spec.storage'), page: CHANGES },
  { reasons: ['OptionsRefused'], offer: edit('spec.options') },
  { reasons: ['Unrenderable', 'TooLarge'], offer: edit(FIELD) },
  { reasons: ['ReturnRefused'], offer: edit(FIELD), page: DELETION },
  {
    reasons: ['VolumesRetained'],
    offer: (_, kubectl) => [
      { purpose: 'to get the data back: apply the same EtcdCluster again', command: kubectl('apply -f CLAIM.yaml') },
    ],
    page: DELETION,
  },
  { reasons: ['TlsRemovalRefused', 'NamesRefused', 'IssuerShared', 'PeersUnprotected'], offer: edit(FIELD), page: TLS },
  { reasons: ['PolicyRefused'], offer: all(edit(FIELD), policies), page: POLICY },
  { reasons: ['PolicyViolated', 'PolicyBroken', 'PolicyMissing'], offer: policies, page: POLICY },
  {
    reasons: ['Orphaned'],
    offer: (_, kubectl) => [
      {
        purpose: 'to let the operator manage the cluster again: apply its claim',
        command: kubectl('apply -f CLAIM.yaml'),
      },
    ],
  },

  // Kubernetes
  {
    reasons: ['Unschedulable'],
    offer: all(describe, edit('resources, affinity, tolerations or nodeSelector', 'make room on a node, or change')),
    page: PODS,
  },
  { reasons: ['VolumeNotProvisioned', 'VolumeNotGrown'], offer: all(describe, storage) },
  { reasons: ['ImagePullFailed'], offer: all(image, describe) },
  {
    reasons: ['PodRefused'],
    offer: (_, kubectl) => [
      { purpose: 'see whether a quota is used up', command: kubectl('describe resourcequotas') },
      { purpose: 'see what the namespace allows for one Pod', command: kubectl('describe limitranges') },
    ],
    page: `${CHANGES}#checks-before-a-member-stops`,
  },
  { reasons: ['NodeLost'], offer: nodeAway, page: 'docs/faults/nodes.md' },
  {
    reasons: ['ContainerNotCreated'],
    offer: all(describe, changedPod),
    page: PODS,
  },
  {
    reasons: ['OtherContainerFails'],
    offer: all(describe, changedPod),
    page: `${PODS}#another-container-of-the-pod-fails`,
  },
  { reasons: ['MemberListUnknownMember'], offer: inspectUnknownMember, page: 'docs/runbooks/unexpected-members.md' },
  { reasons: ['RepairDelayed'], offer: describe, page: DATA },
  { reasons: ['ForeignMembers'], offer: foreignObjects, page: 'docs/guides/migration.md' },
  { reasons: ['TakeoverBlocked', 'TakeoverConsent'], offer: edit('takeover'), page: 'docs/guides/migration.md' },
  {
    reasons: ['BudgetTaken'],
    offer: ({ cluster }, kubectl) => [
      { purpose: 'see whose budget it is', command: kubectl(`get poddisruptionbudget ${cluster} -o yaml`) },
    ],
  },

  // etcd
  { reasons: ['OutOfMemory'], offer: edit('resources.limits.memory', 'raise') },
  { reasons: ['VolumeFull'], offer: all(growVolume, storage) },
  { reasons: ['NotAnswering'], offer: silent, page: PODS },
  { reasons: ['CrashLooping'], offer: logs(' --previous'), page: PODS },
  { reasons: ['SpaceLow'], offer: all(stillWrites, growVolume, makeRoom), page: `${SPACE}#keep-it-small` },
  { reasons: ['SpaceExhausted'], offer: makeRoom, page: `${SPACE}#writes-are-refused` },
  {
    reasons: ['ForeignData', 'ForeignIdentity', 'RevisionTooLow'],
    offer: all(
      volume,
      replaceRefused,
      retry('only if disks were mixed up, and you have undone that: try it again'),
      backToSnapshot,
    ),
    page: DATA,
  },
  {
    reasons: ['RepairExhausted'],
    offer: all(
      pastRepairs,
      volume,
      avoidNode,
      retry(
        'after you have mended the disk, node or StorageClass that causes it: allow another repair, which gives this volume up',
      ),
    ),
    page: `${DATA}#a-repair-does-not-help`,
  },

  // The quorum is lost. The message says how to consent to a loss of data, and the page what it means.
  { reasons: ['QuorumLost', 'RecoveryBlocked'], offer: all(mayReturn, nodesBack, recovery), page: QUORUM_LOSS },
  { reasons: ['VolumeCopied'], offer: recovery, page: `${QUORUM_LOSS}#volumes-copied-from-another-namespace` },
  { reasons: ['AllDataLost'], offer: all(snapshots, recovery), page: QUORUM_LOSS },
  { reasons: ['SeedingFailed'], offer: all(watch, seeding), page: 'docs/runbooks/restore-failing.md' },
  { reasons: ['Recovering'], offer: watch, page: QUORUM_LOSS },
  { reasons: ['RecoveryRefused'], offer: edit('or remove spec.recovery'), page: QUORUM_LOSS },

  // Restores and snapshots
  { reasons: ['RestoreBlocked'], offer: all(nodesBack, restores), page: RESTORES },
  {
    reasons: [
      'Restoring',
      'RestoreWaiting',
      'RestoreVerifying',
      'RestoreRefused',
      'RestoreFailed',
      'RestoreComplete',
      'SnapshotNotOpened',
    ],
    offer: all(watch, restores),
    page: RESTORES,
  },
  {
    reasons: [
      'LastSnapshotRunning',
      'LastSnapshotFailed',
      'LastSnapshotMissing',
      'LastSnapshotTaken',
      'BackupPending',
      'BackupFailed',
      'BackupOverdue',
      'ScheduleSuspended',
      'ScheduleInvalid',
      'ProofRunning',
      'ProofWaiting',
      'ProofFailed',
      'ProofBlocked',
      'ProofOverdue',
      'SnapshotRunning',
      'SnapshotJobWaiting',
      'SnapshotFailed',
      'SnapshotDiffers',
      'SnapshotUnrestorable',
      'NoSnapshotSource',
      'ClusterNotFound',
      'StoreAccessDenied',
      'StoreMissing',
      'StoreKeyTaken',
      'StoreFull',
      'StoreClockSkew',
      'StoreUnreachable',
      'StoreRefused',
    ],
    offer: store,
    page: SNAPSHOTS,
  },

  {
    reasons: [
      'SnapshotMissing',
      'SnapshotDamaged',
      'SnapshotNotComplete',
      'SnapshotKeyMissing',
      'SnapshotNotEncrypted',
      'SnapshotKeyUnusable',
    ],
    offer: all(snapshots, edit('the snapshot to restore, if it is named there,')),
    page: SNAPSHOTS,
  },

  // Certificates and passwords
  {
    reasons: [
      'CertificateExpiring',
      'CertificateExpired',
      'CertificateNotYetValid',
      'SanMissing',
      'UsageMissing',
      'TLSHandshakeFailed',
    ],
    offer: all(issuance, secrets),
    page: SECRETS,
  },
  { reasons: ['CertificateNotIssued', 'CertManagerNotInstalled'], offer: issuance, page: TLS },
  {
    reasons: [
      'CertificateUnreadable',
      'SecretMissing',
      'SecretWrongType',
      'SecretTooLarge',
      'SecretTaken',
      'SecretIncomplete',
      'KeyMismatch',
      'CaMismatch',
      'CaChangedAtOnce',
      'AuthCredentialsRejected',
    ],
    offer: secrets,
    page: SECRETS,
  },
  { reasons: ['AuthNotEnforced', 'TLSNotEnforced'], offer: all(watch, secrets), page: SECRETS },
  { reasons: ['SecretUnread'], offer: all(secrets, runtime), page: SECRETS },
  { reasons: ['AuthRequiredNotConfigured'], offer: edit('spec.auth'), page: SECRETS },
] as const satisfies readonly Group[];

type Grouped = (typeof GROUPS)[number]['reasons'][number];

const byReason = GROUPS.flatMap(({ reasons, ...remedy }: Group) => reasons.map((reason) => [reason, remedy] as const));

/** Does not compile if a reason is neither informational nor in one of the groups. */
export const REMEDIES: Readonly<Record<Exclude<Reason, InformationalReason>, RemedyDefinition>> = Object.fromEntries(
  byReason,
) as Record<Grouped, RemedyDefinition>;
