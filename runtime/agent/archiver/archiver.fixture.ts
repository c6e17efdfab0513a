/** Runs the real archiver on a fake clock, against a simulated etcd member, Secret and store. */
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { ArchiveTarget } from '../../../api/backup/archive.ts';
import { fakeClock } from '../../../test/tools/fakes/fake-clock.ts';
import { parseKeys, type SnapshotKeys } from '../../adapters/encryption-keys.ts';
import type { ArchiverReport } from '../../core/store/archive.ts';
import { EtcdError, type EtcdMemberStatus } from '../../ports/etcd.ts';
import type { EtcdWatchClient } from '../../ports/etcd-watch.ts';
import { type SnapshotStore, StoreError } from '../../ports/snapshot-store.ts';
import { revisionRecord } from '../archive/archive.fixture.ts';
import { fetchArchive } from '../archive/fetch-archive.ts';
import {
  buildSnapshot,
  createMemoryStore,
  LOCATION,
  type Row,
  readRows,
  revisionOf,
} from '../lineage/histories.fixture.ts';
import { startArchiver } from './archiver.ts';

const CLUSTER_ID = 'c1';
const SERVICE = 'http://service';
const MEMBER = 'http://member';

/** A member whose Service has no endpoint while writes are blocked, because the member is not ready then. */
const createEtcd = (directory: string) => {
  const state = { first: 1, rows: [] as readonly Row[], compacted: 0, isRunning: true, isBlocked: false };
  const watches = new Set<{ readonly deliver: () => void; readonly fail: (error: Error) => void }>();
  const unavailable = (): Error =>
    new EtcdError({
      reason: 'Timeout',
      operation: 'request',
      url: MEMBER,
      detail: 'it is down',
      mayHaveHappened: false,
    });

  const connect = ({ url }: { readonly url: string }): EtcdWatchClient => {
    const respond = async (): Promise<{ readonly clusterId: string; readonly revision: bigint }> => {
      if (!state.isRunning || (state.isBlocked && url === SERVICE)) throw unavailable();
      return { clusterId: CLUSTER_ID, revision: BigInt(revisionOf(state)) };
    };
    const client = {
      url,
      currentRevision: respond,
      memberList: async () => ({ ...(await respond()), members: [{ isLearner: false, clientURLs: [MEMBER] }] }),
      status: async (): Promise<EtcdMemberStatus> => ({
        ...(await respond()),
        ...{ memberId: '1', leaderId: '1', isLearner: false, errors: [], version: '3.6.16', storageVersion: '3.6.0' },
        ...{ dbSize: 1n, dbSizeInUse: 1n, dbSizeQuota: 1n, raftIndex: 1n, raftAppliedIndex: 1n, raftTerm: 1n },
        writesBlocked: state.isBlocked || undefined,
      }),
      authState: async () => ({ enabled: false, revision: 0n }),
      get: async () => undefined,
      hashKv: () => Promise.reject(unavailable()),
      countKeys: () => Promise.reject(unavailable()),
      async *snapshot() {
        yield { blob: buildSnapshot(state, join(directory, 'member.db')), remainingBytes: 0n };
      },
      watchAll: (async (start, onRevision, signal) => {
        await respond();
        if (start.revision < state.compacted) return 'compacted';
        const { promise, reject: fail } = Promise.withResolvers<never>();
        let next = start.revision;
        const deliver = (): void => {
          try {
            for (const row of state.rows.filter(({ revision }) => revision >= next)) {
              next = row.revision + 1;
              onRevision({ revision: row.revision, events: revisionRecord(row.revision, [row]).events, leases: [] });
            }
          } catch (error) {
            fail(error);
          }
        };
        const watch = { deliver, fail };
        signal.addEventListener('abort', () => fail(signal.reason));
        if (signal.aborted) throw signal.reason;
        watches.add(watch);
        deliver();
        return promise.finally(() => watches.delete(watch));
      }) satisfies EtcdWatchClient['watchAll'],
      close: () => undefined,
    };
    return client as unknown as EtcdWatchClient;
  };

  let serial = 0;
  return {
    state,
    connect,
    write: (): void => {
      serial += 1;
      state.rows = [...state.rows, { revision: revisionOf(state) + 1, key: `k${serial}`, value: 'v' }];
      for (const { deliver } of watches) deliver();
    },
    stop: (): void => {
      state.isRunning = false;
      for (const { fail } of watches) fail(unavailable());
      watches.clear();
    },
  };
};

/** The keys of a Secret whose entries are made from these numbers. The first is the current one. */
export const keysOf = (numbers: readonly number[]): SnapshotKeys =>
  parseKeys(
    numbers.map((byte, index) => [
      index === 0 ? 'key' : `old-${byte}`,
      Buffer.from(Buffer.alloc(32, byte).toString('base64')),
    ]),
  );

/** Fails every request while `isDown` is true. */
const withOutages = (store: SnapshotStore, isDown: () => boolean): SnapshotStore =>
  new Proxy(store, {
    get: (target, method: keyof SnapshotStore) => {
      if (method === 'uri' || !isDown()) return target[method];
      const fail = (): Promise<never> => Promise.reject(new StoreError('Unreachable', method, 'it is down'));
      return method === 'read' || method === 'list' ? () => ({ [Symbol.asyncIterator]: () => ({ next: fail }) }) : fail;
    },
  });

export type Lab = Awaited<ReturnType<typeof openLab>>;
export type Site = ReturnType<Lab['addStore']>;

export const openLab = async (keepForMs: number, isEncrypted: boolean) => {
  const directory = await mkdtempDisposable(join(tmpdir(), 'archiver-'));
  const work = join(directory.path, 'work');
  const fake = fakeClock();
  const clock = { ...fake, now: () => Math.floor(fake.now()) };
  const etcd = createEtcd(directory.path);
  const secret = { entries: [1] as readonly number[], isUsed: isEncrypted };
  const readKeys = (): SnapshotKeys | undefined => (secret.isUsed ? keysOf(secret.entries) : undefined);
  const request = {
    cluster: { namespace: 'ns', name: 'demo', uid: 'uid', clusterID: CLUSTER_ID },
    endpoints: [SERVICE],
    members: [MEMBER],
    location: LOCATION,
    flushIntervalMs: 1_000,
    keepForMs,
  };

  const addStore = () => {
    const { store } = createMemoryStore(clock);
    let running: { readonly report: () => ArchiverReport; readonly stop: (kill: boolean) => Promise<void> } | undefined;
    const site = {
      store,
      /** For the archiver only. */
      isDown: false,
      report: (): ArchiverReport | undefined => running?.report(),
      start: (): void => {
        if (running !== undefined) return;
        const stopping = new AbortController();
        let isKilled = false;
        const { report, stopped } = startArchiver(request, {
          store: withOutages(store, () => site.isDown || isKilled),
          connect: etcd.connect,
          readCredentials: async () => ({}),
          readKeys: async () => readKeys(),
          clock,
          log: () => undefined,
          signal: stopping.signal,
        });
        const stop = (kill: boolean): Promise<void> => {
          isKilled = kill;
          stopping.abort();
          return stopped;
        };
        running = { report, stop };
      },
      stop: async (kill = false): Promise<void> => {
        await running?.stop(kill);
        running = undefined;
      },
      restore: async (target: ArchiveTarget): Promise<readonly Row[]> => {
        const order = { source: LOCATION, version: '3.6.16' };
        await fetchArchive(order, { clusterID: CLUSTER_ID, ...target }, store, work, readKeys());
        return readRows(work);
      },
    };
    return site;
  };

  return {
    clock,
    etcd,
    secret,
    readKeys,
    addStore,
    directory: directory.path,
    [Symbol.asyncDispose]: directory.remove,
  };
};
