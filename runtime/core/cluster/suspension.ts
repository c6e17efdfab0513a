/** Limits a rule to what its `whileSuspended` allows. */
import type { Rule } from './rule.ts';
import type { ClusterState } from './state.ts';
import type { Step } from './steps.ts';

export const SUSPENDED = {
  reason: 'ClusterSuspended',
  message: 'spec.suspend is true, so members are neither changed nor repaired',
} as const;

export const reportOnly = (step: Step): Step | undefined =>
  step.do === 'Wait' || step.do === 'AskHuman' ? step : undefined;

export const evaluateWhileSuspended = ({ evaluate, whileSuspended }: Rule, s: ClusterState): Step | undefined => {
  if (whileSuspended === 'skip') return undefined;
  const step = evaluate(s);
  if (step === undefined || whileSuspended === 'act') return step;
  return whileSuspended === 'report' ? reportOnly(step) : whileSuspended(step, s);
};
