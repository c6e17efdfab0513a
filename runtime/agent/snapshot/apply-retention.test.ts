/** Retention with many snapshots and with objects that the store refuses. Real stores are in `test/contract`. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setImmediate as tick } from 'node:timers/promises';
import type { RetentionRules } from '../../core/snapshots/retention.ts';
import { scheduledName } from '../../core/snapshots/schedule-plan.ts';
import { artifactKey, manifestKey, manifestText, type SnapshotManifest } from '../../core/store/manifest.ts';
import { type SnapshotStore, StoreError, type StoreErrorReason } from '../../ports/snapshot-store.ts';
import { applyRetention } from './apply-retention.ts';

const START = Date.parse('2026-01-01T00:00:00Z');
const HOUR = 3_600_000;
const owner = { schedule: 'hourly', clusterUID: 'c1', namespace: 'shop', cluster: 'orders' };
const nameAt = (hour: number): string => scheduledName('hourly', START + hour * HOUR);
const identityAt = (hour: number) => ({ ...owner, snapshot: nameAt(hour), snapshotUID: 'abcdef12' });
const keyAt = (hour: number): string => artifactKey(undefined, identityAt(hour));

/** A store in memory with one snapshot of 100 bytes per hour. `failing` has the keys for which a request fails. */
const setUp = (hours: number, change: (hour: number) => Partial<SnapshotManifest> = () => ({})) => {
  const objects = new Map<string, string>();
  for (let hour = 0; hour < hours; hour += 1) {
    const manifest: SnapshotManifest = {
      format: 1,
      ...identityAt(hour),
      ...{ clusterID: 'cdf8', member: 'orders-0', memberID: '8e9e', etcdVersion: '3.6.16', revision: '7' },
      ...{ sizeBytes: '100', sha256: 'a'.repeat(64), takenAt: new Date(START + hour * HOUR).toISOString() },
      ...change(hour),
    };
    objects.set(keyAt(hour), 'x'.repeat(100)).set(manifestKey(keyAt(hour)), manifestText(manifest));
  }
  const failing = new Map<string, StoreErrorReason>();
  const calls = { reads: 0, reading: 0, mostAtOnce: 0, removals: 0 };
  const check = (key: string): void => {
    const reason = failing.get(key);
    if (reason !== undefined) throw new StoreError(reason, key, 'injected');
  };
  const store: Pick<SnapshotStore, 'list' | 'read' | 'remove'> = {
    async *list() {
      for (const [key, text] of objects) yield { key, sizeBytes: BigInt(text.length), modified: 0 };
    },
    async *read(key) {
      calls.reads += 1;
      calls.mostAtOnce = Math.max(calls.mostAtOnce, ++calls.reading);
      await tick();
      calls.reading -= 1;
      check(key);
      yield Buffer.from(objects.get(key) ?? '');
    },
    remove: async (key) => {
      calls.removals += 1;
      check(key);
      objects.delete(key);
      return { keptAsVersion: false };
    },
  };
  const apply = (rules: RetentionRules) =>
    applyRetention({ ...owner, prefix: undefined, rules }, store as SnapshotStore, START + hours * HOUR);
  return { objects, failing, calls, apply };
};

describe('retention with many snapshots', () => {
  test('reads 16 manifests at a time, deletes the 40 oldest, and counts the rest as remaining', async () => {
    const { calls, apply } = setUp(500);
    const { removed, count, sizeBytes, oldest } = await apply({ keepLast: 3 });
    assert.equal(calls.mostAtOnce, 16);
    assert.deepEqual(
      removed,
      Array.from({ length: 40 }, (_, hour) => nameAt(hour)),
    );
    assert.deepEqual([count, sizeBytes, oldest], [460, 46_000n, '2026-01-02T16:00:00.000Z']);
  });

  test('neither reads nor counts what another cluster stores below the directory', async () => {
    const { objects, calls, apply } = setUp(3);
    const nested = artifactKey('shop/orders', { ...identityAt(5), namespace: 'other' });
    objects.set(nested, 'x').set(manifestKey(nested), 'not a manifest');
    assert.equal((await apply({})).count, 3);
    assert.equal((await apply({ keepLast: 3 })).unreadable, 0);
    assert.equal(calls.reads, 1 + 3);
  });

  test('without rules reads only the oldest manifest and those that have no database', async () => {
    const { objects, calls, apply } = setUp(2_000);
    objects.delete(keyAt(7));
    const { removed, count, sizeBytes, oldest } = await apply({ keepLast: undefined });
    assert.deepEqual([removed, count, sizeBytes, oldest], [[nameAt(7)], 1_999, 199_900n, '2026-01-01T00:00:00.000Z']);
    assert.equal(calls.reads, 2);
  });

  test('without rules does not count the snapshots of an earlier cluster with the same name', async () => {
    const { apply } = setUp(10, (hour) => (hour < 4 ? { clusterUID: 'earlier' } : {}));
    assert.equal((await apply({})).count, 6);
  });
});

describe('retention with objects that the store refuses', () => {
  test('skips and reports an archived, forbidden or invalid manifest, and keeps its snapshot', async () => {
    const { objects, failing, apply } = setUp(6);
    failing.set(manifestKey(keyAt(0)), 'Refused').set(manifestKey(keyAt(1)), 'AccessDenied');
    objects.set(manifestKey(keyAt(2)), '{');
    const { removed, unreadable, error } = await apply({ keepLast: 1 });
    assert.deepEqual([removed, unreadable], [[nameAt(3), nameAt(4)], 3]);
    assert.match(error?.message ?? '', /manifest\.json: injected/);
    assert.ok([0, 1, 2].every((hour) => objects.has(keyAt(hour))));
  });

  test('ignores a manifest that was deleted after the listing', async () => {
    const { failing, apply } = setUp(3);
    failing.set(manifestKey(keyAt(0)), 'NotFound');
    const { removed, unreadable, error } = await apply({ keepLast: 1 });
    assert.deepEqual([removed, unreadable, error], [[nameAt(1)], 0, undefined]);
  });

  test('goes on after locked snapshots, even more than it deletes in one run, and keeps their manifests', async () => {
    const { objects, failing, apply } = setUp(53);
    for (let hour = 0; hour < 50; hour += 1) failing.set(keyAt(hour), 'AccessDenied');
    const { removed, count, error } = await apply({ keepLast: 1 });
    assert.deepEqual([removed, count, objects.size], [[nameAt(50), nameAt(51)], 51, 102]);
    assert.match(error?.message ?? '', /^AccessDenied/);
  });

  test('gives up after 200 refusals, and at once if the store is down', async () => {
    for (const [reason, removals] of [
      ['AccessDenied', 200],
      ['Unreachable', 1],
    ] as const) {
      const { failing, calls, apply } = setUp(300);
      for (let hour = 0; hour < 300; hour += 1) failing.set(keyAt(hour), reason);
      assert.deepEqual([(await apply({ keepLast: 1 })).removed, calls.removals], [[], removals]);
    }
  });

  test('deletes nothing if the store fails while the manifests are read', async () => {
    const { failing, calls, apply } = setUp(100);
    failing.set(manifestKey(keyAt(20)), 'Unavailable');
    await assert.rejects(apply({ keepLast: 1 }), { reason: 'Unavailable' });
    assert.equal(calls.removals, 0);
  });
});
