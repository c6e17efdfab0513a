import type { Slot } from '../cluster/state.ts';
import { isOutdated } from '../rollout/state/revision.ts';
import { isCrashLooping } from './crash-loop.ts';

/**
 * Whether only another container of its outdated Pod keeps the member from serving. The pending change may fix that
 * container, so a rollout that waited for the member would deadlock.
 */
export const needsRolloutToServe = (slot: Slot): boolean =>
  slot.pod?.unreadyOther !== undefined && slot.pod.container.ready && isOutdated(slot);

/** Whether an in-memory member keeps crashing with settings that it should no longer have. Only a new member helps. */
export const needsReplacementToServe = (slot: Slot): boolean =>
  slot.hasMemoryStorage && slot.pod !== undefined && isOutdated(slot) && isCrashLooping(slot.pod);
