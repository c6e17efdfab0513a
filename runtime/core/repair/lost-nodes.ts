/**
 * Members on an unavailable node. The machine may be off, or only cut off from the control plane while its etcd still runs. The
 * runtime cannot see the difference, so it never force-deletes anything there. It first gives the node time to return. Then the
 * other members remove the member from etcd, and the runtime makes a new one under another name. That is safe in both cases.
 */

import type { Instant } from '../cluster/fact.ts';
import type { ObservedNode, ObservedPod, ObservedVolume, Patience } from '../cluster/observed.ts';
import type { Replacement } from '../cluster/rule.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { isDataless, safeWithout } from '../pods/member-predicates.ts';
import { repairHeld } from './repair-budget.ts';

/** A reboot takes minutes. Waiting for it costs less than copying the database to a new member. */
const PATIENCE: Patience = { nodeMs: 600_000, memoryNodeMs: 60_000 };

export type NodeLoss = {
  /**
   * The state of the node and what the runtime will do. The text contains no running time: each change of it would cost a write.
   */
  readonly says: string;
  /** The state of the node only, for the record of the repair. */
  readonly why: string;
  /** When the member begins to count as lost. Undefined if it will not. */
  readonly at: Instant | undefined;
  /** The Node object is gone or tainted, which proves that the machine is off. A node that is only silent may return. */
  readonly proven: boolean;
  /** Name of the node. Undefined if the volume can be mounted on several nodes. */
  readonly node: string | undefined;
  /** etcd on the node still responds, so the machine is running. */
  readonly etcdReachable?: true;
};

const clockTime = (at: Instant): string => `${new Date(at).toISOString().slice(0, 19)}Z`;

const stateOf = (node: Exclude<ObservedNode, { is: 'ready' }>): string =>
  node.is === 'gone'
    ? 'does not exist any more'
    : node.is === 'outOfService'
      ? 'is out of service'
      : `has not been ready since ${clockTime(node.since)}`;

/** Whether the node is unavailable: not ready, out of service or deleted. */
export const isAway = (node: ObservedNode | undefined): node is Exclude<ObservedNode, { is: 'ready' }> =>
  node !== undefined && node.is !== 'ready';

const loss = (
  node: Exclude<ObservedNode, { is: 'ready' }>,
  patienceMs: number,
  what: string,
  name: string | undefined,
): NodeLoss => {
  const at = node.is === 'notReady' ? node.since + patienceMs : 0;
  const then =
    node.is === 'notReady'
      ? `the member continues when the node returns. If the others hold quorum, it is replaced from ${clockTime(at)} on, or at once if you delete the Node. Do that only if its machine is off`
      : 'the member is replaced as soon as the others hold quorum';
  return {
    at,
    node: name,
    proven: node.is !== 'notReady',
    why: `${what} ${stateOf(node)}`,
    says: `${what} ${stateOf(node)}: ${then}`,
  };
};

/** What the state of its node means for a member. Undefined if the node is ready. */
export const nodeLoss = (s: ClusterState, slot: Slot): NodeLoss | undefined => {
  const { pod, volume, volatile } = slot;
  if (pod === undefined) return undefined;
  const { nodeMs, memoryNodeMs } = s.observed.patience ?? PATIENCE;
  const home = volume?.home;
  if (pod.node === undefined) {
    if (home?.known !== true || !isAway(home.value.node)) return undefined;
    return loss(home.value.node, nodeMs, `${home.value.name}, on which its volume is,`, home.value.nodeName);
  }
  const { host, node } = pod;
  if (!isAway(host)) return undefined;
  // Kubernetes does not reach the node, but etcd does. The member still votes and has its data, so nothing is lost.
  if (slot.identity.is === 'proven' && !pod.deleting) {
    const why = `node ${node} ${stateOf(host)}`;
    return { at: undefined, proven: false, node, etcdReachable: true, why, says: `${why}, but its etcd still votes` };
  }
  if (volatile) return loss(host, memoryNodeMs, `node ${node}`, node);
  if (host.is === 'notReady') return loss(host, nodeMs, `node ${node}`, node);
  // Kubernetes itself removes the Pods of such a node. If another node can mount the volume, nothing is lost.
  if (home?.known === true && isAway(home.value.node)) return loss(home.value.node, nodeMs, home.value.name, node);
  const why = `node ${node} ${stateOf(host)}`;
  return {
    at: undefined,
    proven: false,
    node,
    why,
    says: `${why}: the Pod is made again on its volume once Kubernetes has removed it`,
  };
};

export const isLostWithNode = (s: ClusterState, slot: Slot): boolean => {
  const at = nodeLoss(s, slot)?.at;
  return at !== undefined && at <= s.observed.now;
};

/**
 * Like {@link nodeLoss}, but for a volume that is still being filled. Its data was fetched or copied, and no client has written
 * to it. To fill another volume loses nothing and costs less than a long wait. So this waits only as long as for members in
 * memory.
 */
export const fillingLoss = (
  s: ClusterState,
  pod: ObservedPod | undefined,
  volume: ObservedVolume | undefined,
): NodeLoss | undefined => {
  const home = volume?.home;
  const pinned = home?.known === true && isAway(home.value.node) ? home.value : undefined;
  const { memoryNodeMs } = s.observed.patience ?? PATIENCE;
  const lost = (node: Exclude<ObservedNode, { is: 'ready' }>, what: string, name: string | undefined): NodeLoss => {
    const at = node.is === 'notReady' ? node.since + memoryNodeMs : 0;
    const why = `${what} ${stateOf(node)}`;
    const then = node.is === 'notReady' ? `from ${clockTime(at)} on, unless the node returns` : 'now';
    return {
      at,
      node: name,
      proven: node.is !== 'notReady',
      why,
      says: `${why}: the runtime begins again on another node ${then}`,
    };
  };
  if (pod?.node !== undefined) {
    const { node, host } = pod;
    if (!isAway(host)) return undefined;
    if (host.is === 'notReady' || volume === undefined) return lost(host, `node ${node}`, node);
  }
  if (pinned !== undefined && isAway(pinned.node))
    return lost(pinned.node, `${pinned.name}, on which the new volume is,`, pinned.nodeName);
  if (pod?.node === undefined) return undefined;
  // Kubernetes itself removes the Pods of such a node, and another node can mount this volume.
  const why = `node ${pod.node} is deleted or out of service`;
  return {
    at: undefined,
    proven: false,
    node: pod.node,
    why,
    says: `${why}: the runtime continues once Kubernetes has removed Pod ${pod.name}`,
  };
};

/**
 * Whether a Pod is being deleted on an unavailable node. It ends when the node returns or Kubernetes removes it. If no client
 * could reach its data yet, the runtime does not wait for it, because its name is never used again.
 */
export const isLeftBehind = ({ deleting, host }: ObservedPod): boolean => deleting && isAway(host);

/**
 * Voters to replace because of {@link nodeLoss}. The rule continueChange removes a learner on a lost node, and scale adds a new
 * one.
 */
export const lostWithNodes = (s: ClusterState): readonly Replacement[] =>
  s.occupied.flatMap((slot) => {
    const { entry } = slot;
    if (!entry.known || entry.value === undefined || entry.value.isLearner) return [];
    const found = nodeLoss(s, slot);
    if (found === undefined || !isLostWithNode(s, slot) || isDataless(slot)) return [];
    const safe = safeWithout(s, entry.value.id);
    const { why, proven } = found;
    // A proven loss needs no limit. Without proof the repair budget applies, or an unstable network would cause replacements for
    // ever.
    if (proven) return [{ slot, why, reason: 'NodeLost', safe }];
    const instead = repairHeld(s, slot, 'NodeLost', why);
    return [{ slot, why, reason: 'NodeLost', cause: 'NodeLost', safe: safe && instead === undefined, instead }];
  });

/**
 * Whether a Pod is being deleted on a lost node: deleted, out of service, or not ready for too long. Kubernetes may never confirm
 * that the Pod has ended. So a finalizer need not wait for it, but the runtime must never start another Pod on its volume.
 */
export const isAbandoned = (s: ClusterState, { deleting, host }: ObservedPod): boolean =>
  deleting &&
  isAway(host) &&
  (host.is !== 'notReady' || host.since + (s.observed.patience ?? PATIENCE).nodeMs <= s.observed.now);
