/** Expands the volume of a member that cannot run because it is full. */

import type { Rule } from '../cluster/rule.ts';
import type { Listed } from '../cluster/state.ts';
import { classifyLastExit } from '../pods/exit-reasons.ts';
import { volumesToGrow } from './volume-expansion.ts';

/**
 * `growVolumes` only runs once every member is serving, which this member cannot do until its volume has been expanded.
 * This rule therefore counts as upkeep.
 */
export const growFullVolume: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) =>
    s.occupied.some(
      ({ pod }) =>
        pod !== undefined && pod.container.state !== 'running' && classifyLastExit(pod)?.reason === 'DiskFull',
    )
      ? volumesToGrow(s)
      : undefined,
};
