import type { Slot } from '../cluster/state.ts';

/**
 * Whether a member needs a new Pod because its template, options or version changed. Changes that can be applied in
 * place do not count, except on Pods from older operator versions, which have no restart hash.
 */
export const isOutdated = ({ pod, member }: Slot): boolean =>
  pod !== undefined &&
  !pod.deleting &&
  pod.templateHash !== member.templateHash &&
  pod.restartHash !== member.restartHash;

/**
 * Whether only another container of its outdated Pod keeps the member from serving. The pending change may fix that
 * container, so a rollout that waited for the member would deadlock.
 */
export const needsRolloutToServe = (slot: Slot): boolean =>
  slot.pod?.unreadyOther !== undefined && slot.pod.container.ready && isOutdated(slot);
