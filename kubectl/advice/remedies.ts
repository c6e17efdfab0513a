/**
 * Maps each reason to suggested commands and a documentation page. Keep it consistent with the descriptions in
 * api/reasons.ts.
 */

import { LABELS } from '../../api/names.ts';
import type { ReasonWith } from '../../api/reason-traits.ts';
import type { Reason } from '../../api/reasons.ts';
import {
  type ActionBuilder,
  bringNodesBack,
  checkOperator,
  combine,
  continueTakeover,
  correctChange,
  describeDefrags,
  describePod,
  describeRestores,
  diagnoseUnresponsive,
  editField,
  findPodPatch,
  fix,
  fixImage,
  freeNames,
  handleLostNode,
  inspect,
  listNodes,
  listSnapshots,
  listStorageClasses,
  makeSchedulable,
  moveMember,
  patchSpec,
  raiseMemory,
  regainQuorum,
  retryMember,
  showEtcdLogs,
  showPolicies,
  startRecovery,
  unlessUnselected,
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
  checkStore,
  cordonNode,
  decideAboutVolumes,
  describeVolume,
  describeVolumes,
  diagnoseSeedPod,
  expandVolume,
  freeUpSpace,
  inspectForeignObjects,
  inspectUnknownMember,
  recoverFromSnapshot,
  relieveLowSpace,
  replaceRejectedMember,
  resolveCorruption,
  revertExpansion,
  showPastRepairs,
  showRunningVersion,
  waitForRepair,
} from './data-actions.ts';
import {
  checkCertManager,
  decideAboutAuth,
  describeCertificates,
  encryptClients,
  installCertManager,
  showSecretRefs,
} from './security-actions.ts';

const ARCHIVE = 'docs/runbooks/archive-unhealthy.md';
const DELETION = 'docs/guides/deletion.md';
const DISASTER = 'docs/guides/disaster-recovery.md';
const EXTERNAL = 'docs/guides/external-access.md';
const DATA = 'docs/runbooks/data-corruption.md';
const PODS = 'docs/runbooks/pod-not-running.md';
const POLICY = 'docs/guides/policies.md';
const SPACE = 'docs/runbooks/database-full.md';
const CERT_MANAGER = 'docs/guides/cert-manager.md';
const QUORUM_LOSS = 'docs/runbooks/quorum-loss.md';
const RESTORES = 'docs/reference/restores.md#troubleshooting';
const CA_ROTATION = 'docs/guides/rotating-ca.md';
const CREDENTIALS = 'docs/runbooks/credentials-rejected.md';
const SNAPSHOTS = 'docs/reference/snapshots.md';
const RECOVERY_STUCK = 'docs/runbooks/recovery-stuck.md';
const UNEXPECTED_MEMBERS = 'docs/runbooks/unexpected-members.md';
const USERS = 'docs/guides/users.md';
const UPGRADES = 'docs/guides/upgrading-etcd.md';

const correctNamedField = editField('correctField', 'the field named in the message');

export type RemedyDefinition = { readonly suggest: ActionBuilder; readonly page?: string };

type Group = RemedyDefinition & { readonly reasons: readonly Reason[] };

/** A repair for a full database defragments it, and one for a false alarm disarms it. Only the others replace the member. */
const resumeRepairs: ActionBuilder = (subject, kubectl) => {
  switch (subject.details?.repairCause) {
    case 'SpaceExhausted':
    case 'SpaceFragmented':
      return combine(
        retryMember(
          'resumeRepairs',
          'after raising the quota or freeing space as below, allow another defragmentation',
        ),
        freeUpSpace,
      )(subject, kubectl);
    case 'CorruptAlarm':
      return combine(
        showPastRepairs,
        retryMember('resumeRepairs', 'after finding out why the alarm recurs, allow the operator to disarm it again'),
      )(subject, kubectl);
    default:
      return combine(
        showPastRepairs,
        describeVolume,
        cordonNode,
        retryMember(
          'resumeRepairs',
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
      'UserExpired',
      'PrefixNotAllowed',
      'TooManyUsers',
      'LoginUnsupported',
      'SecretNotLabelled',
      'UsersNotIsolated',
    ],
    suggest: (_subject, kubectl) => [inspect('list the EtcdUsers', kubectl('get etcdusers -o wide'))],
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
  { reasons: ['ReplacementHeld'], suggest: watch, page: 'docs/guides/replacing-members.md' },
  { reasons: ['Downgrading'], suggest: watch, page: `${UPGRADES}#how-a-downgrade-works` },
  { reasons: ['CaChanging'], suggest: watch, page: CA_ROTATION },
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
      inspect('check that Crossplane is running', kubectl('get pods -A -l app=crossplane', null)),
    ],
    page: 'docs/runbooks/operator-down.md#crossplane-is-not-updating-clusters',
  },
  {
    reasons: ['RolloutQueued'],
    suggest: (_, kubectl) => [
      inspect('list the clusters that are rolling out', kubectl(`get etcdquorums -A -l ${LABELS.rollingOut}`, null)),
    ],
    page: 'docs/runbooks/change-stuck.md#rollouts-are-queued',
  },
  {
    reasons: ['RestartDeferred'],
    suggest: (_, kubectl) => [inspect('check the nodes', kubectl('get nodes', null))],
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
  { reasons: ['RolloutFailed'], suggest: correctChange, page: 'docs/guides/failed-changes.md' },
  {
    reasons: ['RolloutHeld'],
    suggest: patchSpec('addMembers', 'add members, so that a restart loses no data', { replicas: 3 }),
  },
  { reasons: ['ClusterPaused'], suggest: editField('unpause', 'replicas', 'to start the members again, raise') },
  {
    reasons: ['ClusterSuspended'],
    suggest: editField('resume', 'spec.suspend', 'when the maintenance is finished, remove'),
    page: 'docs/runbooks/README.md#resume-a-suspended-cluster',
  },
  {
    reasons: ['UpgradeRefused'],
    suggest: editField('correctVersion', 'version'),
    page: `${UPGRADES}#allowed-version-changes`,
  },
  {
    reasons: ['VersionUnsupported'],
    suggest: combine(showRunningVersion, editField('correctVersion', 'that version', 'set')),
    page: `${PODS}#the-etcd-version-is-older-than-the-data`,
  },
  { reasons: ['SnapshotTooNew'], suggest: editField('correctVersion', 'version') },
  { reasons: ['StorageKept'], suggest: editField('correctField', 'spec.storage'), page: 'docs/guides/volumes.md' },
  {
    reasons: ['OptionsRefused'],
    suggest: editField('correctField', 'spec.options'),
    page: `${PODS}#etcd-rejects-its-configuration`,
  },
  { reasons: ['Unrenderable', 'TooLarge'], suggest: correctNamedField },
  { reasons: ['ReturnRefused'], suggest: correctNamedField, page: DELETION },
  {
    reasons: ['VolumesRetained'],
    suggest: (_, kubectl) => [
      fix('reapply', 'to get the data back, apply the same EtcdCluster again', kubectl('apply -f ETCDCLUSTER.yaml')),
    ],
    page: DELETION,
  },
  {
    reasons: ['NamesRefused', 'IssuerShared'],
    suggest: correctNamedField,
    page: 'docs/reference/certificates.md#shared-clusterissuers',
  },
  {
    reasons: ['TlsRemovalRefused'],
    suggest: editField('restoreTls', 'spec.tls as the members run it', 'make the edit that the message names, or set'),
    page: 'docs/guides/changing-tls.md',
  },
  { reasons: ['PeersUnprotected'], suggest: watch, page: 'docs/reference/certificates.md#peer-tls' },
  {
    reasons: ['PasswordsInPlaintext'],
    suggest: encryptClients,
    page: 'docs/guides/passwords-without-tls.md',
  },
  { reasons: ['ExternalServiceRefused', 'ExternalClientsNotAllowed'], suggest: correctNamedField, page: EXTERNAL },
  { reasons: ['ExternalServiceClosed'], suggest: watch, page: EXTERNAL },
  { reasons: ['ExternalNameMissing'], suggest: showSecretRefs, page: EXTERNAL },
  {
    reasons: ['ExternalServicePending', 'ExternalServiceRejected'],
    suggest: (_, kubectl) => [
      inspect('see what Kubernetes reports about the Service', kubectl('events --types=Warning')),
    ],
    page: EXTERNAL,
  },
  {
    reasons: ['RemovalPending'],
    suggest: (_, kubectl) => [inspect('see what keeps the object', kubectl('events --types=Warning'))],
    page: 'docs/runbooks/change-stuck.md#an-object-is-refused-or-does-not-work',
  },
  {
    reasons: ['ObjectRefused'],
    suggest: (subject, kubectl) => [
      inspect("read the API server's error", kubectl('events --types=Warning')),
      ...editField('correctField', 'it', 'if the message names a field, correct')(subject, kubectl),
      inspect('if it names a quota, check what is exhausted', kubectl('describe resourcequotas')),
    ],
    page: 'docs/runbooks/change-stuck.md#an-object-is-refused-or-does-not-work',
  },
  {
    reasons: ['ScheduleInvalid'],
    suggest: editField('correctField', 'the schedule or time zone'),
    page: 'docs/runbooks/change-stuck.md#an-object-is-refused-or-does-not-work',
  },
  { reasons: ['PolicyRefused'], suggest: combine(correctNamedField, showPolicies), page: POLICY },
  { reasons: ['PolicyViolated', 'PolicyBroken', 'PolicyMissing'], suggest: showPolicies, page: POLICY },
  {
    reasons: ['Orphaned'],
    suggest: (_, kubectl) => [
      fix(
        'reapply',
        'to have the operator manage the cluster again, apply its EtcdCluster',
        kubectl('apply -f ETCDCLUSTER.yaml'),
      ),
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
    page: 'docs/guides/volumes.md#expanding-volumes',
  },
  { reasons: ['ImagePullFailed'], suggest: combine(fixImage, describePod), page: `${PODS}#the-image-cannot-be-pulled` },
  {
    reasons: ['PodRefused'],
    suggest: (subject, kubectl) => [
      ...editField(
        'correctField',
        'it',
        'if the message names a label, an annotation, a limit or another setting, correct or add',
      )(subject, kubectl),
      inspect('if it names a quota, check what is exhausted', kubectl('describe resourcequotas')),
      inspect("if it names a limit, check the namespace's LimitRanges", kubectl('describe limitranges')),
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
  { reasons: ['TakeoverBlocked', 'TakeoverConsent'], suggest: continueTakeover, page: 'docs/guides/migration.md' },
  {
    reasons: ['StatefulSetScaledUp'],
    suggest: (_subject, kubectl) => [
      inspect('check what manages the StatefulSet', kubectl('get statefulsets --show-labels')),
    ],
    page: 'docs/guides/adoption.md',
  },
  { reasons: ['NameTaken'], suggest: freeNames, page: 'docs/runbooks/change-stuck.md#a-name-is-taken' },
  {
    reasons: ['BudgetTaken'],
    suggest: (_, kubectl) => [
      inspect('check who owns the PodDisruptionBudget', kubectl('get poddisruptionbudgets -o yaml')),
    ],
  },

  // etcd
  {
    reasons: ['OutOfMemory'],
    suggest: raiseMemory,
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
    suggest: editField('raiseMemory', 'the memory in spec.resources', 'raise'),
    page: 'docs/guides/updating.md#changing-cpu-and-memory',
  },
  { reasons: ['CrashLooping'], suggest: showEtcdLogs(' --previous'), page: PODS },
  { reasons: ['SpaceLow'], suggest: relieveLowSpace, page: `${SPACE}#diagnosis` },
  { reasons: ['SpaceExhausted'], suggest: freeUpSpace, page: `${SPACE}#writes-are-refused` },
  {
    reasons: ['ForeignData', 'ForeignIdentity', 'RevisionTooLow'],
    suggest: combine(
      describeVolume,
      replaceRejectedMember,
      retryMember('retryMember', 'only if disks were mixed up and you have corrected that, retry the member'),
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
    suggest: unlessUnselected(regainQuorum),
    page: QUORUM_LOSS,
  },
  {
    reasons: ['RecoveryBlocked'],
    suggest: regainQuorum,
    page: RECOVERY_STUCK,
  },
  { reasons: ['VolumeCopied'], suggest: startRecovery, page: 'docs/runbooks/copied-namespace.md' },
  { reasons: ['AllDataLost'], suggest: combine(listSnapshots, startRecovery), page: QUORUM_LOSS },
  {
    reasons: ['SeedingFailed'],
    suggest: diagnoseSeedPod,
    page: 'docs/runbooks/restore-failing.md',
  },
  { reasons: ['Recovering'], suggest: watch, page: QUORUM_LOSS },
  {
    reasons: ['RecoveryRefused'],
    suggest: editField('correctRecovery', 'or remove spec.recovery'),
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
  {
    reasons: ['VolumesExist'],
    suggest: decideAboutVolumes,
    page: 'docs/guides/existing-data.md#volumes-of-a-previous-etcd',
  },
  { reasons: ['BackupExists'], suggest: decideAboutBackups, page: DISASTER },
  { reasons: ['ArchiveOpen'], suggest: closeOriginal, page: `${DISASTER}#a-cluster-waits-before-it-starts` },
  {
    reasons: ['ScheduleSuspended'],
    suggest: editField('resumeBackups', 'spec.backup.suspend', 'to resume backups, remove'),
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
      combine(listSnapshots, editField('correctSource', 'the snapshot to restore, if it is specified')),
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
      editField('startNewArchive', 'the key or subPath of spec.backup.destination', 'to start a new archive, change'),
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
    page: 'docs/guides/point-in-time.md#the-target-is-refused',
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
    page: CREDENTIALS,
  },
  { reasons: ['SecretMissing'], suggest: combine(showSecretRefs, checkCertManager), page: CREDENTIALS },
  { reasons: ['ServerCertificateIsRoot'], suggest: showSecretRefs, page: 'docs/guides/authentication.md' },
  { reasons: ['CertificateNotIssued'], suggest: describeCertificates, page: CERT_MANAGER },
  { reasons: ['CertManagerNotInstalled'], suggest: installCertManager, page: CERT_MANAGER },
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
      'PasswordHasStrayCharacters',
    ],
    suggest: showSecretRefs,
    page: CREDENTIALS,
  },
  {
    reasons: ['AuthCredentialsRejected'],
    suggest: (subject, kubectl) => [
      ...showSecretRefs(subject, kubectl),
      ...(subject.isBootstrapRestore === true || subject.startsFromBackups === true
        ? resetRootPassword(subject, kubectl)
        : []),
    ],
    page: CREDENTIALS,
  },
  { reasons: ['AuthNotEnforced'], suggest: combine(watch, showSecretRefs), page: 'docs/guides/authentication.md' },
  { reasons: ['TLSNotEnforced'], suggest: combine(watch, showSecretRefs), page: 'docs/guides/changing-tls.md' },
  { reasons: ['SecretUnread'], suggest: combine(showSecretRefs, checkOperator), page: CREDENTIALS },
  { reasons: ['UserSecretsOutdated'], suggest: watch, page: CA_ROTATION },
  { reasons: ['AuthRequiredNotConfigured'], suggest: decideAboutAuth, page: CREDENTIALS },
] as const satisfies readonly Group[];

type Grouped = (typeof GROUPS)[number]['reasons'][number];

const byReason = GROUPS.flatMap(({ reasons, ...remedy }: Group) => reasons.map((reason) => [reason, remedy] as const));

/** Fails to compile if a reason is neither informational nor in one of the groups. */
export const REMEDIES: Readonly<Record<Exclude<Reason, ReasonWith<'informational'>>, RemedyDefinition>> =
  Object.fromEntries(byReason) as Record<Grouped, RemedyDefinition>;
