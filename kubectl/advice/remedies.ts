/**
 * Maps each reason to suggested commands and a documentation page. Keep it consistent with the descriptions in
 * api/reasons.ts.
 */

import { LABELS } from '../../api/names.ts';
import type { ReasonWith } from '../../api/reason-traits.ts';
import type { Reason } from '../../api/reasons.ts';
import { ARCHIVE_GUIDE } from '../cluster/archive.ts';
import {
  type ActionBuilder,
  bringNodesBack,
  checkCertManager,
  checkOperator,
  combine,
  correctChange,
  describeDefrags,
  describePod,
  describeRestores,
  diagnoseUnresponsive,
  editField,
  findPodPatch,
  fixImage,
  freeNames,
  handleLostNode,
  listNodes,
  listSnapshots,
  listStorageClasses,
  makeSchedulable,
  moveMember,
  retryMember,
  showEtcdLogs,
  showPolicies,
  showSecretRefs,
  startRecovery,
  unlessUnselected,
  waitForQuorum,
  watch,
} from './actions.ts';
import {
  chooseAnotherTarget,
  closeOriginal,
  compareMemberHashes,
  decideAboutBackups,
  describeArchiver,
  resetRootPassword,
  showArchiverLogs,
  takeSnapshot,
  unlessStartingFromBackups,
} from './archive-actions.ts';
import {
  checkGrowth,
  checkStore,
  cordonNode,
  decideAboutVolumes,
  describeSeedPod,
  describeVolume,
  describeVolumes,
  expandVolume,
  freeUpSpace,
  inspectForeignObjects,
  inspectUnknownMember,
  recoverFromSnapshot,
  replaceRejectedMember,
  resolveCorruption,
  revertExpansion,
  showPastRepairs,
  showRunningVersion,
  waitForRepair,
  watchOrChooseOtherData,
} from './data-actions.ts';

const ARCHIVE = 'docs/runbooks/archive-unhealthy.md';
const SCALING = 'docs/guides/scaling-and-updates.md';
const DELETION = 'docs/guides/deletion.md';
const DISASTER = 'docs/guides/disaster-recovery.md';
const EXTERNAL = 'docs/guides/external-access.md';
const DATA = 'docs/runbooks/data-corruption.md';
const PODS = 'docs/runbooks/pod-not-running.md';
const POLICY = 'docs/guides/policies.md';
const SPACE = 'docs/runbooks/database-full.md';
const TLS = 'docs/guides/tls.md';
const QUORUM_LOSS = 'docs/runbooks/quorum-loss.md';
const RESTORES = 'docs/guides/restore.md';
const ROTATION = 'docs/guides/rotation.md';
const SNAPSHOTS = 'docs/guides/backup.md';
const RECOVERY_STUCK = 'docs/runbooks/recovery-stuck.md';
const UNEXPECTED_MEMBERS = 'docs/runbooks/unexpected-members.md';
const USERS = 'docs/guides/users.md';
const UPGRADES = 'docs/guides/upgrading-etcd.md';

const FIELD = 'the field named in the message';

export type RemedyDefinition = { readonly suggest: ActionBuilder; readonly page?: string };

type Group = RemedyDefinition & { readonly reasons: readonly Reason[] };

/** A repair for a full database defragments it, and one for a false alarm disarms it. Only the others replace the member. */
const resumeRepairs: ActionBuilder = (subject, kubectl) => {
  switch (subject.details?.repairCause) {
    case 'SpaceExhausted':
    case 'SpaceFragmented':
      return combine(
        retryMember('after raising the quota or freeing space as below, allow another defragmentation'),
        freeUpSpace,
      )(subject, kubectl);
    case 'CorruptAlarm':
      return combine(
        showPastRepairs,
        retryMember('after finding out why the alarm recurs, allow the operator to disarm it again'),
      )(subject, kubectl);
    default:
      return combine(
        showPastRepairs,
        describeVolume,
        cordonNode,
        retryMember(
          'after fixing the disk, node or StorageClass that causes this, allow another repair, which discards this volume',
        ),
      )(subject, kubectl);
  }
};

const GROUPS = [
  {
    reasons: [
      'OwnCertificateNeeded',
      'UserPending',
      'AuthNotEnabled',
      'NamespaceNotAllowed',
      'PrefixNotAllowed',
      'TooManyUsers',
      'LoginUnsupported',
      'SecretNotLabelled',
      'UsersNotIsolated',
    ],
    suggest: (_subject, kubectl) => [{ purpose: 'list the EtcdUsers', command: kubectl('get etcdusers -o wide') }],
    page: USERS,
  },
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
      'QuorumAvailable',
    ],
    suggest: watch,
  },
  { reasons: ['ReplacementHeld'], suggest: watch, page: 'docs/guides/scaling-and-updates.md#replacing-a-member' },
  { reasons: ['Downgrading'], suggest: watch, page: `${UPGRADES}#how-a-downgrade-works` },
  { reasons: ['CaChanging'], suggest: watch, page: `${ROTATION}#rotating-a-ca` },
  {
    reasons: ['VolumeLost', 'VolumeEmpty', 'DataCorrupt', 'MemoryLost'],
    suggest: waitForRepair,
    page: DATA,
  },
  {
    reasons: ['DataDiffers'],
    suggest: (subject, kubectl) =>
      (subject.details?.noMajority === true ? resolveCorruption : waitForRepair)(subject, kubectl),
    page: DATA,
  },
  { reasons: ['CorruptAlarm'], suggest: resolveCorruption, page: DATA },
  {
    reasons: ['DefragWaiting', 'Defragmenting', 'DefragFailed'],
    suggest: combine(watch, describeDefrags),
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
    suggest: checkOperator,
  },
  {
    reasons: ['NotReported', 'ReadFailed', 'WriteRefused', 'InvariantBroken'],
    suggest: checkOperator,
    page: 'docs/runbooks/operator-down.md',
  },
  {
    reasons: ['CrossplaneUnresponsive'],
    suggest: (_, kubectl) => [
      { purpose: 'check that Crossplane is running', command: kubectl('get pods -A -l app=crossplane', null) },
    ],
    page: 'docs/runbooks/operator-down.md#crossplane-is-not-updating-clusters',
  },
  {
    reasons: ['RolloutQueued'],
    suggest: (_, kubectl) => [
      {
        purpose: 'list the clusters that are rolling out',
        command: kubectl(`get etcdquorums -A -l ${LABELS.rollingOut}`, null),
      },
    ],
    page: 'docs/runbooks/change-stuck.md#rollouts-are-queued',
  },
  {
    reasons: ['RestartDeferred'],
    suggest: (_, kubectl) => [{ purpose: 'check the nodes', command: kubectl('get nodes', null) }],
    page: 'docs/runbooks/change-stuck.md#a-restart-is-deferred',
  },
  {
    reasons: ['DeadlineExceeded'],
    suggest: combine(describePod, checkOperator),
    page: 'docs/runbooks/change-stuck.md',
  },
  { reasons: ['ClusterUnreachable'], suggest: combine(describePod, checkOperator) },
  {
    reasons: ['PodsNotReady'],
    suggest: combine(listNodes('find the nodes that are not ready and bring them back'), describePod),
  },

  // The spec requests something that cannot be done.
  { reasons: ['RolloutFailed'], suggest: correctChange, page: `${SCALING}#when-a-change-fails` },
  { reasons: ['RolloutHeld', 'ClusterPaused'], suggest: editField('replicas') },
  {
    reasons: ['ClusterSuspended'],
    suggest: editField('spec.suspend', 'when the maintenance is finished, remove'),
    page: 'docs/runbooks/README.md#resume-a-suspended-cluster',
  },
  { reasons: ['UpgradeRefused'], suggest: editField('version'), page: `${UPGRADES}#allowed-version-changes` },
  {
    reasons: ['VersionUnsupported'],
    suggest: combine(showRunningVersion, editField('that version', 'set')),
    page: `${PODS}#the-etcd-version-is-older-than-the-data`,
  },
  { reasons: ['SnapshotTooNew'], suggest: editField('version') },
  { reasons: ['StorageKept'], suggest: editField('spec.storage'), page: SCALING },
  { reasons: ['OptionsRefused'], suggest: editField('spec.options'), page: `${PODS}#etcd-rejects-its-configuration` },
  { reasons: ['Unrenderable', 'TooLarge'], suggest: editField(FIELD) },
  { reasons: ['ReturnRefused'], suggest: editField(FIELD), page: DELETION },
  {
    reasons: ['VolumesRetained'],
    suggest: (_, kubectl) => [
      {
        purpose: 'to get the data back, apply the same EtcdCluster again',
        command: kubectl('apply -f ETCDCLUSTER.yaml'),
      },
    ],
    page: DELETION,
  },
  {
    reasons: ['TlsRemovalRefused', 'NamesRefused', 'IssuerShared', 'PeersUnprotected', 'PasswordsInPlaintext'],
    suggest: editField(FIELD),
    page: TLS,
  },
  { reasons: ['ExternalServiceRefused', 'ExternalClientsNotAllowed'], suggest: editField(FIELD), page: EXTERNAL },
  { reasons: ['ExternalServiceClosed'], suggest: watch, page: EXTERNAL },
  { reasons: ['ExternalNameMissing'], suggest: showSecretRefs, page: EXTERNAL },
  {
    reasons: ['ExternalServicePending', 'ExternalServiceRejected'],
    suggest: (_, kubectl) => [
      { purpose: 'see what Kubernetes reports about the Service', command: kubectl('events --types=Warning') },
    ],
    page: EXTERNAL,
  },
  {
    reasons: ['ObjectRefused'],
    suggest: (subject, kubectl) => [
      { purpose: "read the API server's error", command: kubectl('events --types=Warning') },
      ...editField('it', 'if the message names a field, correct')(subject, kubectl),
      { purpose: 'if it names a quota, check what is exhausted', command: kubectl('describe resourcequotas') },
    ],
    page: 'docs/runbooks/change-stuck.md#an-object-is-refused-or-does-not-work',
  },
  {
    reasons: ['ScheduleInvalid'],
    suggest: editField('the schedule or time zone'),
    page: 'docs/runbooks/change-stuck.md#an-object-is-refused-or-does-not-work',
  },
  { reasons: ['PolicyRefused'], suggest: combine(editField(FIELD), showPolicies), page: POLICY },
  { reasons: ['PolicyViolated', 'PolicyBroken', 'PolicyMissing'], suggest: showPolicies, page: POLICY },
  {
    reasons: ['Orphaned'],
    suggest: (_, kubectl) => [
      {
        purpose: 'to have the operator manage the cluster again, apply its EtcdCluster',
        command: kubectl('apply -f ETCDCLUSTER.yaml'),
      },
    ],
  },

  // Kubernetes
  {
    reasons: ['Unschedulable'],
    suggest: makeSchedulable,
    page: `${PODS}#the-pod-cannot-be-scheduled`,
  },
  { reasons: ['VolumeNotProvisioned'], suggest: combine(describeVolumes, describePod, listStorageClasses) },
  {
    reasons: ['VolumeNotGrown'],
    suggest: combine(describeVolumes, listStorageClasses, revertExpansion),
    page: `${SCALING}#expanding-volumes`,
  },
  { reasons: ['ImagePullFailed'], suggest: combine(fixImage, describePod), page: `${PODS}#the-image-cannot-be-pulled` },
  {
    reasons: ['PodRefused'],
    suggest: (subject, kubectl) => [
      ...editField('it', 'if the message names a label, an annotation, a limit or another setting, correct or add')(
        subject,
        kubectl,
      ),
      { purpose: 'if it names a quota, check what is exhausted', command: kubectl('describe resourcequotas') },
      { purpose: "if it names a limit, check the namespace's LimitRanges", command: kubectl('describe limitranges') },
    ],
    page: `${PODS}#the-pod-is-refused`,
  },
  { reasons: ['QuorumOnOneNode', 'QuorumInOneZone'], suggest: moveMember, page: 'docs/guides/placement.md' },
  {
    reasons: ['OldMemberDown'],
    suggest: unlessUnselected(combine(describePod, showEtcdLogs(' --all-containers'))),
    page: 'docs/runbooks/README.md#an-adopted-member-is-down',
  },
  { reasons: ['NodeLost'], suggest: handleLostNode, page: 'docs/runbooks/node-failure.md' },
  {
    reasons: ['ContainerNotCreated'],
    suggest: combine(describePod, findPodPatch),
    page: `${PODS}#the-container-cannot-be-created`,
  },
  {
    reasons: ['OtherContainerFails'],
    suggest: combine(describePod, findPodPatch),
    page: `${PODS}#another-container-of-the-pod-fails`,
  },
  {
    reasons: ['MemberListUnknownMember'],
    suggest: inspectUnknownMember,
    page: `${UNEXPECTED_MEMBERS}#etcd-lists-an-unknown-member`,
  },
  { reasons: ['RepairDelayed'], suggest: describePod, page: DATA },
  { reasons: ['ForeignMembers'], suggest: inspectForeignObjects, page: UNEXPECTED_MEMBERS },
  { reasons: ['TakeoverBlocked', 'TakeoverConsent'], suggest: editField('takeover'), page: 'docs/guides/migration.md' },
  {
    reasons: ['StatefulSetScaledUp'],
    suggest: (_subject, kubectl) => [
      { purpose: 'check what manages the StatefulSet', command: kubectl('get statefulsets --show-labels') },
    ],
    page: 'docs/guides/adoption.md',
  },
  { reasons: ['NameTaken'], suggest: freeNames, page: 'docs/runbooks/change-stuck.md#a-name-is-taken' },
  {
    reasons: ['BudgetTaken'],
    suggest: ({ cluster }, kubectl) => [
      {
        purpose: 'check who owns the PodDisruptionBudget',
        command: kubectl(`get poddisruptionbudget ${cluster} -o yaml`),
      },
    ],
  },

  // etcd
  {
    reasons: ['OutOfMemory'],
    suggest: editField('resources.limits.memory', 'raise'),
    page: `${PODS}#etcd-runs-out-of-memory`,
  },
  { reasons: ['VolumeFull'], suggest: combine(expandVolume, listStorageClasses), page: `${SPACE}#the-volume-is-full` },
  { reasons: ['NotAnswering'], suggest: diagnoseUnresponsive, page: PODS },
  {
    reasons: ['MemberSlow'],
    suggest: combine(describePod, describeVolume, showEtcdLogs('')),
    page: 'docs/runbooks/slow-disk.md',
  },
  {
    reasons: ['MemoryLow'],
    suggest: editField('the memory in spec.resources', 'raise'),
    page: `${SCALING}#changing-cpu-and-memory`,
  },
  { reasons: ['CrashLooping'], suggest: showEtcdLogs(' --previous'), page: PODS },
  {
    reasons: ['HistoryGrowing'],
    suggest: editField('options.autoCompactionRetention', 'set or lower'),
    page: `${SPACE}#history-is-not-compacted`,
  },
  { reasons: ['SpaceLow'], suggest: combine(checkGrowth, expandVolume, freeUpSpace), page: `${SPACE}#keep-it-small` },
  { reasons: ['SpaceExhausted'], suggest: freeUpSpace, page: `${SPACE}#writes-are-refused` },
  {
    reasons: ['ForeignData', 'ForeignIdentity', 'RevisionTooLow'],
    suggest: combine(
      describeVolume,
      replaceRejectedMember,
      retryMember('only if disks were mixed up and you have corrected that, retry the member'),
      recoverFromSnapshot,
    ),
    page: DATA,
  },
  {
    reasons: ['RepairExhausted'],
    suggest: resumeRepairs,
    page: `${DATA}#a-repair-does-not-help`,
  },

  // Quorum is lost. The condition lists the recovery options, and the runbook explains what they lose.
  {
    reasons: ['QuorumLost'],
    suggest: unlessUnselected(combine(waitForQuorum, bringNodesBack, startRecovery)),
    page: QUORUM_LOSS,
  },
  {
    reasons: ['RecoveryBlocked'],
    suggest: combine(waitForQuorum, bringNodesBack, startRecovery),
    page: RECOVERY_STUCK,
  },
  { reasons: ['VolumeCopied'], suggest: startRecovery, page: `${QUORUM_LOSS}#volumes-copied-from-another-namespace` },
  { reasons: ['AllDataLost'], suggest: combine(listSnapshots, startRecovery), page: QUORUM_LOSS },
  {
    reasons: ['SeedingFailed'],
    suggest: combine(watchOrChooseOtherData, describeSeedPod),
    page: 'docs/runbooks/restore-failing.md',
  },
  { reasons: ['Recovering'], suggest: watch, page: QUORUM_LOSS },
  {
    reasons: ['RecoveryRefused'],
    suggest: editField('or remove spec.recovery'),
    page: `${RECOVERY_STUCK}#the-recovery-is-refused`,
  },

  // Restores and snapshots
  { reasons: ['RestoreBlocked'], suggest: combine(bringNodesBack, describeRestores), page: RESTORES },
  {
    reasons: [
      'Restoring',
      'RestoreWaiting',
      'RestoreVerifying',
      'RestoreRefused',
      'RestoreFailed',
      'RestoreComplete',
      'KeysPreviewed',
      'KeysRestored',
    ],
    suggest: combine(watch, describeRestores),
    page: RESTORES,
  },
  {
    reasons: ['SnapshotNotOpened'],
    suggest: unlessStartingFromBackups(combine(watch, describeRestores)),
    page: RESTORES,
  },
  { reasons: ['VolumesExist'], suggest: decideAboutVolumes, page: `${DISASTER}#volumes-of-a-previous-etcd` },
  { reasons: ['BackupExists'], suggest: decideAboutBackups, page: DISASTER },
  { reasons: ['ArchiveOpen'], suggest: closeOriginal, page: `${DISASTER}#a-cluster-waits-before-it-starts` },
  {
    reasons: ['ScheduleSuspended'],
    suggest: editField('spec.backup.suspend', 'to resume backups, remove'),
    page: SNAPSHOTS,
  },
  {
    reasons: ['BackupFailed', 'BackupBlocked', 'BackupOverdue', 'ProofFailed', 'ProofOverdue'],
    suggest: checkStore,
    page: 'docs/runbooks/backup-unhealthy.md',
  },
  { reasons: ['BackupKeyMissing'], suggest: listSnapshots, page: 'docs/runbooks/backup-unhealthy.md' },
  {
    reasons: [
      'LastSnapshotRunning',
      'LastSnapshotFailed',
      'LastSnapshotMissing',
      'LastSnapshotTaken',
      'BackupPending',
      'ProofRunning',
      'ProofWaiting',
      'ProofBlocked',
      'SnapshotRunning',
      'SnapshotJobWaiting',
      'Recreated',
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
    suggest: unlessStartingFromBackups(checkStore),
    page: SNAPSHOTS,
  },

  {
    reasons: [
      'SnapshotMissing',
      'SnapshotDamaged',
      'SnapshotNotComplete',
      'SnapshotKeyMissing',
      'SnapshotNotEncrypted',
      'SnapshotHashMissing',
      'SnapshotFormatUnsupported',
      'SnapshotKeyUnusable',
    ],
    suggest: unlessStartingFromBackups(
      combine(listSnapshots, editField('the snapshot to restore, if it is specified')),
    ),
    page: SNAPSHOTS,
  },

  // Continuous backup
  { reasons: ['ArchiveLagging'], suggest: combine(describeArchiver, showArchiverLogs, takeSnapshot), page: ARCHIVE },
  { reasons: ['ArchiveGap'], suggest: combine(watch, showArchiverLogs, takeSnapshot), page: ARCHIVE },
  { reasons: ['ArchiveMaintenanceFailed'], suggest: showArchiverLogs, page: ARCHIVE },
  {
    reasons: ['ArchiveDiverged'],
    suggest: combine(
      editField('the key or subPath of spec.backup.destination', 'to start a new archive, change'),
      takeSnapshot,
    ),
    page: ARCHIVE,
  },
  { reasons: ['ArchiveDiffers'], suggest: combine(compareMemberHashes, listSnapshots), page: ARCHIVE },
  {
    reasons: ['ArchiveDamaged'],
    suggest: unlessStartingFromBackups((subject, kubectl) =>
      (subject.hasLostBackups === true
        ? combine(takeSnapshot, chooseAnotherTarget)
        : combine(chooseAnotherTarget, takeSnapshot))(subject, kubectl),
    ),
    page: ARCHIVE,
  },
  {
    reasons: ['ArchiveTargetUnavailable'],
    suggest: unlessStartingFromBackups(chooseAnotherTarget),
    page: ARCHIVE_GUIDE,
  },

  // Certificates and passwords
  {
    reasons: ['CertificateExpiring', 'CertificateExpired'],
    suggest: combine(checkCertManager, showSecretRefs),
    page: 'docs/runbooks/certificate-expiring.md',
  },
  {
    reasons: ['CertificateNotYetValid', 'SanMissing', 'UsageMissing', 'CommonNameNotAllowed', 'TLSHandshakeFailed'],
    suggest: combine(checkCertManager, showSecretRefs),
    page: ROTATION,
  },
  { reasons: ['SecretMissing'], suggest: combine(showSecretRefs, checkCertManager), page: ROTATION },
  { reasons: ['ServerCertificateIsRoot'], suggest: showSecretRefs, page: TLS },
  { reasons: ['CertificateNotIssued', 'CertManagerNotInstalled'], suggest: checkCertManager, page: TLS },
  {
    reasons: [
      'CertificateUnreadable',
      'SecretWrongType',
      'SecretTooLarge',
      'SecretTaken',
      'SecretIncomplete',
      'KeyMismatch',
      'CaMismatch',
      'CaChangedAtOnce',
      'PasswordEndsWithNewline',
    ],
    suggest: showSecretRefs,
    page: ROTATION,
  },
  {
    reasons: ['AuthCredentialsRejected'],
    suggest: (subject, kubectl) => [
      ...showSecretRefs(subject, kubectl),
      ...(subject.isBootstrapRestore === true || subject.startsFromBackups === true
        ? resetRootPassword(subject, kubectl)
        : []),
    ],
    page: ROTATION,
  },
  { reasons: ['AuthNotEnforced', 'TLSNotEnforced'], suggest: combine(watch, showSecretRefs), page: ROTATION },
  { reasons: ['SecretUnread'], suggest: combine(showSecretRefs, checkOperator), page: ROTATION },
  { reasons: ['UserSecretsOutdated'], suggest: watch, page: ROTATION },
  { reasons: ['AuthRequiredNotConfigured'], suggest: editField('spec.auth'), page: ROTATION },
] as const satisfies readonly Group[];

type Grouped = (typeof GROUPS)[number]['reasons'][number];

const byReason = GROUPS.flatMap(({ reasons, ...remedy }: Group) => reasons.map((reason) => [reason, remedy] as const));

/** Fails to compile if a reason is neither informational nor in one of the groups. */
export const REMEDIES: Readonly<Record<Exclude<Reason, ReasonWith<'informational'>>, RemedyDefinition>> =
  Object.fromEntries(byReason) as Record<Grouped, RemedyDefinition>;
