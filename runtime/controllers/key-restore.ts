/** Reconciles an EtcdRestore with `spec.keys`: observes its Job, plans a step and executes it. */
import type { Job } from 'kubernetes-types/batch/v1.js';
import type { EtcdRestoreStatus } from '../../api/generated/etcdrestore.gen.ts';
import { addressURL } from '../../api/names.ts';
import { KEYS_CONTAINER, keysJob, keysJobName, parseKeysReport } from '../core/key-restore/job.ts';
import { type KeysObserved, planKeyRestore } from '../core/key-restore/plan.ts';
import { resolveSource } from '../core/restore/restores.ts';
import { AGENT_PORT } from '../core/snapshots/snapshot-job.ts';
import { findOwnArchive } from '../core/store/sources.ts';
import { resources, type Stored } from '../ports/kube.ts';
import { clusterKey } from './context.ts';
import { containerStatus, type OwnContainers } from './observe/helper-pods.ts';
import { originalOf, recordOrigin } from './origin.ts';
import { type RestoreContext, restoreKind, updateRestoreStatus } from './restore/restores.ts';
import { buildInheriting } from './snapshots/inheritance.ts';
import {
  CONFLICT_RETRY_MS,
  executeJobStep,
  getOwnedJob,
  observeJob,
  type SnapshotContext,
  startJob,
  tryWrite,
} from './snapshots/snapshot-jobs.ts';
import { observedCluster } from './snapshots/snapshots.ts';

const CONTAINERS: OwnContainers = { init: [], main: KEYS_CONTAINER };

const observeAgent = async (
  ctx: SnapshotContext,
  stored: Stored<Job> | undefined,
  signal: AbortSignal,
): Promise<Pick<KeysObserved, 'job' | 'report' | 'progress'>> => {
  if (stored === undefined) return { job: undefined, report: undefined, progress: undefined };
  const { job, ended, current } = await observeJob(ctx, stored, CONTAINERS, signal);
  const end = ended && containerStatus(ended, KEYS_CONTAINER)?.state?.terminated;
  const ip = current?.status?.podIP;
  return {
    job,
    report: end && parseKeysReport(end),
    progress:
      ip === undefined ? undefined : await ctx.askProgress(`${addressURL('http', ip, AGENT_PORT)}/progress`, signal),
  };
};

/** Returns the requeue delay in milliseconds, or undefined if no requeue is needed. */
export const reconcileKeyRestore = async (
  ctx: SnapshotContext & RestoreContext,
  namespace: string,
  name: string,
  signal: AbortSignal,
): Promise<number | undefined> => {
  const { caches, agentImage, installation } = ctx;
  const cached = caches.restores.get(namespace, name);
  const keys = cached?.spec.keys;
  if (cached === undefined || keys === undefined || cached.metadata.deletionTimestamp !== undefined) return undefined;
  const restore = await recordOrigin(ctx, restoreKind, caches.restores, cached, signal);
  if (restore === undefined) return CONFLICT_RETRY_MS;
  const { metadata, spec, status = {} } = restore;
  const writeStatus = async (next: EtcdRestoreStatus | undefined): Promise<boolean> =>
    next === undefined || (await tryWrite(updateRestoreStatus(ctx, restore, next, signal)));
  const cluster = observedCluster(ctx, namespace, spec.clusterRef.name);
  const { clusterID = '', sources = [], access = {} } = cluster ?? {};
  const archive = findOwnArchive(caches.schedules.byIndex(clusterKey({ namespace, name: spec.clusterRef.name })));
  const source = resolveSource(
    { source: spec.source, clusterID },
    caches.snapshots.get(namespace, spec.source.snapshotRef?.name ?? ''),
    archive,
  );
  const observed: KeysObserved = {
    now: ctx.clock.now(),
    generation: metadata.generation ?? 0,
    createdAt: Date.parse(metadata.creationTimestamp ?? ''),
    keys,
    status,
    original: originalOf(restore),
    source,
    quorum: caches.quorums.get(namespace, spec.clusterRef.name),
    servingMembers: sources.length,
    agentImage,
    ...(await observeAgent(ctx, getOwnedJob(ctx, restore, keysJobName(name)), signal)),
  };
  const { status: next, step } = planKeyRestore(observed);
  if (step.do !== 'CreateJob') {
    if (!(await writeStatus(next))) return CONFLICT_RETRY_MS;
    return executeJobStep(ctx, { namespace, name: keysJobName(name) }, step, signal);
  }
  if (source.is !== 'known' || agentImage === undefined) throw new Error('a Job was planned despite a blocker');
  const options = {
    restore: { namespace, name, uid: metadata.uid },
    cluster: spec.clusterRef.name,
    source: source.location,
    sha256: source.sha256,
    ownArchive: archive?.location,
    endpoints: sources.map(({ url }) => url),
    storageClasses: (await ctx.kube.list(resources.storageclasses, { signal })).items,
    ...{ keys, clusterID, access, agentImage, installation },
  };
  const job = await buildInheriting(ctx, restore, (member) => keysJob({ ...options, member }), signal);
  const { requeueAfterMs, rejection } = await startJob(ctx, restore, job, signal);
  await writeStatus(planKeyRestore({ ...observed, rejection }).status);
  return requeueAfterMs;
};
