/** Bootstraps a new cluster, from recording the attempt to the election of the first leader. */

import type { EtcdQuorumBootstrap } from '../../../api/generated/etcdquorum.gen.ts';
import { incarnationName } from '../../../api/names.ts';
import { handshakeFailure } from '../cluster/handshakes.ts';
import { wait } from '../cluster/hold.ts';
import type { ObservedPod, ObservedVolume } from '../cluster/observed.ts';
import { named, RETRY_MS, type Rule } from '../cluster/rule.ts';
import type { ClusterState, Slot, Unbootstrapped } from '../cluster/state.ts';
import { majority } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { volumeRecord } from '../cluster/volume-record.ts';
import { bootstrapConfig } from '../pods/member-config.ts';
import { allPods, allVolumes, checkMemberSpecs, isTerminal, placement, wasBegun } from '../pods/member-predicates.ts';
import { describeForeignObjects } from './foreign-members.ts';

const BOOTSTRAP_RECHECK_MS = 100;

/** An attempt fails if all members have been running for this long without a leader. */
const ELECTION_TIMEOUT_MS = 120_000;

export const clearAttempt = (
  s: ClusterState,
  why: string,
  pods: readonly ObservedPod[] = allPods(s),
  volumes: readonly ObservedVolume[] = allVolumes(s),
): Step | undefined => {
  if (pods.length + volumes.length === 0) return undefined;
  const step = {
    pods: pods.filter(({ deleting }) => !deleting).map(named),
    volumes: pods.length > 0 ? [] : volumes.filter(({ deleting }) => !deleting).map(named),
  };
  return step.pods.length + step.volumes.length > 0
    ? { do: 'ClearAttempt', ...step }
    : wait('BootstrapRestarted', `${why}; waiting for the Pods and volumes of the attempt to be deleted`, RETRY_MS);
};

/**
 * Starts an attempt in the existing slots with the lowest ordinals. Crossplane decides which ordinals exist, and there
 * may be gaps after scaling or after an EtcdMember was deleted.
 */
const newAttempt = (s: ClusterState, replicas: number, attempt: number): Step => {
  const slots = s.slots.filter(({ member }) => !member.deleting).slice(0, replicas);
  if (slots.length < replicas) {
    return wait(
      'Creating',
      `waiting for Crossplane to create ${replicas} EtcdMembers; found ${slots.length}`,
      RETRY_MS,
    );
  }
  if (slots.some(({ member }) => member.spec.storage.medium !== s.quorum?.spec.medium)) {
    return wait(
      'Creating',
      'waiting for Crossplane to propagate the new spec.storage.medium to the EtcdMembers',
      RETRY_MS,
    );
  }
  return checkMemberSpecs(slots) ?? { do: 'RecordAttempt', attempt, members: slots.map(({ member }) => member.name) };
};

/** Whether the volume was created with a different class or size than the spec now has. */
export const isVolumeOutdated = ({ member, volume }: Slot): boolean =>
  volume?.createdWith !== undefined && volume.createdWith !== volumeRecord(member.spec);

/**
 * Whether the spec has switched between persistent and in-memory storage since the Pod was created. If such a cluster
 * were recorded, the member's next Pod would not find its data.
 */
const hasMediumChanged = (s: ClusterState, { member, pod, volume, wantsMemoryStorage }: Slot): boolean =>
  member.spec.storage.medium !== s.quorum?.spec.medium ||
  (pod !== undefined &&
    (wantsMemoryStorage ? volume !== undefined : volume === undefined && pod.restartHash !== member.restartHash));

/** Why the attempt must be abandoned: a member has lost its volume or Pod, or the spec has changed. */
const attemptFailure = (s: ClusterState, slot: Slot, incarnation: string): string | undefined => {
  const { member, pod, volume, wantsMemoryStorage } = slot;
  const begun = wasBegun(slot, incarnation);
  if (member.deleting) return `EtcdMember ${member.name} was deleted`;
  if (begun && !wantsMemoryStorage && (volume === undefined || volume.deleting))
    return `the volume of ${member.name} was lost`;
  if (begun && wantsMemoryStorage && (pod === undefined || pod.deleting))
    return `the Pod of in-memory member ${member.name} was lost`;
  if (pod !== undefined && wantsMemoryStorage && isTerminal(pod))
    return `the Pod of in-memory member ${member.name} terminated`;
  if (pod !== undefined && pod.templateHash !== member.templateHash && pod.restartHash !== member.restartHash)
    return `the spec of ${member.name} changed`;
  if (pod !== undefined && pod.config !== bootstrapConfig(s, slot, incarnation)?.text) {
    return `the options of ${member.name} changed`;
  }
  if (isVolumeOutdated(slot) || hasMediumChanged(s, slot)) return `the storage settings of ${member.name} changed`;
  return undefined;
};

const belongsToAttempt = ({ members }: EtcdQuorumBootstrap, name: string): boolean =>
  members.some((member) => incarnationName(member.name, member.incarnation) === name);

/**
 * Records the cluster ID as soon as a member reports a leader, because the cluster exists from then on. The ID of an
 * abandoned attempt, or of one without a majority of running Pods, is not recorded: that cluster could never serve, and
 * no client has written to it.
 */
export const recordIfBootstrapped = (s: ClusterState, attempt: EtcdQuorumBootstrap | undefined): Step | undefined => {
  const pods = allPods(s);
  const reports = (pod: ObservedPod): string[] =>
    pod.etcd.known && pod.etcd.value.leaderId !== undefined ? [pod.etcd.value.clusterId] : [];
  const [served] = pods.filter(({ verifiedContainer }) => verifiedContainer !== undefined).flatMap(reports);
  if (served !== undefined) return { do: 'RecordClusterID', clusterID: served };
  if (attempt?.abandoned !== undefined || s.observed.foreign.length > 0) return undefined;
  // Without a recorded attempt, these Pods may belong to a cluster that has data.
  if (attempt !== undefined && s.slots.some((slot) => hasMediumChanged(s, slot))) return undefined;

  // Pods of another attempt do not count. They are deleted together with this attempt, or later as leftovers.
  const own = attempt === undefined ? pods : pods.filter(({ name }) => belongsToAttempt(attempt, name));
  const [first, second] = [...new Set(own.flatMap(reports))].toSorted();
  if (first === undefined) return undefined;
  if (second !== undefined) {
    return {
      do: 'AskHuman',
      reason: 'ForeignData',
      message: `members report two cluster IDs, ${first} and ${second}: keep the Pods and volumes and report this`,
    };
  }
  const { membership } = s.observed;
  if (attempt === undefined && !membership.known) {
    return wait('ClusterUnreachable', `the members of cluster ${first} cannot be listed: ${membership.why}`, RETRY_MS);
  }
  const size = attempt?.members.length ?? (membership.known ? membership.value.members.length : 0);
  const staying = own.filter(({ deleting, container }) => !deleting && container.state === 'running').length;
  return staying >= majority(size) ? { do: 'RecordClusterID', clusterID: first } : undefined;
};

/**
 * Blames a failed election only if every member has reported having no leader, on its client port or in its metrics.
 */
const whyNotBootstrapped = (pods: readonly ObservedPod[]): string => {
  const ran = `all members have been running for ${ELECTION_TIMEOUT_MS / 1_000} s`;
  const [unreachable] = pods.flatMap(({ name, etcd, metrics }) =>
    etcd.known || (metrics?.known === true && metrics.value.hasLeader === false) ? [] : [`${name}: ${etcd.why}`],
  );
  return unreachable === undefined
    ? `${ran} without electing a leader`
    : `${ran}, but the operator cannot reach ${unreachable}`;
};

/** Cleans up after the previous attempt, if there was one, and records the next. */
const beginAttempt = (s: Unbootstrapped, previous: EtcdQuorumBootstrap | undefined): Step => {
  const { etcdCluster, namespaceTerminating } = s.observed;
  const { replicas } = s.quorum.spec;
  // The EtcdCluster may hold the only record that a cluster existed, and nothing may start while it or the namespace is
  // being deleted.
  if (!etcdCluster.known) return wait('Bootstrapping', `the EtcdCluster cannot be read: ${etcdCluster.why}`, RETRY_MS);
  if (!namespaceTerminating.known)
    return wait('Bootstrapping', `the namespace cannot be read: ${namespaceTerminating.why}`, RETRY_MS);
  const served = allPods(s).find(({ verifiedContainer }) => verifiedContainer !== undefined);
  if (served !== undefined)
    return wait('ClusterUnreachable', `${served.name} has served this cluster and is not responding`, RETRY_MS);
  const clear = clearAttempt(s, previous?.abandoned ?? 'the EtcdQuorum has no record of this bootstrap attempt');
  if (clear !== undefined) return clear;
  if (replicas === 0) return wait('Paused', 'the cluster is not bootstrapped until replicas is raised');
  if (!etcdCluster.value.exists) return wait('Creating', 'the EtcdCluster does not exist');
  return newAttempt(s, replicas, (previous?.attempt ?? 0) + 1);
};

const abandonIfBroken = (s: ClusterState, attempt: EtcdQuorumBootstrap): Step | undefined => {
  const foreign = describeForeignObjects(s);
  if (foreign !== undefined) return { do: 'AbandonAttempt', reason: 'ForeignMembers', why: foreign };
  // An attempt starts only after all Pods and volumes of the previous one are gone, so this indicates that something
  // went wrong. Two concurrent attempts would bootstrap two clusters.
  const others = [...allPods(s), ...allVolumes(s)].filter(({ name }) => !belongsToAttempt(attempt, name));
  const [why] = [
    ...others.map(({ name }) => `${name} belongs to another attempt`),
    ...attempt.members.flatMap(({ name, incarnation }) => {
      const slot = s.slots.find(({ member }) => member.name === name);
      return slot === undefined ? `EtcdMember ${name} is gone` : (attemptFailure(s, slot, incarnation) ?? []);
    }),
  ];
  return why === undefined ? undefined : { do: 'AbandonAttempt', reason: 'BootstrapRestarted', why };
};

const startMembers = (s: ClusterState, attempt: EtcdQuorumBootstrap): Step | undefined => {
  const members = attempt.members.flatMap(({ name, incarnation }) =>
    s.slots.filter(({ member }) => member.name === name).map((slot) => ({ slot, incarnation })),
  );
  const refused = checkMemberSpecs(members.map(({ slot }) => slot));
  if (refused !== undefined) return refused;
  const placements = members.flatMap(({ slot, incarnation }) => {
    const config = slot.pod === undefined ? bootstrapConfig(s, slot, incarnation) : undefined;
    const createVolume = !slot.wantsMemoryStorage && !wasBegun(slot, incarnation);
    return config === undefined ? [] : placement(slot, incarnation, config, createVolume);
  });
  if (placements.length > 0) return { do: 'BringUp', why: `bootstrap attempt ${attempt.attempt}`, placements };
  const pods = members.flatMap(({ slot: { pod } }) => (pod && isTerminal(pod) && !pod.deleting ? named(pod) : []));
  const why = 'the Pod terminated and is being recreated on its volume';
  return pods.length === 0 ? undefined : { do: 'DeletePods', reason: 'Restarting', why, pods };
};

const awaitElection = (s: ClusterState, { members }: EtcdQuorumBootstrap): Step => {
  // A new attempt would get the same certificates.
  const failure = handshakeFailure(s);
  if (failure !== undefined) return wait(failure.reason, failure.message, RETRY_MS);
  const { now } = s.observed;
  const running = s.occupied.filter(({ pod }) => pod?.container.state === 'running').length;
  const since = Math.max(...allPods(s).map(({ container }) => container.startedAt ?? now));
  if (running === members.length && now - since > ELECTION_TIMEOUT_MS)
    return { do: 'AbandonAttempt', reason: 'BootstrapRestarted', why: whyNotBootstrapped(allPods(s)) };
  const message = `${running} of ${members.length} members are running`;
  return wait('Bootstrapping', message, running > 0 ? BOOTSTRAP_RECHECK_MS : RETRY_MS);
};

/**
 * Runs one recorded bootstrap attempt at a time. The record fixes the size and member names before any Pod exists, and
 * they are not read from the spec again. An attempt that loses a Pod or volume is abandoned, because new names or a
 * second initial start on an empty volume could bootstrap a second cluster.
 */
export const formCluster: Rule<Unbootstrapped> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const attempt = s.quorum.status.bootstrap;
    const exists = recordIfBootstrapped(s, attempt);
    if (exists !== undefined) return exists;
    if (attempt === undefined || attempt.abandoned !== undefined) return beginAttempt(s, attempt);
    return abandonIfBroken(s, attempt) ?? startMembers(s, attempt) ?? awaitElection(s, attempt);
  },
};
