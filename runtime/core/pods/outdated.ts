import type { ClusterState, Slot } from '../cluster/state.ts';
import { START_FAILURES } from '../rollout/state/metadata-change.ts';
import { isOutdated } from '../rollout/state/revision.ts';
import { isCrashLooping } from './crash-loop.ts';
import { settingsFailure } from './settings-failure.ts';

/**
 * Whether only another container of its outdated Pod keeps the member from serving. The pending change may fix that
 * container, so a rollout that waited for the member would deadlock.
 */
export const needsRolloutToServe = (slot: Slot): boolean =>
  slot.pod?.unreadyOther !== undefined && slot.pod.container.ready && isOutdated(slot);

/** Whether an in-memory member keeps crashing with settings that it should no longer have. Only a new member helps. */
export const needsReplacementToServe = (slot: Slot): boolean =>
  slot.hasMemoryStorage && slot.pod !== undefined && isOutdated(slot) && isCrashLooping(slot.pod);

export const doOthersServe = (s: ClusterState, slot: Slot): boolean =>
  s.occupied.every((other) => other === slot || other.serving);

/** A patch cannot take back what a webhook has added for the labels and annotations with which the Pod was created. */
export const wasCreatedWithOtherMetadata = (s: ClusterState, slot: Slot): boolean =>
  s.metadataChange !== undefined &&
  (slot.pod?.wasRelabelled === true || isOutdated(slot)) &&
  START_FAILURES.includes(settingsFailure(s, slot)?.reason ?? '') &&
  doOthersServe(s, slot);
