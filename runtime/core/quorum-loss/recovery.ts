/**
 * Recovers a cluster that has lost quorum from a survivor or a stored snapshot, after the user has confirmed it.
 *
 * The recovered data gets a new volume and the lost cluster's volumes are never written to, so every phase can be
 * retried and the recovery can be undone until the new cluster ID is recorded. A survivor must be stopped before its
 * data is copied. A snapshot is downloaded, verified and restored before the lost cluster is touched, so a bad snapshot
 * does no harm.
 */

import type { EtcdQuorumOperation } from '../../../api/generated/etcdquorum.gen.ts';
import { passwordClientsAdvice } from '../../../api/password-clients.ts';
import { hasTrait } from '../../../api/reason-traits.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { wait } from '../cluster/hold.ts';
import type { ObservedPod } from '../cluster/observed.ts';
import { named, RETRY_MS, type Rule } from '../cluster/rule.ts';
import type { Bootstrapped, ClusterState, Listed, Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { allPods } from '../pods/member-predicates.ts';
import { describePodLocations, FENCING_ADVICE, STUCK_AFTER_MS } from '../pods/terminating-pods.ts';
import { isTerminatingOnUnavailableNode } from '../repair/lost-nodes.ts';
import { isReferencedByRestore } from '../restore/restores.ts';
import {
  awaitSeed,
  awaitStart,
  createdResources,
  findSeedPod,
  type NodeLossHandler,
  restartAfterNodeLoss,
  type SeedMessages,
} from '../restore/seeded.ts';
import { isAboveSeenRevisions, isSeedPod, revisionBump } from '../restore/seeding.ts';
import type { StoreLocation } from '../store/location.ts';
import { readSource, sourceNoun } from '../store/sources.ts';
import { readLocation } from '../store/stores.ts';
import { INSTEAD, isSameConfirmation } from './confirmation.ts';
import { joinAdvice, offerSurvivor } from './recovery-options.ts';
import { describeDataLoss } from './recovery-record.ts';
import { eligibleSurvivors, isOwnSnapshot } from './survivors.ts';

type Recovery = {
  readonly slot: Slot;
  readonly incarnation: string;
  readonly since: number;
  readonly step: string;
  /** The name of the survivor's volume, or the snapshot's URI. */
  readonly source: string;
  readonly clusterID: string;
  readonly revision: bigint;
  readonly lastRevision: bigint | undefined;
  readonly fencedSince: number | undefined;
  readonly takenAt: string | undefined;
  readonly sourceClusterID: string | undefined;
  /** The snapshot. Undefined if the cluster is recovered from a survivor. */
  readonly stored:
    | { readonly location: StoreLocation; readonly name: string | undefined; readonly sha256: string | undefined }
    | undefined;
};

/** Parses the recorded recovery, or returns a step if the record is unusable. */
const readRecovery = (s: ClusterState, operation: EtcdQuorumOperation): Recovery | Step => {
  const slot = s.slots.find(({ member }) => member.name === operation.target);
  if (operation.recovery === undefined || operation.incarnation === undefined || slot === undefined) {
    return wait('Recovering', `waiting for EtcdMember ${operation.target ?? '?'}`, RETRY_MS);
  }
  const { source, clusterID, revision, lastRevision, fencedSince, takenAt, location, etcdSnapshot, snapshot } =
    operation.recovery;
  const { incarnation, since, step } = operation;
  const parsed = location === undefined ? undefined : readLocation(location);
  if (parsed?.kind === 'unclear') {
    const message = `status.operation.recovery.location of the EtcdQuorum ${parsed.why}: install the newer operator version that wrote it, or report this as a bug`;
    return { do: 'AskHuman', reason: 'OperationUnknown', message };
  }
  return {
    slot,
    incarnation,
    since: Date.parse(since),
    step,
    source,
    clusterID,
    revision: BigInt(revision),
    lastRevision: lastRevision === undefined ? undefined : BigInt(lastRevision),
    fencedSince: fencedSince === undefined ? undefined : Date.parse(fencedSince),
    takenAt,
    sourceClusterID: operation.recovery.sourceClusterID,
    stored:
      parsed === undefined
        ? undefined
        : { location: parsed, name: etcdSnapshot, sha256: etcdSnapshot === undefined ? undefined : snapshot },
  };
};

/**
 * Whether the spec still contains the confirmation that started the recovery. Referring to the same snapshot in a
 * different way counts as a new confirmation.
 */
const isStillConfirmed = ({ quorum, observed }: Bootstrapped, { slot, clusterID, stored }: Recovery): boolean => {
  const confirmation = quorum.spec.recovery;
  if (confirmation?.acceptDataLoss !== true) return false;
  if (stored === undefined) return isSameConfirmation({ survivor: slot.member.name, clusterID }, confirmation);
  if (stored.name !== undefined) return isSameConfirmation({ snapshot: stored.name, clusterID }, confirmation);
  // Corrected backup settings restart a recovery from the cluster's own archive, but a missing schedule does not.
  const location = readSource(confirmation.source ?? {}, clusterID, observed.archive ?? { location: stored.location });
  return confirmation.clusterID === clusterID && equalJson(stored.location, location);
};

/**
 * Whether this is a seed Pod that was restoring from a store when its node became unavailable. It never had access to
 * the lost cluster, so nothing has to wait for it to terminate.
 */
const isAbandonedSeedPod = ({ stored }: Recovery, pod: ObservedPod): boolean =>
  stored !== undefined && isSeedPod(pod) && isTerminatingOnUnavailableNode(pod);

/** Stops all Pods of the lost cluster, because even one running Pod could accept or vote for a write. */
const fenceLostCluster = (s: ClusterState, recovery: Recovery, pods: readonly ObservedPod[]): Step | undefined => {
  if (pods.length === 0) return undefined;
  const running = pods.filter(({ deleting }) => !deleting);
  if (running.length > 0) {
    const from = recovery.stored === undefined ? recovery.slot.member.name : recovery.source;
    return { do: 'Fence', why: `recovery from ${from}`, pods: running.map(named) };
  }
  return s.observed.now - (recovery.fencedSince ?? recovery.since) < STUCK_AFTER_MS
    ? wait('Recovering', `waiting for these Pods to terminate: ${describePodLocations(pods)}`, RETRY_MS)
    : wait(
        'RecoveryBlocked',
        `these Pods may still be running and accepting writes: ${describePodLocations(pods)}. ${FENCING_ADVICE}`,
        RETRY_MS,
      );
};

const abandon = (recovery: Recovery, why: string): Step => {
  const { pods, volumes } = createdResources(recovery);
  return { do: 'AbandonRecovery', why, pods: pods.map(named), volumes: volumes.map(named) };
};

/**
 * Restarts the recovery when a node is lost, which is safe here because the lost cluster is untouched and the
 * confirmation is still in the spec.
 */
const restartOnNodeLoss = (s: ClusterState, recovery: Recovery): NodeLossHandler =>
  restartAfterNodeLoss(s, (why) => abandon(recovery, why));

/**
 * Restarts the recovery only once the Pods on a lost node are known to have terminated. A Pod that is merely
 * unreachable may still be reading the survivor's volume, or running an etcd that the next attempt would have to stop
 * first.
 */
const restartOnceFenced =
  (recovery: Recovery): NodeLossHandler =>
  ({ confirmed, why }) =>
    confirmed
      ? abandon(recovery, why)
      : wait(
          'RecoveryBlocked',
          `${why}, and the recovery from ${recovery.source} needs its Pod or volume there. ${FENCING_ADVICE} so that the recovery restarts on another node if possible`,
          RETRY_MS,
        );

const seedMessages = ({ slot: { member }, stored, source }: Recovery): SeedMessages => ({
  reason: 'Recovering',
  filling:
    stored === undefined
      ? `saving the data of ${member.name} and restoring it to a new volume`
      : `downloading, verifying and restoring ${source} alongside the lost cluster`,
  starting: `${member.name} is starting with the recovered data`,
  failing:
    stored === undefined
      ? `the volume of ${member.name} is untouched: fix the cause, or choose other data in spec.recovery`
      : `the lost cluster is untouched: fix the cause, choose another ${stored.location.archive === undefined ? 'snapshot' : 'target or source'} in spec.recovery, or remove spec.recovery`,
});

const clusterTokenOf = ({ clusterID, incarnation }: Recovery): string => `${clusterID}-${incarnation}`;

/** The revision bump for the restored data, which puts it above every revision that watchers are known to have seen. */
const bumpOf = ({ lastRevision, revision }: Recovery): bigint => revisionBump(lastRevision, revision);

/**
 * Requires manual action if a survivor has more data than the snapshot. This is the last check before any Pod is
 * stopped, because a member may have come back in the meantime, and the revision of a snapshot given by location is
 * known only now. Without a manifest the revision stays unknown, and the recovery proceeds as confirmed.
 */
const rejectIfSurvivorIsNewer = (s: ClusterState, { source, stored }: Recovery, revision: bigint): Step | undefined => {
  const [best] = eligibleSurvivors(s);
  if (best === undefined || revision === 0n || best.revision <= revision) return undefined;
  const { name } = best.slot.member;
  const target = stored?.location.archive;
  const later =
    target === undefined || target.latest === true ? '' : ', and go back to that target with an EtcdRestore afterwards';
  return {
    do: 'AskHuman',
    reason: 'RecoveryRefused',
    message: `${source} has data up to revision ${revision}, and ${name} up to ${best.revision}, so more data would be lost than necessary; the lost cluster is untouched. Set survivor: ${name} in spec.recovery instead of the ${sourceNoun(stored?.location)}${later}; or, if the data of ${name} is unusable, delete its volume and its Pod`,
  };
};

/**
 * Only etcd can tell whether a file without a hash, or one that was folded from an archive, is usable, so it opens the
 * data before the lost cluster is fenced.
 *
 * The login is optional, because the controller cannot store another root password until there is a quorum again.
 */
const checksFor = ({
  skipHashCheck,
  archive,
}: StoreLocation): { readonly opened?: true; readonly loginOptional?: true } =>
  skipHashCheck === true || archive !== undefined ? { opened: true, loginOptional: true } : {};

/**
 * Offers the other copied volumes if etcd exits on the chosen one. A backup tool may have copied a member that had just
 * been removed, which only its data shows. The next ordinal comes first, so that following the advice tries them all.
 */
const withOtherSurvivors = (s: ClusterState, recovery: Recovery, step: Step): Step => {
  const hasExited = findSeedPod(recovery)?.seed?.problem?.exit?.step === 'survivor';
  if (!hasExited || step.do !== 'Wait' || step.reason !== 'SeedingFailed') return step;
  const { ordinal } = recovery.slot.member;
  const all = eligibleSurvivors(s).toSorted((a, b) => a.slot.member.ordinal - b.slot.member.ordinal);
  const offers = [
    ...all.filter(({ slot }) => slot.member.ordinal > ordinal),
    ...all.filter(({ slot }) => slot.member.ordinal < ordinal),
  ].map((survivor, at) => offerSurvivor(s, at === 0 ? INSTEAD : 'or', survivor));
  return offers.length === 0 ? step : { do: 'AskHuman', reason: step.reason, ...joinAdvice(step.message, ...offers) };
};

const seedVolume = (s: ClusterState, recovery: Recovery): Step => {
  const { slot, incarnation, source, clusterID, stored } = recovery;
  const origin = slot.member.volumes.find(({ name }) => name === source)?.namespace;
  const copy = origin === undefined || origin === s.observed.namespace ? {} : ({ isCopy: true } as const);
  const createSeedPod: Step = {
    do: 'Seed',
    member: named(slot.member),
    incarnation,
    source:
      stored === undefined
        ? { from: 'survivor', volume: source, clusterID, ...copy }
        : { from: 'snapshot', location: stored.location, sha256: stored.sha256, ...checksFor(stored.location) },
    clusterToken: clusterTokenOf(recovery),
    bump: bumpOf(recovery),
  };
  const next = awaitSeed(
    s,
    recovery,
    seedMessages(recovery),
    createSeedPod,
    stored === undefined ? restartOnceFenced(recovery) : restartOnNodeLoss(s, recovery),
  );
  if ('do' in next) return withOtherSurvivors(s, recovery, next);
  const { revision, sha256: snapshot, takenAt, sourceClusterID, warning } = next;
  const rejection = stored === undefined ? undefined : rejectIfSurvivorIsNewer(s, recovery, revision);
  if (rejection !== undefined) return rejection;
  return {
    do: 'AdvanceRecovery',
    to: stored === undefined ? 'starting' : 'fencing',
    revision,
    snapshot,
    ...(stored === undefined ? {} : omitUndefined({ takenAt, sourceClusterID, warning })),
    ...(stored?.location.archive === undefined ? {} : { archive: true }),
  };
};

/** An EtcdSnapshot was checked when the recovery began. A file given by location can be from any cluster. */
const isUnrelated = (s: ClusterState, { stored, sourceClusterID, revision }: Recovery): boolean =>
  stored !== undefined && stored.name === undefined && !isOwnSnapshot(s, { clusterID: sourceClusterID, revision });

/** An in-memory member fetches the data again, and must get what was verified even if the archive has grown since. */
const pinTarget = (location: StoreLocation, { revision, sourceClusterID }: Recovery): StoreLocation => {
  if (location.archive === undefined) return location;
  const clusterID = sourceClusterID ?? location.archive.clusterID;
  return { ...location, archive: { revision: String(revision), ...omitUndefined({ clusterID }) } };
};

const startRecoveredMember = (s: ClusterState, recovery: Recovery): Step => {
  const { slot, clusterID, revision } = recovery;
  const fill =
    recovery.stored === undefined
      ? undefined
      : {
          location: pinTarget(recovery.stored.location, recovery),
          sha256: recovery.stored.sha256,
          clusterToken: clusterTokenOf(recovery),
          bump: bumpOf(recovery),
        };
  const lost = `the new ${slot.wantsMemoryStorage ? 'Pod' : 'volume'} of ${slot.member.name} was lost`;
  const next = awaitStart(
    s,
    recovery,
    seedMessages(recovery),
    abandon(recovery, lost),
    restartOnceFenced(recovery),
    fill,
  );
  if ('do' in next) return next;
  const observed =
    recovery.lastRevision === undefined || recovery.lastRevision < revision ? revision : recovery.lastRevision;
  if (
    next.clusterId === clusterID ||
    !isAboveSeenRevisions(observed, { answered: next.revision, bump: bumpOf(recovery) })
  ) {
    return {
      do: 'AskHuman',
      reason: 'ForeignData',
      message: `${slot.pod?.name} reports cluster ${next.clusterId} at revision ${next.revision}, which is not the recovered data: keep the Pods and volumes, and report this as a bug`,
    };
  }
  const last = recovery.lastRevision === undefined ? undefined : { revision: recovery.lastRevision };
  const unrelated = isUnrelated(s, recovery) || undefined;
  const lostData = describeDataLoss({
    revision,
    takenAt: recovery.takenAt,
    last,
    unrelated,
    noun: sourceNoun(recovery.stored?.location),
  });
  return {
    do: 'CompleteRecovery',
    clusterID: next.clusterId,
    revision: next.revision,
    lost: lostData,
    ...omitUndefined({ unrelated, advice: passwordClientsAdvice(s.quorum) }),
  };
};

export const recoverQuorum: Rule<Bootstrapped> = {
  traits: ({ reason }) => ({
    report: 'Recovery',
    needsUser: reason === 'RecoveryBlocked' || hasTrait(reason, 'stallsBootstrap'),
  }),
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { quorum, observed } = s;
    if (quorum.status.operation?.kind !== 'RecoverQuorum') return undefined;
    const recovery = readRecovery(s, quorum.status.operation);
    if ('do' in recovery) return recovery;
    const { slot, source, step, stored } = recovery;
    if (step === 'fencing' || step === 'filling') {
      if (observed.membership.known) return abandon(recovery, 'the cluster has regained quorum');
      if (!isStillConfirmed(s, recovery)) return abandon(recovery, 'spec.recovery was removed or changed');
    }
    // The old members have stopped by now, so only the choice of other data cancels the recovery.
    if (step === 'seeding' && quorum.spec.recovery?.clusterID === recovery.clusterID && !isStillConfirmed(s, recovery))
      return abandon(recovery, 'spec.recovery was changed');
    if (step === 'filling') return seedVolume(s, recovery);
    const kept = slot.member.volumes.find((volume) => volume.name === source);
    if (stored === undefined && step !== 'starting' && (kept === undefined || kept.deleting)) {
      return abandon(recovery, `the survivor's volume ${source} was deleted`);
    }
    const own = createdResources(recovery).pods;
    const others = allPods(s).filter((pod) => !own.includes(pod) && !isAbandonedSeedPod(recovery, pod));
    const fence = fenceLostCluster(s, recovery, others);
    if (fence !== undefined) return fence;
    if (step === 'fencing') return { do: 'AdvanceRecovery', to: stored === undefined ? 'seeding' : 'starting' };
    return step === 'seeding' ? seedVolume(s, recovery) : startRecoveredMember(s, recovery);
  },
};

/**
 * Deletes the lost cluster's volumes once all members of the new cluster serve. Until then, the user may still need
 * data that exists only on one of them.
 */
export const deleteLostVolumes: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { quorum, observed, occupied } = s;
    if (quorum.status.operation !== undefined) return undefined;
    const volumes = s.slots.flatMap(({ lostVolumes, member }) =>
      lostVolumes
        .filter(({ deleting, clusterID }) => !deleting && !isReferencedByRestore(observed, clusterID))
        .map((volume) => ({ ...named(volume), retain: member.spec.storage.retention === 'Retain' })),
    );
    if (volumes.length === 0 || occupied.length === 0) return undefined;
    return occupied.length >= quorum.spec.replicas && occupied.every(({ serving }) => serving)
      ? { do: 'RetireLost', volumes }
      : undefined;
  },
};
