/**
 * Safety invariants, which are checked before every step regardless of the rule that returned it. They import no rule
 * and deliberately duplicate some of the rules' checks, so that a bug in a rule does not also disable the check.
 */

import type { ClusterState } from './cluster/state.ts';
import type { Step } from './cluster/steps.ts';
import { certificatesTrusted, passwordStoredFirst } from './invariants/access.ts';
import { bootstrappedOnce, noForeignMembers, restoredOnce } from './invariants/bootstrap.ts';
import { oneMemberTries } from './invariants/canary.ts';
import { dataBeforeWrites, dataReadable, verifiedBeforeServing } from './invariants/data.ts';
import { finalizerRemovedLast, volumesKept } from './invariants/deletion.ts';
import type { Invariant } from './invariants/invariant.ts';
import { oneChangeAtATime, orphansOnly, quorumKept, redundancyKept } from './invariants/membership.ts';
import { recoveredWithConsent } from './invariants/recovery.ts';
import { replacedWithConsent } from './invariants/restore-in-place.ts';
import { takenOverWithConsent } from './invariants/takeover.ts';
import { retainedVolumesKept } from './invariants/undelete.ts';

const INVARIANTS: readonly Invariant[] = [
  dataBeforeWrites,
  quorumKept,
  oneChangeAtATime,
  orphansOnly,
  bootstrappedOnce,
  noForeignMembers,
  verifiedBeforeServing,
  volumesKept,
  finalizerRemovedLast,
  restoredOnce,
  certificatesTrusted,
  dataReadable,
  recoveredWithConsent,
  passwordStoredFirst,
  replacedWithConsent,
  retainedVolumesKept,
  takenOverWithConsent,
  redundancyKept,
  oneMemberTries,
];

/** Returns the first invariant that the step would violate, with the cause, or undefined if the step is allowed. */
export const findViolation = (s: ClusterState, step: Step): string | undefined => {
  for (const { name, check: broken } of INVARIANTS) {
    const why = broken(s, step);
    if (why !== undefined) return `${name}: ${why}`;
  }
  return undefined;
};
