/** Expands member volumes and tracks each expansion until the volume has actually reached the new size. */

import { compare } from '../../../api/util/quantity.ts';
import { activeAlarms } from '../cluster/alarms.ts';
import { wait } from '../cluster/hold.ts';
import { named, type Rule } from '../cluster/rule.ts';
import type { ClusterState, Listed, Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { needsNewVolume } from './volume-replacement.ts';

/** Cloud disks grow within a minute or two, and the kubelet then resizes the file system at its next sync. */
const EXPANSION_TIMEOUT_MS = 300_000;
const RECHECK_MS = 15_000;

/** The size in the spec, if `actual` is known to be smaller. A volume that was expanded by hand is left alone. */
const targetSizeIfSmaller = ({ member, volume }: Slot, actual: string | undefined): string | undefined => {
  const size = member.spec.volumeClaimTemplate?.spec.resources?.requests?.storage;
  const isShort = volume?.deleting === false && size !== undefined && actual !== undefined && compare(actual, size) < 0;
  return isShort ? size : undefined;
};

const hasFailed = ({ volume }: Slot): boolean => volume?.resize?.type.endsWith('Error') === true;

/** The size in the spec, if it replaces a larger request that has failed. Kubernetes allows that since 1.32. */
const loweredSize = (slot: Slot): string | undefined => {
  const size = hasFailed(slot) ? targetSizeIfSmaller(slot, slot.volume?.capacity) : undefined;
  return size !== undefined && compare(size, slot.volume?.requested ?? size) < 0 ? size : undefined;
};

export const volumesToGrow = (s: ClusterState): Step | undefined => {
  const volumes = s.occupied.flatMap((slot) => {
    // Its class may not allow expansion. Only a member that is down or out of space cannot wait for its new volume.
    if (needsNewVolume(s, slot) && slot.serving && activeAlarms(s).length === 0) return [];
    const size = targetSizeIfSmaller(slot, slot.volume?.requested) ?? loweredSize(slot);
    return size === undefined || slot.volume === undefined ? [] : [{ ...named(slot.volume), size }];
  });
  return volumes.length === 0 ? undefined : { do: 'GrowVolumes', volumes };
};

/**
 * The size of the smallest volume that has not reached the size in the spec. The spec may be lowered to it, which
 * affects only the volumes of future members.
 */
export const smallestUnexpandedSize = (s: ClusterState): string | undefined =>
  s.occupied
    .flatMap((slot) =>
      [slot.volume?.requested, slot.volume?.capacity].filter((size) => targetSizeIfSmaller(slot, size) !== undefined),
    )
    .filter((size) => size !== undefined)
    .toSorted(compare)[0];

export const growVolumes: Rule<Listed> = { whileSuspended: 'skip', evaluate: volumesToGrow };

const isExpanding = (slot: Slot): boolean =>
  targetSizeIfSmaller(slot, slot.volume?.requested) === undefined &&
  targetSizeIfSmaller(slot, slot.volume?.capacity) !== undefined;

/** Why the volume has not reached its requested size. Undefined if it has, or if the expansion is not overdue yet. */
export const expansionFailure = (s: ClusterState, slot: Slot): string | undefined => {
  const { volume } = slot;
  if (volume === undefined || !isExpanding(slot)) return undefined;
  const { type, message } = volume.resize ?? {};
  // An expansion without a timestamp, such as one that a user requested, counts as overdue.
  const isOnTime = s.observed.now - (volume.resizeRequestedAt ?? 0) < EXPANSION_TIMEOUT_MS;
  if (isOnTime && !hasFailed(slot)) return undefined;
  const state = `volume ${volume.name} has ${volume.capacity} of the requested ${volume.requested}`;
  if (type === undefined) return `${state}, and no storage driver has started to expand it`;
  if (type === 'FileSystemResizePending') {
    return `${state}; its driver resizes the file system only when it is mounted, so delete Pod ${volume.name}`;
  }
  return `${state}: ${type}${message === undefined ? '' : `: ${message}`}`;
};

export const waitForVolumes: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const staying = s.occupied.filter((slot) => !needsNewVolume(s, slot));
    const [failure] = staying.flatMap((slot) => expansionFailure(s, slot) ?? []);
    if (failure !== undefined) return { do: 'AskHuman', reason: 'VolumeNotGrown', message: failure };
    const first = staying.find(isExpanding);
    if (first === undefined) return undefined;
    return wait('VolumeGrowing', `the volumes are being expanded to ${first.volume?.requested}`, RECHECK_MS);
  },
};
