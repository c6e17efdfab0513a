import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatMeasurement } from './print.ts';
import { compareInTurns, readComparison } from './turns.ts';

const comparison = { against: '6aaa7b0c', turns: 2 };
const quiet = (): void => undefined;

test('the earlier commit begins, and a machine that gets steadily slower favours neither side', async () => {
  const order: (string | undefined)[] = [];
  const [compared] = await compareInTurns(
    comparison,
    async (commit) => [{ what: 'time', value: order.push(commit), unit: 's' }],
    quiet,
  );
  assert.deepEqual(order, ['6aaa7b0c', undefined, undefined, '6aaa7b0c']);
  assert.deepEqual(compared, { what: 'time', value: 2.5, unit: 's', before: 2.5 });
});

test('a ratio is printed only where the earlier commit has a figure other than zero', async () => {
  const compared = await compareInTurns(
    comparison,
    async (commit) => [
      { what: 'CPU', value: commit === undefined ? 3 : 12, unit: '%', budget: 15 },
      { what: 'writes', value: 0, unit: '' },
      ...(commit === undefined ? [{ what: 'new', value: 1, unit: 's' }] : []),
    ],
    quiet,
  );
  assert.deepEqual(
    compared.map((measurement) => formatMeasurement(measurement).replace(/ +/g, ' ')),
    ['CPU 3 % was 12 % ratio 0.25 budget 15 % met', 'writes 0 was 0 ratio -', 'new 1 s'],
  );
});

test('the commit must be a hash, because its build is cached by name', () => {
  assert.equal(readComparison({}), undefined);
  assert.deepEqual(readComparison({ ETCD_OPERATOR_BENCH_AGAINST: '6aaa7b0c' }), comparison);
  assert.throws(() => readComparison({ ETCD_OPERATOR_BENCH_AGAINST: 'main' }), /"main" is not a commit hash/);
  assert.throws(
    () => readComparison({ ETCD_OPERATOR_BENCH_AGAINST: '6aaa7b0c', ETCD_OPERATOR_BENCH_TURNS: '0' }),
    /"0" is not a positive integer/,
  );
});
