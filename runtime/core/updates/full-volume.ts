/** Enlarges the volume of a member that cannot run because its volume is full. */

import type { Rule } from '../cluster/rule.ts';
import type { Listed } from '../cluster/state.ts';
import { lastExitOf } from '../pods/exit-reasons.ts';
import { volumesToGrow } from './volume-expansion.ts';

/**
 * The rule `growVolumes` waits until every member serves, and this member cannot serve before its volume has grown. So this
 * rule comes just before `waitForMembers`. It comes after all others, since a StorageClass that refuses must not keep them from
 * their work.
 */
export const growFullVolume: Rule<Listed> = {
  answer: (s) =>
    s.occupied.some(
      ({ pod }) => pod !== undefined && pod.container.state !== 'running' && lastExitOf(pod)?.reason === 'DiskFull',
    )
      ? volumesToGrow(s)
      : undefined,
};
