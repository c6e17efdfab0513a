/** Invariants for abandoning a lost cluster, and for building a new one from its data or from a snapshot. */
import { incarnationName } from '../../../api/names.ts';
import type { ObservedVolume } from '../cluster/observed.ts';
import type { ClusterState } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { isSeedPod } from '../restore/seeding.ts';
import type { StoredSource } from '../store/known-snapshots.ts';
import { readSource, sourceURI } from '../store/sources.ts';
import {
  ALLOWED_DURING_DATA_REPLACEMENT,
  allPods,
  belongsTo,
  type Invariant,
  type InvariantCheck,
  recordedName,
  waitsForNode,
} from './invariant.ts';

const RECOVERY_STEPS: readonly Step['do'][] = [
  'Fence',
  'AdvanceRecovery',
  'Seed',
  'CompleteRecovery',
  'AbandonRecovery',
];
/** Steps that delete or release volumes which may hold the data of another cluster. */
const VOLUME_REMOVING_STEPS: readonly Step['do'][] = ['Retire', 'ClearAttempt', 'AbandonRecovery', 'RetireLost'];

const consentedSource = ({ quorum, observed }: ClusterState, { name, uri }: StoredSource): boolean => {
  const consent = quorum?.spec.recovery;
  if (name !== undefined) return consent?.snapshot === name;
  if (consent?.source === undefined) return false;
  const location = readSource(consent.source, consent.clusterID, observed.archive);
  return location.kind !== 'unclear' && sourceURI(location) === uri;
};

const noConsent = (s: ClusterState, step: Extract<Step, { do: 'BeginRecovery' }>): string | undefined => {
  const consent = s.quorum?.spec.recovery;
  const { stored, target, source } = step;
  if (s.observed.membership.known) return 'the cluster has quorum';
  const isChosen = stored === undefined ? consent?.survivor === target : consentedSource(s, stored);
  return consent?.acceptDataLoss === true && isChosen && consent.clusterID === s.clusterID
    ? undefined
    : `spec.recovery does not confirm abandoning ${s.clusterID} for ${stored === undefined ? target : source}`;
};

/** The volumes that the step deletes or releases. */
const removedVolumes = (s: ClusterState, step: Step): readonly ObservedVolume[] => {
  if (!('volumes' in step) || !VOLUME_REMOVING_STEPS.includes(step.do)) return [];
  const taken = new Set(step.volumes.map(({ uid }) => uid));
  return s.slots
    .flatMap(({ member, lostVolumes }) => [...member.volumes, ...lostVolumes])
    .filter(({ uid }) => taken.has(uid));
};

const stillNeeded = (s: ClusterState, step: Step): string | undefined => {
  if (!s.observed.membership.known || s.occupied.some(({ serving }) => !serving)) return 'not every member is serving';
  if (s.occupied.length < (s.quorum?.spec.replicas ?? 0)) return 'the cluster does not have all its members yet';
  const own = removedVolumes(s, step).find(({ clusterID }) => clusterID === s.clusterID);
  return own === undefined ? undefined : `${own.name} belongs to the current cluster`;
};

const forcesNewCluster = (step: Step): boolean => {
  const written = step.do === 'BringUp' ? step.placements : step.do === 'Configure' ? step.pods : [];
  return written.some(({ config }) => /^force-new-cluster: true/m.test(config));
};

const duringRecovery: InvariantCheck = (s, step) => {
  const operation = s.quorum?.status.operation;
  const own = recordedName(operation);
  const isOwn = belongsTo(own);
  const fromStore = operation?.recovery?.location !== undefined;
  // A stored snapshot is fetched and verified before any Pod of the lost cluster is stopped.
  const isUnverified = fromStore && operation.step === 'filling';
  const waits = waitsForNode(allPods(s));
  const old = allPods(s).find((pod) => !isOwn(pod) && !(fromStore && isSeedPod(pod) && waits(pod)));
  const oldLeft = old === undefined ? undefined : `${old.name} of the lost cluster still exists`;
  switch (step.do) {
    case 'Fence':
      return isUnverified ? 'the snapshot that should replace its data has not been verified' : undefined;
    case 'Seed':
      return isUnverified ? undefined : oldLeft;
    case 'AdvanceRecovery':
      return isUnverified && step.to === 'fencing' ? undefined : oldLeft;
    case 'CompleteRecovery':
      if (oldLeft !== undefined) return oldLeft;
      return operation?.step === 'starting' && step.clusterID !== operation.recovery?.clusterID
        ? undefined
        : `the recovered member runs as cluster ${step.clusterID} in step ${operation?.step}`;
    case 'DeletePods': {
      const other = step.pods.find((pod) => !isOwn(pod));
      return other === undefined
        ? undefined
        : `${other.name} belongs to the lost cluster, and only the Fence step may stop it`;
    }
    case 'BringUp': {
      const other = step.placements.find(
        (placement) => incarnationName(placement.member.name, placement.incarnation) !== own,
      );
      if (other !== undefined) return `${other.member.name} would also start, but is not the recovered member`;
      return operation?.step === 'starting' && old === undefined ? undefined : 'the recovered data is not ready yet';
    }
    case 'AbandonRecovery': {
      const kept = removedVolumes(s, step).find(({ name }) => name !== own);
      return kept === undefined ? undefined : `${kept.name} was not created by this recovery`;
    }
    default:
      return undefined;
  }
};

export const recoveredWithConsent: Invariant = {
  name: 'a lost cluster is abandoned only with confirmation and after its Pods have terminated, and its volumes are kept until the new one is complete',
  check: (s, step) => {
    if (forcesNewCluster(step))
      return 'with force-new-cluster, a member that may serve clients would remove all others';
    if (step.do === 'BeginRecovery') return noConsent(s, step);
    if (step.do === 'RetireLost') return stillNeeded(s, step);
    const lost = removedVolumes(s, step).find(
      ({ clusterID }) => clusterID !== undefined && s.clusterID !== undefined && clusterID !== s.clusterID,
    );
    if (lost !== undefined) return `${lost.name} belongs to cluster ${lost.clusterID}`;
    if (s.quorum?.status.operation?.kind !== 'RecoverQuorum') {
      return RECOVERY_STEPS.includes(step.do) ? 'no recovery is recorded' : undefined;
    }
    return [...ALLOWED_DURING_DATA_REPLACEMENT, ...RECOVERY_STEPS].includes(step.do)
      ? duringRecovery(s, step)
      : `${step.do} while quorum is being recovered`;
  },
};
