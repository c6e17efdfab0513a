/** Computes the state of a cluster after a step has succeeded. A membership change is applied as a single step. */

import { ANNOTATIONS, incarnationName } from '../../api/names.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { known } from '../../runtime/core/cluster/fact.ts';
import type { Observed, ObservedMember, ObservedPod } from '../../runtime/core/cluster/observed.ts';
import { classify } from '../../runtime/core/cluster/state.ts';
import type { BeginOperation, Step } from '../../runtime/core/cluster/steps.ts';
import { emptiedStatus } from '../../runtime/core/members/end-operation.ts';
import type { Trial } from '../../runtime/core/rollout/state/experiment.ts';
import { metadataRecord } from '../../runtime/core/rollout/state/template-metadata.ts';
import type { EtcdMember, EtcdMemberStatus } from '../../runtime/ports/etcd.ts';
import { memberListEntry, servingPod, simulatedMemberID, volumeFor, withAllServing } from './cluster-copy.ts';

const mapMembers = (observed: Observed, change: (member: ObservedMember) => ObservedMember): Observed => ({
  ...observed,
  members: observed.members.map(change),
});

const mapPods = (observed: Observed, change: (pod: ObservedPod) => ObservedPod): Observed =>
  mapMembers(observed, (member) => ({ ...member, pods: member.pods.map(change) }));

const mapEtcdStatus = (observed: Observed, change: (etcdStatus: EtcdMemberStatus) => EtcdMemberStatus): Observed =>
  mapPods(observed, (pod) => (pod.etcd.known ? { ...pod, etcd: known(change(pod.etcd.value)) } : pod));

const memberList = (observed: Observed): readonly EtcdMember[] =>
  observed.membership.known ? observed.membership.value.members : [];

const withMemberList = (observed: Observed, members: readonly EtcdMember[]): Observed =>
  observed.membership.known ? { ...observed, membership: known({ ...observed.membership.value, members }) } : observed;

export const currentLeaderID = (observed: Observed): string =>
  observed.members.flatMap(({ pods }) =>
    pods.flatMap(({ etcd }) => (etcd.known ? (etcd.value.leaderId ?? []) : [])),
  )[0] ?? '';

/** Elects another leader if the leader stops. The choice is arbitrary, because in reality etcd makes it. */
const electNewLeader = (observed: Observed, leaving: string): Observed => {
  const next = memberList(observed).find(({ id }) => id !== leaving)?.id ?? leaving;
  return currentLeaderID(observed) === leaving
    ? mapEtcdStatus(observed, (etcdStatus) => ({ ...etcdStatus, leaderId: next }))
    : observed;
};

/** Recreates the Pods of the selected members with their existing data. */
const restartMembers = (observed: Observed, isSelected: (member: ObservedMember) => boolean): Observed => {
  const afterElection = observed.members
    .filter(isSelected)
    .reduce((before, { status }) => electNewLeader(before, status.memberID ?? ''), observed);
  const { slots } = classify(observed);
  return mapMembers(afterElection, (member) => {
    const { incarnation } = member.status;
    // The slot has the settings that last served if the member does not get the new ones yet.
    const starting = slots.find((slot) => slot.member.name === member.name)?.member ?? member;
    return isSelected(member) && incarnation !== undefined
      ? { ...member, pods: [servingPod(afterElection, starting, incarnation, currentLeaderID(afterElection))] }
      : member;
  });
};

/**
 * A five-character token like the controller's, derived from the simulated time so that each new member gets a
 * different one.
 */
const tokenFor = (observed: Observed): string => (observed.now % 36 ** 5).toString(36).padStart(5, '0');

const addMember = (observed: Observed, target: string): Observed => {
  const incarnation = tokenFor(observed);
  const memberID = simulatedMemberID(incarnation);
  const member = observed.members.find(({ name }) => name === target);
  if (member === undefined) return observed;
  const { clusterID } = observed.quorum?.status ?? {};
  const joined: ObservedMember = {
    ...member,
    recordedPod: incarnationName(target, incarnation),
    status: {
      ...member.status,
      phase: 'Voter',
      incarnation,
      memberID,
      ...(clusterID === undefined ? {} : { clusterID }),
    },
  };
  const volume = volumeFor(observed, joined, incarnation);
  const pods = [servingPod(observed, joined, incarnation, currentLeaderID(observed))];
  const volumes = volume === undefined ? [] : [volume];
  return withMemberList(
    mapMembers(observed, (existing) => (existing === member ? { ...joined, pods, volumes } : existing)),
    [...memberList(observed), memberListEntry(observed, joined, incarnation, memberID)],
  );
};

const removeMember = (observed: Observed, target: string, outcome: 'removed' | 'emptied'): Observed => {
  const leaving = observed.members.find(({ name }) => name === target)?.status.memberID ?? '';
  const afterElection = electNewLeader(observed, leaving);
  return withMemberList(
    mapMembers(afterElection, (member) =>
      member.name === target
        ? {
            ...member,
            recordedPod: undefined,
            status: emptiedStatus(member, outcome, observed.now),
            pods: [],
            volumes: [],
          }
        : member,
    ),
    memberList(afterElection).filter(({ id }) => id !== leaving),
  );
};

/** Applies the whole membership change that this step starts. Undefined for a restore or a recovery. */
export const applyMembershipChange = (
  observed: Observed,
  { kind, target }: Pick<BeginOperation, 'kind' | 'target'>,
): Observed | undefined =>
  kind === 'AddMember'
    ? addMember(observed, target)
    : kind === 'RemoveMember' || kind === 'ReplaceMember'
      ? removeMember(observed, target, kind === 'RemoveMember' ? 'removed' : 'emptied')
      : undefined;

const withRecords = (
  observed: Observed,
  records: BeginOperation['records'] | { readonly trial: Trial | undefined },
): Observed =>
  observed.quorum === undefined
    ? observed
    : { ...observed, quorum: { ...observed.quorum, status: omitUndefined({ ...observed.quorum.status, ...records }) } };

const withAuthEnabled = (observed: Observed, authEnabled: boolean): Observed =>
  observed.quorum === undefined
    ? observed
    : { ...observed, quorum: { ...observed.quorum, status: { ...observed.quorum.status, authEnabled } } };

/** Undefined for steps that an edit of a healthy cluster cannot cause, such as those of a restore. */
export const applyStep = (observed: Observed, step: Step): Observed | undefined => {
  switch (step.do) {
    case 'DeletePods': {
      const uids = new Set(step.pods.map(({ uid }) => uid));
      const isSelected = ({ pods }: ObservedMember): boolean => pods.some(({ uid }) => uids.has(uid));
      return step.reason === 'Paused'
        ? mapMembers(observed, (member) => (isSelected(member) ? { ...member, pods: [] } : member))
        : restartMembers(observed, isSelected);
    }
    case 'BringUp':
      return withAllServing(
        restartMembers(observed, ({ name }) => step.placements.some(({ member }) => member.name === name)),
      );
    case 'BeginOperation':
      return applyMembershipChange(withRecords(observed, step.records), step);
    case 'RecordSurge':
      return withRecords(observed, step.records);
    case 'RecordTrial':
      return withRecords(observed, { [step.field]: step.trial });
    case 'Configure':
      return mapPods(observed, (pod) => ({ ...pod, ...step.pods.find(({ uid }) => uid === pod.uid) }));
    case 'SetBudget':
      return observed.quorum === undefined ? undefined : withBudget(observed, step.minAvailable);
    case 'WriteMetadata': {
      const uids = new Set(step.pods.map(({ uid }) => uid));
      return mapMembers(observed, ({ templateHash, restartHash, spec, ...member }) => {
        const forPod = {
          metadata: metadataRecord(spec.template.metadata),
          templateHash,
          restartHash,
          fixedHash: member.fixedHash,
        };
        const forVolume = { metadata: metadataRecord(spec.volumeClaimTemplate?.metadata ?? {}) };
        return {
          ...member,
          ...{ templateHash, restartHash, spec },
          pods: member.pods.map((pod) => (uids.has(pod.uid) ? { ...pod, ...forPod } : pod)),
          volumes: member.volumes.map((volume) => {
            const patch = step.volumes.find(({ uid }) => uid === volume.uid);
            const stoppedAt = patch?.annotations[ANNOTATIONS.stoppedAt] ?? undefined;
            return patch === undefined ? volume : { ...volume, ...(stoppedAt === undefined && forVolume), stoppedAt };
          }),
        };
      });
    }
    case 'ResizePod':
      return mapMembers(observed, (member) => {
        const { templateHash, restartHash } = member;
        const resources = { requested: step.resources, actual: step.resources, isInfeasible: false };
        const pods = member.pods.map((pod) => ({ ...pod, templateHash, restartHash, resources }));
        return member.name === step.member ? { ...member, pods } : member;
      });
    case 'DivertClients':
      return mapPods(observed, (pod) =>
        step.pods.some(({ uid }) => uid === pod.uid) ? { ...pod, diverted: step.away || undefined } : pod,
      );
    case 'GrowVolumes':
      return mapMembers(observed, (member) => ({
        ...member,
        volumes: member.volumes.map((volume) => ({
          ...volume,
          requested: step.volumes.find(({ uid }) => uid === volume.uid)?.size ?? volume.requested,
        })),
      }));
    case 'UpdatePeer':
      return withMemberList(
        observed,
        memberList(observed).map((entry) =>
          entry.id === step.memberID ? { ...entry, peerURLs: [step.peerURL] } : entry,
        ),
      );
    case 'MoveLeader':
      return mapEtcdStatus(observed, (etcdStatus) => ({ ...etcdStatus, leaderId: step.to }));
    case 'Downgrade': {
      const target = step.action === 'enable' ? `${step.target}.0` : undefined;
      return mapEtcdStatus(observed, (etcdStatus) => ({
        ...etcdStatus,
        storageVersion: target,
        downgradeTarget: target,
      }));
    }
    case 'UnblockWrites': {
      if (observed.quorum === undefined) return undefined;
      const { writesBlockedAt: _, ...status } = observed.quorum.status;
      return { ...observed, quorum: { ...observed.quorum, status } };
    }
    case 'EnableAuth':
      return mapPods(withAuthEnabled(observed, true), (pod) => ({ ...pod, restartAt: observed.now }));
    case 'DisableAuth':
      return withAuthEnabled(observed, false);
    default:
      return undefined;
  }
};

const withBudget = (observed: Observed, minAvailable: number | undefined): Observed => {
  const { quorum, cluster } = observed;
  if (quorum === undefined) return observed;
  const extra = quorum.spec.additionalMetadata;
  const refs =
    minAvailable === undefined ? [] : [{ apiVersion: 'policy/v1', kind: 'PodDisruptionBudget', name: cluster }];
  return {
    ...observed,
    quorum: { ...quorum, spec: { ...quorum.spec, resourceRefs: refs } },
    budget:
      minAvailable === undefined
        ? undefined
        : {
            uid: 'budget',
            deleting: false,
            controllerUID: quorum.controllerUID,
            minAvailable,
            metadata: extra === undefined ? undefined : metadataRecord(extra),
          },
  };
};
