/** The agent's part of `kubectl etcd drill`. Its Pods are copies of the archiver's, and have the same request. */
import { writeFile } from 'node:fs/promises';
import { setTimeout as pause } from 'node:timers/promises';
import { DRILL_PREFIX, DRILL_WRITE_INTERVAL_MS, type DrillCause, type DrillSample } from '../../api/drill.ts';
import { createMemberClient } from '../adapters/etcd/member-client.ts';
import { sourceFailure } from '../core/restore/seed-failures.ts';
import { ARCHIVER_REQUEST_ENV, type ArchiverRequest } from '../core/store/archive.ts';
import type { EtcdMemberClient } from '../ports/etcd.ts';
import { type SnapshotStore, StoreError } from '../ports/snapshot-store.ts';
import { rootOf } from './archive/archive-store.ts';
import { readMemberCredentials } from './member-credentials.ts';
import { openStore } from './open-store.ts';
import { printError, printJson } from './output.ts';
import { readRequest } from './read-request.ts';

const readDrillRequest = (): ArchiverRequest => {
  const request = readRequest<ArchiverRequest>(ARCHIVER_REQUEST_ENV, 'use kubectl etcd drill');
  if (request.cluster.name.startsWith(DRILL_PREFIX)) return request;
  throw new Error(`${request.cluster.name} is not the cluster of a drill`);
};

const CALL = { deadlineMs: 1_000 };
const SAMPLE_INTERVAL_MS = 1_000;

/**
 * Writes numbered keys, and repeats each write until it is acknowledged. The cluster has no other keys, so counting
 * them shows how many acknowledged writes it has lost.
 */
export async function* writeAndVerify(
  connect: () => Promise<Pick<EtcdMemberClient, 'put' | 'countKeys' | 'close'>>,
  writtenBefore: number,
): AsyncGenerator<DrillSample> {
  let [written, reported, pauseMs, sampledAt] = [writtenBefore, writtenBefore, 0, Number.NEGATIVE_INFINITY];
  let acknowledgedAt: number | undefined;
  for (; ; await pause(DRILL_WRITE_INTERVAL_MS)) {
    const client = await connect();
    try {
      for (; ; await pause(DRILL_WRITE_INTERVAL_MS)) {
        const revision = await client.put(`drill/${written + 1}`, '', CALL);
        const now = performance.now();
        pauseMs = Math.max(pauseMs, Math.round(now - (acknowledgedAt ?? now)));
        [written, acknowledgedAt] = [written + 1, now];
        if (now - sampledAt < SAMPLE_INTERVAL_MS) continue;
        yield { written, lost: written - Number(await client.countKeys(revision, CALL)), pauseMs };
        [reported, pauseMs, sampledAt] = [written, 0, now];
      }
    } catch (error) {
      printError(error);
      // The cluster may be gone for good, and the next client has to know of every write.
      if (written > reported) yield { written, pauseMs };
      reported = written;
    } finally {
      client.close();
    }
  }
}

export const drillClientCommand = async (written: number): Promise<void> => {
  const [url = ''] = readDrillRequest().endpoints;
  const connect = async () => createMemberClient({ url, ...(await readMemberCredentials()) });
  for await (const sample of writeAndVerify(connect, written)) printJson(sample);
};

/** Some stores report success for a deletion that they ignore. */
const remove = async (store: SnapshotStore, key: string): Promise<void> => {
  await store.remove(key);
  if ((await store.find(key)) !== undefined)
    throw new StoreError('Refused', `delete ${store.uri(key)}`, 'the object still exists');
};

/** @param deletesAll whether to delete all backups of the cluster, rather than only an object written for the purpose */
export const deleteFromStore = async (store: SnapshotStore, archive: string, deletesAll: boolean): Promise<void> => {
  if (!deletesAll) {
    await store.putBytes(`${archive}drill`, Buffer.from('drill'));
    return remove(store, `${archive}drill`);
  }
  for (const directory of [archive, archive.replace(/_archive\/$/, '/')]) {
    for (const { key } of await Array.fromAsync(store.list(directory))) await store.remove(key);
    await store.removeUnfinished(directory, Number.POSITIVE_INFINITY);
  }
};

export const drillStoreCommand = async (deletesAll: boolean, messageFile: string): Promise<void> => {
  const { location } = readDrillRequest();
  let store: SnapshotStore | undefined;
  try {
    store = await openStore(location);
    await deleteFromStore(store, rootOf(location), deletesAll);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    const cause: DrillCause = { reason: sourceFailure(error.reason), message: error.message };
    await writeFile(messageFile, JSON.stringify(cause));
    process.exitCode = 1;
  } finally {
    store?.close();
  }
};
