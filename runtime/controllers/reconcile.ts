/**
 * Reconciles one cluster: observes it, plans one step, runs the preflight and invariant checks, executes the step and
 * updates the status.
 */
import type { Reason } from '../../api/reasons.ts';
import type { Step } from '../core/cluster/steps.ts';
import { brokenInvariant } from '../core/invariants.ts';
import { type Decision, plan } from '../core/plan.ts';
import { ESSENTIAL, eventDetails, wordsFor } from '../core/report/step-events.ts';
import { withLimit } from '../ports/clock.ts';
import { EtcdError } from '../ports/etcd.ts';
import { isKubeError, KubeError, REFUSALS } from '../ports/kube.ts';
import type { FinishedSpan } from '../ports/tracing.ts';
import { createSecretOwnership } from './certificates/issued-secrets.ts';
import { type ClusterName, type ControllerContext, clusterKey } from './context.ts';
import { act } from './execute.ts';
import { observe } from './observe/observe.ts';
import { preflight } from './preflight.ts';
import { errorType, recordingCalls } from './tracing/call-spans.ts';
import { type ChangeEnd, createChangeTrail } from './tracing/change-trace.ts';
import { clusterReference, type Recorded, record, STALE, STALE_MS } from './update-status.ts';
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
 * The bootstrap and membership steps that include the full status report in their own write to the EtcdQuorum. They
 * count as a status update for rate limiting, so a non-urgent update after them is delayed. Other steps that write the
 * status do not count.
 */
const WRITING: readonly Step['do'][] = [
  'RecordAttempt',
  'AbandonAttempt',
  'RecordClusterID',
  'BeginOperation',
  'EndOperation',
];
/**
 * Planning the same step this many times although it always succeeds indicates a bug, so the controller logs it and
 * slows down.
 */
const MAX_REPEATS = 20;
const REPEATED_MS = 1_000;
const REFUSED_MS = 5_000;
const ASKING_MS = 15_000;
/**
 * The requeue delay after a volume expansion was rejected. It will probably be rejected again, and nothing else is
 * waiting for it.
 */
const NOT_GROWN_MS = 300_000;
/**
 * The timeout for a step, which may call several members in turn that each respond just before their deadline. The next
 * reconcile continues with the remaining work.
 */
const STEP_MS = 60_000;
/** etcd responds to a defragmentation only after rewriting its whole database, so these steps set their own timeout. */
const LONG_STEPS: readonly Step['do'][] = ['Defragment', 'DefragmentAsked'];

/** How long a rule is reported to the planner as failed after its step failed. */
const FAILED_MS = 60_000;

/** The in-memory state that is kept between reconciles of a cluster. */
type Memory = Recorded & {
  lastStep: string;
  repeats: number;
  leader: string | undefined;
  /** When the step of each rule last failed. */
  readonly failedAt: Map<string, number>;
};

/** A reconcile whose step has been planned. */
type Planned = {
  /** Records each write as a span in the reconcile's trace. */
  readonly ctx: ControllerContext;
  readonly decision: Decision;
  readonly memory: Memory;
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
const remember = (ctx: ControllerContext, { clusterState }: Decision): void => {
  const { observed } = clusterState;
  for (const { pod, identity } of clusterState.occupied) {
    if (pod?.etcd.known !== true || identity.is !== 'proven') continue;
    const { revision, clusterId } = pod.etcd.value;
    if (revision > (ctx.revisions.get(pod.name) ?? 0n)) ctx.revisions.set(pod.name, revision);
    const key = clusterKey({ namespace: observed.namespace, name: observed.cluster });
    const last = ctx.lastSeen.get(key);
    // Deleting and recreating an EtcdCluster creates a new etcd cluster, whose revisions start over.
    if (last === undefined || last.clusterID !== clusterId || revision >= last.revision) {
      ctx.lastSeen.set(key, { clusterID: clusterId, revision, at: observed.now });
    }
  }
};

/** Reports an invariant violation instead of executing the step. */
const refuse = async (
  { ctx, decision, memory, signal, fields }: Planned,
  violation: string,
): Promise<ReconcileResult> => {
  const { step } = decision;
  ctx.log.error({ ...fields, veto: violation, detail: step }, 'step vetoed');
  const asking: Decision = {
    ...decision,
    step: { do: 'AskHuman', reason: 'InvariantBroken', message: `${step.do}: ${violation}` },
  };
  await record(ctx, asking, memory, signal);
  return { decision: asking, outcome: 'vetoed', reason: 'InvariantBroken', requeueAfterMs: REFUSED_MS };
};

/**
 * Records in the status why there is nothing to do, and requeues after the given delay, or earlier if a status update
 * is due.
 */
const rest = async ({ ctx, decision, memory, signal }: Planned, ownMs: number): Promise<ReconcileResult> => {
  const dueMs = await record(ctx, decision, memory, signal);
  memory.lastStep = '';
  memory.repeats = 0;
  return {
    decision,
    outcome: 'idle',
    reason: reasonOf(decision.step),
    requeueAfterMs: Math.min(ownMs, dueMs ?? ownMs),
  };
};

/** Counts repeats of the same step. A new step is logged and recorded as an Event. */
const noteStep = ({ ctx, decision, memory, fields }: Planned): void => {
  const { step } = decision;
  const text = JSON.stringify(step, (_, value: unknown) => (typeof value === 'bigint' ? String(value) : value));
  memory.repeats = text === memory.lastStep ? memory.repeats + 1 : 0;
  memory.lastStep = text;
  if (memory.repeats > 0) return;
  const detail = step.do === 'BringUp' ? step.places.map(({ member }) => member.name) : undefined;
  ctx.log.info({ ...fields, detail }, 'step');
  const etcdCluster = clusterReference(decision);
  for (const one of step.do === 'EndOperation' && step.next !== undefined ? [step, step.next] : [step]) {
    const words = wordsFor(one);
    if (words !== undefined && etcdCluster !== undefined) {
      ctx.announce(etcdCluster, {
        ...words,
        action: one.do,
        essential: ESSENTIAL.has(one.do),
        details: eventDetails(one),
      });
    }
  }
};

/**
 * Executes the step. A rejection that is likely to recur is returned as an outcome, and other errors fail the
 * reconcile.
 */
const attempt = async ({ ctx, decision, memory, signal, fields }: Planned): Promise<Outcome | 'plan again'> => {
  try {
    if (LONG_STEPS.includes(decision.step.do)) return await act(ctx, decision, signal);
    return await withLimit(ctx.clock, STEP_MS, signal, (limited) => act(ctx, decision, limited));
  } catch (error) {
    if (isKubeError(error, ...STALE)) return 'plan again';
    const othersGoFirst = decision.canWait === true && !memory.failedAt.has(decision.rule);
    memory.failedAt.set(decision.rule, ctx.clock.elapsed());
    if (!(error instanceof KubeError || error instanceof EtcdError)) throw error;
    if (signal.aborted || !isKubeError(error, ...REFUSALS)) throw error;
    if (!othersGoFirst) return { was: 'refused', fault: { reason: 'WriteRefused', message: error.message } };
    // Reporting this rejection in the status would hide what a lower-priority rule reports, such as the advice for
    // quorum loss.
    ctx.log.warn({ ...fields, message: error.message }, 'step refused, trying other rules first');
    return 'plan again';
  }
};

const carryOut = async (planned: Planned): Promise<ReconcileResult> => {
  const { ctx, decision, memory, signal, fields } = planned;
  const { log } = ctx;
  const { step } = decision;
  noteStep(planned);
  const outcome = await attempt(planned);
  if (outcome === 'plan again') return { decision, outcome: 'early', requeueAfterMs: STALE_MS };
  if (WRITING.includes(step.do)) memory.lastWritten = ctx.clock.elapsed();
  if (outcome.was === 'done') {
    // Do not count our own leadership transfer as a leader change. Otherwise every drain, rollout and defragmentation
    // would look like an unstable leader, and a schedule that covers many clusters would fire an alert.
    if (step.do === 'MoveLeader') memory.leader = step.to;
    if (memory.repeats < MAX_REPEATS)
      return { decision, outcome: 'applied', reason: reasonOf(step), requeueAfterMs: outcome.recheckMs ?? 0 };
    if (memory.repeats === MAX_REPEATS)
      log.warn({ ...fields, repeats: memory.repeats }, 'a successful step keeps being planned, which is a bug');
    return { decision, outcome: 'early', requeueAfterMs: REPEATED_MS };
  }
  const fault = outcome.was === 'refused' ? outcome.fault : undefined;
  if (outcome.was === 'early' && memory.repeats === 0) log.info({ ...fields, why: outcome.why }, 'step postponed');
  if (fault !== undefined) log.warn({ ...fields, reason: fault.reason, message: fault.message }, 'step refused');
  const dueMs = await record(ctx, decision, memory, signal, fault);
  const refusedMs = step.do === 'GrowVolumes' ? NOT_GROWN_MS : REFUSED_MS;
  const ownMs = outcome.was === 'early' ? outcome.recheckMs : refusedMs;
  return {
    decision,
    outcome: outcome.was,
    reason: fault?.reason ?? reasonOf(step),
    requeueAfterMs: Math.min(ownMs, dueMs ?? ownMs),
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
  settledMs: () => number,
  listeners: ReconcileListeners = {},
): Reconciler => {
  const ownership = createSecretOwnership(ctx);
  const trail = createChangeTrail(ctx, (end) => listeners.onChangeEnd?.(end));
  const memories = new Map<string, Memory>();
  const memoryOf = (key: string): Memory => {
    const present = memories.get(key);
    if (present !== undefined) return present;
    const fresh: Memory = {
      lastStep: '',
      repeats: 0,
      lastWritten: undefined,
      announced: new Set(),
      worries: new Set(),
      leader: undefined,
      failedAt: new Map(),
    };
    memories.set(key, fresh);
    return fresh;
  };

  const noteLeader = ({ clusterState }: Decision, memory: Memory): void => {
    const { leaderID } = clusterState;
    if (leaderID === undefined) return;
    if (memory.leader !== undefined && memory.leader !== leaderID) listeners.onLeaderChange?.();
    memory.leader = leaderID;
  };

  const take = async (
    through: ControllerContext,
    cluster: ClusterName,
    decision: Decision,
    signal: AbortSignal,
  ): Promise<ReconcileResult> => {
    const key = clusterKey(cluster);
    const memory = memoryOf(key);
    const { step } = decision;
    remember(ctx, decision);
    noteLeader(decision, memory);
    const fields = { cluster: key, rule: decision.rule, step: step.do, seen: decision.sketch };
    const planned: Planned = { ctx: through, decision, memory, signal, fields };
    const violation = brokenInvariant(decision.clusterState, step);
    if (violation !== undefined) return await refuse(planned, violation);
    if (step.do === 'Settled') return await rest(planned, settledMs());
    if (step.do === 'AskHuman') return await rest(planned, ASKING_MS);
    if (step.do === 'Wait') return await rest(planned, step.recheckMs ?? settledMs());
    return await carryOut(planned);
  };

  const run = async (cluster: ClusterName, signal: AbortSignal): Promise<ReconcileResult> => {
    const { failedAt } = memoryOf(clusterKey(cluster));
    for (const [rule, at] of failedAt) if (ctx.clock.elapsed() - at >= FAILED_MS) failedAt.delete(rule);
    const observed = await observe(ctx, cluster, signal);
    const failedRules = [...failedAt.keys()];
    const decision = await preflight(ctx, plan(observed, failedRules), failedRules, signal);
    const since = { now: ctx.clock.now(), elapsed: ctx.clock.elapsed() };
    const nowMs = (): number => since.now + ctx.clock.elapsed() - since.elapsed;
    const calls: FinishedSpan[] = [];
    const traceID = await trail.traceOf(cluster, decision, signal);
    const through = ctx.tracing === undefined ? ctx : { ...recordingCalls(ctx, calls, nowMs), traceID };
    const traced = (of: { decision: Decision; outcome: string }, error?: string): Promise<void> =>
      trail.passed(cluster, { ...of, startMs: since.now, endMs: nowMs(), calls, error }, signal);
    try {
      const result = await take(through, cluster, decision, signal);
      await traced(result, result.outcome === 'refused' ? result.reason : undefined);
      await ownership.ensure(decision.clusterState.observed, signal);
      return result;
    } catch (error) {
      await traced({ decision, outcome: 'failed' }, errorType(error));
      throw error;
    }
  };

  return {
    run,
    forget: (cluster) => {
      memories.delete(clusterKey(cluster));
      trail.forget(cluster);
      ownership.forget(cluster);
    },
  };
};
