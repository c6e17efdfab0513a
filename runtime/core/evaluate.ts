/**
 * Evaluates the planner's rules in order. It collects their holds, skips the rules whose work is held back, and stops at
 * the first step that can be executed. See docs/design/holds.md.
 */

import { hasBeenFalseFor } from './cluster/conditions.ts';
import type { ActiveHold, HeldBack, Hold, Work } from './cluster/hold.ts';
import { HOLD_REPORTS, holdsBackWork, isStartBlocker, NOTHING } from './cluster/hold.ts';
import type { Guard, Rule } from './cluster/rule.ts';
import type { ClusterState } from './cluster/state.ts';
import { isSuspended } from './cluster/state.ts';
import type { Step } from './cluster/steps.ts';
import { isHold } from './cluster/steps.ts';
import { evaluateWhileSuspended } from './cluster/suspension.ts';

/** How a rule relates to the others. plan.ts sets this for each phase, and for the rules that differ from theirs. */
export type Precedence<S extends ClusterState = ClusterState> = {
  /** Which holds skip the rule. */
  readonly work: Work;
  /** What waits while the rule returns a hold, or has a step that fails. */
  readonly holdsBack: HeldBack | ((s: S, step: Step) => HeldBack);
};

/** A rule with the defaults of its phase, and with the guards that may replace its step. */
export type PlannedRule = Rule &
  Precedence & {
    readonly name: string;
    readonly guards?: Readonly<Record<string, Guard<ClusterState>>>;
  };

/** A group of rules with a common precondition, which is checked once for all of them. */
export type Phase = {
  readonly name: string;
  readonly applies: (s: ClusterState) => boolean;
  readonly rules: readonly PlannedRule[];
};

/** Why the API server or etcd refused a step. */
export type Refused = Pick<Hold, 'reason' | 'message' | 'details'>;

/** A step that did not succeed when it was last tried. The rules after it get their turn before it is tried again. */
export type Setback = {
  readonly rule: string;
  readonly do: Step['do'];
  /** Absent if the step was only postponed, or its outcome is unknown. */
  readonly refusal?: Refused;
};

export type Attempts = {
  /** The most recent one last. */
  readonly setbacks?: readonly Setback[];
  /** By rule, the holds that the checks before a step have put in its place during this reconcile. */
  readonly withheld?: Readonly<Record<string, Hold>>;
};

export type Evaluation = {
  readonly rule: string;
  /** The step to execute. If there is none, the first hold, or `Settled`. */
  readonly step: Step;
  /** Set if the step has had a setback, and is tried again because no other rule has anything to do. */
  readonly isRetry?: true;
  /** The holds up to the rule with a new step, in the order of their rules. */
  readonly holds: readonly ActiveHold[];
  /** The given setbacks, without those whose rule no longer has that step. */
  readonly setbacks: readonly Setback[];
};

/** A refusal that lasts this long is no webhook that restarts, and no quota that a terminating Pod still uses. */
const REFUSAL_NEEDS_USER_MS = 60_000;

type Result = { readonly rule: PlannedRule; readonly step: Step };

/** The rule's step, or that of the first guard that objects to it. */
const resultOf = (s: ClusterState, rule: PlannedRule): Result | undefined => {
  if (isSuspended(s)) {
    const step = evaluateWhileSuspended(rule, s);
    return step && { rule, step };
  }
  const step = rule.evaluate(s);
  if (step === undefined) return undefined;
  for (const [name, { before, ...guard }] of Object.entries(rule.guards ?? {})) {
    const instead = before(s, step);
    if (instead !== undefined) return { rule: { ...rule, ...guard, name }, step: instead };
  }
  return { rule, step };
};

const heldBackBy = (s: ClusterState, { rule: { holdsBack }, step }: Result): HeldBack =>
  (isHold(step) ? step.holdsBack : undefined) ?? (typeof holdsBack === 'function' ? holdsBack(s, step) : holdsBack);

const activate = (s: ClusterState, rule: PlannedRule, bare: Hold): ActiveHold => {
  const hold = { ...rule.traits?.(bare, s), ...bare };
  const needsUser = hold.do === 'AskHuman' || hold.needsUser === true;
  return {
    ...hold,
    ...(hold.report && HOLD_REPORTS[hold.report]),
    rule: rule.name,
    needsUser,
    holdsBack: heldBackBy(s, { rule, step: hold }),
  };
};

const refusalHold = (s: ClusterState, rule: PlannedRule, refusal: Refused): ActiveHold => {
  const needsUser = rule.isOptional !== true && hasBeenFalseFor(s.observed, 'Synced', REFUSAL_NEEDS_USER_MS);
  return { ...activate(s, rule, { do: 'Wait', ...refusal, needsUser }), isRefusal: true };
};

function* applicableRules(phases: readonly Phase[], s: ClusterState): Generator<PlannedRule> {
  for (const { applies, rules } of phases) if (applies(s)) yield* rules;
}

/** What has been found so far in one evaluation. */
type Findings = {
  readonly holds: ActiveHold[];
  readonly heldBack: HeldBack[];
  readonly retries: Map<Setback, Result>;
};

const isHeldBack = ({ heldBack }: Findings, work: Work): boolean => heldBack.some((held) => holdsBackWork(held, work));

/** Records the result of a rule, unless it is a step that can be executed now. */
const record = (s: ClusterState, found: Findings, { rule, step }: Result, attempts: Attempts): boolean => {
  const hold = isHold(step) ? step : attempts.withheld?.[rule.name];
  if (hold !== undefined) {
    const active = activate(s, rule, hold);
    found.holds.push(active);
    found.heldBack.push(active.holdsBack);
    return true;
  }
  const setback = attempts.setbacks?.find((candidate) => candidate.rule === rule.name && candidate.do === step.do);
  if (setback === undefined) return false;
  const holdsBack = rule.isOptional === true ? NOTHING : heldBackBy(s, { rule, step });
  found.retries.set(setback, { rule, step });
  found.heldBack.push(holdsBack);
  if (setback.refusal !== undefined) found.holds.push({ ...refusalHold(s, rule, setback.refusal), holdsBack });
  return true;
};

/** A rule that has stopped the members must keep them stopped even while it cannot go on itself. */
const keepStartBlocker = (s: ClusterState, found: Findings, rule: PlannedRule): void => {
  const mayBlockStarts = typeof rule.holdsBack === 'function' || isStartBlocker(rule.holdsBack);
  if (!mayBlockStarts || isHeldBack(found, 'Upkeep')) return;
  const result = resultOf(s, rule);
  const heldBack = result && heldBackBy(s, result);
  if (heldBack !== undefined && isStartBlocker(heldBack)) found.heldBack.push(heldBack);
};

export const evaluate = (phases: readonly Phase[], s: ClusterState, attempts: Attempts): Evaluation => {
  const { setbacks = [] } = attempts;
  const found: Findings = { holds: [], heldBack: [], retries: new Map() };
  const { holds, retries } = found;
  for (const rule of applicableRules(phases, s)) {
    if (isHeldBack(found, rule.work)) {
      keepStartBlocker(s, found, rule);
      continue;
    }
    const result = resultOf(s, rule);
    if (result !== undefined && !record(s, found, result, attempts))
      return { rule: result.rule.name, step: result.step, holds, setbacks };
  }
  // Steps that keep failing take turns.
  const remaining = setbacks.filter((setback) => retries.has(setback));
  const retry = remaining[0] && retries.get(remaining[0]);
  if (retry !== undefined)
    return { rule: retry.rule.name, step: retry.step, isRetry: true, holds, setbacks: remaining };
  const [first] = holds;
  return { rule: first?.rule ?? 'settled', step: first ?? { do: 'Settled' }, holds, setbacks: remaining };
};

/** The setbacks after a step was tried. Pass no `setback` if it succeeded. */
export const withOutcome = (
  { rule, setbacks }: Pick<Evaluation, 'rule' | 'setbacks'>,
  setback?: Omit<Setback, 'rule'>,
): readonly Setback[] => [
  ...setbacks.filter((earlier) => earlier.rule !== rule),
  ...(setback === undefined ? [] : [{ rule, ...setback }]),
];
