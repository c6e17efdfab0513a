/** The release check of docs/development/life-test.md: the start of four lives, side by side. */
import { describe, test } from 'node:test';
import { runLife } from '../../soak/life/run.ts';
import { cellName, scheduleOf } from '../../soak/life/schedule.ts';

const CELLS_PER_LIFE = 4;

describe('a whole life', { concurrency: true }, () => {
  for (const seed of [0, 1, 2, 3]) {
    const schedule = scheduleOf(seed);
    const cells = schedule.cells.slice(0, CELLS_PER_LIFE);
    test(`etcd ${schedule.version} with ${schedule.replicas} replicas survives ${cells.map(cellName).join(', ')}`, () =>
      runLife({ ...schedule, cells }));
  }
});
