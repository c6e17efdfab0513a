/** Reconciles EtcdSnapshots: observes one snapshot, plans a step and executes it. */

import type { Job } from 'kubernetes-types/batch/v1.js';
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdSnapshot, EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { ANNOTATIONS, addressURL, clientURL, inUseSecretName, LABELS, ROLE_VOTER } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { known, unknown } from '../../core/cluster/fact.ts';
import { ancestryOf } from '../../core/lineage/ancestry.ts';
import { lastSnapshotName } from '../../core/snapshots/last-snapshot.ts';
import { recordedResult } from '../../core/snapshots/recorded-result.ts';
import { parseSnapshotReport } from '../../core/snapshots/reports.ts';
import {
  AGENT_PORT,
  SCHEDULE_LABEL,
  type SnapshotJobOptions,
  snapshotJob,
  snapshotJobName,
} from '../../core/snapshots/snapshot-job.ts';
import {
  blockedStatus,
  type ObservedCluster,
  type ObservedJob,
  planSnapshot,
  type SnapshotObserved,
} from '../../core/snapshots/snapshot-plan.ts';
import type { Stored } from '../../ports/kube.ts';
import { rootSecretName } from '../certificates/in-use-secrets.ts';
import { clusterKey } from '../context.ts';
import { containerStatus, hasSidecar, type OwnContainers, ownPhase } from '../observe/helper-pods.ts';
import { isServing } from '../observe/pods.ts';
import { originalOf, recordOrigin } from '../origin.ts';
import { buildInheriting } from './inheritance.ts';
import { reconcileProof } from './proofs.ts';
import {
  CONFLICT_RETRY_MS,
  executeJobStep,
  getOwnedJob,
  jobState,
  listJobPods,
  observeJob,
  type SnapshotContext,
  snapshotKind,
  startJob,
  tryWrite,
  writeStatus,
} from './snapshot-jobs.ts';
import { type LastSnapshotContext, syncStoreSecrets } from './store-secrets.ts';

const SNAPSHOT_CONTAINERS: OwnContainers = { init: [], main: 'snapshot' };

/** @param snapshot the name of the EtcdSnapshot that is to be taken, if any */
export const observedCluster = (
  { caches, secrets }: SnapshotContext,
  namespace: string,
  name: string,
  snapshot?: string,
): ObservedCluster | undefined => {
  const quorum = caches.quorums.get(namespace, name);
  if (quorum === undefined) return undefined;
  const pending = quorum.status?.pendingTLS ?? [];
  const tls = pending.includes('Client') ? undefined : quorum.spec.tls;
  const rootSecret = rootSecretName(secrets, { namespace, name }, quorum);
  const uid = quorum.metadata.ownerReferences?.find(({ kind }) => kind === 'EtcdCluster')?.uid;
  const clusterUID = uid ?? quorum.metadata.uid;
  const closeRequested = quorum.metadata.annotations?.[ANNOTATIONS.closeArchive] !== undefined;
  const isBlocked = closeRequested && quorum.status?.writesBlockedAt !== undefined;
  const final = (isBlocked && snapshot === lastSnapshotName(name, clusterUID)) || undefined;
  // A member that blocks writes is not ready.
  const isSource = (pod: Stored<Pod>): boolean =>
    final ? pod.metadata.labels?.[LABELS.role] === ROLE_VOTER : isServing(pod);
  const serving = caches.pods
    .byIndex(clusterKey({ namespace, name }))
    .filter((pod) => isSource(pod) && pod.metadata.deletionTimestamp === undefined)
    .map(({ metadata }) => ({
      member: metadata.labels?.[LABELS.member] ?? metadata.name,
      url: clientURL(name, namespace, metadata.name, tls?.client === undefined ? 'http' : 'https'),
    }))
    .toSorted((a, b) => (a.member < b.member ? -1 : 1));
  const { oldMembers = [], snapshotFrom = [] } = quorum.status?.takingOver ?? {};
  return {
    clusterUID,
    clusterID: quorum.status?.clusterID,
    paused: quorum.spec.replicas === 0,
    deleting: quorum.metadata.deletionTimestamp !== undefined,
    closeRequested,
    final,
    ancestry: ancestryOf(quorum.status),
    sources: serving.length === 0 && oldMembers.length > 0 ? snapshotFrom : serving,
    access: {
      ...(tls?.client === undefined ? {} : { caSecret: inUseSecretName(name, 'server') }),
      ...(tls?.client?.operatorClientSecretName === undefined || pending.includes('Mutual')
        ? {}
        : { clientSecret: inUseSecretName(name, 'operator-client') }),
      ...omitUndefined({ rootSecret }),
    },
  };
};

/** A Pod counts as lost if it still exists this long after its grace period. */
const LOST_MS = 30_000;

/** A Pod on an unreachable node stays terminating forever, and the Job does not replace it in the meantime. */
const isLost = ({ metadata }: Stored<Pod>, now: number): boolean =>
  metadata.deletionTimestamp !== undefined && now > Date.parse(metadata.deletionTimestamp) + LOST_MS;

const observedJob = async (
  ctx: SnapshotContext,
  stored: Stored<Job>,
  signal: AbortSignal,
): Promise<{ readonly job: ObservedJob; readonly agent: string | undefined }> => {
  const { job, ended, current } = await observeJob(ctx, stored, SNAPSHOT_CONTAINERS, signal);
  const end = ended === undefined ? undefined : containerStatus(ended, SNAPSHOT_CONTAINERS.main)?.state?.terminated;
  const isRunning = current !== undefined && ownPhase(current, SNAPSHOT_CONTAINERS) === 'Running';
  const ip = isRunning ? current.status?.podIP : undefined;
  return {
    job: {
      ...job,
      isAgentRunning: isRunning,
      report:
        end !== undefined
          ? known(parseSnapshotReport(end))
          : unknown(ended === undefined ? 'its Pod no longer exists' : 'its Pod failed before the agent started'),
      lostNode:
        current !== undefined && isLost(current, ctx.clock.now()) ? (current.spec?.nodeName ?? 'its node') : undefined,
    },
    agent: ip === undefined ? undefined : `${addressURL('http', ip, AGENT_PORT)}/progress`,
  };
};

const observeSnapshot = async (
  ctx: SnapshotContext,
  snapshot: Stored<EtcdSnapshot>,
  signal: AbortSignal,
): Promise<SnapshotObserved> => {
  const { metadata, spec, status } = snapshot;
  const namespace = metadata.namespace ?? '';
  const job = getOwnedJob(ctx, snapshot, snapshotJobName(metadata.name));
  const observation = job !== undefined ? await observedJob(ctx, job, signal) : undefined;
  return {
    now: ctx.clock.now(),
    namespace,
    name: metadata.name,
    uid: metadata.uid,
    generation: metadata.generation ?? 0,
    deleting: metadata.deletionTimestamp !== undefined,
    spec,
    status: status ?? {},
    original: originalOf(snapshot),
    cluster: observedCluster(ctx, namespace, spec.clusterRef.name, metadata.name),
    job: observation?.job,
    progress: observation?.agent === undefined ? undefined : await ctx.askProgress(observation.agent, signal),
    agentImage: ctx.agentImage,
    storeProxy: ctx.installation.storeProxy,
  };
};

const updateSnapshotStatus = async (
  ctx: SnapshotContext,
  snapshot: Stored<EtcdSnapshot>,
  status: EtcdSnapshotStatus,
  signal: AbortSignal,
): Promise<void> => {
  const { name, uid, namespace = '' } = snapshot.metadata;
  await writeStatus(ctx, snapshot, status, signal);
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  const before = snapshot.status?.conditions?.find(({ type }) => type === 'Ready');
  if (ready === undefined || ready.reason === before?.reason) return;
  ctx.log.info({ snapshot: `${namespace}/${name}`, reason: ready.reason, message: ready.message }, 'snapshot');
  ctx.recordEvent(
    { kind: 'EtcdSnapshot', name, namespace, uid },
    {
      type: status.phase === 'Failed' || status.blockedSince !== undefined ? 'Warning' : 'Normal',
      reason: ready.reason as Reason,
      message: ready.message ?? '',
      action: 'Snapshot',
    },
  );
};

/** Reads the current schedule, so that a retention policy that was relaxed after the snapshot started is respected. */
const scheduleOf = (ctx: SnapshotContext, { metadata }: Stored<EtcdSnapshot>): Pick<SnapshotJobOptions, 'schedule'> => {
  const name = metadata.labels?.[SCHEDULE_LABEL];
  if (name === undefined) return {};
  const schedule = ctx.caches.schedules.get(metadata.namespace ?? '', name);
  if (schedule === undefined) return {};
  const { retention, ifExists } = schedule.spec;
  return { schedule: { name, retention, ...omitUndefined({ ifExists }) } };
};

/**
 * Deletes the Job of a finished snapshot if an injected sidecar keeps it running, which releases its quota and volume.
 * Other Jobs finish by themselves and are kept for their logs.
 */
const deleteLingeringJob = async (
  ctx: SnapshotContext,
  snapshot: Stored<EtcdSnapshot>,
  signal: AbortSignal,
): Promise<void> => {
  const job = getOwnedJob(ctx, snapshot, snapshotJobName(snapshot.metadata.name));
  if (job === undefined || job.metadata.deletionTimestamp !== undefined || jobState(job).state !== 'running') return;
  if (!(await listJobPods(ctx, job, signal)).some((pod) => hasSidecar(pod, SNAPSHOT_CONTAINERS))) return;
  const { namespace = '', name, uid } = job.metadata;
  await executeJobStep(ctx, { namespace, name }, { do: 'DeleteJob', uid }, signal);
};

/** Returns the requeue delay in milliseconds, or undefined if no requeue is needed. */
export const reconcileSnapshot = async (
  ctx: LastSnapshotContext,
  namespace: string,
  name: string,
  signal: AbortSignal,
): Promise<number | undefined> => {
  const cached = ctx.caches.snapshots.get(namespace, name);
  if (cached === undefined) return undefined;
  const result = recordedResult(cached.status ?? {});
  const snapshot = await recordOrigin(ctx, snapshotKind, ctx.caches.snapshots, cached, signal, result);
  if (snapshot === undefined) return CONFLICT_RETRY_MS;
  if (snapshot.status?.phase === 'Complete' || snapshot.status?.phase === 'Failed')
    await deleteLingeringJob(ctx, snapshot, signal);
  // A complete snapshot never changes, so only its restore tests are left to reconcile.
  if (snapshot.status?.phase === 'Complete') return reconcileProof(ctx, snapshot, signal);
  const observed = await observeSnapshot(ctx, snapshot, signal);
  const { step, status } = planSnapshot(observed);
  if (status !== undefined && !(await tryWrite(updateSnapshotStatus(ctx, snapshot, status, signal))))
    return CONFLICT_RETRY_MS;
  if (step.do !== 'CreateJob') return executeJobStep(ctx, { namespace, name: snapshotJobName(name) }, step, signal);
  const cluster = observed.spec.clusterRef.name;
  // Even originals that still exist are not used, because the prune may reach them while the Pod starts.
  const isLast = name === lastSnapshotName(cluster, step.clusterUID);
  const copy = isLast ? await syncStoreSecrets(ctx, { namespace, name: cluster }, signal) : undefined;
  const options = {
    namespace,
    name,
    uid: observed.uid,
    cluster,
    destination: step.destination,
    storeSecrets: copy === 'rejected' ? undefined : copy,
    sources: step.sources,
    final: observed.cluster?.final,
    clusterID: step.clusterID,
    clusterUID: step.clusterUID,
    ancestry: observed.cluster?.ancestry,
    access: step.access,
    ...scheduleOf(ctx, snapshot),
    agentImage: observed.agentImage ?? '',
    installation: ctx.installation,
  };
  const job = await buildInheriting(ctx, snapshot, (member) => snapshotJob({ ...options, member }), signal);
  const { requeueAfterMs, rejection } = await startJob(ctx, snapshot, job, signal);
  const rejected = rejection === undefined ? undefined : blockedStatus(observed, rejection);
  if (rejected !== undefined) await tryWrite(updateSnapshotStatus(ctx, snapshot, rejected, signal));
  return requeueAfterMs;
};
