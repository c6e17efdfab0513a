/** Invariants for replacing the data of a running cluster with a snapshot. */
import { incarnationName } from '../../../api/names.ts';
import type { ObservedPod, ObservedVolume } from '../cluster/observed.ts';
import type { ClusterState } from '../cluster/state.ts';
import type { ObjectName, Step } from '../cluster/steps.ts';
import { isSeedPod } from '../restore/seeding.ts';
import {
  ALLOWED_DURING_DATA_REPLACEMENT,
  belongsTo,
  type Invariant,
  type InvariantCheck,
  recordedName,
  waitsForNode,
} from './invariant.ts';

const CUTOVER_STEPS: readonly Step['do'][] = ['StopReplaced', 'NoteReached', 'StartRestored', 'CompleteRestoreInPlace'];

// Slots omit the objects that a restore prepares, so these helpers read the observed members instead.
const podsIn = ({ observed }: ClusterState): readonly ObservedPod[] => observed.members.flatMap(({ pods }) => pods);
const volumesIn = ({ observed }: ClusterState): readonly ObservedVolume[] =>
  observed.members.flatMap(({ volumes }) => volumes);
const findVolumes = (s: ClusterState, volumes: readonly ObjectName[]): readonly ObservedVolume[] =>
  volumesIn(s).filter((volume) => volumes.some(({ uid }) => uid === volume.uid));

const isRestored = (s: ClusterState): ReturnType<typeof belongsTo> =>
  belongsTo(recordedName(s.quorum?.status.restoring));

const hasConsent = (s: ClusterState, restore: string | undefined): boolean =>
  s.observed.restores?.some(
    (request) => request.uid === restore && !request.deleting && request.clusterID === s.clusterID,
  ) === true;
const noConsent = (s: ClusterState): string => `no EtcdRestore confirms replacing the data of ${s.clusterID}`;

const notReadyToCutOver = (s: ClusterState): string | undefined => {
  const { restoring, operation } = s.quorum?.status ?? {};
  const unreachable = podsIn(s).find(
    ({ name, deleting, host }) => host !== undefined && host.is !== 'ready' && !(deleting && isSeedPod({ name })),
  );
  if (unreachable !== undefined) return `the termination of ${unreachable.name} could not be confirmed`;
  if (operation !== undefined) return `${operation.kind} is in progress`;
  if (restoring?.verified === undefined || restoring.failed !== undefined) return 'nothing was verified';
  if (restoring.clusterID !== s.clusterID || !hasConsent(s, restoring.restoreUID)) return noConsent(s);
  const hasRestoredVolume = volumesIn(s).some((volume) => isRestored(s)(volume) && !volume.deleting);
  return hasRestoredVolume ? undefined : 'there is no restored data';
};

const checkGiveUp = (s: ClusterState, step: Extract<Step, { do: 'GiveUpRestore' }>): string | undefined => {
  const isOwn = isRestored(s);
  const kept = findVolumes(s, step.volumes).find((volume) => !isOwn(volume));
  if (kept !== undefined) return `${kept.name} was not created by this restore`;
  const waits = waitsForNode(podsIn(s));
  const left = [...podsIn(s), ...volumesIn(s)].find((object) => isOwn(object) && !waits(object));
  return step.done && left !== undefined ? `${left.name} still exists` : undefined;
};

const notComplete = (
  s: ClusterState,
  { clusterID, revision }: Extract<Step, { do: 'CompleteRestoreInPlace' }>,
): string | undefined => {
  if (clusterID === s.clusterID) return `it would keep the cluster ID ${s.clusterID}`;
  const responds = podsIn(s).some(({ etcd }) => etcd.known && etcd.value.clusterId === clusterID);
  if (!responds) return `no member responds as cluster ${clusterID}`;
  const higher = volumesIn(s).find(
    (volume) => volume.clusterID === s.clusterID && (volume.revisionFloor ?? 0n) >= revision,
  );
  return higher === undefined ? undefined : `${higher.name} has reached revision ${higher.revisionFloor}`;
};

const duringReplacement: InvariantCheck = (s, step) => {
  const isOwn = isRestored(s);
  const waits = waitsForNode(podsIn(s));
  const old = podsIn(s).find((pod) => !isOwn(pod) && !(isSeedPod(pod) && waits(pod)));
  const isStarting = s.quorum?.status.operation?.step === 'starting' && old === undefined;
  switch (step.do) {
    case 'StopReplaced': {
      const restored = step.pods.find(isOwn);
      return restored === undefined ? undefined : `${restored.name} is the restored member`;
    }
    case 'DeletePods': {
      const other = step.pods.find((pod) => !isOwn(pod));
      return other === undefined ? undefined : `${other.name} does not belong to the restore`;
    }
    case 'BringUp': {
      const own = recordedName(s.quorum?.status.restoring);
      const other = step.placements.find(
        (placement) => incarnationName(placement.member.name, placement.incarnation) !== own,
      );
      if (other !== undefined) return `${other.member.name} would also start, but is not the restored member`;
      return isStarting ? undefined : 'the replaced members still exist';
    }
    case 'StartRestored':
      return old === undefined ? undefined : `${old.name} still exists`;
    case 'CompleteRestoreInPlace':
      return isStarting ? notComplete(s, step) : 'the replaced members still exist';
    default:
      return undefined;
  }
};

export const replacedWithConsent: Invariant = {
  name: 'a restore replaces live data only with confirmation and with verified data, and keeps the old volumes so that it can be undone',
  check: (s, step) => {
    const { restoring, operation } = s.quorum?.status ?? {};
    const isReplacing = operation?.kind === 'RestoreInPlace';
    switch (step.do) {
      case 'BeginRestoreInPlace':
        if (restoring !== undefined) return `EtcdRestore ${restoring.restore} is in progress`;
        return hasConsent(s, step.restore.uid) ? undefined : noConsent(s);
      case 'PrepareElsewhere':
        if (restoring === undefined || restoring.failed !== undefined) return 'no restore is being prepared';
        return isReplacing ? 'the prepared data is already replacing the old' : undefined;
      case 'BeginCutOver':
        return notReadyToCutOver(s);
      case 'GiveUpRestore':
        return checkGiveUp(s, step);
      case 'RetireLost': {
        const replaced = findVolumes(s, step.volumes).map(({ clusterID }) => clusterID);
        const wanted = s.observed.restores?.find(
          (restore) => restore.phase !== 'Failed' && replaced.includes(restore.clusterID),
        );
        return wanted === undefined
          ? undefined
          : `EtcdRestore ${wanted.name} still refers to the data that it replaced`;
      }
      case 'Retire':
      case 'AbandonRecovery': {
        const taken = findVolumes(s, step.volumes).find(isRestored(s));
        if (taken !== undefined) return `a restore is preparing ${taken.name}`;
      }
    }
    if (!isReplacing) return CUTOVER_STEPS.includes(step.do) ? 'nothing is being replaced' : undefined;
    return [...ALLOWED_DURING_DATA_REPLACEMENT, ...CUTOVER_STEPS].includes(step.do)
      ? duringReplacement(s, step)
      : `${step.do} while the data is being replaced`;
  },
};
