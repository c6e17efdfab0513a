/** Writes what a pass has found: the statuses of EtcdMembers and EtcdQuorum, and Events about new troubles. */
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

/** Shortest time between two writes of the quorum's status that are not urgent. */
const GATHER_MS = 5_000;
/** The same during a change of members, since the end of the change writes the status anyway. */
const GATHER_UNDERWAY_MS = 20_000;
/** The object was changed or deleted after this pass had read it. The next pass reads it again. */
export const STALE = ['Conflict', 'NotFound', 'AlreadyExists'] as const;
export const STALE_MS = 100;
/** Reasons of Degraded that are about the whole cluster and not about a member. */
const BESIDE_MEMBERS = new Set<string>(['BudgetTaken', 'ForeignMembers'] satisfies Reason[]);

/** What earlier passes over the cluster have written. */
export type Recorded = {
  /** When the quorum's status was written last, in time of `clock.elapsed`. */
  lastWritten: number | undefined;
  /** Troubles that have their Event already: `<member>/<reason>`, or only the reason if it is about the certificates. */
  announced: Set<string>;
  /** Reasons of troubles of the whole cluster that have their Event already. */
  worries: Set<string>;
};

export const clusterReference = ({ clusterState }: Decision): About | undefined => {
  // Kubernetes deletes the EtcdQuorum together with the claim. People look at the events of the claim all the same.
  const uid = clusterState.quorum?.controllerUID ?? clusterState.slots[0]?.member.firstClusterUID;
  const { cluster, namespace } = clusterState.observed;
  return uid === undefined ? undefined : { kind: 'EtcdCluster', name: cluster, namespace, uid };
};

/** Writes an Event for each trouble of a member or of the certificates, when it begins. */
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
  // A change of CA is no trouble. Its steps have Events of their own.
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
 * Writes an Event if a condition asks for a person or warns of the whole cluster, unless the Event of a member has its
 * reason.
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

/** Writes the statuses that have to change. Returns after how many milliseconds a write that can wait is due. */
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
