/**
 * Handles members on an unavailable node. The controller cannot distinguish a machine that is off from one that is
 * partitioned from the control plane while etcd keeps running, so it never force-deletes anything there. Instead, it
 * gives the node time to return, then removes the member from etcd through the others and creates a new one under
 * another name, which is safe in both cases.
 */

import type { Instant } from '../cluster/fact.ts';
import type { ObservedNode, ObservedPod, ObservedVolume, Patience } from '../cluster/observed.ts';
import type { Replacement } from '../cluster/rule.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { isDataless, safeWithout } from '../pods/member-predicates.ts';
import { repairHeld } from './repair-budget.ts';

/** A reboot takes minutes, and waiting for it is cheaper than copying the database to a new member. */
const PATIENCE: Patience = { nodeMs: 600_000, memoryNodeMs: 60_000 };

export type NodeLoss = {
  /**
   * The state of the node and what the controller will do. It contains no elapsed time, because every change would cost
   * a status write.
   */
  readonly says: string;
  /** Only the state of the node, for the repair record. */
  readonly why: string;
  /** When the member starts to count as lost. Undefined if it never will. */
  readonly at: Instant | undefined;
  /** Whether the Node is deleted or tainted, which confirms that the machine is off. An unreachable node may return. */
  readonly proven: boolean;
  /** Name of the node. Undefined if the volume can be mounted on several nodes. */
  readonly node: string | undefined;
  /** etcd on the node still responds, so the machine is running. */
  readonly etcdReachable?: true;
};

const clockTime = (at: Instant): string => `${new Date(at).toISOString().slice(0, 19)}Z`;

const stateOf = (node: Exclude<ObservedNode, { is: 'ready' }>): string =>
  node.is === 'gone'
    ? 'no longer exists'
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
      ? `the member continues when the node returns. If the others have quorum, it is replaced after ${clockTime(at)}, or immediately if you delete the Node. Do that only if its machine is off`
      : 'the member is replaced as soon as the others have quorum';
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
    return loss(home.value.node, nodeMs, `${home.value.name}, which holds its volume,`, home.value.nodeName);
  }
  const { host, node } = pod;
  if (!isAway(host)) return undefined;
  // The node is unreachable for Kubernetes but not for etcd. The member still votes and has its data, so nothing is
  // lost.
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
    says: `${why}: the Pod is recreated on its volume once Kubernetes has removed it`,
  };
};

export const isLostWithNode = (s: ClusterState, slot: Slot): boolean => {
  const at = nodeLoss(s, slot)?.at;
  return at !== undefined && at <= s.observed.now;
};

/**
 * Like {@link nodeLoss}, but for a volume that is still being seeded. No client has written to it, so seeding another
 * volume loses nothing and is cheaper than a long wait. It therefore uses the shorter timeout of in-memory members.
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
    const then = node.is === 'notReady' ? `after ${clockTime(at)} unless the node returns` : 'now';
    return {
      at,
      node: name,
      proven: node.is !== 'notReady',
      why,
      says: `${why}: the operator starts over on another node ${then}`,
    };
  };
  if (pod?.node !== undefined) {
    const { node, host } = pod;
    if (!isAway(host)) return undefined;
    if (host.is === 'notReady' || volume === undefined) return lost(host, `node ${node}`, node);
  }
  if (pinned !== undefined && isAway(pinned.node))
    return lost(pinned.node, `${pinned.name}, which holds the new volume,`, pinned.nodeName);
  if (pod?.node === undefined) return undefined;
  // Kubernetes itself removes the Pods of such a node, and another node can mount this volume.
  const why = `node ${pod.node} is deleted or out of service`;
  return {
    at: undefined,
    proven: false,
    node: pod.node,
    why,
    says: `${why}: the operator continues once Kubernetes has removed Pod ${pod.name}`,
  };
};

/**
 * Whether a Pod is terminating on an unavailable node, which lasts until the node returns or Kubernetes removes the
 * Pod. If its data was never exposed to clients, the controller does not wait for it, because its name is never reused.
 */
export const isLeftBehind = ({ deleting, host }: ObservedPod): boolean => deleting && isAway(host);

/**
 * The voters to replace because of {@link nodeLoss}. A learner on a lost node is removed by continueChange instead,
 * after which scale adds a new one.
 */
export const lostWithNodes = (s: ClusterState): readonly Replacement[] =>
  s.occupied.flatMap((slot) => {
    const { entry } = slot;
    if (!entry.known || entry.value === undefined || entry.value.isLearner) return [];
    const found = nodeLoss(s, slot);
    if (found === undefined || !isLostWithNode(s, slot) || isDataless(slot)) return [];
    const safe = safeWithout(s, entry.value.id);
    const { why, proven } = found;
    // A confirmed loss needs no limit. Otherwise the repair budget applies, or an unstable network would cause endless
    // replacements.
    if (proven) return [{ slot, why, reason: 'NodeLost', safe }];
    const instead = repairHeld(s, slot, 'NodeLost', why);
    return [{ slot, why, reason: 'NodeLost', cause: 'NodeLost', safe: safe && instead === undefined, instead }];
  });

/**
 * Whether a Pod is terminating on a node that is deleted, out of service, or has been unready for too long. Kubernetes
 * may never confirm its termination, so a finalizer need not wait for it, but no other Pod may ever start on its
 * volume.
 */
export const isAbandoned = (s: ClusterState, { deleting, host }: ObservedPod): boolean =>
  deleting &&
  isAway(host) &&
  (host.is !== 'notReady' || host.since + (s.observed.patience ?? PATIENCE).nodeMs <= s.observed.now);
