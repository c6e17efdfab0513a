/** The quickest sign that a change has not broken the operator on a real cluster. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ensureBucket } from '../support/bucket.ts';
import { edit, etcdCluster, getQuorum, podOf, ready } from '../support/etcd-cluster.ts';
import { killPods } from '../support/kill-pods.ts';
import { inNamespace } from '../support/namespace.ts';
import {
  authSpec,
  certificatesOf,
  mutualTlsSpec,
  readValue,
  rootSecret,
  securedCluster,
} from '../support/secured-cluster.ts';
import { takeSnapshot } from '../support/snapshots.ts';

const WAIT = { deadlineMs: 300_000 };
const PASSWORD = 'smoke';

test(
  'a cluster with TLS is scaled up, loses its leader, is backed up, and is restored into a new cluster',
  inNamespace('smoke', async (ns) => {
    const bucket = await ensureBucket(ns.cluster, 'smoke');
    const create = async (name: string, more: object = {}) => {
      const spec = { replicas: 1, tls: mutualTlsSpec(name), auth: authSpec, ...more };
      await ns.apply(bucket.secret('s3'), rootSecret(PASSWORD), ...certificatesOf(ns, name), etcdCluster(name, spec));
      const cluster = securedCluster(ns, name, WAIT);
      await cluster.waitForAuth();
      return cluster;
    };

    const demo = await create('demo');
    await demo.asRoot(PASSWORD, (client) => client.put('first', 'one member'));
    await edit(ns, 'demo', { replicas: 3 });
    await ready(ns, 'demo', WAIT);
    const before = await demo.assertSingleCluster(PASSWORD, 3);

    const { leader = '' } = (await getQuorum(ns, 'demo')).status ?? {};
    await killPods(ns, [await podOf(ns, leader)]);
    assert.deepEqual(await demo.assertSingleCluster(PASSWORD, 3), before);
    const revision = await demo.asRoot(PASSWORD, (client) => client.put('second', 'new leader'));

    const { artifact } = await takeSnapshot(ns, 'backup', { s3: bucket.location });
    const source = { s3: { ...bucket.location, key: bucket.keyOf(artifact?.uri) } };
    const copy = await create('copy', { bootstrap: { restore: { source } } });
    const values = await copy.asRoot(PASSWORD, async (client) => [
      await readValue(client, 'first'),
      await readValue(client, 'second'),
    ]);
    assert.deepEqual(values, ['one member', 'new leader']);
    const restored = await copy.assertSingleCluster(PASSWORD, 1);
    assert.notEqual(restored.clusterID, before.clusterID);
    assert.ok(restored.revision > revision);
  }),
);
