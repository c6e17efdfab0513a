/** `agent snapshot`: takes and stores one snapshot, in the Job of an EtcdSnapshot. */

import { writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { createEtcdClients } from '../../adapters/etcd/clients.ts';
import { PERMANENT_FAILURE_EXIT_CODE } from '../../core/snapshots/agent-job.ts';
import { retentionRules } from '../../core/snapshots/schedule-plan.ts';
import { SNAPSHOT_REQUEST_ENV, type SnapshotRequest } from '../../core/snapshots/snapshot-job.ts';
import type { AgentReport } from '../../core/snapshots/snapshot-plan.ts';
import { archiveLocation } from '../../core/store/archive.ts';
import { storeOf } from '../../core/store/stores.ts';
import { type SnapshotStore, StoreError, type StoreErrorReason } from '../../ports/snapshot-store.ts';
import { loadKeysFor } from '../encryption/snapshot-keys.ts';
import { surveyHistories } from '../lineage/record-lineage.ts';
import { readMemberCredentials } from '../member-credentials.ts';
import { openStore } from '../open-store.ts';
import { printError, printJson } from '../output.ts';
import { readRequest } from '../read-request.ts';
import { applyRetention, type RetentionRequest } from './apply-retention.ts';
import { type Progress, takeSnapshot } from './take-snapshot.ts';

const TERMINATION_LOG = '/dev/termination-log';

/** Errors for which retrying the Job would not help. */
const PERMANENT_REASONS: ReadonlySet<StoreErrorReason> = new Set([
  'AccessDenied',
  'BucketMissing',
  'TakenByOther',
  'ClockSkew',
]);

const report = async (value: AgentReport, file: string): Promise<void> => {
  printJson(value);
  await writeFile(file, JSON.stringify(value));
};

/** Never throws, because the new snapshot is already stored and remains valid even if old ones cannot be deleted. */
const runRetention = async (of: {
  readonly store: SnapshotStore;
  readonly order: RetentionRequest;
  readonly signal: AbortSignal;
}): Promise<NonNullable<EtcdSnapshotStatus['retention']>> => {
  try {
    const { removed, count, sizeBytes, oldest, noncurrentBytes, unreadable, error } = await applyRetention(
      of.order,
      of.store,
      Date.now(),
      {
        signal: of.signal,
      },
    );
    return {
      removed: [...removed],
      count,
      sizeBytes: Number(sizeBytes),
      ...omitUndefined({ oldest }),
      ...(noncurrentBytes === 0n ? {} : { noncurrentBytes: Number(noncurrentBytes) }),
      ...(unreadable === 0 ? {} : { unreadable }),
      ...(error === undefined ? {} : { error: error.message.slice(0, 500) }),
    };
  } catch (error) {
    return { error: (error instanceof Error ? error.message : String(error)).slice(0, 500) };
  }
};

/** Never throws, because the snapshot is stored. The next one looks again. */
const surveyDestination = async (
  store: SnapshotStore,
  { cluster, destination, schedule }: SnapshotRequest,
): Promise<EtcdSnapshotStatus['otherHistory']> => {
  try {
    const location = archiveLocation(destination, { namespace: cluster.namespace, cluster: cluster.name });
    const other = await surveyHistories(store, location, cluster, schedule?.ifExists === 'Ignore');
    return other && { clusterID: other.clusterID, revision: other.lastRevision, time: other.time };
  } catch (error) {
    printError(`cannot look for the backups of other clusters: ${String(error)}`);
    return undefined;
  }
};

export const snapshotCommand = async ({
  volume,
  keys: keysDirectory,
  port,
}: {
  readonly volume: string;
  readonly keys: string;
  readonly port: number;
}): Promise<number> => {
  const order = readRequest<SnapshotRequest>(
    SNAPSHOT_REQUEST_ENV,
    'this command runs only in the Job of an EtcdSnapshot',
  );
  let progress: Progress = { bytes: 0n, expected: 0n };
  let streaming: number | undefined;
  const server = createServer((_, response) => {
    response.setHeader('content-type', 'application/json');
    const seconds = Math.max(1, (performance.now() - (streaming ?? performance.now())) / 1_000);
    response.end(
      JSON.stringify({
        bytes: String(progress.bytes),
        expected: String(progress.expected),
        bytesPerSecond: String(Math.round(Number(progress.bytes) / seconds)),
      }),
    );
  }).listen(port);
  // The port only reports progress, so failing to open it must not fail the snapshot.
  server.on('error', () => undefined);
  const terminating = new AbortController();
  process.once('SIGTERM', () => terminating.abort(new Error('the Pod is terminating')));
  const etcd = createEtcdClients();
  const termination = process.env.ETCD_OPERATOR_TERMINATION_LOG ?? TERMINATION_LOG;
  try {
    const credentials = await readMemberCredentials();
    const keys = await loadKeysFor(order.destination, keysDirectory);
    const store = await openStore(order.destination, volume);
    const { key: prefix } = storeOf(order.destination);
    try {
      const { uri, key, manifest } = await takeSnapshot(
        { ...order, prefix, schedule: order.schedule?.name },
        {
          store,
          etcd,
          endpoint: (url) => ({ url, ...credentials }),
          now: () => new Date(),
          key: keys?.current,
          onProgress: (now) => {
            streaming ??= performance.now();
            progress = now;
          },
          signal: terminating.signal,
        },
      );
      const { schedule, cluster } = order;
      const retention =
        schedule === undefined
          ? undefined
          : await runRetention({
              store,
              order: {
                schedule: schedule.name,
                clusterUID: cluster.uid,
                namespace: cluster.namespace,
                cluster: cluster.name,
                prefix,
                rules: retentionRules(schedule.retention),
                keyIDs: keys?.ids,
              },
              signal: terminating.signal,
            });
      const otherHistory = schedule && (await surveyDestination(store, order));
      await report({ done: true, uri, key, manifest, ...omitUndefined({ retention, otherHistory }) }, termination);
      return 0;
    } finally {
      store.close();
    }
  } catch (error) {
    const name = error instanceof StoreError ? error.reason : error instanceof Error ? error.name : 'Unknown';
    const detail = error instanceof Error ? error.message : String(error);
    const message = terminating.signal.aborted ? 'its Pod was terminated before the snapshot was complete' : detail;
    await report({ done: false, reason: name, message: message.slice(0, 1_500) }, termination);
    return error instanceof StoreError && PERMANENT_REASONS.has(error.reason) ? PERMANENT_FAILURE_EXIT_CODE : 1;
  } finally {
    server.close();
    etcd.close();
  }
};
