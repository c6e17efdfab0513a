/** Limits a rule to what its `whileSuspended` allows. */

import type { Rule } from './rule.ts';
import type { ClusterState } from './state.ts';
import { isSuspended } from './state.ts';
import type { Step } from './steps.ts';
import { isHold } from './steps.ts';

export const SUSPENDED = {
  reason: 'ClusterSuspended',
  message: 'spec.suspend is true, so members are neither changed nor repaired',
} as const;

/** Each rule says what it does for a suspended cluster, so this one only reports. */
export const suspended: Rule = {
  whileSuspended: 'report',
  evaluate: (s) => (isSuspended(s) ? { do: 'Wait', ...SUSPENDED } : undefined),
};

export const reportOnly = (step: Step): Step | undefined => (isHold(step) ? step : undefined);

export const evaluateWhileSuspended = ({ evaluate, whileSuspended }: Rule, s: ClusterState): Step | undefined => {
  if (whileSuspended === 'skip') return undefined;
  const step = evaluate(s);
  if (step === undefined || whileSuspended === 'act') return step;
  return whileSuspended === 'report' ? reportOnly(step) : whileSuspended(step, s);
};
