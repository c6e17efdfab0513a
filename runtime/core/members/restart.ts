/** Stops and starts members without discarding their data. */

import type { ObservedMember, ObservedPod } from '../cluster/observed.ts';
import { named, RETRY_MS, type Rule, wait } from '../cluster/rule.ts';
import { type Bootstrapped, type ClusterState, isReplacedVolume, type Slot } from '../cluster/state.ts';
import type { Placement } from '../cluster/steps.ts';
import { hasLargeDatabase } from '../hash-check/restart-scans.ts';
import { type MemberConfig, nextConfig, uncheckedConfig } from '../pods/member-config.ts';
import { allPods, checkMemberSpecs, isPodless, isRefused, isTerminal, placement } from '../pods/member-predicates.ts';
import { isPaused } from '../takeover/state/old-members.ts';
import { copiedFrom } from './copied-volumes.ts';

/**
 * Whether a Pod is all that keeps its deleted volume in existence. Kubernetes removes such a volume only after the Pod
 * object, even if its containers have terminated.
 */
const holdsVolume = ({ volumes }: ObservedMember, { incarnation }: ObservedPod): boolean =>
  volumes.some((volume) => volume.incarnation === incarnation && volume.deleting);

export const pause: Rule<Bootstrapped> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    if (!isPaused(s)) return undefined;
    const [lastCopy] = s.slots.flatMap(({ member, wantsMemoryStorage }) =>
      member.pods
        .filter((pod) => !pod.deleting && (!isTerminal(pod) || holdsVolume(member, pod)))
        // After a switch to in-memory storage, the next Pod would not mount the volume.
        .filter(
          ({ incarnation }) =>
            wantsMemoryStorage || !member.volumes.some((kept) => kept.incarnation === incarnation && !kept.deleting),
        )
        .map(({ name }) => ({ name, wantsMemoryStorage })),
    );
    if (lastCopy !== undefined) {
      return lastCopy.wantsMemoryStorage
        ? {
            do: 'AskHuman',
            reason: 'OptionsRefused',
            message: 'an in-memory cluster cannot be paused because it would lose its data: raise replicas',
          }
        : {
            do: 'AskHuman',
            reason: 'VolumeLost',
            message: `the volume of ${lastCopy.name} was deleted, and its data will be lost when the Pod terminates. Raise replicas, wait until the member is replaced, then set replicas to 0 again`,
          };
    }
    const pods = allPods(s).filter(({ deleting }) => !deleting);
    return pods.length === 0
      ? wait('Paused', 'replicas is 0: identity and volumes are kept, raise replicas to resume')
      : { do: 'DeletePods', reason: 'Paused', why: 'replicas is 0', pods: pods.map(named) };
  },
};

/**
 * Whether a new Pod starts without etcd's initial corruption check. After a full outage no peer is serving, and members
 * that start together would only wait for each other. With a large database, the peers would stop to answer it.
 */
export const skipsInitialCheck = (s: ClusterState, { volume }: Slot): boolean =>
  !s.observed.membership.known || (volume?.memberID !== undefined && hasLargeDatabase(s));

const startConfig = (s: ClusterState, slot: Slot, incarnation: string): MemberConfig | undefined =>
  (skipsInitialCheck(s, slot) ? uncheckedConfig : nextConfig)(s, slot, incarnation);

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
      if (isRefused(slot) || copiedFrom(s, slot) !== undefined || checkMemberSpecs([slot]) !== undefined) return [];
      if (isReplacedVolume(s, volume)) return [];
      const config = startConfig(s, slot, incarnation);
      return config === undefined ? [] : [placement(slot, incarnation, config, false)];
    });
    if (placements.length === 0) return undefined;
    // A Pod may be missing because the whole cluster is being deleted and the EtcdMembers have no deletion timestamp
    // yet.
    if (!namespaceTerminating.known) {
      return wait('Restarting', `the namespace cannot be read: ${namespaceTerminating.why}`, RETRY_MS);
    }
    if (!etcdCluster.known) return wait('Restarting', `the EtcdCluster cannot be read: ${etcdCluster.why}`, RETRY_MS);
    return { do: 'BringUp', why: 'its Pod is gone, but its volume is intact', placements };
  },
};
