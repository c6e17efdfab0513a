/** Stops and starts members without discarding their data. */

import type { Hold, StartBlocker } from '../cluster/hold.ts';
import { wait } from '../cluster/hold.ts';
import type { ObservedMember, ObservedPod } from '../cluster/observed.ts';
import { named, RETRY_MS, type Rule } from '../cluster/rule.ts';
import { type Bootstrapped, type ClusterState, isReplacedVolume, type Slot } from '../cluster/state.ts';
import type { ObjectName, Placement } from '../cluster/steps.ts';
import { hasLargeDatabase } from '../hash-check/restart-scans.ts';
import { type MemberConfig, nextConfig, uncheckedConfig, withoutClients } from '../pods/member-config.ts';
import { allPods, checkMemberSpecs, isPodless, isRefused, isTerminal, placement } from '../pods/member-predicates.ts';
import { isPaused } from '../takeover/state/old-members.ts';
import { copiedFrom } from './copied-volumes.ts';
import { releaseBudget } from './disruption-budget.ts';
import { startsUnreachable } from './older-data.ts';
import { markStoppedVolumes } from './stopped-volumes.ts';

/**
 * Whether a Pod is all that keeps its deleted volume in existence. Kubernetes removes such a volume only after the Pod
 * object, even if its containers have terminated.
 */
const holdsVolume = ({ volumes }: ObservedMember, { incarnation }: ObservedPod): boolean =>
  volumes.some((volume) => volume.incarnation === incarnation && volume.deleting);

/** A Pod whose data would not outlast a pause. */
const findLastCopy = (s: ClusterState): { readonly name: string; readonly isInMemory: boolean } | undefined =>
  s.slots.flatMap(({ member, wantsMemoryStorage: isInMemory }) =>
    member.pods
      .filter((pod) => !pod.deleting && (!isTerminal(pod) || holdsVolume(member, pod)))
      // After a switch to in-memory storage, the next Pod would not mount the volume.
      .filter(
        ({ incarnation }) =>
          isInMemory || !member.volumes.some((kept) => kept.incarnation === incarnation && !kept.deleting),
      )
      .map(({ name }) => ({ name, isInMemory })),
  )[0];

/** The Pods that a pause has yet to stop. There are none if it would lose data. */
export const podsToPause = (s: ClusterState): readonly ObjectName[] =>
  isPaused(s) && findLastCopy(s) === undefined ? allPods(s).flatMap((pod) => (pod.deleting ? [] : named(pod))) : [];

export const pause: Rule<Bootstrapped> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    if (!isPaused(s)) return undefined;
    const { operation } = s.quorum.status;
    if (operation !== undefined && s.observed.membership.known)
      return wait('Paused', `the members stop once ${operation.kind} of ${operation.target} has ended`, RETRY_MS);
    const lastCopy = findLastCopy(s);
    if (lastCopy?.isInMemory === true) {
      const message = 'an in-memory cluster cannot be paused because it would lose its data: raise replicas';
      return { do: 'AskHuman', reason: 'OptionsRefused', message };
    }
    if (lastCopy !== undefined) {
      const message = `the volume of ${lastCopy.name} was deleted, and its data will be lost when the Pod terminates. Raise replicas, wait until the member is replaced, then set replicas to 0 again`;
      return { do: 'AskHuman', reason: 'VolumeLost', message };
    }
    const pods = podsToPause(s);
    return pods.length === 0
      ? (markStoppedVolumes(s) ??
          (allPods(s).length === 0 ? releaseBudget(s) : undefined) ??
          wait('Paused', 'replicas is 0: identity and volumes are kept, raise replicas to resume'))
      : { do: 'DeletePods', reason: 'Paused', why: 'replicas is 0', pods };
  },
};

/**
 * Whether a new Pod starts without etcd's initial corruption check. After a full outage no peer is serving, and members
 * that start together would only wait for each other. With a large database, the peers would stop to answer it.
 */
export const skipsInitialCheck = (s: ClusterState, { volume }: Slot): boolean =>
  !s.observed.membership.known || (volume?.memberID !== undefined && hasLargeDatabase(s));

const startConfig = (s: Bootstrapped, slot: Slot, incarnation: string): MemberConfig | undefined => {
  const config = (skipsInitialCheck(s, slot) ? uncheckedConfig : nextConfig)(s, slot, incarnation);
  return config && startsUnreachable(s) ? withoutClients(config) : config;
};

/** What forbids starting this member in particular. Its status reports that, and the other members start. */
export const findStartBlocker = (s: ClusterState, slot: Slot): StartBlocker | undefined => {
  if (copiedFrom(s, slot) !== undefined) return 'CopiedNamespace';
  if (checkMemberSpecs([slot]) !== undefined) return 'UnknownSettings';
  return isRefused(slot) || (slot.volume !== undefined && isReplacedVolume(s, slot.volume)) ? 'ForeignData' : undefined;
};

/** The operation that adds a learner creates its Pod, after checks of its own. */
const isAboutToJoin = ({ quorum }: Bootstrapped, { member, pod, entry }: Slot): boolean =>
  quorum.status.operation?.kind === 'AddMember' &&
  quorum.status.operation.target === member.name &&
  pod === undefined &&
  entry.known &&
  entry.value?.isLearner === true;

const mayBeDeleted = (why: string): Hold => ({ ...wait('Restarting', why, RETRY_MS), holdsBack: 'Deletion' });

/**
 * Recreates missing Pods on intact volumes. This must work without a quorum, because it is the only way to regain one
 * after a full outage.
 */
export const recreatePods: Rule<Bootstrapped> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { namespaceTerminating, etcdCluster } = s.observed;
    // A member whose EtcdMember was deleted is only restarted if the cluster has no quorum.
    const lost = s.occupied.filter(
      (slot) =>
        isPodless(slot) &&
        !isAboutToJoin(s, slot) &&
        (!slot.member.deleting || !s.observed.membership.known) &&
        !(slot.entry.known && slot.entry.value === undefined),
    );
    if (lost.length === 0) return undefined;
    const terminated = lost.flatMap(({ pod, volume }) =>
      pod !== undefined && !pod.deleting && volume !== undefined && !volume.deleting ? [named(pod)] : [],
    );
    if (terminated.length > 0) {
      return {
        do: 'DeletePods',
        reason: 'Restarting',
        why: 'the Pod terminated and is being recreated on its volume',
        pods: terminated,
      };
    }
    const placements = lost.flatMap((slot): Placement[] => {
      const { incarnation, pod, volume, wantsMemoryStorage } = slot;
      if (
        pod !== undefined ||
        wantsMemoryStorage ||
        incarnation === undefined ||
        volume === undefined ||
        volume.deleting
      )
        return [];
      if (findStartBlocker(s, slot) !== undefined) return [];
      const config = startConfig(s, slot, incarnation);
      return config === undefined ? [] : [placement(slot, incarnation, config, false)];
    });
    if (placements.length === 0) return undefined;
    // A Pod may be missing because the whole cluster is being deleted and the EtcdMembers have no deletion timestamp
    // yet.
    if (!namespaceTerminating.known) return mayBeDeleted(`the namespace cannot be read: ${namespaceTerminating.why}`);
    if (!etcdCluster.known) return mayBeDeleted(`the EtcdCluster cannot be read: ${etcdCluster.why}`);
    return { do: 'BringUp', why: 'its Pod is gone, but its volume is intact', placements };
  },
};
