/**
 * Reconciles one cluster: observes it, plans one step, runs the preflight and invariant checks, executes the step and
 * updates the status.
 */

import type { Reason } from '../../api/reasons.ts';
import { activeAlarms } from '../core/cluster/alarms.ts';
import type { Step } from '../core/cluster/steps.ts';
import { findViolation } from '../core/invariants.ts';
import { type Decision, plan } from '../core/plan.ts';
import { eventDetails } from '../core/report/step-events.ts';
import { eventForStep, traitsOf } from '../core/step-traits.ts';
import { withTimeout } from '../ports/clock.ts';
import { isKubeError, REJECTION_REASONS } from '../ports/kube.ts';
import type { FinishedSpan } from '../ports/tracing.ts';
import { recordNamespace } from './certificates/copied-secrets.ts';
import { createSecretOwnership } from './certificates/secret-owners.ts';
import { type ClusterName, type ControllerContext, clusterKey } from './context.ts';
import { executeStep } from './execute.ts';
import { observe } from './observe-cluster.ts';
import { preflight } from './preflight.ts';
import { incarnationKey } from './process-state.ts';
import { errorType, withCallSpans } from './tracing/call-spans.ts';
import { type ChangeEnd, createChangeTracer } from './tracing/change-trace.ts';
import {
  clusterReference,
  STALE_READ_ERRORS,
  STALE_READ_REQUEUE_MS,
  type StatusState,
  updateStatus,
} from './update-status.ts';
import type { Outcome } from './writes.ts';

export type ReconcileResult = {
  readonly decision: Decision;
  readonly outcome: 'applied' | 'early' | 'refused' | 'vetoed' | 'idle';
  /** The step's reason, or the reason why it failed. Conditions and Events use the same value. */
  readonly reason?: Reason | undefined;
  /** The delay before the next reconcile. Zero requeues immediately. */
  readonly requeueAfterMs: number;
};

/**
 * Planning the same step this many times although it always succeeds indicates a bug, so the controller logs it and
 * slows down.
 */
const MAX_REPEATS = 20;
const REPEATED_STEP_REQUEUE_MS = 1_000;
const REJECTED_REQUEUE_MS = 5_000;
const MANUAL_ACTION_REQUEUE_MS = 15_000;
const MAX_BACKOFF_MS = 300_000;
/** How long the status does not show a brief wait. */
const BRIEF_WAIT_MS = 2_000;

/** How long a rule is reported to the planner as failed after its step failed. */
const RULE_FAILURE_TTL_MS = 60_000;

/** The in-memory state that is kept between reconciles of a cluster. */
type ReconcileState = StatusState & {
  lastStep: string;
  repeats: number;
  leader: string | undefined;
  /** The `clock.elapsed` time at which the current brief wait began. */
  waitingSince?: number | undefined;
  /** When the step of each rule last failed. */
  readonly failedAt: Map<string, number>;
};

/** A reconcile whose step has been planned. */
type PlannedReconcile = {
  /** Records each write as a span in the reconcile's trace. */
  readonly ctx: ControllerContext;
  readonly decision: Decision;
  readonly state: ReconcileState;
  readonly signal: AbortSignal;
  /** The fields added to every log line. */
  readonly fields: object;
};

export type Reconciler = {
  run(cluster: ClusterName, signal: AbortSignal): Promise<ReconcileResult>;
  forget(cluster: ClusterName): void;
};

const reasonOf = (step: Step): Reason | undefined => ('reason' in step ? step.reason : undefined);

/**
 * Tracks the highest revision of each member whose identity is verified. Unverified members are skipped because the
 * revision of another cluster's data must never become a volume's revision floor.
 */
const trackRevisions = (ctx: ControllerContext, { clusterState }: Decision): void => {
  const { observed } = clusterState;
  for (const { pod, identity } of clusterState.occupied) {
    if (pod?.etcd.known !== true || identity.is !== 'verified') continue;
    const { revision, clusterId } = pod.etcd.value;
    const incarnation = incarnationKey(observed.namespace, pod.name);
    if (revision > (ctx.state.revisions.get(incarnation) ?? 0n)) ctx.state.revisions.set(incarnation, revision);
    const key = clusterKey({ namespace: observed.namespace, name: observed.cluster });
    const last = ctx.state.lastSeen.get(key);
    // Deleting and recreating an EtcdCluster creates a new etcd cluster, whose revisions start over.
    if (last === undefined || last.clusterID !== clusterId || revision >= last.revision) {
      ctx.state.lastSeen.set(key, { clusterID: clusterId, revision, at: observed.now });
    }
  }
};

/** Reports an invariant violation instead of executing the step. */
const reportViolation = async (
  { ctx, decision, state, signal, fields }: PlannedReconcile,
  violation: string,
): Promise<ReconcileResult> => {
  const { step } = decision;
  ctx.log.error({ ...fields, veto: violation, detail: step }, 'step vetoed');
  const blocked: Decision = {
    ...decision,
    step: { do: 'AskHuman', reason: 'InvariantBroken', message: `${step.do}: ${violation}` },
  };
  await updateStatus(ctx, blocked, state, signal);
  return { decision: blocked, outcome: 'vetoed', reason: 'InvariantBroken', requeueAfterMs: REJECTED_REQUEUE_MS };
};

/**
 * Records in the status why there is nothing to do, and requeues after the given delay, or earlier if a status update
 * is due.
 */
const recordIdle = async (
  { ctx, decision, state, signal }: PlannedReconcile,
  delayMs: number,
): Promise<ReconcileResult> => {
  const quietMs = state.waitingSince === undefined ? 0 : state.waitingSince + BRIEF_WAIT_MS - ctx.clock.elapsed();
  const dueMs = quietMs > 0 ? quietMs : await updateStatus(ctx, decision, state, signal);
  state.lastStep = '';
  state.repeats = 0;
  return {
    decision,
    outcome: 'idle',
    reason: reasonOf(decision.step),
    requeueAfterMs: Math.min(delayMs, dueMs ?? delayMs),
  };
};

/** Counts repeats of the same step. A new step is logged and recorded as an Event. */
const trackStep = ({ ctx, decision, state, fields }: PlannedReconcile): void => {
  const { step } = decision;
  const text = JSON.stringify(step, (_, value: unknown) => (typeof value === 'bigint' ? String(value) : value));
  state.repeats = text === state.lastStep ? state.repeats + 1 : 0;
  state.lastStep = text;
  if (state.repeats > 0) return;
  const detail = step.do === 'BringUp' ? step.placements.map(({ member }) => member.name) : undefined;
  ctx.log.info({ ...fields, detail }, 'step');
  const etcdCluster = clusterReference(decision);
  for (const one of step.do === 'EndOperation' && step.next !== undefined ? [step, step.next] : [step]) {
    const event = eventForStep(one);
    if (event !== undefined && etcdCluster !== undefined) {
      ctx.recordEvent(etcdCluster, {
        ...event,
        action: one.do,
        essential: traitsOf(one).isEventEssential,
        details: eventDetails(one),
      });
    }
  }
};

/**
 * Executes the step. A rejection that is likely to recur is returned as an outcome, and other errors fail the
 * reconcile.
 */
const tryStep = async ({ ctx, decision, state, signal, fields }: PlannedReconcile): Promise<Outcome | 'plan again'> => {
  try {
    const { timeoutMs } = traitsOf(decision.step);
    if (timeoutMs === undefined) return await executeStep(ctx, decision, signal);
    return await withTimeout(ctx.clock, timeoutMs, signal, (limited) => executeStep(ctx, decision, limited));
  } catch (error) {
    if (isKubeError(error, ...STALE_READ_ERRORS)) return 'plan again';
    const shouldTryOtherRules = decision.deferOnFailure === true && !state.failedAt.has(decision.rule);
    state.failedAt.set(decision.rule, ctx.clock.elapsed());
    if (signal.aborted || !isKubeError(error, ...REJECTION_REASONS)) throw error;
    if (!shouldTryOtherRules) return { was: 'refused', cause: { reason: 'WriteRefused', message: error.message } };
    // Reporting this rejection in the status would hide what a lower-priority rule reports, such as the advice for
    // quorum loss.
    ctx.log.warn({ ...fields, message: error.message }, 'step refused, trying other rules first');
    return 'plan again';
  }
};

/** No watch reports that a quota was raised or that the user has freed space, so a rejected step has to be tried again. */
const retryDelayMs = ({ step, clusterState }: Decision, { repeats }: ReconcileState): number => {
  if (!traitsOf(step).backsOff) return REJECTED_REQUEUE_MS;
  const limitMs = activeAlarms(clusterState).length > 0 ? MANUAL_ACTION_REQUEUE_MS : MAX_BACKOFF_MS;
  return Math.min(limitMs, REJECTED_REQUEUE_MS * 1.5 ** repeats);
};

const runStep = async (planned: PlannedReconcile): Promise<ReconcileResult> => {
  const { ctx, decision, state, signal, fields } = planned;
  const { log } = ctx;
  const { step } = decision;
  // etcd's membership calls have no precondition that would reject the stale plan of a process that was frozen.
  if (ctx.leads?.() === false) throw new Error(`${step.do} was not executed, because the Lease has expired`);
  trackStep(planned);
  const outcome = await tryStep(planned);
  if (outcome === 'plan again') return { decision, outcome: 'early', requeueAfterMs: STALE_READ_REQUEUE_MS };
  if (traitsOf(step).reportsStatus) state.lastWritten = ctx.clock.elapsed();
  if (outcome.was === 'done') {
    // Do not count our own leadership transfer as a leader change. Otherwise every drain, rollout and defragmentation
    // would look like an unstable leader, and a schedule that covers many clusters would fire an alert.
    if (step.do === 'MoveLeader') state.leader = step.to;
    if (state.repeats < MAX_REPEATS)
      return { decision, outcome: 'applied', reason: reasonOf(step), requeueAfterMs: outcome.recheckMs ?? 0 };
    if (state.repeats === MAX_REPEATS)
      log.warn({ ...fields, repeats: state.repeats }, 'a successful step keeps being planned, which is a bug');
    return { decision, outcome: 'early', requeueAfterMs: REPEATED_STEP_REQUEUE_MS };
  }
  const cause = outcome.was === 'refused' ? outcome.cause : undefined;
  if (outcome.was === 'requeue' && state.repeats === 0) log.info({ ...fields, why: outcome.why }, 'step postponed');
  if (cause !== undefined) log.warn({ ...fields, reason: cause.reason, message: cause.message }, 'step refused');
  const isBrief = outcome.was === 'requeue' && outcome.isBrief === true;
  const dueMs = isBrief ? undefined : await updateStatus(ctx, decision, state, signal, cause);
  const delayMs = outcome.was === 'requeue' ? outcome.recheckMs : retryDelayMs(decision, state);
  return {
    decision,
    outcome: outcome.was === 'requeue' ? 'early' : outcome.was,
    reason: cause?.reason ?? reasonOf(step),
    requeueAfterMs: Math.min(delayMs, dueMs ?? delayMs),
  };
};

/** Metrics callbacks for changes that span many reconciles. */
export type ReconcileListeners = {
  readonly onChangeEnd?: (end: ChangeEnd) => void;
  /** Called only for leader changes that the controller did not request. */
  readonly onLeaderChange?: () => void;
};

export const createReconciler = (
  ctx: ControllerContext,
  resyncMs: () => number,
  listeners: ReconcileListeners = {},
): Reconciler => {
  const ownership = createSecretOwnership(ctx);
  const tracer = createChangeTracer(ctx, (end) => listeners.onChangeEnd?.(end));
  const states = new Map<string, ReconcileState>();
  const stateOf = (key: string): ReconcileState => {
    const present = states.get(key);
    if (present !== undefined) return present;
    const fresh: ReconcileState = {
      lastStep: '',
      repeats: 0,
      lastWritten: undefined,
      reportedProblems: new Set(),
      reportedClusterProblems: new Set(),
      leader: undefined,
      failedAt: new Map(),
    };
    states.set(key, fresh);
    return fresh;
  };

  const trackLeader = ({ clusterState }: Decision, state: ReconcileState): void => {
    const { leaderID } = clusterState;
    if (leaderID === undefined) return;
    if (state.leader !== undefined && state.leader !== leaderID) listeners.onLeaderChange?.();
    state.leader = leaderID;
  };

  const dispatchStep = async (
    tracedCtx: ControllerContext,
    cluster: ClusterName,
    decision: Decision,
    signal: AbortSignal,
  ): Promise<ReconcileResult> => {
    const key = clusterKey(cluster);
    const state = stateOf(key);
    const { step } = decision;
    trackRevisions(ctx, decision);
    trackLeader(decision, state);
    const isBriefWait = step.do === 'Wait' && step.isBrief === true;
    state.waitingSince = isBriefWait ? (state.waitingSince ?? ctx.clock.elapsed()) : undefined;
    const fields = { cluster: key, rule: decision.rule, step: step.do, seen: decision.sketch };
    const planned: PlannedReconcile = { ctx: tracedCtx, decision, state, signal, fields };
    const violation = findViolation(decision.clusterState, step);
    if (violation !== undefined) return await reportViolation(planned, violation);
    if (step.do === 'Settled') return await recordIdle(planned, resyncMs());
    if (step.do === 'AskHuman') return await recordIdle(planned, MANUAL_ACTION_REQUEUE_MS);
    if (step.do === 'Wait') return await recordIdle(planned, step.recheckMs ?? resyncMs());
    return await runStep(planned);
  };

  const run = async (cluster: ClusterName, signal: AbortSignal): Promise<ReconcileResult> => {
    const { failedAt } = stateOf(clusterKey(cluster));
    for (const [rule, at] of failedAt) if (ctx.clock.elapsed() - at >= RULE_FAILURE_TTL_MS) failedAt.delete(rule);
    const observed = await observe(ctx, cluster, signal);
    const failedRules = [...failedAt.keys()];
    const decision = await preflight(ctx, plan(observed, failedRules), failedRules, signal);
    const since = { now: ctx.clock.now(), elapsed: ctx.clock.elapsed() };
    const nowMs = (): number => since.now + ctx.clock.elapsed() - since.elapsed;
    const calls: FinishedSpan[] = [];
    const traceID = await tracer.getTraceID(cluster, decision, signal);
    const tracedCtx = ctx.tracing === undefined ? ctx : { ...withCallSpans(ctx, calls, nowMs), traceID };
    const recordTrace = (of: { decision: Decision; outcome: string }, error?: string): Promise<void> =>
      tracer.recordReconcile(cluster, { ...of, startMs: since.now, endMs: nowMs(), calls, error }, signal);
    try {
      const result = await dispatchStep(tracedCtx, cluster, decision, signal);
      await recordTrace(result, result.outcome === 'refused' ? result.reason : undefined);
      await recordNamespace(ctx, decision.clusterState.observed, signal);
      return result;
    } catch (error) {
      await recordTrace({ decision, outcome: 'failed' }, errorType(error));
      throw error;
    } finally {
      // A step may fail for days, and the cluster may be deleted meanwhile.
      await ownership.ensure(decision.clusterState.observed, signal);
    }
  };

  return {
    run,
    forget: (cluster) => {
      states.delete(clusterKey(cluster));
      tracer.forget(cluster);
      ownership.forget(cluster);
    },
  };
};
