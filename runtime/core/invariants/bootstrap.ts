/** Invariants for bootstrapping a cluster and for clearing its record. */
import { incarnationName } from '../../../api/names.ts';
import type { ObservedPod, ObservedVolume } from '../cluster/observed.ts';
import type { ClusterState } from '../cluster/state.ts';
import { isLocked } from '../pods/member-config.ts';
import {
  allPods,
  belongsTo,
  forSteps,
  type Invariant,
  recordedName,
  servedBefore,
  stillExist,
  waitsForNode,
} from './invariant.ts';

const checkNeverExisted = ({ clusterID }: ClusterState): string | undefined =>
  clusterID === undefined ? undefined : `the cluster has existed with cluster ID ${clusterID}`;

const podsAndVolumes = (s: ClusterState): readonly (ObservedPod | ObservedVolume)[] =>
  s.slots.flatMap(({ member }) => [...member.pods, ...member.volumes]);

export const bootstrappedOnce: Invariant = {
  name: 'a cluster that has existed is never bootstrapped again',
  check: forSteps({
    RecordAttempt: (s) => checkNeverExisted(s) ?? stillExist(podsAndVolumes(s)),
    ClearAttempt: (s) => {
      if (s.clusterID !== undefined) return `the cluster exists with cluster ID ${s.clusterID}`;
      if (!s.observed.etcdCluster.known) return 'the EtcdCluster cannot be read and may record that the cluster exists';
      return servedBefore(s);
    },
    BringUp: (s, { placements }) => {
      const recreated = placements.find(
        ({ createVolume, member, incarnation }) =>
          createVolume && s.slots.some((slot) => slot.member.recordedPod === incarnationName(member.name, incarnation)),
      );
      if (recreated !== undefined) return `the volume of ${recreated.member.name} may have existed`;
      const joined = placements.find(
        ({ config, incarnation, member }) =>
          !isLocked(config) &&
          s.slots.some(
            (slot) =>
              slot.member.name === member.name &&
              slot.member.volumes.some((volume) => volume.incarnation === incarnation && volume.memberID !== undefined),
          ),
      );
      if (joined !== undefined) return `${joined.member.name} has joined before and would start on an empty volume`;
      if (!placements.some(({ initialState }) => initialState === 'new')) return undefined;
      const attempt = s.quorum?.status.bootstrap;
      const isListed = placements.every(({ member, incarnation }) =>
        attempt?.members.some((founder) => founder.name === member.name && founder.incarnation === incarnation),
      );
      const isCurrent = isListed && attempt?.abandoned === undefined;
      return checkNeverExisted(s) ?? (isCurrent ? undefined : 'it is not part of the recorded attempt');
    },
    RecordClusterID: (s, { clusterID }) =>
      s.clusterID === undefined || s.clusterID === clusterID
        ? undefined
        : `the cluster exists with cluster ID ${s.clusterID}`,
    ForgetRecord: (s) => stillExist(podsAndVolumes(s)),
  }),
};

const checkNoForeignObjects = ({ observed: { foreign } }: ClusterState): string | undefined =>
  foreign[0] === undefined ? undefined : `${foreign[0].kind} ${foreign[0].name} exists`;

export const noForeignMembers: Invariant = {
  name: 'no cluster is bootstrapped or abandoned while Pods or volumes without an EtcdMember have its label and may hold its data',
  check: forSteps({
    RecordClusterID: (s) =>
      s.clusterID === undefined && servedBefore(s) === undefined ? checkNoForeignObjects(s) : undefined,
    RecordAttempt: checkNoForeignObjects,
    BeginRestore: checkNoForeignObjects,
    CompleteRestore: checkNoForeignObjects,
    BeginRecovery: checkNoForeignObjects,
    ForgetRecord: checkNoForeignObjects,
  }),
};

/**
 * Pods and volumes that could interfere with a restore. A Pod that has served clients always counts, even on a lost
 * node.
 */
const conflictingObjects = (s: ClusterState): readonly (ObservedPod | ObservedVolume)[] => {
  const waits = waitsForNode(allPods(s).filter(({ verifiedContainer }) => verifiedContainer === undefined));
  return [...allPods(s), ...s.slots.flatMap(({ member }) => member.volumes)].filter((object) => !waits(object));
};

const notRestoring = (s: ClusterState): string | undefined =>
  checkNeverExisted(s) ?? (s.quorum?.status.operation?.kind === 'Restore' ? undefined : 'no restore is recorded');

const checkNoOtherObjects = (s: ClusterState): string | undefined => {
  const isOwn = belongsTo(recordedName(s.quorum?.status.operation));
  const other = conflictingObjects(s).find((object) => !object.deleting && !isOwn(object));
  return notRestoring(s) ?? (other === undefined ? undefined : `${other.name} also exists`);
};

export const restoredOnce: Invariant = {
  name: 'a new cluster is restored from a snapshot only if it has never existed and has no other Pods or volumes',
  check: forSteps({
    BeginRestore: (s) => {
      const running = s.quorum?.status.operation;
      return (
        checkNeverExisted(s) ??
        (running === undefined ? stillExist(conflictingObjects(s)) : `${running.kind} is in progress`)
      );
    },
    SeedFromSnapshot: checkNoOtherObjects,
    AdvanceRestore: checkNoOtherObjects,
    CompleteRestore: (s) =>
      checkNoOtherObjects(s) ??
      (s.quorum?.status.operation?.step === 'starting' ? undefined : 'nothing has been restored yet'),
    AbandonRestore: (s) => notRestoring(s) ?? servedBefore(s),
  }),
};
