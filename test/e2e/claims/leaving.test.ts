/**
 * Runs the commands in docs/guides/migrating-away.md, since users who follow it have no operator left to repair a
 * mistake.
 */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { stringify } from 'yaml';
import { servedThroughout, writer } from '../client.ts';
import { etcdCluster, openPods, podsOf, ready, uidsOf } from '../etcd-cluster.ts';
import { eventually, notYet } from '../eventually.ts';
import { oneCluster } from '../identity.ts';
import { inNamespace, type Place } from '../place.ts';
import { readerIn } from '../reader.ts';

const controllers = async (place: Place): Promise<string[]> =>
  (await podsOf(place, 'demo')).map(({ metadata }) => metadata.ownerReferences?.[0]?.kind ?? 'none').toSorted();

describe('docs/guides/migrating-away.md', () => {
  test(
    'a cluster is detached from the operator and reattached with the same Pods and no lost writes',
    inNamespace('leaving', async (place, t) => {
      await using reader = await readerIn(place);
      await writeFile(join(reader.folder, 'claim.yaml'), stringify(etcdCluster('demo')));
      await place.apply(etcdCluster('demo'));
      await ready(place, 'demo');
      const before = await oneCluster(place, 'demo', 3);
      const pods = await podsOf(place, 'demo');
      await using writes = await writer(place, 'demo');

      await reader.follow('guides/migrating-away.md', 'Detach a cluster');
      await eventually('each Pod has a ReplicaSet', async () => {
        const found = await controllers(place);
        if (found.join() !== 'ReplicaSet,ReplicaSet,ReplicaSet') notYet(found.join());
      });
      assert.deepEqual(uidsOf(await podsOf(place, 'demo')), uidsOf(pods));

      const [lost] = pods;
      await place.kubectl(['delete', 'pod', lost?.metadata.name ?? '']);
      await eventually('a replacement Pod is serving', async () => {
        const open = await openPods(place, 'demo');
        if (open.length !== 3 || open.includes(lost?.metadata.name ?? '')) notYet(open.join());
      });

      await reader.follow('guides/migrating-away.md', 'Reattach a cluster');
      await ready(place, 'demo', { deadlineMs: 180_000 });
      assert.deepEqual(await oneCluster(place, 'demo', 3), before);
      await servedThroughout(writes, t);
    }),
  );
});
