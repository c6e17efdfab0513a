/**
 * Two of three volumes are lost under write load. The controller does nothing until the user copies the recovery line
 * from the condition into the spec. The new cluster then has all of the survivor's data, at new revisions.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { parse } from 'yaml';
import { watchFrom, writer } from '../support/client.ts';
import {
  condition,
  etcdCluster,
  getCluster,
  getQuorum,
  podOf,
  podsOf,
  ready,
  volumesOf,
} from '../support/etcd-cluster.ts';
import { eventually, notYet, throughout } from '../support/eventually.ts';
import { assertSingleCluster, callGateway, fetchMemberStatus, reachable } from '../support/identity.ts';
import { connected, inNamespace, type TestNamespace } from '../support/namespace.ts';
import { killEtcd } from '../support/volume.ts';

const { cluster } = await connected();
const skip = cluster.local ? false : 'needs the nodes of the local cluster';

const toBase64 = (value: string): string => Buffer.from(value).toString('base64');

/** The writer's keys on this member, from a serializable read that needs no quorum. */
const keysOf = async (ns: TestNamespace, pod: { name: string; ip: string }): Promise<string[]> => {
  const { kvs = [] } = await callGateway<{ kvs?: { key: string }[] }>(ns, pod, '/v3/kv/range', {
    key: toBase64('written/'),
    range_end: toBase64('written0'),
    keys_only: true,
    serializable: true,
  });
  return kvs.map(({ key }) => Buffer.from(key, 'base64').toString());
};

describe('a cluster that has permanently lost quorum', { skip }, () => {
  test(
    "recovers all of the survivor's data after one edit",
    inNamespace('recovery', async (ns, t) => {
      await ns.apply(etcdCluster('demo'));
      await ready(ns, 'demo');
      const before = await assertSingleCluster(ns, 'demo', 3);
      await using writes = await writer(ns, 'demo');
      await eventually('some writes are acknowledged', () =>
        writes.stats().acknowledged >= 40 ? undefined : notYet(`${writes.stats().acknowledged}`),
      );

      const [first, second] = await Promise.all([podOf(ns, 'demo-0'), podOf(ns, 'demo-1')]);
      const lost = [first.metadata.name, second.metadata.name];
      // Delete both at once, or the controller would start replacing the first while the second is still serving.
      await Promise.all([
        ns.kubectl(['delete', 'pvc', ...lost, '--wait=false']),
        ns.kubectl(['delete', 'pod', ...lost, '--grace-period=0', '--force']),
      ]);

      const { message = '' } = await condition(() => getCluster(ns, 'demo'), 'Available', {
        status: 'False',
        reason: 'QuorumLost',
        pattern: /survivors: demo-2 at revision .*recovery: \{/,
      });
      t.diagnostic(`Available: ${message}`);
      const survivor = await podOf(ns, 'demo-2');
      const [alive] = reachable([survivor]);
      assert.ok(alive, 'the survivor has an address');
      const had = await keysOf(ns, alive);
      const { revision } = await fetchMemberStatus(ns, alive);
      assert.ok(had.length >= 40, `${had.length} keys`);

      // After a restart without quorum, the survivor does not respond to clients, so only its metrics show its
      // revision.
      await killEtcd(survivor.metadata);
      await eventually('the survivor is identified from its metrics', async () => {
        const { survivors } = (await getQuorum(ns, 'demo')).status ?? {};
        assert.deepEqual(survivors, [
          { member: 'demo-2', revision: String(revision), source: 'metrics', readable: false, learner: false },
        ]);
      });
      await throughout(2_000, async () => {
        assert.equal((await getQuorum(ns, 'demo')).status?.operation?.kind === 'RecoverQuorum', false);
        assert.ok((await volumesOf(ns, 'demo')).some(({ metadata }) => metadata.name === survivor.metadata.name));
      });

      // Copy the line from the condition into the spec unmodified.
      const line = /recovery: \{.*\}/.exec(message)?.[0] ?? assert.fail(`no line to copy in: ${message}`);
      const started = performance.now();
      await ns.kubectl([
        'patch',
        'etcdclusters.etcd-operator.cozystack.io',
        'demo',
        '--type=merge',
        '-p',
        JSON.stringify({ spec: parse(line) }),
      ]);

      await eventually(
        'the recovered cluster is serving',
        async () => {
          const status = (await getCluster(ns, 'demo')).status;
          if (status?.clusterID === before.clusterID || status?.readyMembers === 0)
            notYet(JSON.stringify(status?.conditions));
        },
        { deadlineMs: 120_000 },
      );
      t.diagnostic(`serving again ${Math.round(performance.now() - started)} ms after the edit`);
      await ready(ns, 'demo', { deadlineMs: 120_000 });
      t.diagnostic(`three members ${Math.round(performance.now() - started)} ms after the edit`);

      const after = await assertSingleCluster(ns, 'demo', 3);
      assert.notEqual(after.clusterID, before.clusterID);
      const [one] = reachable(await podsOf(ns, 'demo'));
      assert.ok(one);
      const kept = new Set(await keysOf(ns, one));
      assert.deepEqual(
        had.filter((key) => !kept.has(key)),
        [],
        "all of the survivor's keys are recovered",
      );
      assert.ok((await fetchMemberStatus(ns, one)).revision > revision + 999_999_999n, 'no revision is reused');
      assert.match(await watchFrom(one, revision), /"compact_revision":"1\d{9}"/, 'an old watch fails as compacted');

      // Only now does the controller delete the old volumes. The status records the recovery.
      await eventually('the volumes of the lost cluster are deleted', async () => {
        const names = (await volumesOf(ns, 'demo')).map(({ metadata }) => metadata.name);
        assert.deepEqual(names.toSorted(), [...after.members.keys()].toSorted());
      });
      const [entry] = (await getQuorum(ns, 'demo')).status?.recovered ?? [];
      assert.equal(entry?.survivor, 'demo-2');
      assert.equal(entry?.lostClusterID, before.clusterID);
      assert.equal(entry?.clusterID, after.clusterID);
      assert.ok(entry?.verifiedAt !== undefined, "the members' data was verified to match first");
      // The confirmation may remain in the spec.
      await condition(() => getCluster(ns, 'demo'), 'Accepted', { status: 'True' });
      const { acknowledged } = writes.stats();
      await eventually('writes succeed again', () =>
        writes.stats().acknowledged > acknowledged ? undefined : notYet(writes.stats().lastError ?? ''),
      );
    }),
  );
});
