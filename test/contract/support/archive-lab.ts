/** Real etcd members, a real S3 server and the archiver as processes on loopback, with encryption. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { Etcd3 } from 'etcd3';
import type { ArchiveTarget } from '../../../api/backup/archive.ts';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { createS3Store } from '../../../runtime/adapters/s3/s3-store.ts';
import { ArchiveStore } from '../../../runtime/agent/archive/archive-store.ts';
import { fetchArchive } from '../../../runtime/agent/archive/fetch-archive.ts';
import { loadKeys } from '../../../runtime/agent/encryption/snapshot-keys.ts';
import { checkOpenedData } from '../../../runtime/agent/restore/check-data.ts';
import { AGENT_COMMAND } from '../../../runtime/core/restore/seeding.ts';
import {
  ARCHIVER_REQUEST_ENV,
  type ArchiverReport,
  type ArchiverRequest,
} from '../../../runtime/core/store/archive.ts';
import { freePorts } from '../../tools/free-ports.ts';
import type { MemberAddress } from './etcd-lab.ts';
import { EtcdWorkbench, etcdBinary } from './etcd-process.ts';
import { freeAddress } from './etcd-real.ts';
import { eventually } from './eventually.ts';
import { s3Server } from './s3-process.ts';
import { storeEnv } from './snapshot-agent.ts';

const AGENT = join(import.meta.dirname, '../../../runtime/agent/main.ts');
export const ALL_KEYS = { key: Buffer.alloc(1), range_end: Buffer.alloc(1) };

type Options = {
  readonly version: string;
  readonly size?: number;
  /** The agent's entry point. Defaults to its source. */
  readonly agent?: string;
  readonly fsync?: boolean;
  /** The address of the S3 server. Defaults to loopback. */
  readonly host?: string;
};

export type ArchiveLab = Awaited<ReturnType<typeof openArchiveLab>>;

export const openArchiveLab = async ({
  version,
  size = 1,
  agent = AGENT,
  fsync = false,
  host = '127.0.0.1',
}: Options) => {
  await using setup = new AsyncDisposableStack();
  const bench = setup.use(await EtcdWorkbench.open());
  const s3 = setup.use(await s3Server({ host }));
  const clients = setup.adopt(createEtcdClients(), (all) => all.close());
  const connections = setup.use(new DisposableStack());
  const children = setup.adopt(new Set<ChildProcess>(), (all) => {
    for (const child of all) child.kill('SIGKILL');
  });

  const startMember = async (place: MemberAddress, all: readonly MemberAddress[]) => {
    const config = JSON.stringify({
      name: place.name,
      'data-dir': bench.path(place.name, 'data'),
      'listen-peer-urls': place.peerURL,
      'initial-advertise-peer-urls': place.peerURL,
      'listen-client-urls': place.clientURL,
      'advertise-client-urls': place.clientURL,
      'initial-cluster': all.map(({ name, peerURL }) => `${name}=${peerURL}`).join(','),
      'unsafe-no-fsync': !fsync,
      'bcrypt-cost': 4,
      'log-level': 'error',
      ...(all.length === 1 ? { 'heartbeat-interval': 10, 'election-timeout': 100 } : {}),
    });
    const member = {
      url: place.clientURL,
      dataDirectory: bench.path(place.name, 'data'),
      client: clients.at({ url: place.clientURL }),
      /** For the requests that the operator never sends. */
      etcd3: connections.adopt(
        new Etcd3({ hosts: place.clientURL, grpcOptions: { 'grpc.max_receive_message_length': -1 } }),
        (client) => client.close(),
      ),
      process: await bench.start(version, place.name, config),
      restart: async (): Promise<void> => {
        member.process = await bench.start(version, place.name, config);
      },
    };
    return member;
  };

  const places = await Promise.all(Array.from({ length: size }, (_, index) => freeAddress(`member-${index}`)));
  const members = await Promise.all(places.map((place) => startMember(place, places)));
  const [first] = members;
  assert.ok(first);
  await eventually(() => first.client.get('ready'));
  const { clusterId: clusterID } = await first.client.status();

  await bench.write(randomBytes(32).toString('base64'), 'keys', 'key');
  const keys = await loadKeys(bench.path('keys'));
  const bucket = await s3.bucket('backups');
  const store = setup.adopt(createS3Store(bucket), (opened) => opened.close());
  const location = {
    kind: 's3',
    endpoint: bucket.endpoint,
    bucket: bucket.bucket,
    key: 'team-a/demo_archive',
    encryption: { keySecretRef: { name: 'keys' } },
  } as const;
  const cluster = { namespace: 'team-a', name: 'demo', uid: 'cluster-uid', clusterID };

  const startArchiver = async (
    settings: Partial<ArchiverRequest> = {},
    env: NodeJS.ProcessEnv = {},
    ...flags: string[]
  ) => {
    const endpoints = members.map(({ url }) => url);
    const request = { cluster, endpoints, location, flushIntervalMs: 100, keepForMs: 86_400_000, ...settings };
    const [port] = await freePorts(1);
    const args = [...AGENT_COMMAND.slice(1, -1), agent, 'archive', '--keys', bench.path('keys'), '--port', `${port}`];
    const child = spawn(process.execPath, [...args, ...flags], {
      stdio: ['ignore', 'pipe', 'inherit'],
      env: { [ARCHIVER_REQUEST_ENV]: JSON.stringify(request), ...storeEnv(bucket), ...env },
    });
    children.add(child);
    let output = '';
    child.stdout.on('data', (piece) => (output += piece));
    const exited = once(child, 'close');
    const report = async () => (await (await fetch(`http://127.0.0.1:${port}/status`)).json()) as ArchiverReport;
    const until = (isDone: (found: ArchiverReport) => unknown): Promise<ArchiverReport> =>
      eventually(async () => {
        const found = await report();
        assert.ok(isDone(found), `${JSON.stringify(found)}\n${output}`);
        return found;
      }, 90_000);
    return {
      pid: child.pid ?? 0,
      report,
      until,
      output: () => output,
      /** Waits until the revision is restorable, and returns the windows as pairs of revisions. */
      reaches: async (revision: bigint | number | string): Promise<number[][]> => {
        const { archive } = await until(
          ({ archive }) => Number(archive?.windows.at(-1)?.toRevision) >= Number(revision),
        );
        return archive?.windows.map(({ fromRevision, toRevision }) => [Number(fromRevision), Number(toRevision)]) ?? [];
      },
      stop: async (signal: NodeJS.Signals = 'SIGKILL'): Promise<number | null> => {
        child.kill(signal);
        return (await exited)[0];
      },
    };
  };

  const fetchTo = (target: ArchiveTarget) =>
    fetchArchive({ source: location, version }, target, store, bench.path('work'), keys);

  let restores = 0;
  /** Starts a new etcd on a snapshot file. */
  const serve = async (snapshot: string, ...etcdutlFlags: string[]) => {
    const place = await freeAddress(`restored-${++restores}`);
    await promisify(execFile)(join(dirname(await etcdBinary(version)), 'etcdutl'), [
      ...['snapshot', 'restore', snapshot, `--name=${place.name}`, `--data-dir=${bench.path(place.name, 'data')}`],
      ...[`--initial-cluster=${place.name}=${place.peerURL}`, `--initial-advertise-peer-urls=${place.peerURL}`],
      ...etcdutlFlags,
    ]);
    const member = await startMember(place, [place]);
    await eventually(() => member.client.checkPassword('root', 'any'), 120_000);
    const dispose = async (): Promise<void> => {
      await member.process.stop('SIGKILL');
      await rm(bench.path(place.name), { recursive: true });
    };
    return Object.assign(member, { [Symbol.asyncDispose]: dispose });
  };

  /** Restores with the original revisions, and verifies the result as the seed Pod does. */
  const restore = async (target: ArchiveTarget, password = '') => {
    const fetched = await fetchTo(target);
    const member = await serve(bench.path('work/snapshot.db'));
    const root = clients.at({ url: member.url, auth: { username: 'root', password } });
    const opened = await checkOpenedData(fetched, { client: member.client, roots: [root] });
    assert.ok(opened.hash, 'etcd has confirmed the hash that the agent computed');
    return Object.assign(member, { fetched });
  };

  const archive = new ArchiveStore(store, location, clusterID, keys);
  const cleanup = setup.move();
  return {
    ...{ bench, s3, bucket, clients, cluster, members, first, archive, location },
    ...{ startArchiver, fetchTo, serve, restore },
    [Symbol.asyncDispose]: () => cleanup.disposeAsync(),
  };
};
