/**
 * Bootstraps a new cluster from a snapshot. The controller seeds and verifies the volume of one member before etcd
 * starts, and the others join as learners and replicate from it. If every volume were seeded, a partially restored
 * member could vote with different data under the same cluster ID, which etcd would not detect.
 */

import { fitsQuota } from '../../../api/default-quota.ts';
import { incarnationName, seedPodNameFor } from '../../../api/names.ts';
import { hasTrait } from '../../../api/reason-traits.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { describeForeignObjects } from '../bootstrap/foreign-members.ts';
import { clearAttempt, isVolumeOutdated, recordIfBootstrapped } from '../bootstrap/rules.ts';
import type { Hold, HoldTraits } from '../cluster/hold.ts';
import { wait } from '../cluster/hold.ts';
import type { ObservedPod } from '../cluster/observed.ts';
import { named, RETRY_MS, type Rule } from '../cluster/rule.ts';
import type { ClusterState, Slot, Unbootstrapped } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { allPods, allVolumes, checkMemberSpecs } from '../pods/member-predicates.ts';
import { isTerminatingOnUnavailableNode } from '../repair/lost-nodes.ts';
import type { StoreLocation } from '../store/location.ts';
import { sourceURI } from '../store/sources.ts';
import { currentSearch, initialBump, initialSource } from './initial-source.ts';
import { awaitSeed, awaitStart, nextToDelete, restartAfterNodeLoss, type SeedMessages } from './seeded.ts';
import { isAboveSeenRevisions, REVISION_BUMP, restoreRecord, seedPodName } from './seeding.ts';

type Restore = {
  readonly slot: Slot;
  readonly incarnation: string;
  readonly step: string;
  readonly revision: bigint;
  readonly bump: bigint;
};

const readRestore = (s: ClusterState): Restore | undefined => {
  const { operation } = s.quorum?.status ?? {};
  const slot = s.slots.find(({ member }) => member.name === operation?.target);
  if (operation?.recovery === undefined || operation.incarnation === undefined || slot === undefined) return undefined;
  return {
    slot,
    incarnation: operation.incarnation,
    step: operation.step,
    revision: BigInt(operation.recovery.revision),
    bump: BigInt(operation.recovery.bump ?? REVISION_BUMP),
  };
};

const usesVolume = ({ name }: ObservedPod, volume: string): boolean =>
  name === volume || name === seedPodNameFor(volume);

const begin = (s: Unbootstrapped, location: StoreLocation): Step => {
  const { etcdCluster, namespaceTerminating } = s.observed;
  const attempt = s.quorum?.status.bootstrap;
  if (attempt !== undefined && attempt.abandoned === undefined) {
    return {
      do: 'AbandonAttempt',
      reason: 'BootstrapRestarted',
      why: 'the spec now names a snapshot to bootstrap from',
    };
  }
  const exists = recordIfBootstrapped(s, attempt);
  if (exists !== undefined) return exists;
  if (!etcdCluster.known) return wait('Restoring', `the EtcdCluster cannot be read: ${etcdCluster.why}`, RETRY_MS);
  if (!namespaceTerminating.known) {
    return wait('Restoring', `the namespace cannot be read: ${namespaceTerminating.why}`, RETRY_MS);
  }
  const served = allPods(s).find(({ verifiedContainer }) => verifiedContainer !== undefined);
  if (served !== undefined) {
    return wait('ClusterUnreachable', `${served.name} has served this cluster and does not respond`, RETRY_MS);
  }
  // An earlier restore may have left Pods on an unavailable node. They never had clients or peers, so there is no need
  // to wait for them to terminate.
  const unreachable = allPods(s).filter(isTerminatingOnUnavailableNode);
  const clear = clearAttempt(
    s,
    'the EtcdQuorum has no record of this restore',
    allPods(s).filter((pod) => !unreachable.includes(pod)),
    allVolumes(s).filter(({ name, deleting }) => !deleting || !unreachable.some((pod) => usesVolume(pod, name))),
  );
  if (clear !== undefined) return clear;
  if (s.quorum?.spec.replicas === 0) return wait('Paused', 'replicas is 0: increase it to start the restore');
  if (!etcdCluster.value.exists) return wait('Creating', 'the EtcdCluster does not exist');
  const slot = s.slots.find(({ member }) => !member.deleting);
  if (slot === undefined) return wait('Creating', 'waiting for Crossplane to create the EtcdMembers', RETRY_MS);
  const bump = initialBump(s.quorum);
  return checkMemberSpecs([slot]) ?? { do: 'BeginRestore', target: slot.member.name, uri: sourceURI(location), bump };
};

/** Deletes the Pods, then the volumes, and finally the record that identifies them as belonging to this restore. */
const abandon = ({ slot: { member }, step }: Restore, why: string): Step => {
  const { pods, volumes, done } = nextToDelete(member.pods, member.volumes);
  return step === 'abandoned' && !done && pods.length + volumes.length === 0
    ? wait('Restoring', `${why}; waiting for the Pod and volume of ${member.name} to be deleted`, RETRY_MS)
    : { do: 'AbandonRestore', why, pods, volumes, done };
};

const seedMessages = (s: Unbootstrapped, { slot: { member } }: Restore, location: StoreLocation): SeedMessages => ({
  reason: 'Restoring',
  filling: `restoring ${sourceURI(location)} to the volume of ${member.name}`,
  starting: `${member.name} is starting with the restored data`,
  failing:
    currentSearch(s.quorum)?.source === undefined
      ? 'if the source is wrong, correct spec.bootstrap.restore.source, which can be changed until the cluster has bootstrapped'
      : 'this is the newest backup of spec.backup; to start from other data, set spec.bootstrap.restore',
});

/** Describes a spec change since the restore started that blocks or invalidates it. */
const describeSpecChange = (
  s: Unbootstrapped,
  { slot, incarnation, step, bump }: Restore,
  location: StoreLocation,
): string | undefined => {
  const { member } = slot;
  const search = currentSearch(s.quorum);
  const isOtherSource = s.quorum.status.operation?.recovery?.source !== sourceURI(location);
  if (isOtherSource && search?.source === undefined)
    return `the spec now names another ${location.archive === undefined ? 'snapshot' : 'archive or target'}`;
  if (isOtherSource || (search?.bump !== undefined && bump !== BigInt(search.bump)))
    return 'the contents of the backup destination have changed';
  const mayReset = s.quorum.spec.auth?.resetRootPasswordOnRestore === true && !slot.wantsMemoryStorage;
  if (s.observed.auth?.accepted === 'none' && mayReset && s.quorum.status.operation?.recovery?.resetsPassword !== true)
    return 'the spec now allows resetting the root password';
  if (isVolumeOutdated(slot)) return `the storage spec of ${member.name} has changed`;
  const filling = member.pods.find(({ name }) => name === seedPodName(member.name, incarnation));
  const { problem, createdFrom } = filling?.seed ?? {};
  // A Pod that is making progress may continue. Only a stuck one needs the corrected spec.
  const isStuck = step === 'filling' && (problem ?? filling?.unschedulable) !== undefined;
  return isStuck && createdFrom !== undefined && createdFrom !== restoreRecord(location, member.restartHash)
    ? 'settings that the restore depends on have changed'
    : undefined;
};

/**
 * Recreates the member's Pod from the corrected spec if etcd cannot start in it. The restored data stays on the volume.
 */
const recreateOutdatedPod = ({ slot: { member, pod } }: Restore): Step | undefined =>
  pod === undefined || pod.deleting || pod.container.state === 'running' || pod.restartHash === member.restartHash
    ? undefined
    : { do: 'DeletePods', reason: 'Restarting', why: `the Pod spec of ${member.name} has changed`, pods: [named(pod)] };

const restartOnNodeLoss = (s: ClusterState, restore: Restore) =>
  restartAfterNodeLoss(s, (why) => abandon(restore, why));

const clusterToken = ({ quorum }: Unbootstrapped, { incarnation }: Restore): string =>
  `${quorum.controllerUID ?? quorum.uid}-${incarnation}`;

const filling = (s: Unbootstrapped, restore: Restore, location: StoreLocation): Step => {
  const { slot, incarnation, bump } = restore;
  const createSeedPod: Step = {
    do: 'SeedFromSnapshot',
    member: named(slot.member),
    incarnation,
    location,
    clusterToken: clusterToken(s, restore),
    bump,
  };
  const next = awaitSeed(s, restore, seedMessages(s, restore, location), createSeedPod, restartOnNodeLoss(s, restore));
  if ('do' in next) return next;
  const takenAt = location.archive === undefined ? undefined : next.takenAt;
  const { revision, sha256: snapshot, snapshotBytes: sizeBytes, closed, warning } = next;
  return { do: 'AdvanceRestore', revision, snapshot, sizeBytes, ...omitUndefined({ takenAt, closed, warning }) };
};

const startRestoredMember = (s: Unbootstrapped, restore: Restore, location: StoreLocation): Step => {
  const { slot, revision, bump } = restore;
  const { derivedQuota, options } = slot.member.spec;
  const { sizeBytes = 0 } = s.quorum.status.operation?.recovery ?? {};
  if (derivedQuota === true && !fitsQuota(sizeBytes, options?.quotaBackendBytes ?? 0))
    return wait('Restoring', 'waiting for Crossplane to remove the default quota, which the data exceeds', RETRY_MS);
  const again = recreateOutdatedPod(restore);
  if (again !== undefined) return again;
  const lost = abandon(restore, `the volume of ${slot.member.name} was lost`);
  const fill = { location, sha256: undefined, clusterToken: clusterToken(s, restore), bump };
  const next = awaitStart(s, restore, seedMessages(s, restore, location), lost, restartOnNodeLoss(s, restore), fill);
  if ('do' in next) return next;
  // Once the cluster ID is recorded, the user could neither name other data nor have the password reset.
  if (s.observed.auth?.accepted === 'none')
    return wait('Restoring', `the restore completes once the operator can log in to ${slot.member.name}`);
  if (!isAboveSeenRevisions(revision, { answered: next.revision, bump })) {
    return {
      do: 'AskHuman',
      reason: 'ForeignData',
      message: `${slot.pod?.name} reports revision ${next.revision}, but clients may have seen revisions up to ${revision}, and restored data starts at ${bump}: keep the Pods and volumes, and report this as a bug`,
    };
  }
  return { do: 'CompleteRestore', clusterID: next.clusterId, revision: next.revision };
};

/** A new cluster has no member yet that could report a problem of its restore. */
export const initialRestoreTraits = ({ reason }: Hold): HoldTraits => {
  if (reason === 'NodeLost') return { report: 'BlockedStart' };
  return { report: hasTrait(reason, 'normalBeforeRestore') ? 'Progress' : 'FailedStart' };
};

export const formFromSnapshot: Rule<Unbootstrapped> = {
  traits: initialRestoreTraits,
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { operation } = s.quorum.status;
    const isBegun = operation?.kind === 'Restore';
    const location = initialSource(s);
    if (location === undefined && !isBegun) return undefined;
    if (location?.kind === 'unclear') {
      const message = `spec.bootstrap.restore.source ${location.why}: correct it to start the restore`;
      return { do: 'AskHuman', reason: 'RestoreRefused', message };
    }
    if (!isBegun && location !== undefined) return begin(s, location);
    const restore = readRestore(s);
    if (restore === undefined) {
      return wait('Restoring', `waiting for EtcdMember ${operation?.target ?? '?'}`, RETRY_MS);
    }
    const own = [incarnationName(restore.slot.member.name, restore.incarnation)];
    const other = s.slots
      .flatMap(({ member }) => [...member.pods, ...member.volumes])
      .find(
        ({ name, deleting }) =>
          !deleting && !own.includes(name) && name !== seedPodName(restore.slot.member.name, restore.incarnation),
      );
    if (restore.slot.member.deleting) return abandon(restore, `EtcdMember ${restore.slot.member.name} was deleted`);
    if (restore.step === 'abandoned') return abandon(restore, 'an earlier attempt of this restore was abandoned');
    if (other !== undefined) return abandon(restore, `${other.name} does not belong to this restore`);
    const foreign = describeForeignObjects(s);
    if (foreign !== undefined) return abandon(restore, foreign);
    if (location === undefined) {
      const isSearched = s.quorum.status.backupSearch !== undefined;
      return abandon(
        restore,
        isSearched ? 'the backups have to be searched again' : 'the spec no longer names a snapshot',
      );
    }
    const change = describeSpecChange(s, restore, location);
    if (change !== undefined) return abandon(restore, change);
    return restore.step === 'filling' ? filling(s, restore, location) : startRestoredMember(s, restore, location);
  },
};
