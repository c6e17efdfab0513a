/** The release check of docs/development/chaos-soak.md. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkLinearizability } from '../../soak/chaos/analyze.ts';
import { event, get, passing, put } from '../../soak/chaos/recording.fixture.ts';
import type { Operation } from '../../soak/chaos/records.ts';
import { runChaos } from '../../soak/chaos/run.ts';

test("Porcupine's model accepts only what etcd may do", async () => {
  const unknown = put(3, 100, { outcome: 'unknown' });
  const cases: Record<string, [string, ...Operation[]]> = {
    'concurrent read': ['Ok', put(3, 100), get(2, 105)],
    'late write': ['Ok', unknown, get(2, 200), get(3, 300)],
    swap: ['Ok', put(3, 100, { kind: 'swap', expected: 2 })],
    'stale read': ['Illegal', put(3, 100), get(2, 200)],
    'reverted write': ['Illegal', unknown, get(3, 200), get(2, 300)],
    'invented value': ['Illegal', get(4, 100)],
    'wrong swap': ['Illegal', put(3, 100, { kind: 'swap', expected: 0 })],
    'wrong mismatch': ['Illegal', put(3, 100, { kind: 'swap', expected: 2, outcome: 'mismatch' })],
  };
  for (const [name, [k, ...rest]] of Object.entries(cases)) {
    assert.deepEqual(
      await checkLinearizability({ history: [put(2, 0), ...rest], watches: { n1: [event(3)] } }),
      { k },
      name,
    );
  }
  assert.deepEqual(await checkLinearizability(passing, '-timeout', '0s'), { k: 'Unknown' });
});

test('five minutes of chaos pass every check', () => runChaos({ seed: 1, minutes: 5, staleReads: false }));

test('serializable reads fail the linearizability check', () => runChaos({ seed: 4, minutes: 1, staleReads: true }));
