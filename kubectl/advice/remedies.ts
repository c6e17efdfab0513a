/**
 * Maps each reason to suggested commands and a documentation page. Keep it consistent with the descriptions in
 * api/reasons.ts.
 */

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
const RECOVERY_STUCK = 'docs/runbooks/recovery-stuck.md';
const UNEXPECTED_MEMBERS = 'docs/runbooks/unexpected-members.md';
const UPGRADES = 'docs/guides/upgrading-etcd.md';

const FIELD = 'the field named in the message';

export type RemedyDefinition = { readonly offer: Offer; readonly page?: string };

type Group = RemedyDefinition & { readonly reasons: readonly Reason[] };

const GROUPS = [
  // A change is in progress.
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
  { reasons: ['Downgrading'], offer: watch, page: `${UPGRADES}#how-a-downgrade-works` },
  { reasons: ['CaChanging'], offer: watch, page: `${SECRETS}#rotating-a-ca` },
  {
    reasons: ['VolumeLost', 'VolumeEmpty', 'DataCorrupt', 'DataDiffers', 'MemoryLost'],
    offer: beingRepaired,
    page: DATA,
  },
  { reasons: ['CorruptAlarm'], offer: chooseData, page: DATA },
  {
    reasons: ['DefragWaiting', 'Defragmenting', 'DefragFailed'],
    offer: all(watch, defrags),
    page: `${SPACE}#defragment`,
  },

  // The controller may not be working.
  {
    reasons: [
      'Creating',
      'SpecChanged',
      'RecordLost',
      'OperationUnknown',
      'EtcdMemberMissing',
      'AgentImageUnknown',
      'FunctionDefect',
    ],
    offer: runtime,
  },
  {
    reasons: ['NotReported', 'WriteRefused', 'InvariantBroken'],
    offer: runtime,
    page: 'docs/runbooks/operator-down.md',
  },
  { reasons: ['DeadlineExceeded'], offer: all(describe, runtime), page: 'docs/runbooks/change-stuck.md' },
  { reasons: ['ClusterUnreachable'], offer: all(describe, runtime) },
  { reasons: ['PodsNotReady'], offer: all(nodes('find the nodes that are not ready and bring them back'), describe) },

  // The spec requests something that cannot be done.
  { reasons: ['RolloutHeld', 'ClusterPaused'], offer: edit('replicas') },
  { reasons: ['UpgradeRefused'], offer: edit('version'), page: `${UPGRADES}#allowed-version-changes` },
  {
    reasons: ['VersionUnsupported'],
    offer: all(runningVersion, edit('that version', 'set')),
    page: `${PODS}#the-etcd-version-is-older-than-the-data`,
  },
  { reasons: ['SnapshotTooNew'], offer: edit('version') },
  { reasons: ['StorageKept'], offer: edit('spec.storage'), page: CHANGES },
  { reasons: ['OptionsRefused'], offer: edit('spec.options'), page: `${PODS}#etcd-rejects-its-configuration` },
  { reasons: ['Unrenderable', 'TooLarge'], offer: edit(FIELD) },
  { reasons: ['ReturnRefused'], offer: edit(FIELD), page: DELETION },
  {
    reasons: ['VolumesRetained'],
    offer: (_, kubectl) => [
      { purpose: 'to get the data back, apply the same EtcdCluster again', command: kubectl('apply -f CLAIM.yaml') },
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
        purpose: 'to have the operator manage the cluster again, apply its EtcdCluster',
        command: kubectl('apply -f CLAIM.yaml'),
      },
    ],
  },

  // Kubernetes
  {
    reasons: ['Unschedulable'],
    offer: all(
      describe,
      edit('resources, affinity, tolerations or nodeSelector', 'free up capacity on a node, or change'),
    ),
    page: `${PODS}#the-pod-cannot-be-scheduled`,
  },
  { reasons: ['VolumeNotProvisioned'], offer: all(describe, storage) },
  { reasons: ['VolumeNotGrown'], offer: all(describe, storage), page: `${CHANGES}#expanding-volumes` },
  { reasons: ['ImagePullFailed'], offer: all(image, describe), page: `${PODS}#the-image-cannot-be-pulled` },
  {
    reasons: ['PodRefused'],
    offer: (_, kubectl) => [
      { purpose: 'check whether a ResourceQuota is exhausted', command: kubectl('describe resourcequotas') },
      { purpose: "check the namespace's per-Pod limits", command: kubectl('describe limitranges') },
    ],
    page: `${CHANGES}#checks-before-a-member-stops`,
  },
  { reasons: ['NodeLost'], offer: nodeAway, page: 'docs/runbooks/node-failure.md' },
  {
    reasons: ['ContainerNotCreated'],
    offer: all(describe, changedPod),
    page: `${PODS}#the-container-cannot-be-created`,
  },
  {
    reasons: ['OtherContainerFails'],
    offer: all(describe, changedPod),
    page: `${PODS}#another-container-of-the-pod-fails`,
  },
  {
    reasons: ['MemberListUnknownMember'],
    offer: inspectUnknownMember,
    page: `${UNEXPECTED_MEMBERS}#etcd-lists-an-unknown-member`,
  },
  { reasons: ['RepairDelayed'], offer: describe, page: DATA },
  { reasons: ['ForeignMembers'], offer: foreignObjects, page: UNEXPECTED_MEMBERS },
  { reasons: ['TakeoverBlocked', 'TakeoverConsent'], offer: edit('takeover'), page: 'docs/guides/migration.md' },
  {
    reasons: ['BudgetTaken'],
    offer: ({ cluster }, kubectl) => [
      {
        purpose: 'check who owns the PodDisruptionBudget',
        command: kubectl(`get poddisruptionbudget ${cluster} -o yaml`),
      },
    ],
  },

  // etcd
  {
    reasons: ['OutOfMemory'],
    offer: edit('resources.limits.memory', 'raise'),
    page: `${PODS}#etcd-runs-out-of-memory`,
  },
  { reasons: ['VolumeFull'], offer: all(growVolume, storage), page: `${SPACE}#the-volume-is-full` },
  { reasons: ['NotAnswering'], offer: silent, page: PODS },
  { reasons: ['CrashLooping'], offer: logs(' --previous'), page: PODS },
  { reasons: ['SpaceLow'], offer: all(stillWrites, growVolume, makeRoom), page: `${SPACE}#keep-it-small` },
  { reasons: ['SpaceExhausted'], offer: makeRoom, page: `${SPACE}#writes-are-refused` },
  {
    reasons: ['ForeignData', 'ForeignIdentity', 'RevisionTooLow'],
    offer: all(
      volume,
      replaceRefused,
      retry('only if disks were mixed up and you have corrected that, retry the member'),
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
        'after fixing the disk, node or StorageClass that causes this, allow another repair, which discards this volume',
      ),
    ),
    page: `${DATA}#a-repair-does-not-help`,
  },

  // Quorum is lost. The condition lists the recovery options, and the runbook explains what they lose.
  { reasons: ['QuorumLost'], offer: all(mayReturn, nodesBack, recovery), page: QUORUM_LOSS },
  { reasons: ['RecoveryBlocked'], offer: all(mayReturn, nodesBack, recovery), page: RECOVERY_STUCK },
  { reasons: ['VolumeCopied'], offer: recovery, page: `${QUORUM_LOSS}#volumes-copied-from-another-namespace` },
  { reasons: ['AllDataLost'], offer: all(snapshots, recovery), page: QUORUM_LOSS },
  { reasons: ['SeedingFailed'], offer: all(watch, seeding), page: 'docs/runbooks/restore-failing.md' },
  { reasons: ['Recovering'], offer: watch, page: QUORUM_LOSS },
  {
    reasons: ['RecoveryRefused'],
    offer: edit('or remove spec.recovery'),
    page: `${RECOVERY_STUCK}#the-recovery-is-refused`,
  },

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
    reasons: ['BackupFailed', 'BackupOverdue', 'ProofFailed', 'ProofOverdue'],
    offer: store,
    page: 'docs/runbooks/backup-unhealthy.md',
  },
  {
    reasons: [
      'LastSnapshotRunning',
      'LastSnapshotFailed',
      'LastSnapshotMissing',
      'LastSnapshotTaken',
      'BackupPending',
      'ScheduleSuspended',
      'ScheduleInvalid',
      'ProofRunning',
      'ProofWaiting',
      'ProofBlocked',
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
    offer: all(snapshots, edit('the snapshot to restore, if it is specified')),
    page: SNAPSHOTS,
  },

  // Certificates and passwords
  {
    reasons: ['CertificateExpiring', 'CertificateExpired'],
    offer: all(issuance, secrets),
    page: 'docs/runbooks/certificate-expiring.md',
  },
  {
    reasons: ['CertificateNotYetValid', 'SanMissing', 'UsageMissing', 'TLSHandshakeFailed'],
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

/** Fails to compile if a reason is neither informational nor in one of the groups. */
export const REMEDIES: Readonly<Record<Exclude<Reason, InformationalReason>, RemedyDefinition>> = Object.fromEntries(
  byReason,
) as Record<Grouped, RemedyDefinition>;
