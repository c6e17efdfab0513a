/** Invariants for exposing a member's data to clients, and for opening it with another etcd version. */

import { incarnationName } from '../../../api/names.ts';
import type { ObservedPod } from '../cluster/observed.ts';
import type { ClusterState } from '../cluster/state.ts';
import type { StepOf } from '../cluster/steps.ts';
import { isLocked } from '../pods/member-config.ts';
import { healthyOldMember, isHealthy } from '../takeover/state/old-members.ts';
import { forSteps, type Invariant, MEMBER_LIST_UNKNOWN } from './invariant.ts';
import { restartedPods } from './restarted-pods.ts';

export const verifiedBeforeServing: Invariant = {
  name: 'a member votes and serves only after its configuration is locked and its identity is verified for this container start',
  check: forSteps({
    Promote: (s, { target, memberID }) => {
      const slot = s.occupied.find(({ member }) => member.name === target);
      if (slot?.identity.is !== 'verified' || slot.memberID !== memberID) return `${target} is not verified`;
      return slot.pod?.config !== undefined && isLocked(slot.pod.config) ? undefined : `${target} is not locked`;
    },
    BringUp: (s, { placements }) => {
      const copy = s.slots
        .flatMap(({ member }) => member.volumes)
        .filter(({ name }) =>
          placements.some((placement) => name === incarnationName(placement.member.name, placement.incarnation)),
        )
        .find(({ namespace }) => namespace !== undefined && namespace !== s.observed.namespace);
      return copy === undefined ? undefined : `${copy.name} was copied from namespace ${copy.namespace}`;
    },
    StopWrongData: (s, step) => {
      const pod = s.occupied.find((slot) => slot.pod?.uid === step.pod.uid)?.pod;
      return pod?.container.id !== undefined && pod.container.id === pod.verifiedContainer
        ? `${step.pod.name} was verified for this container start`
        : undefined;
    },
    OpenToClients: (s, { pods }) => {
      for (const { uid, name, container } of pods) {
        const slot = s.occupied.find(({ pod }) => pod?.uid === uid);
        if (slot?.identity.is !== 'verified') return `${name} is not verified`;
        if (slot.pod?.container.id !== container) return `${name} has restarted since it was verified`;
        if (slot.pod.config === undefined || !isLocked(slot.pod.config)) return `${name} is not locked`;
      }
      return undefined;
    },
  }),
};

type Voter = { readonly id: string; readonly pod: Pick<ObservedPod, 'name' | 'etcd' | 'hash'> | undefined };

/** Each voter that etcd lists, with the Pod in which it runs as a new or old member. */
const listedVoters = (s: ClusterState): readonly Voter[] =>
  s.observed.membership.known
    ? s.observed.membership.value.members
        .filter(({ isLearner }) => !isLearner)
        .map(({ id }) => ({
          id,
          pod: s.occupied.find(({ memberID }) => memberID === id)?.pod ?? healthyOldMember(s, id),
        }))
    : [];

/**
 * The value that must be equal on all voters before the alarm is disarmed: a constant for NOSPACE if the database is
 * below its quota, and the hash of the data for CORRUPT. Undefined if the voter has not demonstrated it.
 */
const readiness = (alarm: string, { pod }: Voter): string | undefined => {
  const { etcd, hash } = pod ?? {};
  if (alarm === 'NOSPACE') {
    if (etcd?.known !== true) return undefined;
    const { dbSizeQuota: quota, dbSize } = etcd.value;
    return quota === undefined || dbSize < quota ? 'room' : undefined;
  }
  return hash?.known === true
    ? `${hash.value.hash}/${hash.value.hashRevision}/${hash.value.compactRevision}`
    : undefined;
};

/**
 * A member does not respond during defragmentation, so all others must be healthy and one of them must be the leader.
 */
const checkDefragmentSafe = (
  s: ClusterState,
  { target, pod }: StepOf<'Defragment' | 'DefragmentAsked'>,
): string | undefined => {
  if (!s.observed.membership.known) return MEMBER_LIST_UNKNOWN;
  const voters = listedVoters(s);
  const voter = voters.find((voter) => voter.pod?.name === pod.name);
  if (voter === undefined) return `${target} is not a voter`;
  const unhealthy = voters.filter(({ id }) => !isHealthy(s, id)).length;
  if (unhealthy > 0) return `${unhealthy} of ${voters.length} voters are not healthy`;
  return voters.length > 1 && voter.id === s.leaderID ? `${target} is the leader` : undefined;
};

export const dataBeforeWrites: Invariant = {
  name: 'writes are re-enabled only once every voter is below its quota and has the same data; one member is defragmented at a time',
  check: forSteps({
    Defragment: checkDefragmentSafe,
    DefragmentAsked: checkDefragmentSafe,
    Disarm: (s, { alarms }) => {
      if (!s.observed.membership.known) return MEMBER_LIST_UNKNOWN;
      for (const { alarm } of alarms) {
        const values = listedVoters(s).map((voter) => readiness(alarm, voter));
        if (values.includes(undefined)) return `not every voter is confirmed to be able to accept writes (${alarm})`;
        if (new Set(values).size > 1) return "the voters' data differs";
      }
      return undefined;
    },
  }),
};

const minorNumber = (version: string | undefined): number | undefined => {
  const found = /^\d+\.(\d+)(\.|$)/.exec(version ?? '')?.[1];
  return found === undefined ? undefined : Number(found);
};

export const dataReadable: Invariant = {
  name: 'a running member is stopped only if its next etcd version can read its current data',
  check: (s, step) => {
    const pods = restartedPods(step);
    for (const { member, pod } of s.occupied) {
      if (pod?.etcd.known !== true || !pods.some(({ uid }) => uid === pod.uid)) continue;
      const { version, storageVersion } = pod.etcd.value;
      const next = minorNumber(member.spec.version);
      // etcd 3.5 does not report its storage version. It must be 3.5, because older versions are not supported.
      const written = minorNumber(storageVersion ?? version);
      if (next !== undefined && written !== undefined && next < written) {
        return `${member.name} would start as ${member.spec.version} on data of 3.${written}`;
      }
    }
    return undefined;
  },
};
