import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { fc } from '../../../test/tools/property.ts';
import type { ArchiveObject, Base, Segment } from './layout.ts';
import { findBaseCause, planPacks, selectExpired, TARGET_SEGMENT_BYTES } from './maintenance.ts';
import { condense, findChain, findHead, findMissing, findWindows, toArchiveWindow } from './windows.ts';

const MINUTE = 60_000;
const base = (revision: number, time = 0, sizeBytes = 0): Base => ({
  kind: 'base',
  name: '',
  revision,
  time,
  state: 'same',
  sizeBytes,
});
const segment = (after: number, last: number, more: Partial<Segment> = {}): Segment => ({
  ...{ kind: 'segment', name: '', after, last, time: 0, starts: false, sizeBytes: 100 },
  ...more,
});

describe('maintenance of an archive', () => {
  test('a base snapshot is due only for a cause, and a large one less often', () => {
    const cause = (usable: ArchiveObject[], { now = MINUTE, state = 'same', damaged = [] as ArchiveObject[] } = {}) =>
      findBaseCause({ usable, damaged, now, keepForMs: 10_000 * MINUTE }, state);
    const log = segment(1, 5);
    const large = base(2, 0, 1e9);
    assert.equal(cause([]), undefined);
    assert.equal(cause([log]), 'start');
    assert.equal(cause([log, base(2)]), undefined);
    assert.equal(cause([log, base(7)]), undefined, 'the log has yet to reach it');
    assert.equal(cause([log, base(2), segment(8, 9)]), 'gap');
    assert.equal(cause([log, large, segment(8, 9)]), undefined);
    assert.equal(cause([log, base(2)], { damaged: [segment(5, 6)] }), 'gap');
    assert.equal(cause([log, base(2)], { damaged: [base(3)] }), 'damage');
    assert.equal(cause([log, base(4)], { damaged: [base(3)] }), undefined);
    assert.equal(cause([log, base(2)], { state: 'other' }), 'change');
    assert.equal(cause([log, large], { state: 'other', now: 10 * MINUTE }), undefined);
    assert.equal(cause([log, base(2)], { now: 1_440 * MINUTE }), 'age');
    assert.equal(cause([segment(1, 3e6), base(2)], { now: 60 * MINUTE }), 'length');
  });

  test('a pack has only small segments that follow each other', () => {
    const ofOne = [segment(1, 3), segment(3, 3), segment(3, 6, { time: 1 })];
    const ofOther = [segment(2, 4), segment(4, 7)];
    const rest = [segment(7, 8, { sizeBytes: TARGET_SEGMENT_BYTES }), segment(10, 11)];
    assert.deepEqual(planPacks([...ofOne, ...ofOther, ...rest]), [ofOne, ofOther]);
    assert.deepEqual(planPacks([...ofOne, segment(1, 6, { kind: 'pack', time: 1 })]), []);
  });

  test('retention deletes what precedes the base snapshot at the start of the window', () => {
    const old = [base(1, 10), segment(1, 4, { time: 15 })];
    const needed = [segment(4, 8, { time: 25 }), base(5, 20), base(8, 40), segment(8, 8, { time: 80 })];
    const expired = (now: number) => selectExpired({ usable: [...needed, ...old], damaged: [], now, keepForMs: 100 });
    assert.deepEqual([expired(119), expired(120)], [[], old]);
  });

  test('retention never breaks a chain, wherever it is interrupted', async () => {
    const step = fc.tuple(fc.constantFrom('log', 'log', 'base', 'gap'), fc.nat(3), fc.integer({ min: 1, max: 6 }));
    await fc.assert(
      fc.property(
        fc.array(step, { maxLength: 40, size: 'max' }),
        fc.nat(120),
        fc.nat(40),
        (steps, minutes, deleted) => {
          let [head, time] = [1, 0];
          const usable: ArchiveObject[] = [segment(1, 1, { starts: true })];
          for (const [kind, revisions, elapsed] of steps) {
            time += elapsed * MINUTE;
            const after = kind === 'gap' ? head + 2 : head;
            if (kind !== 'base') head = after + revisions;
            usable.push(kind === 'base' ? base(head, time) : segment(after, head, { time, starts: kind === 'gap' }));
          }
          const gone = selectExpired({ usable, damaged: [], now: time, keepForMs: minutes * MINUTE }).slice(0, deleted);
          const left = usable.filter((object) => !gone.includes(object));
          assert.deepEqual(findMissing(left), []);
          assert.deepEqual(findWindows(condense(left)).map(toArchiveWindow), findWindows(left).map(toArchiveWindow));
          assert.equal(findHead(left), head, 'a restarted archiver finds where to continue');
          const [before, after] = [findWindows(usable), findWindows(left)];
          for (let value = time - minutes * MINUTE; value <= time; value += MINUTE)
            assert.equal(!findChain(after, { by: 'time', value }), !findChain(before, { by: 'time', value }));
        },
      ),
      { numRuns: 500 },
    );
  });
});
