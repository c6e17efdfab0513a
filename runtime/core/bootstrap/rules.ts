/** Bootstraps a new cluster, from recording the attempt to the election of the first leader. */

import type { EtcdQuorumBootstrap } from '../../../api/generated/etcdquorum.gen.ts';
import { incarnationName } from '../../../api/names.ts';
import { handshakeFailure } from '../cluster/handshakes.ts';
import type { ObservedPod, ObservedVolume } from '../cluster/observed.ts';
import { named, RETRY_MS, type Rule, wait } from '../cluster/rule.ts';
import type { ClusterState, Slot, Unbootstrapped } from '../cluster/state.ts';
import { majority } from '../cluster/state.ts';
import type { ObjectName, Placement, Step } from '../cluster/steps.ts';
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
  members.some((one) => incarnationName(one.name, one.incarnation) === name);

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

/**
 * Runs one recorded bootstrap attempt at a time. The record fixes the size and member names before any Pod exists, and
 * they are not read from the spec again. An attempt that loses a Pod or volume is abandoned, because new names or a
 * second initial start on an empty volume could bootstrap a second cluster.
 */
export const formCluster: Rule<Unbootstrapped> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { quorum, observed } = s;
    const replicas = quorum.spec.replicas;
    const attempt = quorum.status.bootstrap;
    const exists = recordIfBootstrapped(s, attempt);
    if (exists !== undefined) return exists;

    if (attempt === undefined || attempt.abandoned !== undefined) {
      const why = attempt?.abandoned ?? 'the EtcdQuorum has no record of this bootstrap attempt';
      // The EtcdCluster may hold the only record that a cluster existed, and nothing may start while it or the
      // namespace is being deleted.
      if (!observed.etcdCluster.known)
        return wait('Bootstrapping', `the EtcdCluster cannot be read: ${observed.etcdCluster.why}`, RETRY_MS);
      if (!observed.namespaceTerminating.known) {
        return wait('Bootstrapping', `the namespace cannot be read: ${observed.namespaceTerminating.why}`, RETRY_MS);
      }
      const served = allPods(s).find(({ verifiedContainer }) => verifiedContainer !== undefined);
      if (served !== undefined) {
        return wait('ClusterUnreachable', `${served.name} has served this cluster and is not responding`, RETRY_MS);
      }
      const clear = clearAttempt(s, why);
      if (clear !== undefined) return clear;
      if (replicas === 0) return wait('Paused', 'the cluster is not bootstrapped until replicas is raised');
      if (!observed.etcdCluster.value.exists) return wait('Creating', 'the EtcdCluster does not exist');
      return newAttempt(s, replicas, (attempt?.attempt ?? 0) + 1);
    }

    const foreign = describeForeignObjects(s);
    if (foreign !== undefined) return { do: 'AbandonAttempt', reason: 'ForeignMembers', why: foreign };
    // An attempt starts only after all Pods and volumes of the previous one are gone, so this indicates that something
    // went wrong. Two concurrent attempts would bootstrap two clusters.
    const [other] = [...allPods(s), ...allVolumes(s)].filter(({ name }) => !belongsToAttempt(attempt, name));
    if (other !== undefined) {
      return { do: 'AbandonAttempt', reason: 'BootstrapRestarted', why: `${other.name} belongs to another attempt` };
    }

    const placements: Placement[] = [];
    const terminated: ObjectName[] = [];
    let running = 0;
    for (const { name, incarnation } of attempt.members) {
      const slot = s.slots.find(({ member }) => member.name === name);
      const why = slot === undefined ? `EtcdMember ${name} is gone` : attemptFailure(s, slot, incarnation);
      if (slot === undefined || why !== undefined) {
        return { do: 'AbandonAttempt', reason: 'BootstrapRestarted', why: why ?? `EtcdMember ${name} is gone` };
      }
      const { pod } = slot;
      const config = bootstrapConfig(s, slot, incarnation);
      if (pod === undefined && config !== undefined) {
        placements.push(placement(slot, incarnation, config, !slot.wantsMemoryStorage && !wasBegun(slot, incarnation)));
      } else if (pod !== undefined && isTerminal(pod) && !pod.deleting) {
        terminated.push(named(pod));
      } else if (pod?.container.state === 'running') {
        running += 1;
      }
    }
    const refused = checkMemberSpecs(
      s.slots.filter(({ member }) => attempt.members.some(({ name }) => name === member.name)),
    );
    if (refused !== undefined) return refused;
    if (placements.length > 0) return { do: 'BringUp', why: `bootstrap attempt ${attempt.attempt}`, placements };
    if (terminated.length > 0) {
      return {
        do: 'DeletePods',
        reason: 'Restarting',
        why: 'the Pod terminated and is being recreated on its volume',
        pods: terminated,
      };
    }
    const complete = running === attempt.members.length;
    const since = Math.max(...allPods(s).map(({ container }) => container.startedAt ?? observed.now));
    // A new attempt would get the same certificates.
    const failure = handshakeFailure(s);
    if (failure !== undefined) return wait(failure.reason, failure.message, RETRY_MS);
    if (complete && observed.now - since > ELECTION_TIMEOUT_MS) {
      return { do: 'AbandonAttempt', reason: 'BootstrapRestarted', why: whyNotBootstrapped(allPods(s)) };
    }
    return wait(
      'Bootstrapping',
      `${running} of ${attempt.members.length} members are running`,
      running > 0 ? BOOTSTRAP_RECHECK_MS : RETRY_MS,
    );
  },
};
