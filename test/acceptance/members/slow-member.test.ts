/** A member whose disk is slow or hangs loses leadership and clients, and gets the clients back afterwards. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { median } from '../../bench/cluster.ts';
import { put, watchReadyEndpoints, writer } from '../../e2e/support/client.ts';
import { condition, etcdCluster, getCluster, podOf, podsOf, ready, uidsOf } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { pluginEntry } from '../../e2e/support/forecast.ts';
import { leaderAndFollower } from '../../e2e/support/identity.ts';
import { inNamespace } from '../../e2e/support/namespace.ts';
import { HUNG_MS, slowDownDisk } from '../../e2e/support/slow-disk.ts';

const WAIT = { deadlineMs: 180_000 };

for (const [title, delayMs, pattern] of [
  ['slow', 200, /its disk is slow: an fsync of the write-ahead log takes \d{3} ms on average, against \d+ ms/],
  ['hung', HUNG_MS, /its disk hangs|does not respond/],
] as const) {
  test(
    `the disk of the leader is ${title}`,
    inNamespace(title, async (ns, t) => {
      await ns.apply(etcdCluster('demo'));
      await ready(ns, 'demo');
      const before = uidsOf(await podsOf(ns, 'demo'));
      await using endpoints = await watchReadyEndpoints(ns, 'demo');
      await using writes = await writer(ns, 'demo', 100);
      const medianWriteMs = async (): Promise<number> => {
        const times = [];
        for (let n = 0; n < 30; n++) {
          const all = endpoints.members();
          const began = performance.now();
          await put(ns, all[n % all.length] ?? assert.fail('no endpoint'), 'probe', 'x');
          times.push(performance.now() - began);
        }
        return Math.round(median(times));
      };
      const normalMs = await medianWriteMs();
      const { leader } = await leaderAndFollower(ns, 'demo');
      const { metadata } = await podOf(ns, leader);

      const began = performance.now();
      const heal = slowDownDisk(metadata, delayMs);
      t.after(heal);
      const isAvoided = async (): Promise<void> => {
        if (endpoints.members().some(({ name }) => name === metadata.name)) notYet('it is in the client Service');
        if ([leader, undefined].includes((await getCluster(ns, 'demo')).status?.leader)) notYet('it leads');
      };
      await eventually(`${leader} is avoided`, isAvoided, WAIT);
      if (title === 'slow') {
        const hasRestarted = async () => (await podOf(ns, leader)).metadata.uid !== metadata.uid || notYet('same Pod');
        await eventually(`${leader} has restarted`, hasRestarted, WAIT);
      }
      const seconds = Math.round((performance.now() - began) / 1000);
      t.diagnostic(`avoided after ${seconds} s; median write ${await medianWriteMs()} ms, normally ${normalMs} ms`);
      const expected = { status: 'True', reason: ['MemberSlow', 'NotAnswering'], pattern } as const;
      const { message = '' } = await condition(() => getCluster(ns, 'demo'), 'Degraded', expected, WAIT);
      assert.ok(message.startsWith(`${leader}: `), message);
      t.diagnostic(message);
      const explain = [pluginEntry, '--kubeconfig', ns.cluster.kubeconfigPath, '-n', ns.namespace, 'explain', 'demo'];
      assert.match(
        spawnSync(process.execPath, explain, { encoding: 'utf8' }).stdout,
        /docs\/runbooks\/(slow-disk|pod-not-running)/,
      );

      await heal();
      const healed = performance.now();
      await condition(() => getCluster(ns, 'demo'), 'Degraded', { status: 'False' }, WAIT);
      await ready(ns, 'demo', WAIT);
      t.diagnostic(`back in the client Service after ${Math.round((performance.now() - healed) / 1000)} s`);
      const after = uidsOf(await podsOf(ns, 'demo'));
      const restarted = before.filter((uid) => !after.includes(uid));
      assert.deepEqual(restarted, title === 'slow' ? [metadata.uid] : []);
      assert.deepEqual((await writes.stop()).lost, []);
    }),
  );
}
