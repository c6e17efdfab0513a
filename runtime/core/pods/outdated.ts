import type { Slot } from '../cluster/state.ts';

/**
 * Whether a member needs a new Pod, because the claim has changed its template, options or version. Changes that need no new Pod
 * do not count. A Pod of an older runtime has no record of that part, so for it any difference counts.
 */
export const isOutdated = ({ pod, member }: Slot): boolean =>
  pod !== undefined &&
  !pod.deleting &&
  pod.templateHash !== member.templateHash &&
  pod.restartHash !== member.restartHash;

/**
 * Whether only another container of its outdated Pod keeps the member from serving. The change may correct this container, so a
 * rollout that waited for the member would wait for ever.
 */
export const awaitsCorrection = (slot: Slot): boolean =>
  slot.pod?.unreadyOther !== undefined && slot.pod.container.ready && isOutdated(slot);
