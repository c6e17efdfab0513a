/**
 * Tracks each change to a cluster from its first step to its last, reports its outcome and duration for the metrics,
 * and exports a trace if tracing is enabled. The root span is exported last, with the start time recorded in the
 * status. A new leader derives the same IDs and therefore continues the same trace.
 */

import { createHash } from 'node:crypto';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { Decision } from '../../core/plan.ts';
import {
  type Change,
  type ChangeOutcome,
  changeStartedBy,
  observedOutcome,
  recordedChange,
  recordedOutcome,
} from '../../core/report/changes.ts';
import { readTraceParent } from '../../core/report/traceparent.ts';
import { resources } from '../../ports/kube.ts';
import type { FinishedSpan, SpanAttributes, Trace, TraceContext } from '../../ports/tracing.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';

export type ChangeEnd = { readonly kind: string; readonly outcome: ChangeOutcome; readonly seconds: number };

/** The data that the tracer needs from one reconcile. */
export type ReconcileTrace = {
  readonly decision: Decision;
  readonly outcome: string;
  readonly startMs: number;
  readonly endMs: number;
  readonly calls: readonly FinishedSpan[];
  /** Why the step failed, for the `error.type` attribute. */
  readonly error?: string | undefined;
};

/** The pending span of one step or wait, which covers all reconciles that repeat it. */
type StepSpan = FinishedSpan & {
  readonly key: string;
  readonly attempts: number;
  readonly calls: readonly FinishedSpan[];
};

type TrackedChange = { readonly change: Change; readonly trace: Trace | undefined; stepSpan: StepSpan | undefined };

type TrackedChanges = { recorded: TrackedChange | undefined; observed: TrackedChange | undefined };

/** The maximum number of call spans per step. Promoting a learner with a lot of data is retried for minutes. */
const MAX_CALL_SPANS = 64;
const PARENT_DEADLINE_MS = 2_000;

const hex = (text: string, digits: number): string => createHash('sha256').update(text).digest('hex').slice(0, digits);

/**
 * Derives the trace and span IDs from the change's ID, so that another process that continues the change uses the same
 * ones.
 */
const deriveIDs = (change: Change): { traceId: string; spanId: string } => ({
  traceId: hex(`etcd-operator trace ${change.id}`, 32),
  spanId: hex(`etcd-operator span ${change.id}`, 16),
});

export type ChangeTracer = {
  /**
   * Returns the trace ID of the change recorded in the EtcdQuorum. Must be called before executing the step, which may
   * finish the change.
   */
  getTraceID(cluster: ClusterName, decision: Decision, signal: AbortSignal): Promise<string | undefined>;
  /** Must be called after every reconcile. */
  recordReconcile(cluster: ClusterName, reconcile: ReconcileTrace, signal: AbortSignal): Promise<void>;
  /** Must be called when the cluster has been deleted. */
  forget(cluster: ClusterName): void;
};

export const createChangeTracer = (ctx: ControllerContext, onEnd: (end: ChangeEnd) => void): ChangeTracer => {
  const clusters = new Map<string, TrackedChanges>();
  const getTrackedChanges = (key: string): TrackedChanges => {
    const present = clusters.get(key);
    if (present !== undefined) return present;
    const fresh: TrackedChanges = { recorded: undefined, observed: undefined };
    clusters.set(key, fresh);
    return fresh;
  };

  /**
   * Reads the trace parent from the EtcdCluster's annotations, once per tracked change. It queries the API server
   * because the cached EtcdClusters are stripped of these annotations.
   */
  const parent = async (cluster: ClusterName, signal: AbortSignal): Promise<TraceContext | undefined> => {
    try {
      const etcdCluster = await ctx.kube.get(
        { resource: resources.etcdclusters, ...cluster },
        { signal, deadlineMs: PARENT_DEADLINE_MS },
      );
      const found = readTraceParent(etcdCluster?.metadata.annotations ?? {});
      if (found === undefined) return undefined;
      if ('context' in found) return found.context;
      const { annotation, value } = found.invalid;
      ctx.log.warn(
        { cluster: clusterKey(cluster), annotation, value: value.slice(0, 80) },
        'ignoring invalid EtcdCluster annotation; expected a traceparent, 00-<32 hex digits>-<16 hex digits>-01',
      );
    } catch (error) {
      ctx.log.warn(
        { cluster: clusterKey(cluster), err: error },
        'cannot read the EtcdCluster; tracing this change without a parent',
      );
    }
    return undefined;
  };

  const startTracking = async (
    cluster: ClusterName,
    change: Change,
    { clusterState }: Decision,
    signal: AbortSignal,
  ): Promise<TrackedChange> => {
    const { tracing } = ctx;
    const trace =
      tracing === undefined
        ? undefined
        : tracing.open({
            ...deriveIDs(change),
            name: change.kind,
            startMs: change.since,
            attributes: rootAttributes(cluster, change, clusterState.quorum?.controllerUID),
            parent: await parent(cluster, signal),
          });
    ctx.log.info(
      {
        cluster: clusterKey(cluster),
        change: change.id,
        kind: change.kind,
        targets: change.targets.map(({ member }) => member),
        ...(trace === undefined ? {} : { trace_id: trace.traceId }),
      },
      'change begins',
    );
    return { change, trace, stepSpan: undefined };
  };

  const closeStepSpan = (tracked: TrackedChange, endMs?: number): void => {
    const { stepSpan: stretch, trace } = tracked;
    tracked.stepSpan = undefined;
    if (stretch === undefined || trace === undefined) return;
    const { key: _, attempts, calls, ...span } = stretch;
    trace.add(
      {
        ...span,
        endMs: Math.max(stretch.endMs, endMs ?? stretch.endMs),
        attributes: {
          ...span.attributes,
          ...(attempts > 1 && span.name !== 'Wait' ? { 'etcd_operator.attempts': attempts } : {}),
        },
      },
      calls,
    );
  };

  const recordStep = (tracked: TrackedChange, reconcile: ReconcileTrace): void => {
    if (tracked.trace === undefined) return;
    const { decision, outcome, startMs, endMs, error } = reconcile;
    const { step } = decision;
    const about = 'reason' in step ? step.reason : 'target' in step ? step.target : '';
    const key = `${step.do}/${about}`;
    const before = tracked.stepSpan?.key === key ? tracked.stepSpan : undefined;
    // A wait lasts until the planner chooses something else, whereas any other step ends within its own reconcile.
    const waits = tracked.stepSpan?.name === 'Wait';
    if (before === undefined) closeStepSpan(tracked, waits ? startMs : undefined);
    tracked.stepSpan = {
      key,
      name: step.do,
      kind: 'internal',
      startMs: before?.startMs ?? startMs,
      endMs,
      attempts: (before?.attempts ?? 0) + 1,
      calls: appendCalls(before?.calls ?? [], reconcile.calls),
      attributes: stepAttributes(decision, outcome),
      ...omitUndefined({ error }),
    };
    if (outcome === 'applied') closeStepSpan(tracked);
  };

  const end = (cluster: ClusterName, tracked: TrackedChange, outcome: ChangeOutcome, endMs: number): void => {
    const { change, trace } = tracked;
    closeStepSpan(tracked, tracked.stepSpan?.name === 'Wait' ? endMs : undefined);
    const attributes = { 'etcd_operator.change.outcome': outcome };
    trace?.end(endMs, attributes, outcome === 'abandoned' ? 'abandoned' : undefined);
    const seconds = Math.max(0, endMs - change.since) / 1_000;
    ctx.log.info(
      {
        cluster: clusterKey(cluster),
        change: change.id,
        kind: change.kind,
        outcome,
        seconds,
        ...(trace === undefined ? {} : { trace_id: trace.traceId }),
      },
      'change ends',
    );
    onEnd({ kind: change.kind, outcome, seconds });
  };

  const getTraceID = async (
    cluster: ClusterName,
    decision: Decision,
    signal: AbortSignal,
  ): Promise<string | undefined> => {
    const change = recordedChange(decision.clusterState.quorum?.status);
    const changes = getTrackedChanges(clusterKey(cluster));
    // Deleting the cluster ends every other change and has its own trace.
    const isDeleted = decision.step.do === 'Teardown' || changes.observed?.change.kind === 'Deletion';
    if (ctx.tracing === undefined || change === undefined || isDeleted) return undefined;
    if (changes.recorded?.change.id !== change.id) {
      changes.recorded = await startTracking(cluster, change, decision, signal);
    }
    return changes.recorded.trace?.traceId;
  };

  type Tracking = {
    readonly cluster: ClusterName;
    readonly changes: ReturnType<typeof getTrackedChanges>;
    readonly reconcile: ReconcileTrace;
    readonly signal: AbortSignal;
  };

  /** Starts tracking the change that the step begins, if any, and adds the step to the change that is being observed. */
  const trackObserved = async ({ cluster, changes, reconcile, signal }: Tracking, begun: Change | undefined) => {
    if (begun !== undefined) changes.observed = await startTracking(cluster, begun, reconcile.decision, signal);
    if (changes.observed !== undefined) recordStep(changes.observed, reconcile);
  };

  /** Follows the change that the EtcdQuorum records. Returns false if the step belongs to none. */
  const trackRecorded = async ({ cluster, changes, reconcile, signal }: Tracking): Promise<boolean> => {
    const { decision } = reconcile;
    const before = recordedChange(decision.clusterState.quorum?.status);
    const status = ctx.caches.quorums.get(cluster.namespace, cluster.name)?.status;
    const after = recordedChange(status);
    // Another process has finished and reported this change.
    if (changes.recorded !== undefined && changes.recorded.change.id !== before?.id) changes.recorded = undefined;
    if (before !== undefined && before.id !== after?.id) {
      const begins = decision.step.do === 'BeginOperation' || decision.step.do === 'RecordAttempt';
      const ended = changes.recorded ?? (await startTracking(cluster, before, decision, signal));
      if (!begins) recordStep(ended, reconcile);
      end(cluster, ended, recordedOutcome(before, decision, status), reconcile.endMs);
      changes.recorded = undefined;
      if (!begins) return true;
    }
    if (after === undefined) return false;
    changes.recorded ??= await startTracking(cluster, after, decision, signal);
    recordStep(changes.recorded, reconcile);
    return true;
  };

  const recordReconcile = async (
    cluster: ClusterName,
    reconcile: ReconcileTrace,
    signal: AbortSignal,
  ): Promise<void> => {
    const changes = getTrackedChanges(clusterKey(cluster));
    const tracking = { cluster, changes, reconcile, signal };
    const { decision } = reconcile;
    const { clusterState, step } = decision;
    const outcome = changes.observed && observedOutcome(changes.observed.change, clusterState);
    if (changes.observed !== undefined && outcome !== undefined) {
      end(cluster, changes.observed, outcome, reconcile.startMs);
      changes.observed = undefined;
    }
    const isDeleting = changes.observed?.change.kind === 'Deletion';
    if (isDeleting || (step.do === 'Teardown' && step.of === 'cluster')) {
      // Deleting the cluster ends every other change.
      changes.recorded = undefined;
      return trackObserved(tracking, isDeleting ? undefined : changeStartedBy(decision));
    }
    if (await trackRecorded(tracking)) return;
    // A defragmentation or restart that is postponed has not started, and would otherwise count as a change on every
    // reconcile.
    const waits = (step.do === 'DefragmentAsked' || step.do === 'DeletePods') && reconcile.outcome === 'early';
    return trackObserved(tracking, changes.observed === undefined && !waits ? changeStartedBy(decision) : undefined);
  };

  return {
    getTraceID,
    recordReconcile,
    forget: (cluster) => {
      const key = clusterKey(cluster);
      const observed = clusters.get(key)?.observed;
      if (observed?.change.kind === 'Deletion') end(cluster, observed, 'deleted', ctx.clock.now());
      clusters.delete(key);
    },
  };
};

/** Repeats of the same failed call share one span. The `etcd_operator.attempts` attribute counts the attempts. */
const isRepeat = (last: FinishedSpan | undefined, call: FinishedSpan): boolean =>
  last !== undefined && call.error !== undefined && last.name === call.name && last.error === call.error;

const appendCalls = (before: readonly FinishedSpan[], more: readonly FinishedSpan[]): readonly FinishedSpan[] => {
  const calls = [...before];
  for (const call of more) if (calls.length < MAX_CALL_SPANS && !isRepeat(calls.at(-1), call)) calls.push(call);
  return calls;
};

const rootAttributes = (
  { namespace, name }: ClusterName,
  { id, kind, targets, versions }: Change,
  clusterUID: string | undefined,
): SpanAttributes => ({
  'k8s.namespace.name': namespace,
  'etcd_operator.cluster.name': name,
  ...omitUndefined({ 'etcd_operator.cluster.uid': clusterUID }),
  'etcd_operator.change.id': id,
  'etcd_operator.change.kind': kind,
  'etcd_operator.change.targets': targets.map(({ member }) => member).join(','),
  ...(versions === undefined
    ? {}
    : { 'etcd_operator.version.from': versions.from, 'etcd_operator.version.to': versions.to }),
});

const stepAttributes = ({ step, rule, sketch }: Decision, outcome: string): SpanAttributes => ({
  'etcd_operator.rule': rule,
  'etcd_operator.seen': sketch,
  'etcd_operator.outcome': outcome,
  ...('target' in step ? { 'etcd_operator.member.name': step.target } : {}),
  ...('memberID' in step && step.memberID !== undefined ? { 'etcd_operator.member.id': step.memberID } : {}),
  ...('reason' in step ? { 'etcd_operator.reason': step.reason } : {}),
  ...('message' in step ? { 'etcd_operator.message': step.message } : {}),
  ...('why' in step ? { 'etcd_operator.message': step.why } : {}),
});
