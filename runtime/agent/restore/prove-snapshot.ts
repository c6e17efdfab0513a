/**
 * The agent's steps of a restore test; `etcdutl` and `etcd` run the others. Each step writes a {@link ProofReport} to
 * its termination message, and none writes to the store.
 */
import { mkdir, readFile, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { PERMANENT_FAILURE_EXIT_CODE } from '../../core/snapshots/agent-job.ts';
import { PROOF_REQUEST_ENV, type ProofRequest } from '../../core/snapshots/proof-job.ts';
import type { ProofReport } from '../../core/snapshots/proof-plan.ts';
import type { ArchiveProofReport } from '../../core/store/archive.ts';
import { ManifestUnreadable, manifestKey, parseManifest, type SnapshotManifest } from '../../core/store/manifest.ts';
import { storeOf } from '../../core/store/stores.ts';
import type { EtcdMemberClient } from '../../ports/etcd.ts';
import { type SnapshotStore, StoreError } from '../../ports/snapshot-store.ts';
import { ArchiveStore } from '../archive/archive-store.ts';
import { proveArchive } from '../archive/prove-archive.ts';
import { loadKeysFor } from '../encryption/snapshot-keys.ts';
import { openStore } from '../open-store.ts';
import { printJson } from '../output.ts';
import { readRequest } from '../read-request.ts';
import { readManifest } from '../snapshot/take-snapshot.ts';
import { compareData } from './compare-data.ts';
import { fetchSnapshot } from './fetch-snapshot.ts';
import { measureSpace } from './measure-space.ts';
import { withRootToken, writeTokenKey } from './root-token.ts';
import { Unrestorable } from './unrestorable.ts';
import { waitForLeader } from './wait-for-leader.ts';

const TERMINATION_LOG = '/dev/termination-log';
const MANIFEST = 'manifest.json';
const ARCHIVE_REPORT = 'archive.json';

/** A permanent error. Its name becomes the reason in the report. */
class PermanentError extends Error {
  constructor(reason: string, message: string) {
    super(message);
    this.name = reason;
  }
}

/** Whether a retry would fail in the same way. */
const isPermanent = (error: unknown): boolean =>
  error instanceof PermanentError ||
  (error instanceof StoreError && ['NotFound', 'AccessDenied', 'BucketMissing', 'ClockSkew'].includes(error.reason));

const errorReason = (error: unknown): string =>
  error instanceof StoreError ? error.reason : error instanceof Error ? error.name : 'Unknown';

/** Runs one step of a restore test, and writes its report or error to the termination message for the controller. */
export const runAndReport = async (step: () => Promise<ProofReport | undefined>): Promise<number> => {
  const file = process.env.ETCD_OPERATOR_TERMINATION_LOG ?? TERMINATION_LOG;
  const writeReport = async (report: ProofReport): Promise<void> => {
    printJson(report);
    await writeFile(file, JSON.stringify(report));
  };
  try {
    const report = await step();
    if (report !== undefined) await writeReport(report);
    return 0;
  } catch (error) {
    const message = (error instanceof Error ? error.message : String(error)).slice(0, 1_500);
    await writeReport({ done: false, reason: errorReason(error), message });
    return isPermanent(error) ? PERMANENT_FAILURE_EXIT_CODE : 1;
  }
};

/** Reads the manifest and verifies that it is the one written when the snapshot was taken. */
const readVerifiedManifest = async (
  order: ProofRequest,
  store: SnapshotStore,
  key: string,
): Promise<SnapshotManifest> => {
  const manifest = await readManifest(store, key).catch((error: unknown) => {
    if (error instanceof StoreError && error.reason === 'NotFound') {
      throw new PermanentError(
        'NotFound',
        `the manifest of ${store.uri(key)} is missing, and a snapshot without a manifest cannot be tested`,
      );
    }
    if (!(error instanceof ManifestUnreadable)) throw error;
    throw new PermanentError('SnapshotDamaged', `${store.uri(manifestKey(key))}: ${error.message}`);
  });
  if (!manifest.snapshotUID.startsWith(order.snapshotUID) || manifest.sha256 !== order.sha256) {
    throw new PermanentError(
      'SnapshotDamaged',
      `the manifest of ${store.uri(key)} was modified: it records SHA-256 ${manifest.sha256}, but the stored snapshot had ${order.sha256}`,
    );
  }
  return manifest;
};

type ArchiveResult = { readonly archive?: ArchiveProofReport };

const testArchive = async (
  { source, archive: request }: ProofRequest,
  { clusterID, etcdVersion: version, confirmedBy }: SnapshotManifest,
  store: SnapshotStore,
  work: string,
): Promise<ArchiveResult> => {
  if (request === undefined) return {};
  const location = storeOf(source).withKey(request.directory);
  const archive = new ArchiveStore(store, location, clusterID, await loadKeysFor(source));
  return { archive: await proveArchive(archive, { ...request, work, version, confirmedBy }) };
};

/** Writes `snapshot.db`, the manifest, the result for the archive and a token signing key to `work`. */
export const fetchProof = async (order: ProofRequest, store: SnapshotStore, work: string): Promise<void> => {
  const { key = '' } = storeOf(order.source);
  const manifest = await readVerifiedManifest(order, store, key);
  await mkdir(work, { recursive: true, mode: 0o700 });
  const { bavail, bsize } = await statfs(work);
  const needed = 2 * Number(manifest.sizeBytes);
  if (bavail * bsize < needed) {
    throw new PermanentError(
      'NoRoom',
      `the restore test's volume has ${bavail * bsize} bytes free, but ${needed} are needed`,
    );
  }
  try {
    await fetchSnapshot({ source: order.source, version: manifest.etcdVersion, sha256: order.sha256 }, store, work);
  } catch (error) {
    if (error instanceof Unrestorable) throw new PermanentError(error.reason, error.detail);
    throw error;
  }
  await writeFile(join(work, ARCHIVE_REPORT), JSON.stringify(await testArchive(order, manifest, store, work)));
  await writeFile(join(work, MANIFEST), JSON.stringify(manifest));
  await writeTokenKey(work);
};

export const fetchToProve = async (work: string): Promise<undefined> => {
  const order = readRequest<ProofRequest>(PROOF_REQUEST_ENV, 'this command runs only in the Job of a restore test');
  const store = await openStore(order.source);
  try {
    await fetchProof(order, store, work);
  } finally {
    store.close();
  }
};

/**
 * Throws if the data differs from the manifest. If the member was compacted while the snapshot was being taken, the
 * hashes are not comparable, and the test passes with a remark in the report.
 */
const compareWithManifest = async (manifest: SnapshotManifest, client: EtcdMemberClient): Promise<ProofReport> => {
  const status = await waitForLeader(client);
  const { revision, keys, hashKv, etcdVersion } = manifest;
  const expected = { revision: BigInt(revision), keys, hashKv, etcdVersion };
  const { difference, equal, ...found } = await compareData(expected, status, client);
  if (difference !== undefined) {
    throw new PermanentError(
      'Different',
      difference.what === 'revision'
        ? `the restored data ends at revision ${difference.found}, but the manifest records ${difference.promised}`
        : `at revision ${revision} the restored data has ${difference.what === 'keys' ? 'key count' : 'hash'} ${difference.found}, but the manifest records ${difference.promised}`,
    );
  }
  return {
    done: true,
    etcdVersion: status.version,
    revision: String(status.revision),
    ...found,
    compared: ['sha256', ...equal],
    ...omitUndefined({ space: await measureSpace(client) }),
  };
};

export const compareRestored = async (work: string, url: string): Promise<ProofReport> => {
  const manifest = parseManifest(await readFile(join(work, MANIFEST), 'utf8'));
  const archive = JSON.parse(await readFile(join(work, ARCHIVE_REPORT), 'utf8')) as ArchiveResult;
  const report = await withRootToken({ work, url }, (client) => compareWithManifest(manifest, client), waitForLeader);
  return { ...report, ...archive };
};
