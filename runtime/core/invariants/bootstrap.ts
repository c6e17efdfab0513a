/** Invariants for bootstrapping a cluster and for clearing its record. */
import { incarnationName } from '../../../api/names.ts';
import type { ObservedPod, ObservedVolume } from '../cluster/observed.ts';
import type { ClusterState } from '../cluster/state.ts';
import { isLocked } from '../pods/member-config.ts';
import {
  allPods,
  forSteps,
  type Invariant,
  isOf,
  recordedName,
  servedBefore,
  stillExist,
  waitsForNode,
} from './invariant.ts';

const existedBefore = ({ clusterID }: ClusterState): string | undefined =>
  clusterID === undefined ? undefined : `the cluster has existed with cluster ID ${clusterID}`;

const podsAndVolumes = (s: ClusterState): readonly (ObservedPod | ObservedVolume)[] =>
  s.slots.flatMap(({ member }) => [...member.pods, ...member.volumes]);

export const bornOnce: Invariant = {
  name: 'a cluster that has existed is never bootstrapped again',
  broken: forSteps({
    RecordAttempt: (s) => existedBefore(s) ?? stillExist(podsAndVolumes(s)),
    ClearAttempt: (s) => {
      if (s.clusterID !== undefined) return `the cluster exists with cluster ID ${s.clusterID}`;
      if (!s.observed.etcdCluster.known) return 'the EtcdCluster cannot be read and may record that the cluster exists';
      return servedBefore(s);
    },
    BringUp: (s, { places }) => {
      const remade = places.find(
        ({ makeVolume, member, incarnation }) =>
          makeVolume && s.slots.some((slot) => slot.member.claimedPod === incarnationName(member.name, incarnation)),
      );
      if (remade !== undefined) return `the volume of ${remade.member.name} may have existed`;
      const joined = places.find(
        ({ config, incarnation, member }) =>
          !isLocked(config) &&
          s.slots.some(
            (slot) =>
              slot.member.name === member.name &&
              slot.member.volumes.some((volume) => volume.incarnation === incarnation && volume.memberID !== undefined),
          ),
      );
      if (joined !== undefined) return `${joined.member.name} has joined before and would start on an empty volume`;
      if (!places.some(({ initialState }) => initialState === 'new')) return undefined;
      const attempt = s.quorum?.status.bootstrap;
      const isListed = places.every(({ member, incarnation }) =>
        attempt?.members.some((one) => one.name === member.name && one.incarnation === incarnation),
      );
      const isCurrent = isListed && attempt?.abandoned === undefined;
      return existedBefore(s) ?? (isCurrent ? undefined : 'it is not part of the recorded attempt');
    },
    RecordClusterID: (s, { clusterID }) =>
      s.clusterID === undefined || s.clusterID === clusterID
        ? undefined
        : `the cluster exists with cluster ID ${s.clusterID}`,
    ForgetRecord: (s) => stillExist(podsAndVolumes(s)),
  }),
};

const foreignIn = ({ observed: { foreign } }: ClusterState): string | undefined =>
  foreign[0] === undefined ? undefined : `${foreign[0].kind} ${foreign[0].name} exists`;

export const alone: Invariant = {
  name: 'no cluster is bootstrapped or abandoned while Pods or volumes without an EtcdMember have its label and may hold its data',
  broken: forSteps({
    RecordClusterID: (s) => (s.clusterID === undefined && servedBefore(s) === undefined ? foreignIn(s) : undefined),
    RecordAttempt: foreignIn,
    BeginRestore: foreignIn,
    CompleteRestore: foreignIn,
    BeginRecovery: foreignIn,
    ForgetRecord: foreignIn,
  }),
};

/**
 * Pods and volumes that could interfere with a restore. A Pod that has served clients always counts, even on a lost
 * node.
 */
const inTheWay = (s: ClusterState): readonly (ObservedPod | ObservedVolume)[] => {
  const waits = waitsForNode(allPods(s).filter(({ verifiedContainer }) => verifiedContainer === undefined));
  return [...allPods(s), ...s.slots.flatMap(({ member }) => member.volumes)].filter((thing) => !waits(thing));
};

const notRestoring = (s: ClusterState): string | undefined =>
  existedBefore(s) ?? (s.quorum?.status.operation?.kind === 'Restore' ? undefined : 'no restore is recorded');

const notOnlyRestored = (s: ClusterState): string | undefined => {
  const isOwn = isOf(recordedName(s.quorum?.status.operation));
  const other = inTheWay(s).find((thing) => !thing.deleting && !isOwn(thing));
  return notRestoring(s) ?? (other === undefined ? undefined : `${other.name} also exists`);
};

export const restoredOnce: Invariant = {
  name: 'a new cluster is restored from a snapshot only if it has never existed and has no other Pods or volumes',
  broken: forSteps({
    BeginRestore: (s) => {
      const running = s.quorum?.status.operation;
      return existedBefore(s) ?? (running === undefined ? stillExist(inTheWay(s)) : `${running.kind} is in progress`);
    },
    SeedFromSnapshot: notOnlyRestored,
    AdvanceRestore: notOnlyRestored,
    CompleteRestore: (s) =>
      notOnlyRestored(s) ??
      (s.quorum?.status.operation?.step === 'starting' ? undefined : 'nothing has been restored yet'),
    AbandonRestore: (s) => notRestoring(s) ?? servedBefore(s),
  }),
};
