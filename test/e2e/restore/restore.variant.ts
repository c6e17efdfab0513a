/** A cluster bootstrapped from a snapshot has all of its data, at revisions that no client has seen before. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { ensureBucket } from '../support/bucket.ts';
import { put, read } from '../support/client.ts';
import {
  condition,
  etcdCluster,
  getCluster,
  getQuorum,
  membersOf,
  OLDER_VERSION,
  podOf,
  podsOf,
  ready,
  volumesOf,
} from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { assertSingleCluster, callGateway, reachable } from '../support/identity.ts';
import { allKinds, connected, inNamespace } from '../support/namespace.ts';

const { cluster } = await connected();

describe('a cluster with spec.bootstrap.restore', {
  skip: cluster.s3 === undefined ? 'needs an S3 server' : false,
}, () => {
  test(
    'has every key of the snapshot on every member, and rejects a snapshot with a flipped bit',
    inNamespace('restore', async (ns, t) => {
      const bucket = await ensureBucket(cluster, 'e2e-restore');
      const s3 = bucket.location;
      const snapshot: EtcdSnapshot = {
        apiVersion: API_VERSION,
        kind: 'EtcdSnapshot',
        metadata: { name: 'last' },
        spec: { clusterRef: { name: 'source' }, destination: { s3 } },
      };
      // The snapshot comes from the older minor version, and the new cluster has the newer one.
      await ns.apply(bucket.secret('s3'), etcdCluster('source', { replicas: 1, version: OLDER_VERSION }));
      await ready(ns, 'source');
      const [member] = reachable([await podOf(ns, 'source-0')]);
      assert.ok(member !== undefined);
      const keys = Array.from({ length: 25 }, (_, n) => `key-${n}`);
      for (const key of keys) await put(ns, member, key, `value of ${key}`);
      await ns.apply(snapshot);
      const taken = await eventually('the snapshot is complete', async () => {
        const { status } = (await ns.get(allKinds.etcdsnapshots, 'last')) ?? notYet('not found');
        return status?.phase === 'Complete' ? status : notYet(JSON.stringify(status?.conditions));
      });
      const key = bucket.keyOf(taken.artifact?.uri);

      const objects = bucket.open();
      const bytes = Buffer.concat(await Array.fromAsync(objects.read(key)));
      const manifest = Buffer.concat(await Array.fromAsync(objects.read(`${key}.manifest.json`)));
      async function* one(content: Uint8Array): AsyncGenerator<Uint8Array> {
        yield content;
      }
      bytes[9_000] = (bytes[9_000] ?? 0) ^ 1;
      await objects.put('altered.db', one(bytes), { owner: 'e2e' });
      await objects.put('altered.db.manifest.json', one(manifest), { owner: 'e2e' });
      objects.close();

      await ns.apply(
        etcdCluster('copy', { replicas: 5, bootstrap: { restore: { source: { s3: { ...s3, key } } } } }),
        etcdCluster('altered', { bootstrap: { restore: { source: { s3: { ...s3, key: 'altered.db' } } } } }),
      );
      const { message } = await condition(() => getCluster(ns, 'altered'), 'Available', {
        status: 'False',
        reason: 'SnapshotDamaged',
      });
      t.diagnostic(message ?? '');
      assert.match(message ?? '', /altered\.db: .*embedded digest/);

      await ready(ns, 'copy', { deadlineMs: 180_000 });
      await assertSingleCluster(ns, 'copy', 5);
      const pods = reachable(await podsOf(ns, 'copy'));
      for (const pod of pods) {
        for (const name of keys) assert.equal(await read(ns, pod, name), `value of ${name}`, `${name} on ${pod.name}`);
      }
      const { restored } = (await getQuorum(ns, 'copy')).status ?? {};
      assert.equal(restored?.uri, taken.artifact?.uri);
      assert.ok(
        BigInt(restored?.revisionAfter ?? '0') > BigInt(taken.revision ?? '0') + 1_000_000n,
        JSON.stringify(restored),
      );
      const [pod] = pods;
      assert.ok(pod !== undefined);
      await assert.rejects(
        callGateway(ns, pod, '/v3/kv/range', {
          key: Buffer.from('key-1').toString('base64'),
          revision: taken.revision,
        }),
        /compacted/,
        'reading a revision from before the restore fails as compacted',
      );

      assert.equal((await podsOf(ns, 'altered')).filter(({ status }) => status?.phase === 'Running').length, 0);
      assert.ok((await volumesOf(ns, 'altered')).length <= 1, 'at most one volume was created');
      assert.ok((await membersOf(ns, 'altered')).every(({ status }) => status?.memberID === undefined));
    }),
  );
});
