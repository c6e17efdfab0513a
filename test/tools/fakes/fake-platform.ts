/** How long the platform takes for what a local cluster does at once. `harness.slowDown()` turns these delays on. */
import type { ContainerStateWaiting } from 'kubernetes-types/core/v1.js';

export type Platform = {
  /** From scheduling a Pod until its persistent volume is mounted. */
  readonly attachMs: number;
  /** How often the pull fails for each new Pod. Every Pod pulls, as under the `AlwaysPullImages` admission plugin. */
  readonly failedPulls: number;
  /** The duration of the pull that succeeds. */
  readonly pullMs: number;
  /** How long disk pressure lasts. It visits the nodes in turn, one every {@link PRESSURE_INTERVAL_MS}. */
  readonly pressureMs: number;
  /** Until a Service follows a change of its endpoints. */
  readonly serviceMs: number;
  /** Until a load balancer sends clients to a new target. It drops a target as fast as a Service does. */
  readonly loadBalancerMs: number;
};

export const PRESSURE_INTERVAL_MS = 1_800_000;

export const INSTANT_PLATFORM: Platform = {
  attachMs: 0,
  failedPulls: 0,
  pullMs: 0,
  pressureMs: 0,
  serviceMs: 0,
  loadBalancerMs: 0,
};

export const SLOW_PLATFORM: Platform = {
  attachMs: 200_000,
  failedPulls: 1,
  pullMs: 30_000,
  // The default of the kubelet's `evictionPressureTransitionPeriod`.
  pressureMs: 300_000,
  serviceMs: 10_000,
  loadBalancerMs: 120_000,
};

/** What a container waits for before its first start, and the time at which that ends. */
export type SetupPhase = { readonly waiting: ContainerStateWaiting; readonly until: number };

const CREATING = { reason: 'ContainerCreating' };
const PULL_ERROR = { reason: 'ErrImagePull', message: 'pull QPS exceeded' };
const PULL_BACK_OFF = { reason: 'ImagePullBackOff', message: 'Back-off pulling image: pull QPS exceeded' };

/** The kubelet pulls only after it has mounted the volumes, and keeps reporting the last error while it pulls again. */
export const setupPhases = (
  { attachMs, failedPulls, pullMs }: Platform,
  { from, hasVolume }: { readonly from: number; readonly hasVolume: boolean },
): readonly SetupPhase[] => {
  const phases: SetupPhase[] = [];
  const add = (waiting: ContainerStateWaiting, ms: number): void => {
    if (ms > 0) phases.push({ waiting, until: (phases.at(-1)?.until ?? from) + ms });
  };
  add(CREATING, hasVolume ? attachMs : 0);
  for (let failure = 0; failure < failedPulls; failure += 1) {
    add(PULL_ERROR, 5_000);
    add(PULL_BACK_OFF, Math.min(300_000, 10_000 * 2 ** failure));
  }
  add(failedPulls > 0 ? PULL_BACK_OFF : CREATING, pullMs);
  return phases;
};
