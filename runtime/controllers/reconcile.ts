/** One pass over one cluster: observe, plan, preflight, veto, act, record. */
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
  /** The reason of the step, or why it failed. Conditions and Events have the same reason. */
  readonly reason?: Reason | undefined;
  /** Milliseconds until the next pass is wanted; 0 = at once. */
  readonly requeueAfterMs: number;
};

/**
 * Steps of forming and of membership changes that write the quorum's status, with the report of the pass. After them, a report that
 * is not urgent waits, as after any other report. Other steps write the status, too, but the report after them does not wait.
 */
const WRITING: readonly Step['do'][] = [
  'RecordAttempt',
  'AbandonAttempt',
  'RecordClusterID',
  'BeginOperation',
  'EndOperation',
];
/**
 * If the plan repeats a step this often although it succeeds each time, that is a defect. The runtime then slows down and logs
 * it.
 */
const MAX_REPEATS = 20;
const REPEATED_MS = 1_000;
const REFUSED_MS = 5_000;
const ASKING_MS = 15_000;
/** After a StorageClass has refused to grow a volume. It will probably refuse again, and no other work waits for it. */
const NOT_GROWN_MS = 300_000;
/**
 * How long a step may take. It may ask one member after another, and each could answer just before its deadline. The next pass
 * continues with what is left.
 */
const STEP_MS = 60_000;
/** etcd does not answer before it has rewritten its whole database, so this step has a limit of its own. */
const LONG_STEPS: readonly Step['do'][] = ['Defragment', 'DefragmentAsked'];

/** How long the plan knows that the step of a rule has failed. */
const FAILED_MS = 60_000;

/** What earlier passes over the cluster have done. */
type Memory = Recorded & {
  lastStep: string;
  repeats: number;
  leader: string | undefined;
  /** When the step of each rule last failed. */
  readonly failedAt: Map<string, number>;
};

/** A pass that has its plan. */
type Planned = {
  /** Records each write for the trace of the pass. */
  readonly ctx: ControllerContext;
  readonly decision: Decision;
  readonly memory: Memory;
  readonly signal: AbortSignal;
  /** For each line of the log. */
  readonly fields: object;
};

export type Reconciler = {
  run(cluster: ClusterName, signal: AbortSignal): Promise<ReconcileResult>;
  forget(cluster: ClusterName): void;
};

const reasonOf = (step: Step): Reason | undefined => ('reason' in step ? step.reason : undefined);

/**
 * Remembers how far each member has come, but only of members whose identity is proven. The revision of another cluster's data
 * must not be written on the volume as the lowest that it may have.
 */
const remember = (ctx: ControllerContext, { clusterState }: Decision): void => {
  const { observed } = clusterState;
  for (const { pod, identity } of clusterState.occupied) {
    if (pod?.etcd.known !== true || identity.is !== 'proven') continue;
    const { revision, clusterId } = pod.etcd.value;
    if (revision > (ctx.revisions.get(pod.name) ?? 0n)) ctx.revisions.set(pod.name, revision);
    const key = clusterKey({ namespace: observed.namespace, name: observed.cluster });
    const last = ctx.lastSeen.get(key);
    // A claim that was deleted and applied again has a new cluster, whose revisions begin anew.
    if (last === undefined || last.clusterID !== clusterId || revision >= last.revision) {
      ctx.lastSeen.set(key, { clusterID: clusterId, revision, at: observed.now });
    }
  }
};

/** Reports a step that could do harm, instead of taking it. */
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

/** Records why there is nothing to do. `ownMs` is the time until the next pass, unless a status is due earlier. */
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

/** Counts how often the plan has repeated the step. A new step gets a line in the log and an Event. */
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

/** Takes the step. A refusal that would come again is an outcome; other errors end the pass. */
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
    // In the status, this refusal would replace what a lower rule reports, such as the advice for a lost quorum.
    ctx.log.warn({ ...fields, message: error.message }, 'step refused, and other rules go first');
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
    // Otherwise each drain, rollout and defragmentation would count as an unstable leader, and a schedule for many clusters would alarm.
    if (step.do === 'MoveLeader') memory.leader = step.to;
    if (memory.repeats < MAX_REPEATS)
      return { decision, outcome: 'applied', reason: reasonOf(step), requeueAfterMs: outcome.recheckMs ?? 0 };
    if (memory.repeats === MAX_REPEATS)
      log.warn(
        { ...fields, repeats: memory.repeats },
        'the plan repeats a step that succeeds each time, which is a defect',
      );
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

/** Called for the metrics, about changes that take many passes. */
export type ReconcileListeners = {
  readonly onChangeEnd?: (end: ChangeEnd) => void;
  /** Only for changes that the runtime did not ask for. */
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
