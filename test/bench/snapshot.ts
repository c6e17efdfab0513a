/**
 * Compares the agent with a manual backup: `etcdctl snapshot save` followed by an upload of the file. Both run
 * sequentially, as separate processes, against the same large database and a real S3 server.
 */

import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { createWriteStream } from 'node:fs';
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { loadavg, tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { createEtcdClients } from '../../runtime/adapters/etcd/clients.ts';
import { createS3Store } from '../../runtime/adapters/s3/s3-store.ts';
import { etcdConfigFile } from '../../runtime/core/pods/etcd-config.ts';
import { AGENT_COMMAND } from '../../runtime/core/restore/seeding.ts';
import { SNAPSHOT_REQUEST_ENV, type SnapshotRequest } from '../../runtime/core/snapshots/snapshot-job.ts';
import type { SnapshotManifest } from '../../runtime/core/store/manifest.ts';
import { bundle, programs } from '../../scripts/release/bundle.ts';
import { EtcdWorkbench, etcdBinary } from '../contract/support/etcd-process.ts';
import { buildConfig } from '../contract/support/etcd-real.ts';
import { ensureBucket } from '../e2e/support/bucket.ts';
import { VERSION } from '../e2e/support/etcd-cluster.ts';
import { connect } from '../tools/cluster/cluster.ts';
import { freePorts } from '../tools/free-ports.ts';
import { median } from './cluster.ts';
import type { Measurement } from './function.ts';
import { type RunResult, runMeasured } from './process.ts';

const MIB = 1024 * 1024;
const DATABASE_MIB = Number(process.env.ETCD_OPERATOR_BENCH_DATABASE_MIB ?? 2_048);
const RUNS = Number(process.env.ETCD_OPERATOR_BENCH_RUNS ?? 3);
const CONCURRENCY = 4;
const BUDGET = 0.9;

const print = (line: string): void => {
  process.stdout.write(`${line}\n`);
};

const seconds = (ran: RunResult): number => ran.seconds;
const processorSeconds = (ran: RunResult): number => ran.cpuSeconds;
const loadNow = (): string => (loadavg()[0] ?? 0).toFixed(1);

type Etcd = { readonly url: string; readonly clusterID: string; readonly databaseMiB: number; readonly tools: string };

/** Starts one member and fills it with 1 MiB values. fsync is disabled because only reads are measured. */
const startFilledEtcd = async (bench: EtcdWorkbench): Promise<Etcd> => {
  const [peer, client, metrics] = await freePorts(3);
  const [url, peerURL] = [`http://127.0.0.1:${client}`, `http://127.0.0.1:${peer}`];
  const place = { name: 'm0', peerURL, clientURL: url, metricsURL: `http://127.0.0.1:${metrics}` };
  const config = buildConfig(VERSION, place, bench.path('m0', 'data'), {
    initialCluster: [place],
    state: 'new',
    token: 'bench',
  });
  const file = `${etcdConfigFile(config)}\nquota-backend-bytes: ${8 * 1024 * MIB}\nunsafe-no-fsync: true\n`;
  await bench.start(VERSION, 'm0', file);
  const clients = createEtcdClients();
  try {
    const etcd = clients.at({ url });
    while ((await etcd.status().catch(() => undefined))?.leaderId === undefined) await pause(100);
    let next = 0;
    const fill = async (): Promise<void> => {
      while (next < DATABASE_MIB) {
        const key = `key-${String(next++).padStart(6, '0')}`;
        await etcd.put(key, randomBytes(MIB), { deadlineMs: 60_000 });
      }
    };
    await Promise.all(Array.from({ length: CONCURRENCY }, fill));
    const { clusterId, dbSize } = await etcd.status();
    const tools = dirname(await etcdBinary(VERSION));
    return { url, clusterID: clusterId, databaseMiB: Number(dbSize / BigInt(MIB)), tools };
  } finally {
    clients.close();
  }
};

/** Ten evenly spaced samples, enough to show whether memory usage grows. */
const formatTenSamples = (values: readonly number[]): string =>
  Array.from({ length: 10 }, (_, n) => values[Math.floor(((n + 0.5) * values.length) / 10)] ?? 0)
    .map((value) => value.toFixed(0))
    .join(' ');

/**
 * Memory growth from the second fifth of the run to the last. The first fifth is skipped because connections and
 * buffers are still being allocated.
 */
const growthOf = ({ memoryMiB }: RunResult): number => {
  const fifth = (n: number): number =>
    median(memoryMiB.slice(Math.floor((n * memoryMiB.length) / 5), Math.ceil(((n + 1) * memoryMiB.length) / 5)));
  return fifth(4) - fifth(1);
};

type Method = {
  readonly what: string;
  /** The manual method that serves as the baseline. */
  readonly against?: string;
  /** The part of the manual method that does the same work. */
  readonly alone?: string;
  /** @param run a unique name */
  take(run: string): Promise<RunResult>;
  /** Deletes everything that the run stored. */
  clear(run: string): Promise<void>;
};

export const benchSnapshot = async (): Promise<Measurement[]> => {
  const cluster = await connect({ addons: ['s3'], progress: () => undefined });
  const { s3 } = cluster;
  if (s3 === undefined) throw new Error('this cluster has no S3 server');
  const bucket = await ensureBucket(cluster, 'bench-snapshot');
  const scratch = await mkdtemp(join(tmpdir(), 'bench-snapshot-'));
  await using workbench = await EtcdWorkbench.open();
  const store = createS3Store({
    endpoint: s3.hostEndpoint,
    bucket: bucket.name,
    region: s3.region,
    credentials: { accessKeyId: s3.accessKey, secretAccessKey: s3.secretKey },
  });
  try {
    const agent = join(await bundle(programs.runtime, join(scratch, 'build')), 'lib/agent.mjs');
    // The Node.js flags that the Job uses.
    const flags = AGENT_COMMAND.slice(1, -1);
    const etcd = await startFilledEtcd(workbench);
    print(
      `database of ${etcd.databaseMiB} MiB, etcd ${VERSION}; ${RUNS} sequential rounds of all methods; load ${loadNow()}`,
    );
    const [volume, keys, byHand] = ['volume', 'keys', 'by-hand'].map((name) => join(scratch, name)) as [
      string,
      string,
      string,
    ];
    for (const directory of [volume, keys, byHand]) await mkdir(directory);
    await promisify(execFile)('sh', ['-c', `head -c 32 /dev/urandom | base64 > ${keys}/key`]);
    const credentials = { AWS_ACCESS_KEY_ID: s3.accessKey, AWS_SECRET_ACCESS_KEY: s3.secretKey };
    const inBucket = { kind: 's3', endpoint: s3.hostEndpoint, bucket: bucket.name, region: s3.region } as const;
    const onVolume = { kind: 'pvc', claimName: 'backups' } as const;
    const encryption = { keySecretRef: { name: 'keys' } };

    const byAgent = (what: string, destination: SnapshotRequest['destination'], alone?: string): Method => ({
      what,
      against: uploaded,
      ...omitUndefined({ alone }),
      take: async (run) => {
        const order: SnapshotRequest = {
          snapshot: { name: run, uid: run },
          cluster: { namespace: 'bench', name: 'bench', uid: 'bench', clusterID: etcd.clusterID },
          members: [{ member: 'bench-0', url: etcd.url }],
          destination,
        };
        return runMeasured(
          process.execPath,
          [...flags, agent, 'snapshot', '--volume', volume, '--keys', keys, '--port', '0'],
          {
            ...credentials,
            [SNAPSHOT_REQUEST_ENV]: JSON.stringify(order),
            ETCD_OPERATOR_TERMINATION_LOG: join(scratch, 'report'),
          },
        );
      },
      clear: async () => {
        await rm(join(volume, 'bench'), { recursive: true, force: true });
        for await (const { key } of store.list('bench/')) await store.remove(key);
      },
    });
    const save = (file: string): Promise<RunResult> =>
      runMeasured(join(etcd.tools, 'etcdctl'), [
        '--endpoints',
        etcd.url,
        '--command-timeout',
        '10m',
        'snapshot',
        'save',
        file,
      ]);
    const upload = (file: string, key: string): Promise<RunResult> =>
      runMeasured(
        process.execPath,
        [join(import.meta.dirname, 'upload-file.ts'), file, s3.hostEndpoint, bucket.name, key],
        credentials,
      );
    const [saved, uploaded] = ['manual: save to a file', 'manual: save, then upload'];
    const methods: readonly Method[] = [
      byAgent('agent: to the bucket', inBucket),
      {
        what: uploaded,
        take: async (run) => {
          const [first, then] = [await save(join(byHand, run)), await upload(join(byHand, run), `by-hand/${run}`)];
          print(`  save ${first.seconds.toFixed(1)} s, upload ${then.seconds.toFixed(1)} s`);
          const processorSeconds = first.cpuSeconds + then.cpuSeconds;
          return { ...then, cpuSeconds: processorSeconds, seconds: first.seconds + then.seconds };
        },
        clear: async (run) => {
          await rm(join(byHand, run));
          await store.remove(`by-hand/${run}`);
        },
      },
      byAgent('agent: to a volume', onVolume, saved),
      { what: saved, take: (run) => save(join(byHand, run)), clear: (run) => rm(join(byHand, run)) },
      byAgent('agent: to the bucket, encrypted', { ...inBucket, encryption }),
    ];

    const rounds: ReadonlyMap<string, RunResult>[] = [];
    for (let round = 0; round < RUNS; round += 1) {
      const results = new Map<string, RunResult>();
      // Rotate the order between rounds, because running first may affect the result.
      for (const n of methods.keys()) {
        const method = methods[(n + round) % methods.length] as Method;
        const name = `run-${round}-${n}`;
        const before = loadNow();
        const result = await method.take(name);
        results.set(method.what, result);
        print(
          `${method.what}: ${result.seconds.toFixed(1)} s, CPU ${result.cpuSeconds.toFixed(1)} s (load ${before} to ${loadNow()})`,
        );
        if (method.against !== undefined)
          print(`  resident MiB ${formatTenSamples(result.memoryMiB)}, peak ${result.peakMiB.toFixed(0)}`);
        // Check once that etcdutl can restore the snapshot.
        if (round === RUNS - 1 && method === methods[0]) await verifyRestore(store, name, etcd, scratch);
        await method.clear(name);
      }
      rounds.push(results);
    }

    const ofAll = (what: string, figure: (ran: RunResult) => number): number[] =>
      rounds.flatMap((results) => results.get(what) ?? []).map(figure);
    /** Compares two methods within each round, because machine load varies between rounds. */
    const ratio = (figure: (ran: RunResult) => number, what: string, against: string): number =>
      median(
        rounds.map((results) => figure(results.get(against) as RunResult) / figure(results.get(what) as RunResult)),
      );
    return methods.flatMap(({ what, against, alone }): Measurement[] => [
      { what: `${what}, median of ${RUNS}`, value: etcd.databaseMiB / median(ofAll(what, seconds)), unit: 'MiB/s' },
      { what: '  CPU time', value: median(ofAll(what, processorSeconds)), unit: 's' },
      ...(against === undefined
        ? []
        : [
            {
              what: '  speedup over the manual method',
              value: ratio(seconds, what, against),
              unit: '×',
              atLeast: BUDGET,
            },
            { what: '  the same by CPU time', value: ratio(processorSeconds, what, against), unit: '×' },
            ...(alone === undefined
              ? []
              : [
                  { what: '  speedup over saving to a file only', value: ratio(seconds, what, alone), unit: '×' },
                  { what: '  the same by CPU time', value: ratio(processorSeconds, what, alone), unit: '×' },
                ]),
            { what: '  peak resident memory', value: Math.max(...ofAll(what, ({ peakMiB }) => peakMiB)), unit: 'MiB' },
            {
              what: '  memory growth from the second fifth to the last',
              value: Math.max(...ofAll(what, growthOf)),
              unit: 'MiB',
            },
          ]),
    ]);
  } finally {
    for await (const { key } of store.list('')) await store.remove(key);
    store.close();
    await rm(scratch, { recursive: true, force: true });
  }
};

/** Restores the stored object using only etcdutl. */
const verifyRestore = async (
  store: ReturnType<typeof createS3Store>,
  run: string,
  { tools }: Etcd,
  scratch: string,
): Promise<void> => {
  const key = `bench/bench/${run}-${run.slice(0, 8)}.db`;
  const file = join(scratch, 'restorable.db');
  const manifest = JSON.parse(
    Buffer.concat(await Array.fromAsync(store.read(`${key}.manifest.json`))).toString(),
  ) as SnapshotManifest;
  await pipeline(store.read(key), createWriteStream(file));
  const etcdutl = join(tools, 'etcdutl');
  const { stdout } = await promisify(execFile)(etcdutl, ['snapshot', 'status', file, '-w', 'json']);
  const { revision, totalKey } = JSON.parse(stdout) as { revision: number; totalKey: number };
  await promisify(execFile)(etcdutl, ['snapshot', 'restore', file, '--data-dir', join(scratch, 'restored')]);
  const [member] = await readdir(join(scratch, 'restored'));
  print(
    `restored by etcdutl into ${member}: revision ${revision}, ${totalKey} keys; manifest revision ${manifest.revision}`,
  );
  await rm(join(scratch, 'restored'), { recursive: true });
  await rm(file);
};
