/**
 * Updates the status of the EtcdMembers and the EtcdQuorum at the end of a reconcile, and records Events for new
 * problems.
 */
import type { EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import type { Reason } from '../../api/reasons.ts';
import type { Decision } from '../core/plan.ts';
import { certificatesSaid } from '../core/report/certificate-report.ts';
import { memberReport, memberStatus } from '../core/report/member-report.ts';
import { quorumStatus } from '../core/report/report.ts';
import type { Cause } from '../core/report/status-input.ts';
import { isKubeError } from '../ports/kube.ts';
import type { About, ControllerContext } from './context.ts';
import { writeMember, writeQuorum } from './writes.ts';

/** The minimum interval between non-urgent updates of the EtcdQuorum's status. */
const GATHER_MS = 5_000;
/** The same interval during an operation. It is longer because finishing the operation updates the status anyway. */
const GATHER_UNDERWAY_MS = 20_000;
/** Errors which mean that the reconcile acted on a stale read. The next reconcile reads the object again. */
export const STALE = ['Conflict', 'NotFound', 'AlreadyExists'] as const;
export const STALE_MS = 100;
/** The reasons for Degraded that concern the whole cluster rather than one member. */
const BESIDE_MEMBERS = new Set<string>(['BudgetTaken', 'ForeignMembers'] satisfies Reason[]);

/** What earlier reconciles of the cluster have written. */
export type Recorded = {
  /** When the EtcdQuorum's status was last written, as a `clock.elapsed` time. */
  lastWritten: number | undefined;
  /** Problems that already have an Event: `<member>/<reason>`, or only the reason for certificate problems. */
  announced: Set<string>;
  /** The reasons of cluster-wide problems that already have an Event. */
  worries: Set<string>;
};

export const clusterReference = ({ clusterState }: Decision): About | undefined => {
  // The EtcdQuorum is garbage collected with the EtcdCluster, but users still check the EtcdCluster's Events after
  // that.
  const uid = clusterState.quorum?.controllerUID ?? clusterState.slots[0]?.member.firstClusterUID;
  const { cluster, namespace } = clusterState.observed;
  return uid === undefined ? undefined : { kind: 'EtcdCluster', name: cluster, namespace, uid };
};

/** Records an Event when a member or certificate problem first appears. */
const announceTroubles = (ctx: ControllerContext, decision: Decision, memory: Recorded): void => {
  const { clusterState } = decision;
  const now = new Set<string>();
  for (const slot of clusterState.slots) {
    const said = memberReport(clusterState, slot);
    if (!said.trouble) continue;
    const key = `${slot.member.name}/${said.reason}`;
    now.add(key);
    if (memory.announced.has(key)) continue;
    const event = {
      type: 'Warning',
      reason: said.reason,
      message: said.message,
      action: 'Observe',
      details: { subjects: [slot.member.name] },
    } as const;
    ctx.announce(
      { kind: 'EtcdMember', name: slot.member.name, namespace: clusterState.observed.namespace, uid: slot.member.uid },
      event,
    );
    const etcdCluster = clusterReference(decision);
    if (etcdCluster !== undefined)
      ctx.announce(etcdCluster, { ...event, message: `${slot.member.name}: ${said.message}` });
  }
  const certificates = certificatesSaid(clusterState);
  const owner = clusterReference(decision);
  // A CA rotation is not a problem, and its steps record their own Events.
  const isFine = certificates === undefined || ['CertificatesValid', 'CaChanging'].includes(certificates.reason);
  if (!isFine && owner !== undefined) {
    now.add(certificates.reason);
    if (!memory.announced.has(certificates.reason)) {
      const { reason, message } = certificates;
      ctx.announce(owner, { type: 'Warning', reason, message, action: 'Observe' });
    }
  }
  memory.announced = now;
};

/**
 * Records an Event for a condition that requires user action or warns about the whole cluster, unless a member's Event
 * already has the same reason.
 */
const announceWorries = (
  ctx: ControllerContext,
  decision: Decision,
  { conditions = [] }: EtcdQuorumStatus,
  memory: Recorded,
): void => {
  const etcdCluster = clusterReference(decision);
  const told = new Set([...memory.announced].map((key) => key.split('/').at(-1)));
  const worries = new Map(
    conditions
      .filter(({ type, reason }) => type === 'Stalled' || (type === 'Degraded' && BESIDE_MEMBERS.has(reason)))
      .filter(({ status, reason }) => status === 'True' && !told.has(reason))
      .map(({ reason, message = '' }) => [reason, message]),
  );
  for (const [reason, message] of worries) {
    if (etcdCluster === undefined || memory.worries.has(reason)) continue;
    ctx.announce(etcdCluster, { type: 'Warning', reason: reason as Reason, message, action: 'Observe' });
  }
  memory.worries = new Set(worries.keys());
};

const recordQuorum = async (
  ctx: ControllerContext,
  decision: Decision,
  memory: Recorded,
  signal: AbortSignal,
  fault: Cause | undefined,
): Promise<number | undefined> => {
  const stepCtx = { ctx, observed: decision.clusterState.observed, signal };
  const due = quorumStatus(decision, fault);
  announceWorries(ctx, decision, due?.status ?? decision.clusterState.quorum?.status ?? {}, memory);
  if (due === undefined) return undefined;
  const now = ctx.clock.elapsed();
  const gatherMs = due.status.operation === undefined ? GATHER_MS : GATHER_UNDERWAY_MS;
  const waitMs = memory.lastWritten === undefined ? 0 : memory.lastWritten + gatherMs - now;
  if (!due.urgent && waitMs > 0) return waitMs;
  await writeQuorum(stepCtx, due.status);
  memory.lastWritten = now;
  return undefined;
};

/** Writes the statuses that have changed. If an update was deferred, returns the milliseconds until it is due. */
export const record = async (
  ctx: ControllerContext,
  decision: Decision,
  memory: Recorded,
  signal: AbortSignal,
  fault?: Cause,
): Promise<number | undefined> => {
  const { clusterState } = decision;
  const stepCtx = { ctx, observed: clusterState.observed, signal };
  announceTroubles(ctx, decision, memory);
  try {
    await Promise.all(
      clusterState.slots.map(async (slot) => {
        const status = memberStatus(clusterState, slot);
        if (status !== undefined) await writeMember(stepCtx, slot.member, status);
      }),
    );
    return await recordQuorum(ctx, decision, memory, signal, fault);
  } catch (error) {
    if (isKubeError(error, ...STALE)) return STALE_MS;
    throw error;
  }
};
