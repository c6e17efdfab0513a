/**
 * Plans the next step for one EtcdDefragPolicy and computes its status. The caller evaluates the cron expression and
 * passes in the scheduled times.
 */

import type { EtcdDefragStatus } from '../../../api/generated/etcddefrag.gen.ts';
import type { EtcdDefragPolicySpec, EtcdDefragPolicyStatus } from '../../../api/generated/etcddefragpolicy.gen.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { buildConditions, type ConditionValue } from '../cluster/conditions.ts';
import type { Instant } from '../cluster/fact.ts';
import type { Times } from '../cluster/times.ts';
import { isFinished } from './waiting.ts';

export type PolicyRun = {
  readonly name: string;
  readonly uid: string;
  readonly createdAt: Instant;
  readonly status: EtcdDefragStatus;
};

export type PolicyObserved = {
  readonly now: Instant;
  readonly name: string;
  readonly generation: number;
  readonly createdAt: Instant;
  readonly spec: EtcdDefragPolicySpec;
  readonly status: EtcdDefragPolicyStatus;
  readonly times: Times;
  /** The EtcdDefrags of this policy that are not being deleted. */
  readonly runs: readonly PolicyRun[];
  /** The API server's reason for rejecting the EtcdDefrag that is due. */
  readonly rejection?: string;
};

export type PolicyStep =
  | { readonly do: 'Wait'; readonly recheckMs: number | undefined }
  /** The name is derived from the scheduled time, so that creation is idempotent. */
  | { readonly do: 'Begin'; readonly name: string }
  | { readonly do: 'Forget'; readonly runs: readonly { readonly name: string; readonly uid: string }[] };

export type PolicyDecision = { readonly step: PolicyStep; readonly status: EtcdDefragPolicyStatus | undefined };

/** The maximum requeue delay. Node.js timers overflow after about 24 days, which a monthly schedule would exceed. */
const MAX_REQUEUE_MS = 3_600_000;
/** A reconcile never runs at exactly the scheduled time. */
const MIN_DEADLINE_SECONDS = 10;
/** No watch reports that a quota was raised or an admission policy changed. */
const REJECTED_RETRY_MS = 30_000;

const time = (instant: Instant): string => new Date(instant).toISOString();

const activeCondition = ({ spec, times, rejection }: PolicyObserved): ConditionValue => {
  if ('invalid' in times) return { status: 'False', reason: 'ScheduleInvalid', message: times.invalid };
  if (spec.suspend === true) return { status: 'False', reason: 'ScheduleSuspended', message: 'spec.suspend is true' };
  if (rejection !== undefined) return { status: 'False', reason: 'WriteRefused', message: rejection };
  return { status: 'True', reason: 'Scheduled', message: spec.schedule };
};

const buildStatus = (observed: PolicyObserved, handled: Instant | undefined): EtcdDefragPolicyStatus | undefined => {
  const { now, generation, status, runs } = observed;
  const activity = activeCondition(observed);
  const lastSuccessfulTime = [
    status.lastSuccessfulTime,
    ...runs.map(({ status: run }) => (run.phase === 'Complete' ? run.completedAt : undefined)),
  ]
    .filter((time) => time !== undefined)
    .toSorted((a, b) => Date.parse(a) - Date.parse(b))
    .at(-1);
  const next: EtcdDefragPolicyStatus = {
    ...status,
    ...(handled === undefined ? {} : { lastScheduleTime: time(handled) }),
    ...omitUndefined({ lastSuccessfulTime }),
    active: runs
      .filter((run) => !isFinished(run.status))
      .map(({ name }) => ({ name }))
      .toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    observedGeneration: generation,
    conditions: buildConditions(status.conditions, now, generation, { Active: activity, Ready: activity }),
  };
  return equalJson(next, status) ? undefined : next;
};

/** The last scheduled time, unless this policy has already handled it. */
const dueTime = ({ times, status, createdAt }: PolicyObserved): Instant | undefined => {
  if ('invalid' in times || times.last === undefined) return undefined;
  const handled = status.lastScheduleTime === undefined ? createdAt : Date.parse(status.lastScheduleTime);
  return times.last > handled ? times.last : undefined;
};

const runsOverHistoryLimit = ({ spec, runs }: PolicyObserved): readonly PolicyRun[] =>
  spec.historyLimit === undefined
    ? []
    : runs
        .filter(({ status }) => isFinished(status))
        .toSorted((a, b) => b.createdAt - a.createdAt || (a.name < b.name ? 1 : -1))
        .slice(spec.historyLimit);

export const planPolicy = (observed: PolicyObserved): PolicyDecision => {
  const { now, name, spec, times, runs } = observed;
  const gone = runsOverHistoryLimit(observed);
  if (gone.length > 0) {
    // Record an EtcdDefrag's success in the status before deleting it.
    const status = buildStatus(observed, undefined);
    if (status !== undefined) return { step: { do: 'Wait', recheckMs: 0 }, status };
    return { step: { do: 'Forget', runs: gone.map((run) => ({ name: run.name, uid: run.uid })) }, status: undefined };
  }
  const next = 'invalid' in times || times.next === undefined ? undefined : Math.max(100, times.next - now);
  const idle = (handled?: Instant): PolicyDecision => ({
    step: { do: 'Wait', recheckMs: next === undefined ? undefined : Math.min(MAX_REQUEUE_MS, next) },
    status: buildStatus(observed, handled),
  });
  const due = dueTime(observed);
  if (due === undefined) return idle();
  const run = `${name}-${Math.floor(due / 1_000)}`;
  const deadlineMs = Math.max(MIN_DEADLINE_SECONDS, spec.startingDeadlineSeconds ?? Number.POSITIVE_INFINITY) * 1_000;
  // Either the run is skipped, or an earlier reconcile created it but failed to record that.
  if (spec.suspend === true || now - due > deadlineMs || runs.some((existing) => existing.name === run))
    return idle(due);
  // The completion of the previous run triggers the next reconcile.
  if (spec.concurrencyPolicy !== 'Allow' && runs.some(({ status }) => !isFinished(status))) return idle();
  if (observed.rejection !== undefined) return { ...idle(), step: { do: 'Wait', recheckMs: REJECTED_RETRY_MS } };
  return { step: { do: 'Begin', name: run }, status: undefined };
};
