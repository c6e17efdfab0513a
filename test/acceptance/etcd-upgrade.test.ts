/**
 * Upgrades a cluster to the newest minor version of etcd, tests snapshots and restores there, and downgrades it again.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdRestore } from '../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshot } from '../../api/generated/etcdsnapshot.gen.ts';
import { ANNOTATIONS, API_VERSION } from '../../api/names.ts';
import { memberEtcdVersions } from '../../scripts/lib/versions.ts';
import { bucketIn } from '../e2e/bucket.ts';
import { put, read, servedThroughout, writer } from '../e2e/client.ts';
import { clusterIn, edit, etcdCluster, podsOf, ready } from '../e2e/etcd-cluster.ts';
import { eventually, notYet } from '../e2e/eventually.ts';
import { oneCluster, reachable } from '../e2e/identity.ts';
import { allKinds, connected, inNamespace } from '../e2e/place.ts';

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
  inNamespace('etcd-upgrade', async (place, t) => {
    const bucket = await bucketIn(cluster, 'e2e-etcd-upgrade');
    const members = async () => reachable(await podsOf(place, 'demo'));
    const write = async (value: string) => put(place, (await members())[0] ?? notYet('no Pod'), 'state', value);

    const changeVersion = async (version: string): Promise<void> => {
      const before = await oneCluster(place, 'demo', 3);
      await using writes = await writer(place, 'demo', 20);
      await edit(place, 'demo', { version });
      await eventually(
        `all members run ${version}`,
        async () => {
          const { status } = await clusterIn(place, 'demo');
          if (status?.version !== version) notYet(`they run ${status?.version}`);
        },
        TIMEOUT,
      );
      await ready(place, 'demo', TIMEOUT);
      assert.deepEqual(await oneCluster(place, 'demo', 3), before);
      assert.ok(writes.sofar().acknowledged > 0);
      await servedThroughout(writes, t);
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
      await place.apply(snapshot);
      const proof = await eventually(
        `the restore test of ${name} has finished`,
        async () => {
          const { status } = (await place.get(allKinds.etcdsnapshots, name)) ?? notYet('it does not exist');
          return status?.proof?.request === 'once' ? status.proof : notYet(JSON.stringify(status?.conditions));
        },
        TIMEOUT,
      );
      assert.equal(proof.result, 'Passed', proof.message);
      assert.deepEqual(proof.compared, ['sha256', 'revision', 'keys', 'hashKv']);
    };

    const restore = async (name: string): Promise<void> => {
      await write('overwritten');
      const { clusterID } = await oneCluster(place, 'demo', 3);
      const request: EtcdRestore = {
        apiVersion: API_VERSION,
        kind: 'EtcdRestore',
        metadata: { name },
        spec: { clusterRef: { name: 'demo' }, source: { snapshotRef: { name } }, clusterID, acceptDataLoss: true },
      };
      await place.apply(request);
      await eventually(
        `the restore of ${name} is complete`,
        async () => {
          const { status } = (await place.get(allKinds.etcdrestores, name)) ?? notYet('it does not exist');
          if (status?.phase !== 'Complete') notYet(`${status?.phase}: ${JSON.stringify(status?.conditions)}`);
        },
        TIMEOUT,
      );
      assert.notEqual((await oneCluster(place, 'demo', 3, TIMEOUT)).clusterID, clusterID);
      assert.equal((await ready(place, 'demo', TIMEOUT)).status?.version, newest);
      const values = await Promise.all((await members()).map((pod) => read(place, pod, 'state')));
      assert.deepEqual(values, [name, name, name]);
    };

    await place.apply(bucket.secret('s3'), etcdCluster('demo', { version: previous }));
    await ready(place, 'demo', TIMEOUT);
    await takeSnapshot('before-upgrade');
    await changeVersion(newest);
    await takeSnapshot('after-upgrade');
    await restore('after-upgrade');
    await restore('before-upgrade');
    await changeVersion(previous);
  }),
);
