import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_SHARDS, shardCount, shardOf, shardsIdentity } from './shards.ts';

test('the assignment of namespaces is frozen, because two releases must agree on it during an upgrade', () => {
  const namespaces = ['default', 'shop', 'team-a', 'team-b', 'tenant-1', 'tenant-2'];
  assert.deepEqual(
    namespaces.map((namespace) => shardOf(namespace, 16)),
    [12, 8, 4, 11, 10, 3],
  );
});

test('numbered namespaces are spread evenly over any number of shards', () => {
  for (let count = 1; count <= MAX_SHARDS; count += 1) {
    const shards = Array.from({ length: count * 200 }, (_, n) => shardOf(`tenant-${n}`, count));
    for (let index = 0; index < count; index += 1) {
      const { length } = shards.filter((shard) => shard === index);
      assert.ok(length > 150 && length < 250, `shard ${index} of ${count} has ${length}`);
    }
  }
});

test('the holder of the main Lease tells the number of shards', () => {
  assert.deepEqual([shardsIdentity(12), 'etcd-operator-runtime-5d8f-x7', '', undefined].map(shardCount), [12, 1, 1, 1]);
});
