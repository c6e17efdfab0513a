/**
 * Kills Pods and the store at random points during snapshots and a restore. This test runs one round of each, and `npm
 * run soak -- kills` runs many.
 */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { fetchSnapshot } from '../../../runtime/agent/restore/fetch-snapshot.ts';
import { readManifest } from '../../../runtime/agent/snapshot/take-snapshot.ts';
import { snapshotJobName } from '../../../runtime/core/snapshots/snapshot-job.ts';
import { keyOfManifest } from '../../../runtime/core/store/manifest.ts';
import { put, read } from '../support/client.ts';
import { type DedicatedStore, startDedicatedStore } from '../support/dedicated-store.ts';
import { clusterSelector, etcdCluster, getQuorum, podOf, podsOf, ready, VERSION } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { assertSingleCluster, reachable } from '../support/identity.ts';
import { killPods } from '../support/kill-pods.ts';
import { random, rounds } from '../support/kill-settings.ts';
import { allKinds, connected, inNamespace, type TestNamespace } from '../support/namespace.ts';

const { cluster } = await connected();
/** A snapshot is stored within this time even on a busy machine, so the kills can hit any of its stages. */
const MAX_KILL_DELAY_MS = 6_000;

const waitForResult = (ns: TestNamespace, name: string): Promise<NonNullable<EtcdSnapshot['status']>> =>
  eventually(
    `snapshot ${name} has finished`,
    async () => {
      const { status } = (await ns.get(allKinds.etcdsnapshots, name)) ?? notYet('not found');
      const readyCondition = status?.conditions?.find(({ type }) => type === 'Ready');
      if (status?.phase !== 'Complete' && status?.phase !== 'Failed') {
        notYet(`${status?.phase}: ${readyCondition?.reason} ${readyCondition?.message}`);
      }
      return status ?? notYet('no status');
    },
    { deadlineMs: 420_000 },
  );

/** Fetches all objects that have a manifest, as a restore does. */
const restorable = async (store: DedicatedStore): Promise<Map<string, string>> => {
  const work = await mkdtemp(join(tmpdir(), 'snapshot-kills-'));
  const objects = store.open();
  try {
    const found = new Map<string, string>();
    for await (const { key: listed } of objects.list('')) {
      const key = keyOfManifest(listed);
      if (key === undefined) continue;
      const { sha256 } = await readManifest(objects, key);
      const order = { source: { kind: 's3', ...store.location, key } as const, version: VERSION };
      assert.equal((await fetchSnapshot(order, objects, work)).sha256, sha256, key);
      found.set(objects.uri(key), `sha256:${sha256}`);
    }
    return found;
  } finally {
    objects.close();
    await rm(work, { recursive: true, force: true });
  }
};

describe('snapshots with random kills', {
  skip: cluster.s3 === undefined ? 'needs the S3 server image' : false,
}, () => {
  test(
    'are stored completely or not at all, and a restore brings back every key',
    inNamespace('kills', async (ns, t) => {
      const store = await startDedicatedStore(ns, cluster.s3?.hostEndpoint ?? '');
      const snapshot = (name: string): EtcdSnapshot => ({
        apiVersion: API_VERSION,
        kind: 'EtcdSnapshot',
        metadata: { name },
        spec: { clusterRef: { name: 'source' }, destination: { s3: store.location } },
      });
      await ns.apply(etcdCluster('source', { replicas: 1 }));
      await ready(ns, 'source', { deadlineMs: 180_000 });
      const [member] = reachable([await podOf(ns, 'source-0')]);
      assert.ok(member !== undefined);
      // Enough data for a two-part upload, so that a kill can happen between the parts.
      const values = Array.from(
        { length: 10 },
        (_, n) => [`key-${n}`, randomBytes(700_000).toString('base64')] as const,
      );
      for (const [key, value] of values) await put(ns, member, key, value);
      const before = await assertSingleCluster(ns, 'source', 1);

      await ns.apply(snapshot('undisturbed'));
      const good = await waitForResult(ns, 'undisturbed');
      assert.equal(good.phase, 'Complete', JSON.stringify(good.conditions));

      const statuses = new Map([['undisturbed', good]]);
      for (let round = 0; round < rounds; round += 1) {
        for (const victim of ['agent', 'store'] as const) {
          const name = `${victim}-${round}`;
          const job = `batch.kubernetes.io/job-name=${snapshotJobName(name)}`;
          await ns.apply(snapshot(name));
          await eventually(`${name} has a Pod`, async () => {
            if ((await ns.list(allKinds.pods, job)).length === 0) notYet('none');
          });
          const after = Math.round(random() * MAX_KILL_DELAY_MS);
          await pause(after);
          if (victim === 'agent') await killPods(ns, await ns.list(allKinds.pods, job));
          else await store.kill();
          await store.waitUntilReady();
          const status = await waitForResult(ns, name);
          statuses.set(name, status);
          const { phase, artifact, conditions } = status;
          t.diagnostic(`${victim} killed after ${after} ms: ${phase} ${artifact?.uri ?? conditions?.[0]?.message}`);
          // A short store outage or a lost Pod must not require manual action.
          assert.equal(phase, 'Complete', JSON.stringify(conditions));
        }
      }
      const stored = await restorable(store);
      assert.deepEqual(
        [...stored].toSorted(),
        [...statuses.values()].map(({ artifact }) => [artifact?.uri, artifact?.checksum]).toSorted(),
        'exactly the completed snapshots are restorable',
      );
      assert.deepEqual(await store.uploads(), [], 'no incomplete upload remains');

      for (let round = 0; round < rounds; round += 1) {
        const name = `copy-${round}`;
        const key = (good.artifact?.uri ?? '').replace(/^s3:\/\/[^/]*\//, '');
        await ns.apply(
          etcdCluster(name, { replicas: 1, bootstrap: { restore: { source: { s3: { ...store.location, key } } } } }),
        );
        const seed = clusterSelector(name);
        await eventually(`${name} has a Pod`, async () => {
          if ((await ns.list(allKinds.pods, seed)).length === 0) notYet('none');
        });
        const after = Math.round(random() * MAX_KILL_DELAY_MS);
        await pause(after);
        const [killed] = await Promise.all([killPods(ns, await ns.list(allKinds.pods, seed)), store.kill()]);
        await ready(ns, name, { deadlineMs: 420_000 });
        t.diagnostic(`restore: ${killed} Pods and the store killed after ${after} ms`);
        const [pod] = reachable(await podsOf(ns, name));
        assert.ok(pod !== undefined);
        for (const [key_, value] of values) assert.equal(await read(ns, pod, key_), value, key_);
        const { restored } = (await getQuorum(ns, name)).status ?? {};
        assert.equal(restored?.uri, good.artifact?.uri);
        await ns.kubectl(['delete', 'etcdcluster', name, '--wait=false']);
      }
      assert.deepEqual(await assertSingleCluster(ns, 'source', 1), before, 'the source cluster is unchanged');
      for (const [key, value] of values) assert.equal(await read(ns, member, key), value, key);
    }),
  );
});
