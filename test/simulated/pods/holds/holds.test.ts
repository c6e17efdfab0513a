/**
 * Whatever a rule waits for, a lost Pod comes back, unless an entry of START_BLOCKERS forbids it. A new reason for a hold
 * does not compile until it has a case here.
 */
import { describe } from 'node:test';
import type { HoldReason } from '../../../../runtime/core/cluster/hold-reasons.ts';
import type { Cases } from '../../../tools/cases.ts';
import { testEach } from '../../../tools/cases.ts';
import type { Case, Outcome, Situation } from './case.ts';
import { CHANGE_CASES } from './changes.ts';
import { LIFECYCLE_CASES } from './lifecycle.ts';
import { MEMBER_CASES } from './members.ts';
import { RESTORE_CASES } from './restores.ts';
import { runSituation } from './run-case.ts';
import { SECRET_CASES } from './secrets.ts';

export const HOLD_CASES = {
  ...SECRET_CASES,
  ...LIFECYCLE_CASES,
  ...MEMBER_CASES,
  ...CHANGE_CASES,
  ...RESTORE_CASES,
} satisfies Record<HoldReason, Case>;

const situationsOf = (entry: Case): readonly Situation[] => ('never' in entry ? [] : [entry].flat());

const describeOutcome = (outcome: Outcome): string => {
  switch (outcome.is) {
    case 'serving':
      return 'serves again';
    case 'blocked':
      return `stays stopped for ${outcome.by}`;
    case 'closed':
      return `runs without clients, because ${outcome.because}`;
    case 'unready':
      return 'runs again, as unready as before';
    case 'withoutData':
      return 'has no data to start on';
    default:
      return outcome satisfies never;
  }
};

const cases: Cases = new Map(
  Object.entries<Case>(HOLD_CASES).flatMap(([reason, entry]) =>
    situationsOf(entry).map((situation) => [
      `${reason}, when ${situation.when}: ${describeOutcome(situation.outcome)}`,
      () => runSituation(reason, situation),
    ]),
  ),
);

describe('a cluster that loses all its Pods during a hold', () => testEach(cases));
