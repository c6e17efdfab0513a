import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { fc } from '../../../test/tools/property.ts';
import { type RetentionRules, type StoredSnapshot, selectRetained } from './retention.ts';

const HOUR = 3_600_000;
const DAY = 24 * HOUR;
/** A Monday. */
const now = Date.parse('2026-11-30T12:00:00Z');
const of = { schedule: 'nightly', clusterUID: 'c1' };

const one = (ageHours: number, change: Partial<StoredSnapshot> = {}): StoredSnapshot => ({
  key: `k-${String(1_000_000 - ageHours).padStart(9, '0')}.db`,
  ...of,
  takenAt: now - ageHours * HOUR,
  sizeBytes: 100n,
  complete: true,
  ...change,
});
const ages = (list: readonly StoredSnapshot[]): number[] => list.map(({ takenAt }) => (now - takenAt) / HOUR);
const kept = (stored: readonly StoredSnapshot[], rules: RetentionRules): number[] =>
  ages(selectRetained(stored, of, rules, now).keep).toSorted((a, b) => a - b);

describe('retention', () => {
  const hourly = Array.from({ length: 24 * 30 }, (_, hour) => one(hour));

  const table: [string, readonly StoredSnapshot[], RetentionRules, number[]][] = [
    ['keeps everything if no rule is set', [one(1), one(2)], {}, [1, 2]],
    ['keeps the last few', hourly, { keepLast: 3 }, [0, 1, 2]],
    ['keeps the newest of each of the last days', hourly, { keepDaily: 3 }, [0, 13, 37]],
    ['keeps the newest of each of the last ISO weeks', hourly, { keepWeekly: 3 }, [0, 13, 13 + 7 * 24]],
    ['keeps the union of all keep rules', hourly, { keepLast: 2, keepDaily: 2 }, [0, 1, 13]],
    [
      'counts only days that have a snapshot, so that a pause deletes nothing',
      [one(0), one(24 * 9)],
      { keepDaily: 2 },
      [0, 216],
    ],
    [
      'drops snapshots that are too old, even if a keep rule selects them',
      hourly,
      { keepLast: 5, maxAgeMs: 2 * HOUR },
      [0, 1, 2],
    ],
    [
      'does not count snapshots whose key is missing, and keeps them as long as others',
      [one(0), one(1, { locked: true }), one(2, { locked: true }), one(3), one(4)],
      { keepLast: 2 },
      [0, 1, 3],
    ],
    [
      'gives the space to snapshots whose key is there',
      [one(0), one(1, { locked: true }), one(2)],
      { maxTotalBytes: 200n },
      [0, 2],
    ],
    ['drops the oldest beyond a total size', hourly, { keepLast: 5, maxTotalBytes: 300n }, [0, 1, 2]],
    ['keeps the newest however old it is', [one(900)], { maxAgeMs: HOUR }, [900]],
    ['keeps the newest however large it is', [one(1, { sizeBytes: 10n ** 12n })], { maxTotalBytes: 1n }, [1]],
    ['keeps the newest even with keepLast: 0', [one(1), one(2)], { keepLast: 0 }, [1]],
    [
      'does not count a snapshot whose database is missing',
      [one(0, { complete: false }), one(1)],
      { keepLast: 1 },
      [1],
    ],
    ['does not expire snapshots because the clock was set back', [one(-48), one(-30)], { maxAgeMs: HOUR }, [-48, -30]],
  ];
  for (const [what, stored, rules, expected] of table) {
    test(what, () => {
      assert.deepEqual(kept(stored, rules), expected);
    });
  }

  test('deletes a manifest without its database, but nothing while no snapshot is complete', () => {
    const broken = one(5, { complete: false });
    assert.deepEqual(ages(selectRetained([broken, one(1)], of, { keepLast: 9 }, now).remove), [5]);
    assert.deepEqual(selectRetained([broken], of, { keepLast: 9 }, now), { keep: [], remove: [] });
  });

  const snapshots = fc.array(
    fc.record<StoredSnapshot>({
      key: fc.uuid(),
      clusterUID: fc.constantFrom('c1', 'c1', 'c1', 'c2'),
      schedule: fc.constantFrom('nightly', 'nightly', 'nightly', 'other', undefined),
      takenAt: fc.integer({ min: now - 90 * DAY, max: now + 2 * DAY }),
      sizeBytes: fc.bigInt({ min: 1n, max: 1_000n }),
      complete: fc.boolean(),
    }),
    { maxLength: 40 },
  );
  const optional = <T>(arbitrary: fc.Arbitrary<T>): fc.Arbitrary<T | undefined> =>
    fc.option(arbitrary, { nil: undefined });
  const rules = fc.record({
    keepLast: optional(fc.nat({ max: 6 })),
    keepDaily: optional(fc.nat({ max: 6 })),
    keepWeekly: optional(fc.nat({ max: 6 })),
    maxAgeMs: optional(fc.integer({ min: 0, max: 60 * DAY })),
    maxTotalBytes: optional(fc.bigInt({ min: 0n, max: 5_000n })),
  });

  test('never deletes manual snapshots or those of another schedule or cluster', async () => {
    await fc.assert(
      fc.property(snapshots, rules, (stored, by) => {
        for (const { schedule, clusterUID } of selectRetained(stored, of, by, now).remove) {
          assert.deepEqual([schedule, clusterUID], ['nightly', 'c1']);
        }
      }),
    );
  });

  test('never deletes the newest complete snapshot, nor anything while there is none', async () => {
    await fc.assert(
      fc.property(snapshots, rules, (stored, by) => {
        const own = stored.filter((s) => s.schedule === of.schedule && s.clusterUID === of.clusterUID && s.complete);
        const { remove, keep } = selectRetained(stored, of, by, now);
        if (own.length === 0) return assert.deepEqual(remove, []);
        const newest = Math.max(...own.map(({ takenAt }) => takenAt));
        assert.ok(keep.some(({ takenAt }) => takenAt === newest));
      }),
    );
  });

  test('is independent of input order and idempotent', async () => {
    await fc.assert(
      fc.property(snapshots, rules, (stored, by) => {
        const { keep, remove } = selectRetained(stored, of, by, now);
        assert.deepEqual(selectRetained(stored.toReversed(), of, by, now), { keep, remove });
        const left = stored.filter((s) => !remove.includes(s));
        assert.deepEqual(selectRetained(left, of, by, now).remove, []);
      }),
    );
  });

  const ownComplete = (stored: readonly StoredSnapshot[]): StoredSnapshot[] =>
    stored
      .filter(
        ({ schedule, clusterUID, complete }) => schedule === of.schedule && clusterUID === of.clusterUID && complete,
      )
      .toSorted((a, b) => b.takenAt - a.takenAt || (a.key < b.key ? 1 : -1));
  /** Derives days and weeks from the formatted date, independently of the arithmetic under test. */
  const dayName = ({ takenAt }: StoredSnapshot): string => new Date(takenAt).toISOString().slice(0, 10);
  const weekName = ({ takenAt }: StoredSnapshot): string => {
    const monday = new Date(takenAt);
    while (monday.getUTCDay() !== 1) monday.setTime(monday.getTime() - DAY);
    return monday.toISOString().slice(0, 10);
  };
  const firstOfEach = (
    newestFirst: readonly StoredSnapshot[],
    name: (snapshot: StoredSnapshot) => string,
    count: number,
  ) =>
    newestFirst
      .filter((snapshot, at) => newestFirst.findIndex((other) => name(other) === name(snapshot)) === at)
      .slice(0, count);

  test('keeps exactly what the keep rules select', async () => {
    await fc.assert(
      fc.property(snapshots, rules, (stored, { maxAgeMs: _, maxTotalBytes: __, ...by }) => {
        const newestFirst = ownComplete(stored);
        const { keepLast, keepDaily, keepWeekly } = by;
        const none = keepLast === undefined && keepDaily === undefined && keepWeekly === undefined;
        const promised = new Set([
          ...newestFirst.slice(0, none ? undefined : Math.max(1, keepLast ?? 0)),
          ...firstOfEach(newestFirst, dayName, keepDaily ?? 0),
          ...firstOfEach(newestFirst, weekName, keepWeekly ?? 0),
        ]);
        const { keep } = selectRetained(stored, of, by, now);
        assert.deepEqual(
          keep,
          newestFirst.filter((snapshot) => promised.has(snapshot)),
        );
      }),
    );
  });

  test('lets only the newest snapshot exceed the age and size limits, and deletes no more than they require', async () => {
    await fc.assert(
      fc.property(snapshots, rules, (stored, by) => {
        const { keep } = selectRetained(stored, of, by, now);
        const [newest, ...others] = keep;
        if (newest === undefined) return;
        const { maxAgeMs = Number.POSITIVE_INFINITY, maxTotalBytes, ...keepers } = by;
        for (const { takenAt } of others) assert.ok(now - takenAt <= maxAgeMs);
        const total = keep.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0n);
        if (maxTotalBytes !== undefined && others.length > 0) assert.ok(total <= maxTotalBytes);
        const young = selectRetained(stored, of, keepers, now).keep.filter(
          (snapshot) => snapshot === newest || now - snapshot.takenAt <= maxAgeMs,
        );
        assert.deepEqual(keep, young.slice(0, keep.length), 'the oldest are deleted first');
        const next = young[keep.length];
        if (next !== undefined) assert.ok(maxTotalBytes !== undefined && total + next.sizeBytes > maxTotalBytes);
      }),
    );
  });

  test('expires snapshots by the new time after a clock jump, but never the newest', async () => {
    await fc.assert(
      fc.property(
        snapshots,
        fc.integer({ min: 0, max: 60 * DAY }),
        fc.integer({ min: -400 * DAY, max: 400 * DAY }),
        (stored, maxAgeMs, jump) => {
          const { keep } = selectRetained(stored, of, { maxAgeMs }, now + jump);
          const [newest, ...others] = ownComplete(stored);
          if (newest === undefined) return assert.deepEqual(keep, []);
          assert.deepEqual(keep, [newest, ...others.filter(({ takenAt }) => now + jump - takenAt <= maxAgeMs)]);
        },
      ),
    );
  });

  test('ignores clock jumps if there is no age limit', async () => {
    await fc.assert(
      fc.property(snapshots, rules, fc.integer({ min: -400 * DAY, max: 400 * DAY }), (stored, by, jump) => {
        const before = selectRetained(stored, of, { ...by, maxAgeMs: undefined }, now);
        const after = selectRetained(stored, of, { ...by, maxAgeMs: undefined }, now + jump);
        assert.deepEqual(after, before);
      }),
    );
  });
});
