/** Continuous backup with the bundled agent, encryption, real etcd and a real S3 server, all on loopback. */
import assert from 'node:assert/strict';
import { hash, randomBytes } from 'node:crypto';
import { statSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { systemClock } from '../../runtime/adapters/system-clock.ts';
import { revisionRecord } from '../../runtime/agent/archive/archive.fixture.ts';
import { Catalog } from '../../runtime/agent/archiver/catalog.ts';
import { LogWriter } from '../../runtime/agent/archiver/log-writer.ts';
import { isSegment } from '../../runtime/core/archive/layout.ts';
import { AGENT_COMMAND, RESTORE_REQUEST_ENV } from '../../runtime/core/restore/seeding.ts';
import { readLocation, storeOf } from '../../runtime/core/store/stores.ts';
import { versions } from '../../scripts/lib/versions.ts';
import { bundle, programs } from '../../scripts/release/bundle.ts';
import { type ArchiveLab, openArchiveLab } from '../contract/support/archive-lab.ts';
import { azurite, fakeGcs } from '../contract/support/cloud-emulators.ts';
import { keysAgentCommand } from '../contract/support/keys-agent.ts';
import { storeEnv } from '../contract/support/snapshot-agent.ts';
import type { Measurement } from './function.ts';
import { type RunResult, readCpuSeconds, readMemory, runMeasured } from './process.ts';

const version = versions.etcd;
const RATE = 1_000;
const PHASE_SECONDS = Number(process.env.ETCD_OPERATOR_BENCH_SECONDS ?? 15);
const PAIRS = 4;
const REVISIONS = 100_000;

const TEMPLATE = Array.from({ length: 24 }, (_, index) => `"field${index}":"${hash('md5', `${index}`)}"`).join();
/** About 1.2 KB, a tenth of which changes with each write, like a Kubernetes object. */
const change = (index: number, keys = 10_000) => ({
  key: `/registry/pods/namespace-${index % 50}/application-${index % keys}`,
  value: `{"state":"${hash('sha512', `${index}`)}",${TEMPLATE}}`,
});

const quantile = (values: readonly number[], share: number): number =>
  values.toSorted((a, b) => a - b)[Math.ceil(values.length * share) - 1] ?? Number.NaN;

const withAgent = async (run: (agent: string) => Promise<Measurement[]>): Promise<Measurement[]> => {
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'bench-archive-'));
  return await run(join(await bundle(programs.runtime, scratch.path), 'lib/agent.mjs'));
};

type Write = { readonly revision: number; readonly acknowledgedAt: number; readonly ms: number };

/** Sends single puts at a fixed rate, without waiting for responses. */
const writeSteadily = async ({ first }: ArchiveLab, seconds: number, rate = RATE): Promise<Write[]> => {
  const writes: Promise<Write>[] = [];
  for (const start = performance.now(); writes.length < seconds * rate; await pause(1)) {
    while (writes.length < Math.min(seconds, (performance.now() - start) / 1_000) * rate) {
      const { key, value } = change(writes.length);
      const sent = performance.now();
      writes.push(
        first.client.put(key, value, { deadlineMs: 60_000 }).then((revision) => ({
          revision: Number(revision),
          acknowledgedAt: Date.now(),
          ms: performance.now() - sent,
        })),
      );
    }
  }
  return Promise.all(writes);
};

/** For each write, the seconds from its acknowledgement until the S3 server had linked its segment into the bucket. */
const measureExposure = async ({ archive, s3, bucket }: ArchiveLab, writes: readonly Write[]): Promise<number[]> => {
  const stored = (await archive.list()).objects.filter(isSegment).map((segment) => ({
    ...segment,
    at: statSync(join(s3.directory, bucket.bucket, archive.key(segment))).ctimeMs,
  }));
  return writes.map(({ revision, acknowledgedAt }) => {
    const holders = stored.filter(({ after, last }) => after < revision && revision <= last);
    return (Math.min(...holders.map(({ at }) => at)) - acknowledgedAt) / 1_000;
  });
};

/** Alternates between writing with and without an archiver, so that a drift of the machine affects both. */
const measureLatencyCost = async (lab: ArchiveLab, rate: number): Promise<Measurement[]> => {
  const median = async (): Promise<number> =>
    quantile(
      (await writeSteadily(lab, PHASE_SECONDS, rate)).map(({ ms }) => ms),
      0.5,
    );
  const pairs: { alone: number; cost: number }[] = [];
  for (let pair = 0; pair < PAIRS; pair += 1) {
    await lab.first.client.compact(await lab.first.client.put('round', ''));
    const alone = await median();
    const archiver = await lab.startArchiver({ flushIntervalMs: 1_000 });
    await archiver.reaches((await lab.first.client.status()).revision);
    await writeSteadily(lab, 5);
    pairs.push({ alone, cost: ((await median()) / alone - 1) * 100 });
    await archiver.stop();
  }
  const costs = pairs.map(({ cost }) => cost);
  return [
    {
      what: `median write latency at ${rate}/s, without the archiver`,
      value: quantile(
        pairs.map(({ alone }) => alone),
        0.5,
      ),
      unit: 'ms',
    },
    {
      what: '  added by the archiver, mean of the pairs',
      value: costs.reduce((a, b) => a + b) / PAIRS,
      unit: '%',
      budget: 5,
    },
    { what: '  lowest pair', value: Math.min(...costs), unit: '%' },
    { what: '  highest pair', value: Math.max(...costs), unit: '%' },
  ];
};

export const benchArchiver = (): Promise<Measurement[]> =>
  withAgent(async (agent) => {
    await using lab = await openArchiveLab({ version, agent, fsync: true });
    const archiver = await lab.startArchiver({ flushIntervalMs: 1_000 });
    await archiver.reaches(1);
    const withMillicores = async <T>(work: () => Promise<T>): Promise<[T, number]> => {
      const [before = Number.NaN, start] = [await readCpuSeconds(archiver.pid), performance.now()];
      const result = await work();
      return [
        result,
        (1e6 * (((await readCpuSeconds(archiver.pid)) ?? Number.NaN) - before)) / (performance.now() - start),
      ];
    };
    // The measurement starts once V8 has compiled the hot code, and includes the first round of merging segments.
    await writeSteadily(lab, 10);
    const [writes, busy] = await withMillicores(() => writeSteadily(lab, 4 * PHASE_SECONDS));
    const { now = Number.NaN, peak = Number.NaN } = (await readMemory(archiver.pid)) ?? {};
    const [, idle] = await withMillicores(() => pause(PHASE_SECONDS * 1_000));
    const exposure = await measureExposure(lab, writes);
    await archiver.stop();
    return [
      {
        what: 'loss window: longest time from acknowledgement to store',
        value: quantile(exposure, 1),
        unit: 's',
        budget: 1.2,
      },
      { what: `archiver CPU at ${RATE} events/s`, value: busy, unit: 'millicores', budget: 60 },
      { what: '  without writes', value: idle, unit: 'millicores' },
      { what: `archiver memory at ${RATE} events/s, resident`, value: now, unit: 'MiB', budget: 128 },
      { what: '  peak', value: peak, unit: 'MiB' },
      ...(await measureLatencyCost(lab, RATE / 10)),
      ...(await measureLatencyCost(lab, RATE)),
    ];
  });

/** The archiver's peak memory with each kind of bucket, under the load of {@link benchArchiver}. */
export const benchStores = (): Promise<Measurement[]> =>
  withAgent(async (agent) => {
    const measurements: Measurement[] = [];
    for (const start of [undefined, azurite, fakeGcs]) {
      await using store = await start?.();
      await using lab = await openArchiveLab({ version, agent, fsync: true });
      for (const [entry, value] of Object.entries(store?.secret ?? {})) await lab.bench.write(value, 'store', entry);
      const { encryption, key } = lab.location;
      const destination = store === undefined ? lab.location : readLocation({ ...store.destination, encryption });
      assert.ok(destination.kind !== 'unclear');
      const settings = { flushIntervalMs: 1_000, location: storeOf(destination).withKey(key) };
      const archiver = await lab.startArchiver(settings, {}, '--credentials', lab.bench.path('store'));
      await archiver.reaches(1);
      await archiver.reaches((await writeSteadily(lab, 10 + 4 * PHASE_SECONDS)).length);
      const { peak = Number.NaN } = (await readMemory(archiver.pid)) ?? {};
      measurements.push({ what: `archiver's peak memory with ${destination.kind}`, value: peak, unit: 'MiB' });
    }
    return measurements;
  });

/** Runs the first container of a seed Pod: it downloads, decrypts, folds and hashes. */
const runFetch = ({ archive, bench, bucket }: ArchiveLab, agent: string): Promise<RunResult> =>
  runMeasured(
    process.execPath,
    [...AGENT_COMMAND.slice(1, -1), agent, 'fetch', '--work', bench.path('work'), '--keys', bench.path('keys')],
    {
      ...storeEnv(bucket),
      [RESTORE_REQUEST_ENV]: JSON.stringify({ version, source: { ...archive.location, archive: { latest: true } } }),
    },
  );

/** Appends a generated log to a real base snapshot, because writing a million revisions through etcd takes too long. */
const measureFold = async (lab: ArchiveLab, agent: string, revisions: number, keys: number): Promise<RunResult> => {
  const archiver = await lab.startArchiver();
  await archiver.reaches(1);
  await archiver.stop();
  const writer = new LogWriter(new Catalog(lab.archive), systemClock, 1);
  for (let index = 0; index < revisions; index += 1) {
    writer.appendRevision(revisionRecord(index + 2, [change(index, keys)]).events);
    if (writer.hasBacklog) await writer.upload();
  }
  await writer.upload();
  const result = await runFetch(lab, agent);
  await using restored = await lab.serve(lab.bench.path('work/snapshot.db'));
  const { hashKv } = JSON.parse(String(await lab.bench.read('work/saved.json')));
  assert.equal((await restored.client.hashKv(0n)).hash, hashKv.hash);
  assert.equal(await restored.client.countKeys(0n), BigInt(keys));
  return result;
};

/** Sends one transaction per revision to an etcd without fsync. Reading the log is not counted. */
const measureReplaySeconds = async ({ first }: ArchiveLab): Promise<number> => {
  const puts = Array.from({ length: REVISIONS }, (_, index) => change(index)).map(({ key, value }) => ({
    request_put: { key: Buffer.from(key), value: Buffer.from(value) },
  }));
  const start = performance.now();
  for (const put of puts) await first.etcd3.kv.txn({ success: [put] });
  return (performance.now() - start) / 1_000;
};

export const benchFold = (): Promise<Measurement[]> =>
  withAgent(async (agent) => {
    const measurements: Measurement[] = [];
    for (const [revisions, keys] of [
      [REVISIONS, 10_000],
      [10 * REVISIONS, 10_000],
      [10 * REVISIONS, 1_000_000],
    ] as const) {
      await using lab = await openArchiveLab({ version, agent });
      const { seconds, peakMiB } = await measureFold(lab, agent, revisions, keys);
      measurements.push(
        { what: `fold of ${revisions} revisions on ${keys} keys`, value: seconds, unit: 's' },
        { what: '  peak memory', value: peakMiB, unit: 'MiB' },
      );
      if (revisions > REVISIONS) continue;
      const replay = await measureReplaySeconds(lab);
      measurements.push(
        { what: '  replay of the same revisions', value: replay, unit: 's' },
        { what: '  the fold is faster by', value: replay / seconds, unit: '×', atLeast: 15 },
      );
    }
    return measurements;
  });

const RESTORED_KEYS = 20_000;
const OTHER_KEYS = 100_000;

/** Deletes a prefix of a database of about 1 GB, and restores it from the archive while others write. */
export const benchKeys = (): Promise<Measurement[]> =>
  withAgent(async (agent) => {
    await using lab = await openArchiveLab({ version, agent, fsync: true });
    const { client, etcd3 } = lab.first;
    const fill = async (prefix: string, keys: number, bytes: number): Promise<void> => {
      const put = (index: number) => ({
        request_put: { key: Buffer.from(`${prefix}${index}`), value: randomBytes(bytes) },
      });
      for (let from = 0; from < keys; from += 100)
        await etcd3.kv.txn({ success: Array.from({ length: 100 }, (_, index) => put(from + index)) });
    };
    await fill('/other/', OTHER_KEYS, 9_500);
    await fill('/shop/', RESTORED_KEYS, TEMPLATE.length);
    const { revision, dbSize } = await client.status();
    const archiver = await lab.startArchiver({ flushIntervalMs: 1_000 });
    await archiver.reaches(revision);
    await etcd3.delete().prefix('/shop/');
    const median = (writes: readonly Write[]): number =>
      quantile(
        writes.map(({ ms }) => ms),
        0.5,
      );
    const alone = median(await writeSteadily(lab, PHASE_SECONDS, 100));
    const confirm = { clusterID: lab.cluster.clusterID, revision: String((await client.status()).revision) };
    const { args, env } = keysAgentCommand(
      lab,
      { revision: String(revision) },
      { prefixes: ['/shop/'], confirm },
      {},
      agent,
    );
    let isDone = false;
    const restoring = runMeasured(process.execPath, args, env).finally(() => (isDone = true));
    const seconds: Write[][] = [];
    while (!isDone) seconds.push(await writeSteadily(lab, 1, 100));
    const result = await restoring;
    assert.equal(await etcd3.getAll().prefix('/shop/').count(), RESTORED_KEYS);
    // In these seconds, the agent's transactions have taken revisions in between.
    const shared = seconds.filter(
      (writes) =>
        Math.max(...writes.map((write) => write.revision)) - Math.min(...writes.map((write) => write.revision)) >
        writes.length + 2,
    );
    return [
      {
        what: `restore of ${RESTORED_KEYS} keys from ${dbSize / 1_000_000n} MB`,
        value: result.seconds,
        unit: 's',
        budget: 60,
      },
      { what: '  peak memory', value: result.peakMiB, unit: 'MiB' },
      { what: '  median latency of other writes, before', value: alone, unit: 'ms' },
      { what: '  during the restore', value: median(seconds.flat()), unit: 'ms', budget: 2 * alone },
      { what: '  while it writes', value: median(shared.flat()), unit: 'ms', budget: 2 * alone },
    ];
  });
