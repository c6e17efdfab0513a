/** Reconciles the restore tests (proofs) of EtcdSnapshots: observes one test, plans a step and executes it. */

import type { Job } from 'kubernetes-types/batch/v1.js';
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdSnapshot, EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { logTail } from '../../core/agent-report.ts';
import { archiveDirectory, isSameArchive } from '../../core/archiver/settings.ts';
import { known, unknown } from '../../core/cluster/fact.ts';
import { missingProgram } from '../../core/pods/private-etcd.ts';
import { COMPARE, FETCH, proofJob, proofJobName, RESTORE, SERVE } from '../../core/snapshots/proof-job.ts';
import {
  blockedProofStatus,
  type ObservedProofJob,
  type ProofObserved,
  type ProofReport,
  planProof,
} from '../../core/snapshots/proof-plan.ts';
import { parseProofReport, unknownFailure } from '../../core/snapshots/reports.ts';
import { SCHEDULE_LABEL } from '../../core/snapshots/snapshot-job.ts';
import type { ArchiveProofRequest } from '../../core/store/archive.ts';
import { knownSnapshot } from '../../core/store/known-snapshots.ts';
import { artifactUID } from '../../core/store/manifest.ts';
import { storeOf } from '../../core/store/stores.ts';
import { resources, type Stored } from '../../ports/kube.ts';
import { clusterKey } from '../context.ts';
import { containerStatus, type OwnContainers } from '../observe/helper-pods.ts';
import { buildInheriting } from './inheritance.ts';
import {
  CONFLICT_RETRY_MS,
  executeJobStep,
  getOwnedJob,
  jobState,
  observeJob,
  type SnapshotContext,
  startJob,
  tryWrite,
  writeStatus,
} from './snapshot-jobs.ts';

const PROOF_CONTAINERS: OwnContainers = { init: [FETCH, RESTORE, SERVE], main: COMPARE };

/** The request annotation is copied into the status, so it is truncated to this length. */
const MAX_REQUEST_LENGTH = 200;
/** The restore test fails once etcd has restarted this many times on the restored data. */
const MAX_RESTARTS = 2;

export const proofRequest = ({ metadata }: Pick<Stored<EtcdSnapshot>, 'metadata'>): string | undefined =>
  metadata.annotations?.[ANNOTATIONS.prove]?.slice(0, MAX_REQUEST_LENGTH);

const parseEtcdutlFailure = (message: string): ProofReport => ({
  done: false,
  reason: /no space left/i.test(message) ? 'NoRoom' : 'Unrestorable',
  message: `etcdutl cannot restore the snapshot: ${logTail(message)}`,
});

/** Returns the result of a finished Pod: the report of its first failed container, or else of its last container. */
const readPodReport = (pod: Stored<Pod>): ProofReport => {
  const { status } = pod;
  for (const name of [FETCH, RESTORE, COMPARE]) {
    const end = containerStatus(pod, name)?.state?.terminated;
    if (end === undefined || (end.exitCode === 0 && name !== COMPARE)) continue;
    if (end.reason === 'OOMKilled') return unknownFailure(`${name} ran out of memory and was killed`);
    // That says nothing about the snapshot.
    const missing = missingProgram(end.message ?? '');
    if (missing !== undefined) return unknownFailure(missing);
    return name === RESTORE ? parseEtcdutlFailure(end.message ?? '') : parseProofReport(name, end);
  }
  const detail = [status?.reason, status?.message].filter((part) => part !== undefined).join(': ');
  return unknownFailure(`its Pod terminated: ${detail === '' ? 'no reason was reported' : detail}`);
};

/** Describes how etcd exited on the restored data. Returns undefined while it is running or may still start. */
const describeEtcdExit = (pod: Stored<Pod>): string | undefined => {
  const etcd = containerStatus(pod, SERVE);
  if (etcd === undefined || etcd.restartCount < MAX_RESTARTS) return undefined;
  const { message, exitCode, reason } = etcd.lastState?.terminated ?? {};
  if (reason === 'OOMKilled') return undefined;
  return `exit code ${exitCode ?? '?'}: ${logTail(message)}`;
};

const observedProofJob = async (
  ctx: SnapshotContext,
  job: Stored<Job>,
  signal: AbortSignal,
): Promise<ObservedProofJob> => {
  const { job: observed, ended, current } = await observeJob(ctx, job, PROOF_CONTAINERS, signal);
  return {
    ...observed,
    request: job.metadata.annotations?.[ANNOTATIONS.prove] ?? '',
    report: ended === undefined ? unknown('its Pod no longer exists') : known(readPodReport(ended)),
    crashOutput: current === undefined ? undefined : describeEtcdExit(current),
  };
};

const isProof = ({ metadata }: Stored<Job>): boolean => metadata.annotations?.[ANNOTATIONS.prove] !== undefined;

/** Returns the name of another snapshot of the same cluster whose restore test is running. */
const findRunningProof = ({ caches }: SnapshotContext, snapshot: Stored<EtcdSnapshot>): string | undefined => {
  const cluster = clusterKey({ namespace: snapshot.metadata.namespace ?? '', name: snapshot.spec.clusterRef.name });
  return caches.jobs
    .byIndex(cluster)
    .filter((job) => isProof(job) && jobState(job).state === 'running')
    .map(({ metadata }) => metadata.ownerReferences?.[0]?.name ?? metadata.name)
    .find((name) => name !== snapshot.metadata.name);
};

const retentionOf = ({ caches }: SnapshotContext, snapshot: Stored<EtcdSnapshot>): ProofObserved['retention'] => {
  const { namespace = '', name, labels } = snapshot.metadata;
  const schedule = labels?.[SCHEDULE_LABEL];
  if (schedule === undefined) return 'rests';
  const others = caches.snapshots
    .byIndex(clusterKey({ namespace, name: snapshot.spec.clusterRef.name }))
    .filter(({ metadata }) => metadata.labels?.[SCHEDULE_LABEL] === schedule && metadata.name !== name);
  if (others.some(({ status }) => status?.retention?.removed?.includes(name) === true)) return 'removed it';
  return others.some(({ status }) => status?.phase === 'Started') ? 'may run' : 'rests';
};

/** A test includes the archive that has the snapshot's history and that the snapshot's keys can decrypt. */
const archiveToTest = (
  { caches }: SnapshotContext,
  snapshot: Stored<EtcdSnapshot>,
): ArchiveProofRequest | undefined => {
  const { metadata, spec, status } = snapshot;
  const { location, uri } = archiveDirectory(snapshot) ?? {};
  const archive = caches.schedules
    .byIndex(clusterKey({ namespace: metadata.namespace ?? '', name: spec.clusterRef.name }))
    .filter(
      (schedule) =>
        isSameArchive(schedule, snapshot) &&
        equalJson(schedule.spec.destination.encryption, spec.destination.encryption),
    )
    .flatMap((schedule) => schedule.status?.archive ?? [])
    .find((archive) => archive.uri === uri && archive.clusterID === status?.clusterID && archive.windows !== undefined);
  if (location === undefined || archive === undefined) return undefined;
  const { testedRevision, damaged } = archive;
  return { directory: storeOf(location).key ?? '', ...omitUndefined({ testedRevision, damaged }) };
};

const observeProof = async (
  ctx: SnapshotContext,
  snapshot: Stored<EtcdSnapshot>,
  signal: AbortSignal,
): Promise<ProofObserved> => {
  const { metadata, status } = snapshot;
  const job = getOwnedJob(ctx, snapshot, proofJobName(metadata.name));
  return {
    now: ctx.clock.now(),
    generation: metadata.generation ?? 0,
    deleting: metadata.deletionTimestamp !== undefined,
    status: status ?? {},
    request: proofRequest(snapshot),
    job: job !== undefined ? await observedProofJob(ctx, job, signal) : undefined,
    retention: retentionOf(ctx, snapshot),
    busyWith: findRunningProof(ctx, snapshot),
    agentImage: ctx.agentImage,
  };
};

const updateProofStatus = async (
  ctx: SnapshotContext,
  snapshot: Stored<EtcdSnapshot>,
  status: EtcdSnapshotStatus,
  signal: AbortSignal,
): Promise<void> => {
  const { name, uid, namespace = '' } = snapshot.metadata;
  await writeStatus(ctx, snapshot, status, signal);
  const findProvenCondition = (of: EtcdSnapshotStatus | undefined) =>
    of?.conditions?.find(({ type }) => type === 'Proven');
  const proven = findProvenCondition(status);
  const before = findProvenCondition(snapshot.status);
  const repeated =
    proven?.reason === before?.reason &&
    status.blockedSince === snapshot.status?.blockedSince &&
    status.proof?.time === snapshot.status?.proof?.time;
  if (proven === undefined || repeated) return;
  const { reason, message = '' } = proven;
  ctx.log.info({ snapshot: `${namespace}/${name}`, reason, message }, 'proof');
  const failed = status.proof?.time !== snapshot.status?.proof?.time && status.proof?.result !== 'Passed';
  ctx.recordEvent(
    { kind: 'EtcdSnapshot', name, namespace, uid },
    {
      type: failed || status.blockedSince !== undefined ? 'Warning' : 'Normal',
      reason: reason as Reason,
      message,
      action: 'Prove',
    },
  );
};

/**
 * Reconciles the restore test of a complete snapshot. Returns the requeue delay in milliseconds, or undefined if no
 * requeue is needed.
 */
export const reconcileProof = async (
  ctx: SnapshotContext,
  snapshot: Stored<EtcdSnapshot>,
  signal: AbortSignal,
): Promise<number | undefined> => {
  const { name, uid, namespace = '' } = snapshot.metadata;
  const observed = await observeProof(ctx, snapshot, signal);
  const { step, status } = planProof(observed);
  if (status !== undefined && !(await tryWrite(updateProofStatus(ctx, snapshot, status, signal))))
    return CONFLICT_RETRY_MS;
  if (step.do !== 'CreateJob') return executeJobStep(ctx, { namespace, name: proofJobName(name) }, step, signal);
  const stored = knownSnapshot(snapshot);
  const { sizeBytes } = snapshot.status?.artifact ?? {};
  if (stored?.sha256 === undefined || stored.etcdVersion === undefined || sizeBytes === undefined) {
    throw new Error(
      `EtcdSnapshot ${namespace}/${name} is Complete, but its status.artifact does not describe the stored snapshot`,
    );
  }
  const options = {
    namespace,
    name,
    uid,
    cluster: snapshot.spec.clusterRef.name,
    storedUID: artifactUID(stored.uri),
    request: step.request,
    source: stored.location,
    sha256: stored.sha256,
    archive: archiveToTest(ctx, snapshot),
    sizeBytes: BigInt(sizeBytes),
    etcdVersion: stored.etcdVersion,
    storageClasses: (await ctx.kube.list(resources.storageclasses, { signal })).items,
    agentImage: observed.agentImage ?? '',
    installation: ctx.installation,
  };
  const job = await buildInheriting(ctx, snapshot, (member) => proofJob({ ...options, member }), signal);
  const { requeueAfterMs, rejection } = await startJob(ctx, snapshot, job, signal);
  const rejected = rejection === undefined ? undefined : blockedProofStatus(observed, rejection);
  if (rejected !== undefined) await tryWrite(updateProofStatus(ctx, snapshot, rejected, signal));
  return requeueAfterMs;
};
