/** Helpers for terminating Pods that must be gone before a recovery or restore replaces their data. */
import type { ObservedPod } from '../cluster/observed.ts';

/** The grace period is 30 seconds, so a Pod that takes longer than this is on an unresponsive node. */
export const STUCK_AFTER_MS = 60_000;

export const describePodLocations = (pods: readonly ObservedPod[]): string =>
  pods.map(({ name, node }) => (node === undefined ? name : `${name} on node ${node}`)).join(', ');

/** What lets the operator go on if it cannot confirm that the Pods on a node have stopped. */
export const FENCING_ADVICE =
  'Bring the node back; or make sure that it is powered off, then run "kubectl taint nodes NODE node.kubernetes.io/out-of-service=nodeshutdown:NoExecute"';
