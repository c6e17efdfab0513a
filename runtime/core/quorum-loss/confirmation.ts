/** Validates the user's confirmation (`spec.recovery`) to recover a cluster that has lost quorum. */

import type { EtcdQuorumLoss, EtcdQuorumRecovery } from '../../../api/generated/etcdquorum.gen.ts';
import { compareMinors } from '../../../api/upgrade-path.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { agentImageUnknown } from '../store/agent-image.ts';
import type { StoredSource } from '../store/known-snapshots.ts';
import { readSource, sourceURI, writtenSourceURI } from '../store/sources.ts';
import { OLD_MEMBERS_FIRST } from '../takeover/quorum-loss.ts';
import { mayOldMembersRun } from '../takeover/state/old-members.ts';
import { type Advice, joinAdvice, offerSnapshot, offerSurvivor } from './recovery-options.ts';
import { eligibleSurvivors, findSnapshots, findSurvivors, type Survivor } from './survivors.ts';

export type Confirmation =
  | { readonly is: 'absent' }
  | { readonly is: 'refused'; readonly why: Advice }
  | { readonly is: 'given'; readonly to: 'survivor'; readonly survivor: Survivor }
  | { readonly is: 'given'; readonly to: 'snapshot'; readonly stored: StoredSource; readonly target: Slot };

const refused = (...clauses: readonly (string | Advice | undefined)[]): Confirmation => ({
  is: 'refused',
  why: joinAdvice(...clauses),
});

/** Introduces the option that the operator would accept instead. */
export const INSTEAD = 'you can use';

/**
 * Evaluates whether the spec confirms data loss for this outage. A confirmation for another cluster ID is ignored,
 * because a manifest in Git may still contain one from an earlier outage.
 */
export const evaluateConfirmation = (s: ClusterState): Confirmation => {
  const confirmation = s.quorum?.spec.recovery;
  const loss = s.quorum?.status.loss;
  // The loss must be recorded first, along with any confirmation that predates it.
  if (confirmation?.acceptDataLoss !== true || confirmation.clusterID !== s.clusterID || loss === undefined)
    return { is: 'absent' };
  if (isSameConfirmation(loss.priorConsent, confirmation)) {
    return refused(
      'spec.recovery was set before quorum was lost, so it does not confirm this recovery: remove it from the EtcdCluster, then add it again',
    );
  }
  if (mayOldMembersRun(s)) return refused(OLD_MEMBERS_FIRST);
  const result =
    confirmation.survivor === undefined
      ? evaluateSnapshotChoice(s, confirmation)
      : evaluateSurvivorChoice(s, confirmation.survivor);
  return result.is === 'given' && s.observed.agentImage === undefined ? refused(agentImageUnknown.message) : result;
};

const evaluateSurvivorChoice = (s: ClusterState, name: string): Confirmation => {
  const eligible = eligibleSurvivors(s);
  const named = findSurvivors(s).find(({ slot }) => slot.member.name === name);
  const [best] = eligible;
  if (named === undefined) {
    return refused(
      `spec.recovery.survivor is ${name}, which does not respond`,
      best && offerSurvivor(s, INSTEAD, best),
    );
  }
  const { slot, isLearner, revision, source } = named;
  if (slot.hasMemoryStorage) {
    return refused(
      `${name} stores its data in memory and would lose it with its Pod: run "kubectl etcd snapshot save ${name}", upload the file to a store, and recover from it with spec.recovery.source`,
    );
  }
  if (slot.volume?.deleting !== false) {
    return refused(
      `the volume of ${name} is being deleted and will be gone when its Pod terminates: save its data with "kubectl etcd snapshot save ${name}"`,
    );
  }
  if (isLearner) return refused(`${name} is a learner, and a cluster cannot be recovered from a learner`);
  // A snapshot with more data does not rule out a survivor, because it may turn out to be unusable once downloaded.
  // Neither do the revision annotations on copied volumes, which are only lower bounds.
  if (best !== undefined && revision < best.revision && source !== 'volume') {
    return refused(
      `${name} has data up to revision ${revision}, and ${best.slot.member.name} up to ${best.revision}, so more data would be lost than necessary`,
      offerSurvivor(s, INSTEAD, best),
    );
  }
  return { is: 'given', to: 'survivor', survivor: named };
};

const evaluateSnapshotChoice = (
  s: ClusterState,
  { snapshot: name, source, clusterID }: EtcdQuorumRecovery,
): Confirmation => {
  const target = s.slots.find(({ member }) => !member.deleting);
  if (target === undefined) return { is: 'absent' };
  if (source !== undefined) {
    const location = readSource(source, clusterID, s.observed.archive);
    return location.kind === 'unclear'
      ? refused(`spec.recovery.source ${location.why}`)
      : { is: 'given', to: 'snapshot', target, stored: { location, uri: sourceURI(location) } };
  }
  const [newest] = findSnapshots(s);
  const alternative = newest && offerSnapshot(s, INSTEAD, newest);
  const named = s.observed.snapshots?.find((snapshot) => snapshot.name === name);
  if (named === undefined) {
    return refused(
      `spec.recovery.snapshot is ${name}, but this cluster has no complete EtcdSnapshot with that name`,
      alternative,
    );
  }
  if (!findSnapshots(s).includes(named)) {
    return refused(
      `${named.name} is a snapshot of cluster ${named.clusterID ?? '?'}, not of this one`,
      alternative,
      'to recover from it anyway, set its location in spec.recovery.source',
    );
  }
  const { version } = target.member.spec;
  if (named.etcdVersion !== undefined && compareMinors(named.etcdVersion, version) > 0) {
    return refused(
      `${named.name} was taken with etcd ${named.etcdVersion}, and etcd ${version} cannot read it: set spec.version to ${named.etcdVersion}`,
    );
  }
  const [best] = eligibleSurvivors(s);
  if (best !== undefined && best.revision > named.revision) {
    return refused(
      `${named.name} has data up to revision ${named.revision}, and ${best.slot.member.name} up to ${best.revision}, so more data would be lost than necessary`,
      offerSurvivor(s, INSTEAD, best),
      `if the data of ${best.slot.member.name} is unusable, delete its volume and its Pod`,
    );
  }
  const { location, uri, revision, takenAt, sha256 } = named;
  return {
    is: 'given',
    to: 'snapshot',
    target,
    stored: {
      location,
      uri,
      name: named.name,
      revision,
      ...omitUndefined({ takenAt, sha256 }),
    },
  };
};

type RecordedConfirmation = NonNullable<EtcdQuorumLoss['priorConsent']>;

/** The recorded part of a confirmation, which identifies the data but omits how to access the store. */
export const toRecordedConfirmation = ({
  survivor,
  snapshot,
  source,
  clusterID,
}: EtcdQuorumRecovery): RecordedConfirmation => ({
  ...omitUndefined({ survivor, snapshot, uri: source === undefined ? undefined : writtenSourceURI(source) }),
  clusterID,
});

export const isSameConfirmation = (
  prior: RecordedConfirmation | undefined,
  confirmation: EtcdQuorumRecovery | undefined,
): boolean => {
  if (prior === undefined || confirmation === undefined) return false;
  const { survivor, snapshot, uri, clusterID } = toRecordedConfirmation(confirmation);
  return (
    prior.survivor === survivor && prior.snapshot === snapshot && prior.uri === uri && prior.clusterID === clusterID
  );
};
