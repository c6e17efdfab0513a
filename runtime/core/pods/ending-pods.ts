/** For Pods that are being deleted and must be gone before a recovery or a restore replaces their data. */
import type { ObservedPod } from '../cluster/observed.ts';

/** A Pod has thirty seconds to end. If it takes longer than this, its node does not answer. */
export const STUCK_AFTER_MS = 60_000;

export const placesOf = (pods: readonly ObservedPod[]): string =>
  pods.map(({ name, node }) => (node === undefined ? name : `${name} on node ${node}`)).join(', ');
