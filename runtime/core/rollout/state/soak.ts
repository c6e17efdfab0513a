/** Watches one member after a change. Many mistakes let etcd start, and do their harm a little later. */

import type { EtcdQuorumStatus } from '../../../../api/generated/etcdquorum.gen.ts';
import type { Instant } from '../../cluster/fact.ts';
import { mayTurnOutSlow } from '../../cluster/latency.ts';
import type { Observed } from '../../cluster/observed.ts';
import type { RevisionSlot } from './revision.ts';

/** What a member is compared with. */
export type Baseline = Pick<NonNullable<EtcdQuorumStatus['trial']>, 'soak' | 'problemsBefore'>;

/** The Pod that is being watched, from the moment that it was first seen to serve. */
type Soak = NonNullable<Baseline['soak']>;

/** How long the member has to serve without an interruption. */
export const soakMs = ({ timeouts }: Observed): number => timeouts?.soakMs ?? 30_000;

/** A member that has not managed that by then does not stay healthy. */
export const SOAK_DEADLINE_MS = 120_000;

export const isWatched = (soak: Soak | undefined, { pod }: RevisionSlot): soak is Soak =>
  soak !== undefined && soak.podUID === pod?.uid;

export const watchedSince = (soak: Soak | undefined, slot: RevisionSlot): Instant | undefined =>
  isWatched(soak, slot) && soak.since !== undefined ? Date.parse(soak.since) : undefined;

export const soakOf = ({ pod }: RevisionSlot): Soak => ({
  podUID: pod?.uid ?? '',
  containerID: pod?.container.id ?? '',
});

/** When a member that has served since then will have done so for long enough. A simulated Pod does not wait. */
export const servedLongEnoughAt = ({ pod }: RevisionSlot, since: Instant, observed: Observed): Instant =>
  pod?.readySince === undefined ? 0 : Math.max(pod.readySince, since) + soakMs(observed);

const isHealthy = (
  { problemsBefore }: Baseline,
  { serving, pod }: RevisionSlot,
  { latencies, now }: Observed,
): boolean =>
  serving &&
  pod?.etcd.known === true &&
  (latencies === undefined ||
    problemsBefore?.includes('MemberSlow') === true ||
    !mayTurnOutSlow(latencies, pod.name, now));

/** The earliest time at which the member can have passed. It moves on while the member is not healthy. */
export const soakEnd = (baseline: Baseline, slot: RevisionSlot, observed: Observed): Instant => {
  const { soak } = baseline;
  if (!isHealthy(baseline, slot, observed)) return observed.now + soakMs(observed);
  return servedLongEnoughAt(slot, watchedSince(soak, slot) ?? observed.now, observed);
};
