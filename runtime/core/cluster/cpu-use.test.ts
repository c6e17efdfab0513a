import assert from 'node:assert/strict';
import { it } from 'node:test';
import { addCpuSample, type CpuUse } from './cpu-use.ts';

it('keeps what the busiest member used in each of the last three windows', () => {
  let use: CpuUse | undefined;
  const add = (second: number, seconds: Record<string, number>) => {
    use = addCpuSample(use, new Map(Object.entries(seconds)), second * 1_000);
    return use.windows;
  };
  assert.deepEqual(add(100, { a: 10, b: 50 }), []);
  assert.deepEqual(add(110, { a: 15, b: 51 }), [0.5]);
  assert.deepEqual(add(130, { a: 16, restarted: 4 }), [0.5, 0.2]);
  assert.deepEqual(add(140, { a: 17, restarted: 4 }), [0.5, 0.2, 0.1]);
  assert.deepEqual(add(150, { a: 37 }), [0.2, 0.1, 2]);
});
