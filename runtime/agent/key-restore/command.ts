/** `agent restore-keys`: previews or restores some keys, in the Job of an EtcdRestore. */
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { KeyResult } from '../../../api/backup/keys.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { createKeysClient } from '../../adapters/etcd/keys-client.ts';
import { KEYS_REQUEST_ENV, type KeysReport, type KeysRequest } from '../../core/key-restore/job.ts';
import { quotaProblem } from '../../core/key-restore/outcome.ts';
import { createSelector } from '../../core/key-restore/selection.ts';
import { sourceFailure } from '../../core/restore/seed-failures.ts';
import { PERMANENT_FAILURE_EXIT_CODE } from '../../core/snapshots/agent-job.ts';
import { EtcdError } from '../../ports/etcd.ts';
import { StoreError } from '../../ports/snapshot-store.ts';
import { ArchiveStore } from '../archive/archive-store.ts';
import { DatabaseDamaged } from '../files/verified-database.ts';
import { readMemberCredentials } from '../member-credentials.ts';
import { openStore } from '../open-store.ts';
import { printJson } from '../output.ts';
import { readRequest } from '../read-request.ts';
import { explainUnreadable, loadSourceKeys } from '../restore/fetch-snapshot.ts';
import { Unrestorable } from '../restore/unrestorable.ts';
import { ChangedKeys, HistoryLost } from './changed-keys.ts';
import { compareKeys, KeysTooLarge } from './compare-keys.ts';
import { Members, Refused } from './members.ts';
import { readSourceKeys } from './source-keys.ts';

export type KeysOptions = {
  readonly work: string;
  readonly volume: string;
  readonly keys: string;
  readonly port: number;
  readonly message: string;
};

type Progress = { bytes: number; expected: number };

const restoreKeys = async (request: KeysRequest, options: KeysOptions, progress: Progress): Promise<KeysReport> => {
  const { source: location, keys: selection, clusterID } = request;
  using resources = new DisposableStack();
  const credentials = await readMemberCredentials();
  const clients = request.endpoints.map((url) => createKeysClient({ url, ...credentials }));
  const members = new Members(clusterID, clients);
  const store = await openStore(location, options.volume);
  const watching = new AbortController();
  resources.defer(() => {
    watching.abort();
    for (const connection of [store, ...clients]) connection.close();
  });
  const readRevision = async (): Promise<number> =>
    Number((await members.read((client) => client.currentRevision())).revision);

  const selector = createSelector(selection);
  const encryption = await loadSourceKeys(location, options.keys);
  const confirmed = selection.confirm && Number(selection.confirm.revision);
  const current = await readRevision();
  if (confirmed !== undefined && confirmed > current)
    throw new Refused(`spec.keys.confirm.revision is ${confirmed}, but the cluster is only at revision ${current}`);
  // Started before the download, during which etcd could compact the confirmed revision.
  const archive = request.history && new ArchiveStore(store, request.history, clusterID, encryption);
  const changed =
    confirmed === undefined ? undefined : new ChangedKeys(selector, confirmed, members, archive, watching.signal);
  await changed?.catchUp(current);

  await mkdir(options.work, { recursive: true, mode: 0o700 });
  const source = await readSourceKeys(request, selector, { store, work: options.work, encryption });
  resources.use(source.keys);
  const revision = confirmed ?? (await readRevision());
  const comparison = {
    members,
    selector,
    source: source.keys,
    mode: selection.mode,
    revision,
    changed,
    maxTxnOps: request.maxTxnOps,
  };
  const point = {
    clusterID,
    revision: String(revision),
    sourceRevision: String(source.revision),
    ...omitUndefined({ sourceTime: source.time }),
  };

  const planned: KeyResult = { ...point, ...(await compareKeys(comparison)) };
  const { dbSizeInUse, dbSizeQuota } = await members.read((client) => client.status());
  const problem = quotaProblem(
    { count: planned.created + planned.reverted + planned.deleted, bytes: planned.sizeBytes },
    { inUse: Number(dbSizeInUse), quota: Number(dbSizeQuota ?? 0n) || request.quotaBytes },
  );
  if (problem !== undefined) return { done: false, reason: 'RestoreRefused', message: problem, keys: planned };
  if (confirmed === undefined) return { done: true, keys: planned };
  progress.expected = Math.max(1, source.keys.sizeBytes);
  const written = await compareKeys(comparison, (bytes) => Object.assign(progress, { bytes }));
  return { done: true, keys: { ...point, ...written } };
};

/** Errors of the store that another attempt would meet again. */
const PERMANENT: readonly StoreError['reason'][] = ['NotFound', 'BucketMissing', 'AccessDenied', 'ClockSkew'];

const explain = (error: unknown): { readonly report: KeysReport; readonly isPermanent: boolean } => {
  const message = (error instanceof Error ? error.message : String(error)).slice(0, 1_000);
  const report = { done: false, reason: 'RestoreFailed', message } as const;
  if (error instanceof Refused) return { report: { ...report, reason: 'RestoreRefused' }, isPermanent: true };
  if (error instanceof HistoryLost || error instanceof KeysTooLarge) return { report, isPermanent: true };
  if (error instanceof DatabaseDamaged) return { report: { ...report, reason: 'SnapshotDamaged' }, isPermanent: true };
  if (error instanceof StoreError)
    return {
      report: { ...report, reason: sourceFailure(error.reason) },
      isPermanent: PERMANENT.includes(error.reason),
    };
  if (!(error instanceof Unrestorable))
    return { report, isPermanent: error instanceof EtcdError && error.reason === 'NoSpace' };
  const detail =
    error.reason === 'VolumeTooSmall'
      ? "the source does not fit on the Job's volume: raise spec.helperPods.proofVolume.minSize of the EtcdCluster"
      : error.detail.slice(0, 1_000);
  return { report: { ...report, reason: sourceFailure(error.reason), message: detail }, isPermanent: true };
};

/** Returns the exit code. The process may be killed at any point, and started again. */
export const restoreKeysCommand = async (options: KeysOptions): Promise<number> => {
  const request = readRequest<KeysRequest>(KEYS_REQUEST_ENV, 'this command runs only in the Job of an EtcdRestore');
  const progress: Progress = { bytes: 0, expected: 0 };
  createServer((_, response) =>
    response.end(JSON.stringify({ bytes: String(progress.bytes), expected: String(progress.expected) })),
  )
    .listen(options.port)
    // The port only reports progress, so failing to open it must not fail the restore.
    .on('error', () => undefined);
  // As process 1, Node.js would ignore the signal and keep writing after its EtcdRestore was deleted.
  process.once('SIGTERM', () => process.exit(1));
  const { report, isPermanent } = await restoreKeys(request, options, progress).then(
    (result) => ({ report: result, isPermanent: true }),
    (error: unknown) => explain(explainUnreadable(error, request.source)),
  );
  await writeFile(options.message, JSON.stringify(report));
  printJson(report);
  if (report.done) return 0;
  return isPermanent ? PERMANENT_FAILURE_EXIT_CODE : 1;
};
