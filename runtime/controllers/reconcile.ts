/**
 * Reconciles one cluster: observes it, plans one step, runs the preflight and invariant checks, executes the step and
 * updates the status.
 */

import type { Reason } from '../../api/reasons.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { activeAlarms } from '../core/cluster/alarms.ts';
import { sizeRecheckMs } from '../core/cluster/history.ts';
import type { Observed, ObservedPod } from '../core/cluster/observed.ts';
import type { Step } from '../core/cluster/steps.ts';
import { isAction } from '../core/cluster/steps.ts';
import type { Setback } from '../core/evaluate.ts';
import { withOutcome } from '../core/evaluate.ts';
import { type Decision, planAgain } from '../core/plan.ts';
import { eventDetails } from '../core/report/step-events.ts';
import { nextRoundInMs } from '../core/rollout/enforcement.ts';
import { eventForStep, traitsOf } from '../core/step-traits.ts';
import { withTimeout } from '../ports/clock.ts';
import { isKubeError, REJECTION_REASONS } from '../ports/kube.ts';
import type { FinishedSpan } from '../ports/tracing.ts';
import { recordNamespace } from './certificates/copied-secrets.ts';
import { createSecretOwnership } from './certificates/secret-owners.ts';
import { type ClusterName, type ControllerContext, clusterKey } from './context.ts';
import { executeStep } from './execute.ts';
import { planChecked } from './preflight.ts';
import { incarnationKey } from './process-state.ts';
import { createRest, type Rest } from './rest.ts';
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
  /** Set if the cluster was only polled, because it is at rest. `decision` is then an earlier one. */
  readonly isAtRest?: true;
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

/** The in-memory state that is kept between reconciles of a cluster. */
type ReconcileState = StatusState & {
  lastStep: string;
  repeats: number;
  leader: string | undefined;
  /** The `clock.elapsed` time at which the current brief wait began. */
  waitingSince?: number | undefined;
  setbacks: readonly Setback[];
  readonly rest: Rest;
};

/** A reconcile whose step has been planned. */
type PlannedReconcile = {
  /** Records each write as a span in the reconcile's trace. */
  readonly ctx: ControllerContext;
  readonly observed: Observed;
  readonly decision: Decision;
  readonly state: ReconcileState;
  readonly signal: AbortSignal;
  /** The fields added to every log line. */
  readonly fields: object;
  readonly resyncMs: () => number;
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
const trackRevisions = (
  ctx: ControllerContext,
  { clusterState }: Decision,
  pods: readonly ObservedPod[],
  now: number,
): void => {
  const { namespace, cluster: name } = clusterState.observed;
  for (const slot of clusterState.occupied) {
    const pod = pods.find(({ uid }) => uid === slot.pod?.uid);
    if (pod?.etcd.known !== true || slot.identity.is !== 'verified') continue;
    const { revision, clusterId } = pod.etcd.value;
    const incarnation = incarnationKey(namespace, pod.name);
    if (revision > (ctx.state.revisions.get(incarnation) ?? 0n)) ctx.state.revisions.set(incarnation, revision);
    const key = clusterKey({ namespace, name });
    const last = ctx.state.lastSeen.get(key);
    // Deleting and recreating an EtcdCluster creates a new etcd cluster, whose revisions start over.
    if (last === undefined || last.clusterID !== clusterId || revision >= last.revision) {
      ctx.state.lastSeen.set(key, { clusterID: clusterId, revision, at: now });
    }
  }
};

/** When the first of the holds wants to be looked at again, or something else is due. */
const recheckDelayMs = ({ holds, clusterState }: Decision, resyncMs: number): number => {
  const delays = holds.map((hold) => hold.recheckMs ?? (hold.do === 'AskHuman' ? MANUAL_ACTION_REQUEUE_MS : resyncMs));
  const timers = [sizeRecheckMs(clusterState.observed), nextRoundInMs(clusterState)];
  return Math.min(...timers, ...(delays.length === 0 ? [resyncMs] : delays));
};

/** Records in the status why there is nothing to do, and requeues when a hold or a status update is due. */
const recordIdle = async (planned: PlannedReconcile): Promise<ReconcileResult> => {
  const { ctx, observed, decision, state, signal, resyncMs } = planned;
  const quietMs = state.waitingSince === undefined ? 0 : state.waitingSince + BRIEF_WAIT_MS - ctx.clock.elapsed();
  const dueMs = quietMs > 0 ? quietMs : await updateStatus(ctx, decision, state, signal);
  state.lastStep = '';
  state.repeats = 0;
  if (decision.step.do === 'Settled' && dueMs === undefined) state.rest.begin(observed, decision);
  const delayMs = recheckDelayMs(decision, resyncMs());
  const isVetoed = decision.holds.some(({ reason }) => reason === 'InvariantBroken');
  return {
    decision,
    outcome: isVetoed ? 'vetoed' : 'idle',
    reason: isVetoed ? 'InvariantBroken' : reasonOf(decision.step),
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
  for (const reported of step.do === 'EndOperation' && step.next !== undefined ? [step, step.next] : [step]) {
    const event = eventForStep(reported);
    if (event !== undefined && etcdCluster !== undefined) {
      ctx.recordEvent(etcdCluster, {
        ...event,
        action: reported.do,
        essential: traitsOf(reported).isEventEssential,
        details: eventDetails(reported),
      });
    }
  }
};

/**
 * Executes the step. A rejection that is likely to recur is returned as an outcome, and other errors fail the
 * reconcile.
 */
const tryStep = async ({ ctx, decision, state, signal }: PlannedReconcile): Promise<Outcome | 'plan again'> => {
  try {
    const { timeoutMs } = traitsOf(decision.step);
    if (timeoutMs === undefined) return await executeStep(ctx, decision, signal);
    return await withTimeout(ctx.clock, timeoutMs, signal, (limited) => executeStep(ctx, decision, limited));
  } catch (error) {
    if (isKubeError(error, ...STALE_READ_ERRORS)) return 'plan again';
    state.setbacks = withOutcome(decision, { do: decision.step.do });
    if (signal.aborted || !isKubeError(error, ...REJECTION_REASONS)) throw error;
    return { was: 'refused', cause: { reason: 'WriteRefused', message: error.message } };
  }
};

/** No watch reports that a quota was raised or that the user has freed space, so a rejected step has to be tried again. */
const retryDelayMs = (next: Decision, { repeats }: ReconcileState): number => {
  if (!traitsOf(next.step).backsOff) return REJECTED_REQUEUE_MS;
  const limitMs = activeAlarms(next.clusterState).length > 0 ? MANUAL_ACTION_REQUEUE_MS : MAX_BACKOFF_MS;
  const holdsMs = next.holds.flatMap(({ recheckMs }) => recheckMs ?? []);
  return Math.max(REJECTED_REQUEUE_MS, Math.min(limitMs, REJECTED_REQUEUE_MS * 1.5 ** repeats, ...holdsMs));
};

/** Gives the other rules their turn after a step has not succeeded, and reports the holds that result. */
const recordSetback = async (
  { ctx, decision, state, signal, fields }: PlannedReconcile,
  outcome: Exclude<Outcome, { was: 'done' }>,
): Promise<ReconcileResult> => {
  const refusal = outcome.was === 'refused' ? outcome.cause : undefined;
  if (outcome.was === 'refused') ctx.log.warn({ ...fields, ...refusal }, 'step refused');
  else if (state.repeats === 0) ctx.log.info({ ...fields, why: outcome.why }, 'step postponed');
  const result = {
    decision,
    outcome: refusal ? 'refused' : 'early',
    reason: refusal?.reason ?? reasonOf(decision.step),
  } as const;
  if (outcome.was === 'requeue' && outcome.isBrief === true) return { ...result, requeueAfterMs: outcome.recheckMs };
  state.setbacks = withOutcome(decision, { do: decision.step.do, ...omitUndefined({ refusal }) });
  const next = planAgain(decision, state.setbacks);
  if (isAction(next.step) && next.isRetry !== true) return { ...result, requeueAfterMs: STALE_READ_REQUEUE_MS };
  const dueMs = await updateStatus(ctx, next, state, signal);
  const delayMs = outcome.was === 'requeue' ? outcome.recheckMs : retryDelayMs(next, state);
  return { ...result, requeueAfterMs: Math.min(delayMs, dueMs ?? delayMs) };
};

const runStep = async (planned: PlannedReconcile): Promise<ReconcileResult> => {
  const { ctx, decision, state, fields } = planned;
  const { step } = decision;
  // etcd's membership calls have no precondition that would reject the stale plan of a process that was frozen.
  if (ctx.leads?.() === false) throw new Error(`${step.do} was not executed, because the Lease has expired`);
  trackStep(planned);
  const outcome = await tryStep(planned);
  if (outcome === 'plan again') return { decision, outcome: 'early', requeueAfterMs: STALE_READ_REQUEUE_MS };
  if (traitsOf(step).reportsStatus) state.lastWritten = ctx.clock.elapsed();
  if (outcome.was !== 'done') return recordSetback(planned, outcome);
  state.setbacks = withOutcome(decision);
  // Do not count our own leadership transfer as a leader change. Otherwise every drain, rollout and defragmentation
  // would look like an unstable leader, and a schedule that covers many clusters would fire an alert.
  if (step.do === 'MoveLeader') state.leader = step.to;
  if (state.repeats < MAX_REPEATS)
    return { decision, outcome: 'applied', reason: reasonOf(step), requeueAfterMs: outcome.recheckMs ?? 0 };
  if (state.repeats === MAX_REPEATS)
    ctx.log.warn({ ...fields, repeats: state.repeats }, 'a successful step keeps being planned, which is a bug');
  // A webhook may undo what the step writes, which must not keep the other rules waiting.
  state.setbacks = withOutcome(decision, { do: step.do });
  return { decision, outcome: 'early', requeueAfterMs: REPEATED_STEP_REQUEUE_MS };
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
  const stateOf = (cluster: ClusterName): ReconcileState => {
    const key = clusterKey(cluster);
    const present = states.get(key);
    if (present !== undefined) return present;
    const fresh: ReconcileState = {
      lastStep: '',
      repeats: 0,
      lastWritten: undefined,
      reportedProblems: new Set(),
      reportedClusterProblems: new Set(),
      leader: undefined,
      setbacks: [],
      rest: createRest(ctx, cluster),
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
    observed: Observed,
    decision: Decision,
    signal: AbortSignal,
  ): Promise<ReconcileResult> => {
    const key = clusterKey(cluster);
    const state = stateOf(cluster);
    const { step } = decision;
    trackRevisions(
      ctx,
      decision,
      observed.members.flatMap(({ pods }) => pods),
      observed.now,
    );
    trackLeader(decision, state);
    const isBriefWait = step.do === 'Wait' && step.isBrief === true;
    state.waitingSince = isBriefWait ? (state.waitingSince ?? ctx.clock.elapsed()) : undefined;
    const fields = { cluster: key, rule: decision.rule, step: step.do, seen: decision.sketch };
    const planned: PlannedReconcile = { ctx: tracedCtx, observed, decision, state, signal, fields, resyncMs };
    state.setbacks = decision.setbacks;
    return await (isAction(step) ? runStep(planned) : recordIdle(planned));
  };

  const run = async (cluster: ClusterName, signal: AbortSignal): Promise<ReconcileResult> => {
    const { setbacks, rest } = stateOf(cluster);
    const intervalMs = resyncMs();
    const confirmed = await rest.poll(intervalMs, signal);
    if (confirmed !== undefined) {
      const { decision, pods } = confirmed;
      const { observed } = decision.clusterState;
      const now = ctx.clock.now();
      trackRevisions(ctx, decision, pods, now);
      // These two retry their writes, whatever the planner decides.
      await recordNamespace(ctx, observed, signal);
      await ownership.ensure(observed, signal);
      const requeueAfterMs = Math.min(intervalMs, sizeRecheckMs({ history: observed.history, now }));
      return { decision, outcome: 'idle', requeueAfterMs, isAtRest: true };
    }
    const observed = await rest.observe(signal);
    const decision = await planChecked(ctx, observed, { setbacks }, signal);
    const since = { now: ctx.clock.now(), elapsed: ctx.clock.elapsed() };
    const nowMs = (): number => since.now + ctx.clock.elapsed() - since.elapsed;
    const calls: FinishedSpan[] = [];
    const traceID = await tracer.getTraceID(cluster, decision, signal);
    const tracedCtx = ctx.tracing === undefined ? ctx : { ...withCallSpans(ctx, calls, nowMs), traceID };
    const recordTrace = (of: { decision: Decision; outcome: string }, error?: string): Promise<void> =>
      tracer.recordReconcile(cluster, { ...of, startMs: since.now, endMs: nowMs(), calls, error }, signal);
    try {
      const result = await dispatchStep(tracedCtx, cluster, observed, decision, signal);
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
