/**
 * Safety invariants, which are checked before every step regardless of the rule that returned it. They import no rule
 * and deliberately duplicate some of the rules' checks, so that a bug in a rule does not also disable the check.
 */
import type { ClusterState } from './cluster/state.ts';
import type { Step } from './cluster/steps.ts';
import { passwordsKept, shownToFriends } from './invariants/access.ts';
import { alone, bornOnce, restoredOnce } from './invariants/bootstrap.ts';
import { dataBeforeWrites, dataReadable, provenBeforeServing } from './invariants/data.ts';
import { nothingForgotten, volumesKept } from './invariants/deletion.ts';
import type { Invariant } from './invariants/invariant.ts';
import { oneChange, orphansOnly, quorumKept } from './invariants/membership.ts';
import { recoveredWithConsent } from './invariants/recovery.ts';
import { replacedWithConsent } from './invariants/restore-in-place.ts';
import { returnedWhole } from './invariants/return.ts';
import { takenOverWithConsent } from './invariants/takeover.ts';

const INVARIANTS: readonly Invariant[] = [
  dataBeforeWrites,
  quorumKept,
  oneChange,
  orphansOnly,
  bornOnce,
  alone,
  provenBeforeServing,
  volumesKept,
  nothingForgotten,
  restoredOnce,
  shownToFriends,
  dataReadable,
  recoveredWithConsent,
  passwordsKept,
  replacedWithConsent,
  returnedWhole,
  takenOverWithConsent,
];

/** Returns the first invariant that the step would violate, with the cause, or undefined if the step is allowed. */
export const brokenInvariant = (s: ClusterState, step: Step): string | undefined => {
  for (const { name, broken } of INVARIANTS) {
    const why = broken(s, step);
    if (why !== undefined) return `${name}: ${why}`;
  }
  return undefined;
};
