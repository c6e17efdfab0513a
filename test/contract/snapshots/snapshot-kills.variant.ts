/**
 * Takes snapshots of real etcd into a real S3 server and kills the agent or the server midway. Afterwards every
 * manifest must belong to a complete database, no other object may count as a snapshot, and the next attempt must
 * succeed.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { fetchProgress } from '../../../runtime/adapters/agent-progress.ts';
import { createS3Store } from '../../../runtime/adapters/s3/s3-store.ts';
import { fetchSnapshot } from '../../../runtime/agent/restore/fetch-snapshot.ts';
import { applyRetention } from '../../../runtime/agent/snapshot/apply-retention.ts';
import { readManifest } from '../../../runtime/agent/snapshot/take-snapshot.ts';
import { PERMANENT_FAILURE_EXIT_CODE } from '../../../runtime/core/snapshots/agent-job.ts';
import type { SnapshotRequest } from '../../../runtime/core/snapshots/snapshot-job.ts';
import { artifactKey, keyOfManifest, manifestKey } from '../../../runtime/core/store/manifest.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { freePorts } from '../../tools/free-ports.ts';
import { realEtcd } from '../support/etcd-real.ts';
import { type FaultProxy, faultProxy } from '../support/s3-fault-proxy.ts';
import { s3Server } from '../support/s3-process.ts';
import { type AgentExit, snapshotAgent } from '../support/snapshot-agent.ts';

const MIB = 1024 * 1024;
const VERSION = '3.6.16';
const bucket = 'kills';

const s3 = await s3Server();
const proxy = await faultProxy(s3.url);
const destination = { ...(await s3.bucket(bucket)), endpoint: proxy.url };
const lab = await realEtcd(VERSION).open();
const work = await mkdtemp(join(tmpdir(), 'snapshot-kills-'));
after(async () => {
  await lab[Symbol.asyncDispose]();
  await proxy[Symbol.asyncDispose]();
  await s3[Symbol.asyncDispose]();
  await rm(work, { recursive: true, force: true });
});

const place = await lab.allocateAddress('m0');
await lab.run(place, { initialCluster: [place], state: 'new', token: 't' });
const client = lab.clients.at({ url: place.clientURL });
const status = await (async () => {
  for (;;) {
    const now = await client.status().catch(() => undefined);
    if (now?.leaderId !== undefined) return now;
    await pause(50);
  }
})();
// Enough data for a multipart upload, so that a test can kill the agent between parts.
for (let key = 0; key < 9; key += 1) await client.put(`key-${key}`, randomBytes(MIB).toString('base64'));

const cluster = { namespace: 'shop', name: 'orders', uid: 'c1', clusterID: status.clusterId };
type Order = Omit<SnapshotRequest, 'destination'>;
const orderOf = (name: string): Order => ({
  snapshot: { name, uid: `${name}-0000-uid` },
  cluster,
  members: [{ member: 'orders-0', url: place.clientURL }],
});
const keyFor = (name: string): string =>
  artifactKey(undefined, { ...cluster, cluster: cluster.name, snapshot: name, snapshotUID: `${name}-0000-uid` });

const sourceOf = (key: string) => ({ kind: 's3', endpoint: s3.url, bucket, key }) as const;

/** Fetches every snapshot that has a manifest, checks its data, and returns the keys. */
const verifiedSnapshotKeys = async (): Promise<string[]> => {
  const store = createS3Store({ ...destination, endpoint: s3.url });
  try {
    const counting: string[] = [];
    for await (const { key: listed } of store.list('')) {
      const key = keyOfManifest(listed);
      if (key === undefined) continue;
      const { sha256, sizeBytes } = await readManifest(store, key);
      const order = { source: sourceOf(key), version: VERSION };
      const fetched = await fetchSnapshot(order, store, join(work, 'restored'));
      assert.deepEqual([fetched.sha256, String(fetched.snapshotBytes)], [sha256, sizeBytes], key);
      counting.push(key);
    }
    return counting;
  } finally {
    store.close();
  }
};
const partsOf = async (key: string): Promise<number> =>
  (await s3.contents(bucket)).uploads.filter((upload) => upload === key).length;
/** Takes a snapshot without any fault. */
const snapshotWithoutFaults = async (name: string, change: Partial<Order> = {}): Promise<AgentExit> => {
  proxy.rule = () => undefined;
  await proxy.up().catch(() => undefined);
  return (await snapshotAgent({ ...orderOf(name), ...change }, destination)).ended;
};
const assertSucceeded = (end: AgentExit): void => assert.ok(end.report?.done === true && end.code === 0, end.output);
/**
 * Resolves when a request for this operation arrives, and throttles it so that the test can kill the agent meanwhile.
 */
const waitForRequest = (wanted: Parameters<FaultProxy['rule']>[0]['operation']): Promise<void> =>
  new Promise((resolve) => {
    proxy.rule = ({ operation }) => {
      if (operation === wanted) resolve();
      return operation === wanted ? { bytesPerSecond: MIB } : undefined;
    };
  });

describe('an agent that is stopped in the middle of a snapshot', () => {
  for (const moment of ['CreateUpload', 'UploadPart', 'CompleteUpload', 'PutObject'] as const) {
    test(`by SIGKILL during ${moment}: the next attempt stores the snapshot and leaves no parts`, async () => {
      const name = `killed-at-${moment.toLowerCase()}`;
      const reached = waitForRequest(moment);
      const agent = await snapshotAgent(orderOf(name), destination);
      await reached;
      agent.kill('SIGKILL');
      const { report, signal } = await agent.ended;
      assert.deepEqual([report, signal], [undefined, 'SIGKILL']);
      // If the server has received the whole PutObject request, it may still store the manifest, which completes the
      // snapshot.
      const before = await verifiedSnapshotKeys();
      assert.ok(
        moment === 'PutObject' || !before.includes(keyFor(name)),
        'an incomplete upload does not count as a snapshot',
      );
      assertSucceeded(await snapshotWithoutFaults(name));
      assert.ok((await verifiedSnapshotKeys()).includes(keyFor(name)));
      assert.equal(await partsOf(keyFor(name)), 0);
    });
  }

  test('by SIGKILL at random times: the next attempt stores the snapshot, and other snapshots are unchanged', async (t) => {
    assertSucceeded(await snapshotWithoutFaults('other'));
    const store = createS3Store({ ...destination, endpoint: s3.url });
    const untouched = await store.find(keyFor('other'));
    proxy.rule = ({ operation }) => (operation === 'UploadPart' ? { bytesPerSecond: 8 * MIB } : undefined);
    for (let round = 0; round < 3; round += 1) {
      const agent = await snapshotAgent(orderOf('often'), destination);
      const after = 200 + Math.random() * 1_500;
      await Promise.race([pause(after), agent.ended]);
      agent.kill('SIGKILL');
      await agent.ended;
      t.diagnostic(`killed after ${Math.round(after)} ms, leaving ${(await verifiedSnapshotKeys()).length} snapshots`);
    }
    assertSucceeded(await snapshotWithoutFaults('often'));
    assert.ok((await verifiedSnapshotKeys()).includes(keyFor('often')));
    assert.equal(await partsOf(keyFor('often')), 0);
    assert.deepEqual(await store.find(keyFor('other')), untouched);
    store.close();
  });

  test("by SIGTERM: it reports the termination within its Pod's grace period and leaves no parts", async () => {
    proxy.rule = ({ operation }) => (operation === 'UploadPart' ? { stallAfter: 0 } : undefined);
    const requested = new Promise<void>((resolve) => {
      const stalling = proxy.rule;
      proxy.rule = (what) => {
        if (what.operation === 'UploadPart') resolve();
        return stalling(what);
      };
    });
    const agent = await snapshotAgent(orderOf('asked'), destination);
    await requested;
    agent.kill('SIGTERM');
    const startedAt = performance.now();
    const { code, report, output } = await agent.ended;
    assert.ok(performance.now() - startedAt < 25_000, "the agent exits within the Pod's 30 s grace period");
    assert.ok(report?.done === false && /its Pod was terminated/.test(report.message), output);
    assert.equal(code, 1, 'the failure is retryable');
    proxy.rule = () => undefined;
    assert.equal(await partsOf(keyFor('asked')), 0);
    assert.ok(!(await verifiedSnapshotKeys()).includes(keyFor('asked')));
  });
});

test('retention does not count an incomplete snapshot, so it keeps the last complete one', async () => {
  const schedule = { name: 'nightly', retention: { keepLast: 1 } };
  assertSucceeded(await snapshotWithoutFaults('night-1', { schedule }));
  const reached = waitForRequest('CompleteUpload');
  const agent = await snapshotAgent({ ...orderOf('night-2'), schedule }, destination);
  await reached;
  agent.kill('SIGKILL');
  await agent.ended;
  const store = createS3Store({ ...destination, endpoint: s3.url });
  const order = { schedule: 'nightly', clusterUID: 'c1', namespace: 'shop', cluster: 'orders', prefix: undefined };
  const between = await applyRetention({ ...order, rules: { keepLast: 1 } }, store, Date.now());
  assert.deepEqual([between.removed, between.count], [[], 1]);
  const { report } = await snapshotWithoutFaults('night-3', { schedule });
  assert.ok(report?.done === true);
  assert.deepEqual(report.retention?.removed, ['night-1']);
  const counting = await verifiedSnapshotKeys();
  assert.deepEqual(
    ['night-1', 'night-2', 'night-3'].map((name) => counting.includes(keyFor(name))),
    [false, false, true],
  );
  store.close();
});

test('a running snapshot reports its progress and its speed', async () => {
  const [port = 0] = await freePorts(1);
  proxy.rule = ({ operation }) => (operation === 'UploadPart' ? { bytesPerSecond: 2 * MIB } : undefined);
  const agent = await snapshotAgent(orderOf('slow'), destination, port);
  const reported = await eventually('the agent reports progress', async () => {
    const progress = await fetchProgress(`http://127.0.0.1:${port}/progress`, AbortSignal.timeout(5_000));
    return progress !== undefined && progress.bytes > 0n ? progress : notYet('no bytes yet');
  });
  assert.ok(reported.expected > 8n * BigInt(MIB), `${reported.expected}`);
  assert.ok((reported.bytesPerSecond ?? 0n) > 0n, `${reported.bytesPerSecond}`);
  proxy.rule = () => undefined;
  assertSucceeded(await agent.ended);
});

describe('an S3 server with faults', () => {
  test('restarts during a snapshot: this attempt or the next one stores the snapshot', async () => {
    const reached = waitForRequest('UploadPart');
    const agent = await snapshotAgent(orderOf('restarted'), destination);
    await reached;
    await s3.kill();
    proxy.rule = () => undefined;
    await s3.start();
    const first = await agent.ended;
    if (first.report?.done !== true) {
      assert.ok(
        first.report !== undefined && ['Unreachable', 'Unavailable'].includes(first.report.reason),
        first.output,
      );
      assertSucceeded(await snapshotWithoutFaults('restarted'));
    }
    assert.ok((await verifiedSnapshotKeys()).includes(keyFor('restarted')));
    assert.equal(await partsOf(keyFor('restarted')), 0);
  });

  test('denies access: the agent exits with the code that stops the Job from retrying', async () => {
    proxy.rule = ({ operation }) =>
      operation === 'UploadPart' ? { respondWith: 403, code: 'AccessDenied' } : undefined;
    const { code, report } = await (await snapshotAgent(orderOf('denied'), destination)).ended;
    assert.equal(code, PERMANENT_FAILURE_EXIT_CODE);
    assert.ok(report?.done === false && report.reason === 'AccessDenied', JSON.stringify(report));
    proxy.rule = () => undefined;
    assert.equal(await partsOf(keyFor('denied')), 0);
  });
});

describe('a stored snapshot', () => {
  const stored = createS3Store({ ...destination, endpoint: s3.url });
  after(() => stored.close());
  const assertRejected = async (name: string, expected: RegExp): Promise<void> => {
    const order = { source: sourceOf(keyFor(name)), version: VERSION };
    await assert.rejects(fetchSnapshot(order, stored, join(work, 'refused')), expected);
  };
  async function* one(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
    yield bytes;
  }
  const bytesOf = async (key: string): Promise<Buffer> => Buffer.concat(await Array.fromAsync(stored.read(key)));

  test('is rejected if its database or manifest was modified, and a retry of the snapshot repairs its manifest', async () => {
    const owner = (name: string) => ({ owner: `${name}-0000-uid` });
    for (const name of ['altered', 'cut', 'lied', 'garbled', 'good'])
      assertSucceeded(await snapshotWithoutFaults(name));
    const altered = await bytesOf(keyFor('altered'));
    altered[5_000_000] = (altered[5_000_000] ?? 0) ^ 1;
    await stored.put(keyFor('altered'), one(altered), owner('altered'));
    await stored.put(keyFor('cut'), one((await bytesOf(keyFor('cut'))).subarray(0, 9_000_000)), owner('cut'));
    const manifest = await readManifest(stored, keyFor('lied'));
    const lie = JSON.stringify({ ...manifest, sha256: manifest.sha256.replace(/^./, (c) => (c === '0' ? '1' : '0')) });
    await stored.put(manifestKey(keyFor('lied')), one(Buffer.from(lie)), owner('lied'));
    await stored.put(manifestKey(keyFor('garbled')), one(Buffer.from('{"format": 1, ')), owner('garbled'));

    await assertRejected('altered', /it is corrupt/);
    await assertRejected('cut', /modified or truncated/);
    await assertRejected('lied', /was modified; use another snapshot/);
    await assertRejected('garbled', /the manifest is not JSON/);

    const again = await snapshotWithoutFaults('garbled');
    assertSucceeded(again);
    assert.equal(
      (await readManifest(stored, keyFor('garbled'))).snapshot,
      'garbled',
      'a retry repairs its own manifest',
    );
  });
});
