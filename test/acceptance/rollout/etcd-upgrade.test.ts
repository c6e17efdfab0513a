/**
 * Upgrades a cluster to the newest minor version of etcd, tests snapshots and restores there, and downgrades it again.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { ANNOTATIONS, API_VERSION } from '../../../api/names.ts';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import { assertNoOutage, put, read, writer } from '../../e2e/support/client.ts';
import { edit, etcdCluster, getCluster, podsOf, ready } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { assertSingleCluster, reachable } from '../../e2e/support/identity.ts';
import { allKinds, connected, inNamespace } from '../../e2e/support/namespace.ts';

const { cluster } = await connected();
const [previous = '', newest = ''] = memberEtcdVersions.slice(-2);
const TIMEOUT = { deadlineMs: 300_000 };

const skip = !cluster.local
  ? 'needs direct access to Pod IPs'
  : cluster.s3 === undefined
    ? 'needs an S3 server'
    : false;

test(
  `etcd ${previous} is upgraded to ${newest} under writes, restores snapshots of both versions, and is downgraded again`,
  { skip },
  inNamespace('etcd-upgrade', async (ns, t) => {
    const bucket = await ensureBucket(cluster, 'e2e-etcd-upgrade');
    const members = async () => reachable(await podsOf(ns, 'demo'));
    const write = async (value: string) => put(ns, (await members())[0] ?? notYet('no Pod'), 'state', value);

    const changeVersion = async (version: string): Promise<void> => {
      const before = await assertSingleCluster(ns, 'demo', 3);
      await using writes = await writer(ns, 'demo', 20);
      await edit(ns, 'demo', { version });
      await eventually(
        `all members run ${version}`,
        async () => {
          const { status } = await getCluster(ns, 'demo');
          if (status?.version !== version) notYet(`they run ${status?.version}`);
        },
        TIMEOUT,
      );
      await ready(ns, 'demo', TIMEOUT);
      assert.deepEqual(await assertSingleCluster(ns, 'demo', 3), before);
      assert.ok(writes.stats().acknowledged > 0);
      await assertNoOutage(writes, t);
    };

    /** Takes a snapshot whose key `state` holds the snapshot's name, and runs its restore test. */
    const takeSnapshot = async (name: string): Promise<void> => {
      await write(name);
      const snapshot: EtcdSnapshot = {
        apiVersion: API_VERSION,
        kind: 'EtcdSnapshot',
        metadata: { name, annotations: { [ANNOTATIONS.prove]: 'once' } },
        spec: { clusterRef: { name: 'demo' }, destination: { s3: bucket.location } },
      };
      await ns.apply(snapshot);
      const proof = await eventually(
        `the restore test of ${name} has finished`,
        async () => {
          const { status } = (await ns.get(allKinds.etcdsnapshots, name)) ?? notYet('it does not exist');
          return status?.proof?.request === 'once' ? status.proof : notYet(JSON.stringify(status?.conditions));
        },
        TIMEOUT,
      );
      assert.equal(proof.result, 'Passed', proof.message);
      assert.deepEqual(proof.compared, ['sha256', 'revision', 'keys', 'hashKv']);
    };

    const restore = async (name: string): Promise<void> => {
      await write('overwritten');
      const { clusterID } = await assertSingleCluster(ns, 'demo', 3);
      const request: EtcdRestore = {
        apiVersion: API_VERSION,
        kind: 'EtcdRestore',
        metadata: { name },
        spec: { clusterRef: { name: 'demo' }, source: { snapshotRef: { name } }, clusterID, acceptDataLoss: true },
      };
      await ns.apply(request);
      await eventually(
        `the restore of ${name} is complete`,
        async () => {
          const { status } = (await ns.get(allKinds.etcdrestores, name)) ?? notYet('it does not exist');
          if (status?.phase !== 'Complete') notYet(`${status?.phase}: ${JSON.stringify(status?.conditions)}`);
        },
        TIMEOUT,
      );
      assert.notEqual((await assertSingleCluster(ns, 'demo', 3, TIMEOUT)).clusterID, clusterID);
      assert.equal((await ready(ns, 'demo', TIMEOUT)).status?.version, newest);
      const values = await Promise.all((await members()).map((pod) => read(ns, pod, 'state')));
      assert.deepEqual(values, [name, name, name]);
    };

    await ns.apply(bucket.secret('s3'), etcdCluster('demo', { version: previous }));
    await ready(ns, 'demo', TIMEOUT);
    await takeSnapshot('before-upgrade');
    await changeVersion(newest);
    await takeSnapshot('after-upgrade');
    await restore('after-upgrade');
    await restore('before-upgrade');
    await changeVersion(previous);
  }),
);
