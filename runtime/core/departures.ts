/**
 * Lists the members that a step takes away from their clients by choice, and decides whether the network is ready for
 * that. Repairs are no choice, and neither is a pause. See docs/design/stopping-members.md.
 */

import { type Hold, wait } from './cluster/hold.ts';
import type { ClusterState, Slot } from './cluster/state.ts';
import type { BeginOperation, ObjectName } from './cluster/steps.ts';
import { MAX_QUICK_DEFRAG_BYTES } from './defragmentation/threshold.ts';
import { mayNeedRollout } from './rollout/restarts.ts';
import { minReadyMs } from './updates/stopping.ts';

/** Undefined if the step takes no member away. Empty for an old member of a takeover, which has no slot. */
export type Departure = readonly Slot[] | undefined;

const departureOf = (s: ClusterState, leaves: (slot: Slot) => boolean): Departure => {
  const slots = s.occupied.filter(leaves);
  return slots.length === 0 ? undefined : slots;
};

export const departureOfPods = (s: ClusterState, pods: readonly (ObjectName | undefined)[]): Departure =>
  departureOf(s, ({ pod }) => pod !== undefined && pods.some((named) => named?.uid === pod.uid));

export const departureOfMember = (s: ClusterState, name: string | undefined): Departure =>
  departureOf(s, ({ member, serving }) => serving && member.name === name);

export const departureOfOperation = (s: ClusterState, { kind, target, cause }: BeginOperation): Departure => {
  if (kind === 'RemoveOldMember') return [];
  return cause === undefined ? departureOfMember(s, target) : undefined;
};

/** A member stays in the client Service during a short defragmentation. */
export const departureOfDefrag = (
  s: ClusterState,
  step: { readonly pod: ObjectName; readonly inUse: bigint },
): Departure => (step.inUse > MAX_QUICK_DEFRAG_BYTES ? departureOfPods(s, [step.pod]) : undefined);

/** No watch reports an alarm or a slow member, so the members are still probed during a long wait. */
const MAX_RECHECK_MS = 15_000;

const isInService = ({ serving, pod }: Slot): boolean => serving && pod?.diverted !== true;

/** A Pod is an endpoint of the Service from when it is both ready and selected. */
const inServiceSince = ({ pod }: Slot): number => Math.max(pod?.readySince ?? 0, pod?.openedAt ?? 0);

/**
 * Holds a departure until the members that take over its clients have been in the client Service for `minReadySeconds`,
 * because a load balancer takes minutes to use a new target. For a change that may end an outage, one of them is
 * enough.
 */
export const waitForTargets = (s: ClusterState, leaving: readonly Slot[]): Hold | undefined => {
  const hasNoClients = leaving.length > 0 && !leaving.some(isInService);
  if (minReadyMs(s) === 0 || hasNoClients) return undefined;
  const oldestFirst = s.occupied
    .filter((slot) => isInService(slot) && !leaving.includes(slot))
    .toSorted((a, b) => inServiceSince(a) - inServiceSince(b));
  const awaited = oldestFirst.at(mayNeedRollout(s) ? 0 : -1);
  if (awaited === undefined) return undefined;
  const remainingMs = inServiceSince(awaited) + minReadyMs(s) - s.observed.now;
  const message = `no member leaves the client Service until ${awaited.member.name} has been in it for minReadySeconds`;
  return remainingMs > 0 ? wait('Starting', message, Math.min(remainingMs, MAX_RECHECK_MS)) : undefined;
};
