/**
 * Follows each change of a quorum from its first step to its last. For the metrics it measures how the change ended and how long
 * it took. If tracing is on, it also sends a trace. The root span is sent last, and begins when the status says that the
 * change began. A runtime that takes over derives the same IDs, so it continues the same trace.
 */

import { createHash } from 'node:crypto';
import { present } from '../../../api/present.ts';
import type { Decision } from '../../core/plan.ts';
import {
  type Change,
  type ChangeOutcome,
  changeBegunBy,
  outcomeRecorded,
  outcomeSeen,
  recordedChange,
} from '../../core/report/changes.ts';
import { parentOf } from '../../core/report/traceparent.ts';
import { resources } from '../../ports/kube.ts';
import type { FinishedSpan, SpanAttributes, Trace, TraceContext } from '../../ports/tracing.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';

export type ChangeEnd = { readonly kind: string; readonly outcome: ChangeOutcome; readonly seconds: number };

/** What the trail needs to know of one pass. */
export type ReconcileTrace = {
  readonly decision: Decision;
  readonly outcome: string;
  readonly startMs: number;
  readonly endMs: number;
  readonly calls: readonly FinishedSpan[];
  /** What stopped the step, for the attribute `error.type`. */
  readonly error?: string | undefined;
};

/** One step or one wait, over all passes that repeat it. It becomes one span. */
type Stretch = FinishedSpan & {
  readonly key: string;
  readonly attempts: number;
  readonly calls: readonly FinishedSpan[];
};

type Followed = { readonly change: Change; readonly trace: Trace | undefined; stretch: Stretch | undefined };

type Following = { recorded: Followed | undefined; observed: Followed | undefined };

/** At most this many spans for the calls of one step. The promotion of a learner with much data is tried for minutes. */
const CALLS_KEPT = 64;
const PARENT_DEADLINE_MS = 2_000;

const hex = (text: string, digits: number): string => createHash('sha256').update(text).digest('hex').slice(0, digits);

/** Derives the IDs from the change's own ID, so that another process which continues the change uses the same. */
const idsOf = (change: Change): { traceId: string; spanId: string } => ({
  traceId: hex(`etcd-operator trace ${change.id}`, 32),
  spanId: hex(`etcd-operator span ${change.id}`, 16),
});

export type ChangeTrail = {
  /** The ID of the trace of the change that the EtcdQuorum records. Must be called before the step of the pass, which may end it. */
  traceOf(cluster: ClusterName, decision: Decision, signal: AbortSignal): Promise<string | undefined>;
  /** Must be called after each pass, with what the pass did. */
  passed(cluster: ClusterName, pass: ReconcileTrace, signal: AbortSignal): Promise<void>;
  /** Must be called when the cluster is gone. */
  forget(cluster: ClusterName): void;
};

export const createChangeTrail = (ctx: ControllerContext, onEnd: (end: ChangeEnd) => void): ChangeTrail => {
  const clusters = new Map<string, Following>();
  const followingOf = (key: string): Following => {
    const present = clusters.get(key);
    if (present !== undefined) return present;
    const fresh: Following = { recorded: undefined, observed: undefined };
    clusters.set(key, fresh);
    return fresh;
  };

  /**
   * Reads the trace parent from an annotation of the claim, once for each change that is followed. It asks the API server, since
   * the runtime does not watch claims.
   */
  const parent = async (cluster: ClusterName, signal: AbortSignal): Promise<TraceContext | undefined> => {
    try {
      const etcdCluster = await ctx.kube.get(
        { resource: resources.etcdclusters, ...cluster },
        { signal, deadlineMs: PARENT_DEADLINE_MS },
      );
      const found = parentOf(etcdCluster?.metadata.annotations ?? {});
      if (found === undefined) return undefined;
      if ('context' in found) return found.context;
      const { annotation, value } = found.invalid;
      ctx.log.warn(
        { cluster: clusterKey(cluster), annotation, value: value.slice(0, 80) },
        'this annotation of the EtcdCluster is ignored: write a traceparent, 00-<32 hex digits>-<16 hex digits>-01',
      );
    } catch (error) {
      ctx.log.warn(
        { cluster: clusterKey(cluster), err: error },
        'the trace of this change has no parent: cannot read the EtcdCluster',
      );
    }
    return undefined;
  };

  const follow = async (
    cluster: ClusterName,
    change: Change,
    { clusterState }: Decision,
    signal: AbortSignal,
  ): Promise<Followed> => {
    const { tracing } = ctx;
    const trace =
      tracing === undefined
        ? undefined
        : tracing.open({
            ...idsOf(change),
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
    return { change, trace, stretch: undefined };
  };

  const closeStretch = (followed: Followed, endMs?: number): void => {
    const { stretch, trace } = followed;
    followed.stretch = undefined;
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

  const note = (followed: Followed, pass: ReconcileTrace): void => {
    if (followed.trace === undefined) return;
    const { decision, outcome, startMs, endMs, error } = pass;
    const { step } = decision;
    const about = 'reason' in step ? step.reason : 'target' in step ? step.target : '';
    const key = `${step.do}/${about}`;
    const before = followed.stretch?.key === key ? followed.stretch : undefined;
    // A wait ends when the plan decides on something else. Any other step ended in its own pass.
    const waits = followed.stretch?.name === 'Wait';
    if (before === undefined) closeStretch(followed, waits ? startMs : undefined);
    followed.stretch = {
      key,
      name: step.do,
      kind: 'internal',
      startMs: before?.startMs ?? startMs,
      endMs,
      attempts: (before?.attempts ?? 0) + 1,
      calls: joined(before?.calls ?? [], pass.calls),
      attributes: stepAttributes(decision, outcome),
      ...present({ error }),
    };
    if (outcome === 'applied') closeStretch(followed);
  };

  const end = (cluster: ClusterName, followed: Followed, outcome: ChangeOutcome, endMs: number): void => {
    const { change, trace } = followed;
    closeStretch(followed, followed.stretch?.name === 'Wait' ? endMs : undefined);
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

  const traceOf = async (
    cluster: ClusterName,
    decision: Decision,
    signal: AbortSignal,
  ): Promise<string | undefined> => {
    const change = recordedChange(decision.clusterState.quorum?.status);
    const following = followingOf(clusterKey(cluster));
    // The deletion of the cluster ends every other change, and has a trace of its own.
    const isDeleted = decision.step.do === 'Teardown' || following.observed?.change.kind === 'Deletion';
    if (ctx.tracing === undefined || change === undefined || isDeleted) return undefined;
    if (following.recorded?.change.id !== change.id) {
      following.recorded = await follow(cluster, change, decision, signal);
    }
    return following.recorded.trace?.traceId;
  };

  const passed = async (cluster: ClusterName, pass: ReconcileTrace, signal: AbortSignal): Promise<void> => {
    const key = clusterKey(cluster);
    const following = followingOf(key);
    const { decision, startMs, endMs } = pass;
    const { clusterState, step } = decision;
    const before = recordedChange(clusterState.quorum?.status);
    const status = ctx.caches.quorums.get(cluster.namespace, cluster.name)?.status;
    const after = recordedChange(status);

    if (following.observed !== undefined) {
      const outcome = outcomeSeen(following.observed.change, clusterState);
      if (outcome !== undefined) {
        end(cluster, following.observed, outcome, startMs);
        following.observed = undefined;
      }
    }
    if (following.observed?.change.kind === 'Deletion' || (step.do === 'Teardown' && step.of === 'cluster')) {
      // The deletion of the cluster ends every other change.
      following.recorded = undefined;
      const deletion = following.observed?.change.kind === 'Deletion' ? undefined : changeBegunBy(decision);
      if (deletion !== undefined) following.observed = await follow(cluster, deletion, decision, signal);
      if (following.observed !== undefined) note(following.observed, pass);
      return;
    }
    // Another process ended this change, and has reported that.
    if (following.recorded !== undefined && following.recorded.change.id !== before?.id) following.recorded = undefined;
    const begins = step.do === 'BeginOperation' || step.do === 'RecordAttempt';
    if (before !== undefined && before.id !== after?.id) {
      const ended = following.recorded ?? (await follow(cluster, before, decision, signal));
      if (!begins) note(ended, pass);
      end(cluster, ended, outcomeRecorded(before, decision, status), endMs);
      following.recorded = undefined;
      if (!begins) return;
    }
    if (after !== undefined) {
      following.recorded ??= await follow(cluster, after, decision, signal);
      note(following.recorded, pass);
      return;
    }
    // A defragmentation that waits for its turn has not begun. It would count as a change in each pass.
    const waits = step.do === 'DefragmentAsked' && pass.outcome === 'early';
    if (following.observed === undefined && !waits) {
      const begun = changeBegunBy(decision);
      if (begun !== undefined) following.observed = await follow(cluster, begun, decision, signal);
    }
    if (following.observed !== undefined) note(following.observed, pass);
  };

  return {
    traceOf,
    passed,
    forget: (cluster) => {
      const key = clusterKey(cluster);
      const observed = clusters.get(key)?.observed;
      if (observed?.change.kind === 'Deletion') end(cluster, observed, 'deleted', ctx.clock.now());
      clusters.delete(key);
    },
  };
};

/** A refusal that repeats gets one span. The attribute `etcd_operator.attempts` counts the tries. */
const isRepeat = (last: FinishedSpan | undefined, call: FinishedSpan): boolean =>
  last !== undefined && call.error !== undefined && last.name === call.name && last.error === call.error;

const joined = (before: readonly FinishedSpan[], more: readonly FinishedSpan[]): readonly FinishedSpan[] => {
  const calls = [...before];
  for (const call of more) if (calls.length < CALLS_KEPT && !isRepeat(calls.at(-1), call)) calls.push(call);
  return calls;
};

const rootAttributes = (
  { namespace, name }: ClusterName,
  { id, kind, targets, versions }: Change,
  clusterUID: string | undefined,
): SpanAttributes => ({
  'k8s.namespace.name': namespace,
  'etcd_operator.cluster.name': name,
  ...present({ 'etcd_operator.cluster.uid': clusterUID }),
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
