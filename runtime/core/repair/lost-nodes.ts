/**
 * Handles members on an unavailable node. The controller cannot distinguish a machine that is off from one that is
 * partitioned from the control plane while etcd keeps running, so it never force-deletes anything there. Instead, it
 * gives the node time to return, then removes the member from etcd through the others and creates a new one under
 * another name, which is safe in both cases.
 */

import type { Instant } from '../cluster/fact.ts';
import type { ObservedNode, ObservedPod, ObservedVolume, Timeouts } from '../cluster/observed.ts';
import type { Replacement } from '../cluster/rule.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { hasLostData, hasQuorumWithout } from '../pods/member-predicates.ts';
import { holdRepair } from './repair-budget.ts';

/** A reboot takes minutes, and waiting for it is cheaper than copying the database to a new member. */
export const DEFAULT_TIMEOUTS: Timeouts = { nodeMs: 600_000, memoryNodeMs: 60_000 };

export type NodeLoss = {
  /**
   * The state of the node and what the controller will do. It contains no elapsed time, because every change would cost
   * a status write.
   */
  readonly message: string;
  /** Only the state of the node, for the repair record. */
  readonly why: string;
  /** When the member starts to count as lost. Undefined if it never will. */
  readonly at: Instant | undefined;
  /** Whether the Node is deleted or tainted, which confirms that the machine is off. An unreachable node may return. */
  readonly confirmed: boolean;
  /** Name of the node. Undefined if the volume can be mounted on several nodes. */
  readonly node: string | undefined;
  /** etcd on the node still responds, so the machine is running. */
  readonly etcdReachable?: true;
};

const formatTime = (at: Instant): string => `${new Date(at).toISOString().slice(0, 19)}Z`;

const describeNodeState = (node: Exclude<ObservedNode, { is: 'ready' }>): string =>
  node.is === 'gone'
    ? 'no longer exists'
    : node.is === 'outOfService'
      ? 'is out of service'
      : `has not been ready since ${formatTime(node.since)}`;

/** Whether the node is unavailable: not ready, out of service or deleted. */
export const isNodeUnavailable = (node: ObservedNode | undefined): node is Exclude<ObservedNode, { is: 'ready' }> =>
  node !== undefined && node.is !== 'ready';

const buildNodeLoss = (
  node: Exclude<ObservedNode, { is: 'ready' }>,
  timeoutMs: number,
  what: string,
  name: string | undefined,
): NodeLoss => {
  const at = node.is === 'notReady' ? node.since + timeoutMs : 0;
  const then =
    node.is === 'notReady'
      ? `the member continues when the node returns. If the others have quorum, it is replaced after ${formatTime(at)}, or immediately if you delete the Node. Do that only if its machine is off`
      : 'the member is replaced as soon as the others have quorum';
  return {
    at,
    node: name,
    confirmed: node.is !== 'notReady',
    why: `${what} ${describeNodeState(node)}`,
    message: `${what} ${describeNodeState(node)}: ${then}`,
  };
};

/** What the state of its node means for a member. Undefined if the node is ready. */
export const nodeLoss = (s: ClusterState, slot: Slot): NodeLoss | undefined => {
  const { pod, volume, hasMemoryStorage } = slot;
  if (pod === undefined) return undefined;
  const { nodeMs, memoryNodeMs } = s.observed.timeouts ?? DEFAULT_TIMEOUTS;
  const home = volume?.home;
  if (pod.node === undefined) {
    if (home?.known !== true || !isNodeUnavailable(home.value.node)) return undefined;
    return buildNodeLoss(home.value.node, nodeMs, `${home.value.name}, which holds its volume,`, home.value.nodeName);
  }
  const { host, node } = pod;
  if (!isNodeUnavailable(host)) return undefined;
  // The node is unreachable for Kubernetes but not for etcd. The member still votes and has its data, so nothing is
  // lost.
  if (slot.identity.is === 'verified' && !pod.deleting) {
    const why = `node ${node} ${describeNodeState(host)}`;
    return {
      at: undefined,
      confirmed: false,
      node,
      etcdReachable: true,
      why,
      message: `${why}, but its etcd still votes`,
    };
  }
  if (hasMemoryStorage) return buildNodeLoss(host, memoryNodeMs, `node ${node}`, node);
  if (host.is === 'notReady') return buildNodeLoss(host, nodeMs, `node ${node}`, node);
  // Kubernetes itself removes the Pods of such a node. If another node can mount the volume, nothing is lost.
  if (home?.known === true && isNodeUnavailable(home.value.node))
    return buildNodeLoss(home.value.node, nodeMs, home.value.name, node);
  const why = `node ${node} ${describeNodeState(host)}`;
  return {
    at: undefined,
    confirmed: false,
    node,
    why,
    message: `${why}: the Pod is recreated on its volume once Kubernetes has removed it`,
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
export const seedNodeLoss = (
  s: ClusterState,
  pod: ObservedPod | undefined,
  volume: ObservedVolume | undefined,
): NodeLoss | undefined => {
  const home = volume?.home;
  const pinned = home?.known === true && isNodeUnavailable(home.value.node) ? home.value : undefined;
  const { memoryNodeMs } = s.observed.timeouts ?? DEFAULT_TIMEOUTS;
  const lost = (node: Exclude<ObservedNode, { is: 'ready' }>, what: string, name: string | undefined): NodeLoss => {
    const at = node.is === 'notReady' ? node.since + memoryNodeMs : 0;
    const why = `${what} ${describeNodeState(node)}`;
    const then = node.is === 'notReady' ? `after ${formatTime(at)} unless the node returns` : 'now';
    return {
      at,
      node: name,
      confirmed: node.is !== 'notReady',
      why,
      message: `${why}: the operator starts over on another node ${then}`,
    };
  };
  if (pod?.node !== undefined) {
    const { node, host } = pod;
    if (!isNodeUnavailable(host)) return undefined;
    if (host.is === 'notReady' || volume === undefined) return lost(host, `node ${node}`, node);
  }
  if (pinned !== undefined && isNodeUnavailable(pinned.node))
    return lost(pinned.node, `${pinned.name}, which holds the new volume,`, pinned.nodeName);
  if (pod?.node === undefined) return undefined;
  // Kubernetes itself removes the Pods of such a node, and another node can mount this volume.
  const why = `node ${pod.node} is deleted or out of service`;
  return {
    at: undefined,
    confirmed: false,
    node: pod.node,
    why,
    message: `${why}: the operator continues once Kubernetes has removed Pod ${pod.name}`,
  };
};

/**
 * Whether a Pod is terminating on an unavailable node, which lasts until the node returns or Kubernetes removes the
 * Pod. If its data was never exposed to clients, the controller does not wait for it, because its name is never reused.
 */
export const isTerminatingOnUnavailableNode = ({ deleting, host }: ObservedPod): boolean =>
  deleting && isNodeUnavailable(host);

/**
 * The voters to replace because of {@link nodeLoss}. A learner on a lost node is removed by continueChange instead,
 * after which scale adds a new one.
 */
export const votersOnLostNodes = (s: ClusterState): readonly Replacement[] =>
  s.occupied.flatMap((slot) => {
    const { entry } = slot;
    if (!entry.known || entry.value === undefined || entry.value.isLearner) return [];
    const found = nodeLoss(s, slot);
    if (found === undefined || !isLostWithNode(s, slot) || hasLostData(slot)) return [];
    const safe = hasQuorumWithout(s, entry.value.id);
    const { why, confirmed } = found;
    // A confirmed loss needs no limit. Otherwise the repair budget applies, or an unstable network would cause endless
    // replacements.
    if (confirmed) return [{ slot, why, reason: 'NodeLost', safe }];
    const holdStep = holdRepair(s, slot, 'NodeLost', why);
    return [{ slot, why, reason: 'NodeLost', cause: 'NodeLost', safe: safe && holdStep === undefined, holdStep }];
  });

/**
 * Whether a Pod is terminating on a node that is deleted, out of service, or has been unready for too long. Kubernetes
 * may never confirm its termination, so a finalizer need not wait for it, but no other Pod may ever start on its
 * volume.
 */
export const isAbandoned = (s: ClusterState, { deleting, host }: ObservedPod): boolean =>
  deleting &&
  isNodeUnavailable(host) &&
  (host.is !== 'notReady' || host.since + (s.observed.timeouts ?? DEFAULT_TIMEOUTS).nodeMs <= s.observed.now);
