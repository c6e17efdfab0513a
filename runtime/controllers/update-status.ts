/**
 * Updates the status of the EtcdMembers and the EtcdQuorum at the end of a reconcile, and records Events for new
 * problems.
 */

import type { EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import { hasTrait } from '../../api/reason-traits.ts';
import type { Reason } from '../../api/reasons.ts';
import { isLeader } from '../core/cluster/state.ts';
import { isAction } from '../core/cluster/steps.ts';
import type { Decision } from '../core/plan.ts';
import { certificatesCondition } from '../core/report/certificate-report.ts';
import { memberReport, memberStatus } from '../core/report/member-report.ts';
import { quorumStatus } from '../core/report/report.ts';
import { passwordWarning } from '../core/report/security.ts';
import { canBeThrottled } from '../core/report/status-throttle.ts';
import { isKubeError } from '../ports/kube.ts';
import type { ControllerContext, EventTarget } from './context.ts';
import { writeMemberStatus, writeQuorumStatus } from './writes.ts';

/** The minimum interval between non-urgent updates of the EtcdQuorum's status. */
const MIN_UPDATE_INTERVAL_MS = 5_000;
/** The same interval during an operation. It is longer because finishing the operation updates the status anyway. */
const MIN_UPDATE_INTERVAL_IN_OPERATION_MS = 20_000;
/** Errors which mean that the reconcile acted on a stale read. The next reconcile reads the object again. */
export const STALE_READ_ERRORS = ['Conflict', 'NotFound', 'AlreadyExists'] as const;
export const STALE_READ_REQUEUE_MS = 100;

/** What earlier reconciles of the cluster have written. */
export type StatusState = {
  /** When the EtcdQuorum's status was last written, as a `clock.elapsed` time. */
  lastWritten: number | undefined;
  /** The `clock.elapsed` time that is reserved for an update that can wait. */
  reservedAt?: number | undefined;
  /** Problems that already have an Event: `<member>/<reason>`, or only the reason for certificate problems. */
  reportedProblems: Set<string>;
  /** The reasons of cluster-wide problems that already have an Event. */
  reportedClusterProblems: Set<string>;
  /** The last member that was seen to lead. */
  lastLeaderName?: string | undefined;
};

export const clusterReference = ({ clusterState }: Decision): EventTarget | undefined => {
  // The EtcdQuorum is garbage collected with the EtcdCluster, but users still check the EtcdCluster's Events after
  // that.
  const uid = clusterState.quorum?.controllerUID ?? clusterState.slots[0]?.member.firstClusterUID;
  const { cluster, namespace } = clusterState.observed;
  return uid === undefined ? undefined : { kind: 'EtcdCluster', name: cluster, namespace, uid };
};

/** Records an Event when a member, certificate or password problem first appears. */
const recordProblemEvents = (ctx: ControllerContext, decision: Decision, state: StatusState): void => {
  const { clusterState } = decision;
  const now = new Set<string>();
  for (const slot of clusterState.slots) {
    const report = memberReport(clusterState, slot);
    if (!report.isProblem) continue;
    const key = `${slot.member.name}/${report.reason}`;
    now.add(key);
    if (state.reportedProblems.has(key)) continue;
    const event = {
      type: 'Warning',
      reason: report.reason,
      message: report.message,
      action: 'Observe',
      details: { subjects: [slot.member.name] },
    } as const;
    ctx.recordEvent(
      { kind: 'EtcdMember', name: slot.member.name, namespace: clusterState.observed.namespace, uid: slot.member.uid },
      event,
    );
    const etcdCluster = clusterReference(decision);
    if (etcdCluster !== undefined)
      ctx.recordEvent(etcdCluster, { ...event, message: `${slot.member.name}: ${report.message}` });
  }
  const certificates = certificatesCondition(clusterState);
  const owner = clusterReference(decision);
  // A CA rotation is not a problem, and its steps record their own Events.
  const isFine =
    certificates === undefined ||
    ['CertificatesValid', 'CaChanging'].includes(certificates.reason) ||
    // A new cluster's certificates may still be being issued.
    (clusterState.clusterID === undefined &&
      !decision.holds.some(({ reason }) => reason === certificates.reason) &&
      certificates.reason === 'SecretMissing');
  for (const problem of [isFine ? undefined : certificates, passwordWarning(clusterState)]) {
    if (problem === undefined || owner === undefined) continue;
    const { reason, message } = problem;
    now.add(reason);
    if (!state.reportedProblems.has(reason))
      ctx.recordEvent(owner, { type: 'Warning', reason, message, action: 'Observe' });
  }
  state.reportedProblems = now;
};

/**
 * Records an Event for a condition that requires user action or warns about the whole cluster, unless a member's Event
 * already has the same reason.
 */
const recordClusterProblemEvents = (
  ctx: ControllerContext,
  decision: Decision,
  { conditions = [] }: EtcdQuorumStatus,
  state: StatusState,
): void => {
  const etcdCluster = clusterReference(decision);
  const reported = new Set([...state.reportedProblems].map((key) => key.split('/').at(-1)));
  const problems = new Map(
    conditions
      .filter(({ type, reason }) => type === 'Stalled' || (type === 'Degraded' && hasTrait(reason, 'clusterWide')))
      .filter(({ status, reason }) => status === 'True' && !reported.has(reason))
      .map(({ reason, message = '' }) => [reason, message]),
  );
  for (const [reason, message] of problems) {
    if (etcdCluster === undefined || state.reportedClusterProblems.has(reason)) continue;
    ctx.recordEvent(etcdCluster, { type: 'Warning', reason: reason as Reason, message, action: 'Observe' });
  }
  state.reportedClusterProblems = new Set(problems.keys());
};

/** The operator moves leadership before it stops a member, and that step has its own Event. */
const recordElection = (ctx: ControllerContext, decision: Decision, state: StatusState): void => {
  const s = decision.clusterState;
  const leader = s.occupied.find((slot) => isLeader(s, slot))?.member.name;
  const previous = s.occupied.find(({ member }) => member.name === state.lastLeaderName);
  const etcdCluster = clusterReference(decision);
  state.lastLeaderName = leader ?? state.lastLeaderName;
  if (leader === undefined || leader === previous?.member.name || previous?.serving !== false || !etcdCluster) return;
  const message = `${leader} is the new leader, because ${previous.member.name} has stopped serving`;
  ctx.recordEvent(etcdCluster, { type: 'Normal', reason: 'LeaderMoved', message, action: 'Observe' });
};

type QuorumUpdate = ReturnType<typeof quorumStatus>;

/** How long to hold the updates back, so that a wave of them does not delay Crossplane's work on other clusters. */
const throttleDelayMs = (
  ctx: ControllerContext,
  { clusterState: { quorum, observed }, step }: Decision,
  state: StatusState,
  updates: Parameters<typeof canBeThrottled>[1],
): number => {
  const canWait = updates.length > 0 && !isAction(step) && canBeThrottled(quorum?.status ?? {}, updates, observed.now);
  const now = ctx.clock.elapsed();
  const at = canWait ? (state.reservedAt ?? ctx.state.reserveStatusWrite(now)) : now;
  state.reservedAt = at > now ? at : undefined;
  return at - now;
};

const updateQuorumStatus = async (
  ctx: ControllerContext,
  decision: Decision,
  state: StatusState,
  signal: AbortSignal,
  due: QuorumUpdate,
): Promise<number | undefined> => {
  const stepCtx = { ctx, observed: decision.clusterState.observed, signal };
  if (due === undefined) return undefined;
  const now = ctx.clock.elapsed();
  const intervalMs = due.status.operation === undefined ? MIN_UPDATE_INTERVAL_MS : MIN_UPDATE_INTERVAL_IN_OPERATION_MS;
  const waitMs = state.lastWritten === undefined ? 0 : state.lastWritten + intervalMs - now;
  if (!due.urgent && waitMs > 0) return waitMs;
  await writeQuorumStatus(stepCtx, due.status);
  state.lastWritten = now;
  return undefined;
};

const isReady = ({ conditions }: EtcdQuorumStatus): boolean =>
  conditions?.some(({ type, status }) => type === 'Ready' && status === 'True') === true;

/** Writes the statuses that have changed. If an update was deferred, returns the milliseconds until it is due. */
export const updateStatus = async (
  ctx: ControllerContext,
  decision: Decision,
  state: StatusState,
  signal: AbortSignal,
): Promise<number | undefined> => {
  const { clusterState } = decision;
  const stepCtx = { ctx, observed: clusterState.observed, signal };
  recordProblemEvents(ctx, decision, state);
  recordElection(ctx, decision, state);
  const before = clusterState.quorum?.status ?? {};
  const due = quorumStatus(decision);
  recordClusterProblemEvents(ctx, decision, due?.status ?? before, state);
  const members = clusterState.slots.flatMap((slot) => {
    const status = memberStatus(clusterState, slot);
    return status === undefined ? [] : [{ member: slot.member, status }];
  });
  const delayMs = throttleDelayMs(ctx, decision, state, [
    ...members.map(({ member, status }) => [member.status, status] as const),
    ...(due === undefined ? [] : [[before, due.status] as const]),
  ]);
  if (delayMs > 0) return delayMs;
  const writeMembers = () =>
    Promise.all(members.map(({ member, status }) => writeMemberStatus(stepCtx, member, status)));
  // The function trusts the EtcdQuorum's Ready as soon as the EtcdMembers say that their new spec has been observed.
  const withdrawsReady = due !== undefined && isReady(before) && !isReady(due.status);
  try {
    if (!withdrawsReady) await writeMembers();
    const waitMs = await updateQuorumStatus(ctx, decision, state, signal, due);
    if (withdrawsReady) await writeMembers();
    return waitMs;
  } catch (error) {
    if (isKubeError(error, ...STALE_READ_ERRORS)) return STALE_READ_REQUEUE_MS;
    throw error;
  }
};
