import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import { known } from '../../core/cluster/fact.ts';
import type { HashVerdict, Observed } from '../../core/cluster/observed.ts';
import type { EtcdHashKv, EtcdMemberStatus, EtcdMetrics } from '../../ports/etcd.ts';
import type { HashCheckContext } from '../context.ts';
import { createHashCheck, type HashCheckOptions } from './hash-check.ts';

const RESYNC_MS = 10_000;
const HOUR_MS = 3_600_000;
const SCANS = { checkMs: 0, scanMs: HOUR_MS };
const COMPACTIONS = { checkMs: 300_000, scanMs: 0 };

const healthyCluster = (size: number): Observed => {
  const members = [...'abcde'.slice(0, size)].map((letter, i) => ({ i, token: letter.repeat(5), id: `${letter}1` }));
  return parseObserved(
    [
      'formed c1',
      `want ${size}`,
      `list ${members.map(({ i, token, id }) => `${i}-${token}=${id}`).join(' ')}`,
      ...members.map(
        ({ i, token, id }) =>
          `slot ${i} inc=${token} id=${id} | pod ${token} running ready voter proven | answers c1/${id}@9 leader=a1`,
      ),
    ].join('\n'),
  );
};

const setup = (options: HashCheckOptions, size = 3) => {
  const base = healthyCluster(size);
  let now = 0;
  const start = () => createHashCheck(() => now, { ...options, onResult: (_, result) => lab.results.push(result) });
  const lab = {
    results: [] as string[],
    /** The ordinals of the members that were asked for a hash. */
    asked: [] as number[],
    verdict: undefined as HashVerdict | undefined,
    clusters: ['demo'],
    namespaceOf: (_cluster: string): string => base.namespace,
    podUID: 'first',
    keys: 1n,
    metrics: { compactRevision: 5n, compaction: 'finished' } as Partial<EtcdMetrics>,
    hash: (_ordinal: number): Partial<EtcdHashKv> | Promise<never> => ({}),
    status: (_ordinal: number, _now: number): Partial<EtcdMemberStatus> => ({}),
    /** What a linearizable read finds. Defaults to the revision in the status. */
    revision: (ordinal: number): bigint => lab.status(ordinal, now).revision ?? 9n,
  };
  let check = start();
  const client = (_: unknown, { name }: { name: string }) => ({
    get: async () => undefined,
    status: async () => ({ revision: lab.revision(Number(name.split('-')[1])) }),
    countKeys: async () => lab.keys,
    hashKv: async (revision: bigint) => {
      const ordinal = Number(name.split('-')[1]);
      lab.asked.push(ordinal);
      return { hash: 7, hashRevision: revision || 9n, compactRevision: 1n, ...(await lab.hash(ordinal)) };
    },
  });
  const ctx = {
    clientFactory: { client },
    probe: { metrics: async () => lab.metrics },
    log: { warn: () => {}, debug: () => {} },
  } as unknown as HashCheckContext;
  const run = async (ms = HOUR_MS): Promise<void> => {
    for (const end = now + ms; now < end; now += RESYNC_MS) {
      const members = base.members.map((member, i) => ({
        ...member,
        pods: member.pods.map((pod) => ({
          ...pod,
          uid: lab.podUID,
          etcd: pod.etcd.known
            ? known({ ...pod.etcd.value, raftAppliedIndex: BigInt(now), ...lab.status(i, now) })
            : pod.etcd,
        })),
      }));
      for (const cluster of lab.clusters)
        lab.verdict = check.poll(ctx, { ...base, members, cluster, namespace: lab.namespaceOf(cluster), now });
      await setImmediate();
    }
  };
  const restart = (): void => {
    check = start();
  };
  return Object.assign(lab, { run, restart, lastAgreed: () => check.lastAgreed() });
};

const hashes =
  (...values: readonly number[]) =>
  (ordinal: number) => ({ hash: values[ordinal] ?? 0 });
const large = { dbSizeInUse: 100n << 20n };
const fleet = Array.from({ length: 1_000 }, (_, i) => `cluster-${i}`);

describe('periodic scans', () => {
  type Case = readonly [name: string, given: Partial<ReturnType<typeof setup>>, results: string, size?: number];
  const thrice = (result: string): string => `${result} ${result} ${result}`;
  const cases: readonly Case[] = [
    ['confirm a difference', { hash: hashes(7, 8, 7) }, 'suspected differs'],
    ['find no majority among three hashes', { hash: hashes(6, 7, 8) }, 'suspected no_majority'],
    ['distrust a majority if the others agree too', { hash: hashes(7, 7, 7, 8, 8) }, 'suspected no_majority', 5],
    [
      'ignore other compact revisions',
      { hash: (i) => (i === 1 ? { hash: 8, compactRevision: 2n } : {}) },
      thrice('incomparable'),
    ],
    ['ignore a difference without keys', { hash: hashes(7, 8, 7), keys: 0n }, thrice('incomparable')],
    ['give up after three attempts', { hash: () => Promise.reject(new Error('timeout')) }, thrice('failed')],
    ['wait while versions are mixed', { status: (i) => ({ version: `3.5.${15 + i}` }) }, ''],
    ['skip a single member', {}, '', 1],
    ['read a large idle database', { status: () => large }, 'agreed'],
    [
      'spare a large database between two writes',
      { status: (_, now) => ({ ...large, revision: BigInt(now) / 240_000n }) },
      'too_large',
    ],
    ['spare a large busy database', { status: (_, now) => ({ ...large, revision: BigInt(now) }) }, 'too_large'],
  ];
  for (const [name, given, results, size] of cases) {
    test(name, async () => {
      const lab = Object.assign(setup(SCANS, size), given);
      await lab.run();
      assert.equal(lab.results.join(' '), results);
      assert.equal(lab.verdict !== undefined, /agreed|differs|no_majority/.test(results));
    });
  }

  test('drop a difference that does not recur', async () => {
    const lab = setup(SCANS);
    lab.hash = () => (lab.asked.length === 1 ? { hash: 8 } : {});
    await lab.run();
    assert.deepEqual([lab.results, lab.verdict?.differing], [['suspected', 'agreed'], []]);
  });

  test('happen although the controller restarts every minute', async () => {
    const lab = setup(SCANS);
    for (let minute = 0; minute < 60; minute += 1) {
      lab.restart();
      await lab.run(60_000);
    }
    assert.ok(lab.results.includes('agreed'));
  });

  test('reach one member per namespace and two in all, however many are due', async () => {
    const lab = Object.assign(setup(SCANS), { clusters: fleet, hash: () => new Promise<never>(() => {}) });
    await lab.run(40_000);
    assert.deepEqual(lab.asked, [1]);
    lab.namespaceOf = (cluster) => cluster;
    await lab.run(40_000);
    assert.deepEqual(lab.asked, [1, 1]);
  });

  /** Lets the first scan time out after a minute. */
  const timeOut = async (clusters: readonly string[]) => {
    const { promise, reject } = Promise.withResolvers<never>();
    const lab = Object.assign(setup(SCANS), { clusters, hash: () => promise });
    for (let ms = 0; ms < HOUR_MS && lab.asked.length === 0; ms += RESYNC_MS) await lab.run(RESYNC_MS);
    await lab.run(50_000);
    reject(new Error('timeout'));
    return lab;
  };

  test('are not retried after a timeout', async () => {
    const lab = await timeOut(['demo']);
    await lab.run(HOUR_MS / 2);
    assert.deepEqual(lab.results, ['failed']);
  });

  test('pause in a namespace whose member was slow', async () => {
    const lab = await timeOut(fleet.slice(0, 30));
    await lab.run(500_000);
    assert.equal(lab.asked.length, 1);
    await lab.run(100_000);
    assert.ok(lab.asked.length > 1);
  });
});

describe('compaction hashes', () => {
  test('are fetched once per compaction, from the leader last', async () => {
    const lab = setup(COMPACTIONS);
    await lab.run();
    assert.deepEqual([lab.asked, lab.lastAgreed().size], [[1, 2, 0], 1]);
    lab.clusters = [];
    await lab.run();
    assert.equal(lab.lastAgreed().size, 0, 'a deleted cluster is forgotten');
  });

  for (const compaction of ['none', 'running'] as const) {
    test(`are not requested in compaction state ${compaction}, which would start a scan`, async () => {
      const lab = Object.assign(setup(COMPACTIONS), { metrics: { compactRevision: 5n, compaction } });
      await lab.run();
      assert.deepEqual([lab.asked, lab.results[0]], [[], compaction === 'none' ? 'incomparable' : undefined]);
    });
  }

  test('are not requested again after a member has scanned instead', async () => {
    const lab = Object.assign(setup(COMPACTIONS), { hash: () => ({ compactRevision: 5n }) });
    await lab.run();
    assert.deepEqual(lab.asked, [1]);
  });

  test('of a large busy database are requested only once superseded, and confirmed without a scan', async () => {
    const lab = Object.assign(setup({}), { hash: hashes(7, 8, 7) });
    lab.status = (_, now) => ({ ...large, revision: BigInt(now) });
    for (const [compactRevision, requests] of [
      [5n, 0],
      [6n, 3],
      [7n, 6],
    ] as const) {
      lab.metrics = { ...lab.metrics, compactRevision };
      await lab.run();
      assert.equal(lab.asked.length, requests);
    }
    assert.deepEqual([lab.verdict?.revision, lab.verdict?.differing], [6n, ['demo-1-bbbbb']]);
  });

  test('do not lead to a scan if a restart interrupts them', async () => {
    const lab = Object.assign(setup({}), { hash: () => new Promise<never>(() => {}) });
    await lab.run(400_000);
    Object.assign(lab, { podUID: 'second', metrics: { compactRevision: 0n } });
    await lab.run(400_000);
    assert.deepEqual(lab.asked, [1]);
  });

  test('confirm a difference only with another compaction', async () => {
    const lab = Object.assign(setup(COMPACTIONS), { hash: hashes(7, 8, 7) });
    await lab.run();
    assert.deepEqual(lab.results, ['suspected']);
    lab.metrics = { ...lab.metrics, compactRevision: 8n };
    await lab.run();
    assert.deepEqual(lab.verdict?.differing, ['demo-1-bbbbb']);
  });
});

describe('a member with a lower revision', () => {
  const behind = (ordinal: number) => ({ revision: ordinal === 2 ? 6n : 9n });

  for (const [name, options, given] of [
    ['before a scan would agree', SCANS, {}],
    ['without any compaction', COMPACTIONS, { metrics: { compactRevision: 0n } }],
    ['in a large database', {}, { status: (i: number) => ({ ...large, ...behind(i) }) }],
  ] as const)
    test(`is found to lack writes ${name}`, async () => {
      const lab = setup(options);
      Object.assign(lab, { status: behind }, given);
      await lab.run();
      assert.deepEqual(lab.results.slice(0, 2), ['suspected', 'differs']);
      assert.deepEqual([lab.verdict?.differing, lab.asked, lab.lastAgreed().size], [['demo-2-ccccc'], [], 0]);
    });

  test('passes if it only lags', async () => {
    const lab = Object.assign(setup(SCANS), { status: behind, revision: () => 9n });
    await lab.run();
    assert.deepEqual(lab.results, ['agreed']);
  });

  test('does not pass if its revision cannot be read', async () => {
    const lab = Object.assign(setup(SCANS), { status: behind, revision: () => assert.fail('timeout') });
    await lab.run();
    assert.deepEqual(lab.results, ['failed', 'failed', 'failed']);
  });

  test('is not blamed for two stale reads with a good one in between', async () => {
    const lab = Object.assign(setup(COMPACTIONS), { metrics: { compactRevision: 0n } });
    for (const status of [behind, () => ({}), behind]) await Object.assign(lab, { status }).run(COMPACTIONS.checkMs);
    assert.deepEqual([lab.results, lab.verdict], [['suspected', 'suspected'], undefined]);
  });
});

test('a new process finds few of a thousand clusters due for a scan', async () => {
  const lab = Object.assign(setup({ checkMs: 0 }), { clusters: fleet });
  await lab.run(150_000);
  assert.ok(lab.results.length > 0 && lab.results.length < 20, `${lab.results.length} scans`);
});

test('intervals of zero disable the comparison', async () => {
  const lab = setup({ checkMs: 0, scanMs: 0 });
  await lab.run();
  assert.deepEqual([lab.asked, lab.results], [[], []]);
});
