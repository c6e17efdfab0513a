import assert from 'node:assert/strict';
import { test } from 'node:test';
import { shareEqual } from './share-equal.ts';

test('objects that differ share their equal parts', () => {
  const pod = (name: string) => ({ containers: [{ name, ports: [{ port: 2379 }] }] });
  const [first, second] = [pod('a'), pod('b')];
  assert.equal(shareEqual(second, first), false);
  assert.equal(second.containers[0]?.ports, first.containers[0]?.ports);
});

test('sharing never changes the JSON of either object', () => {
  const values = [
    'null',
    '0',
    '"0"',
    '[]',
    '{}',
    '[0]',
    '[0,0]',
    '{"0":0}',
    '{"a":1}',
    '{"a":1,"b":2}',
    '{"b":2,"a":1}',
    '{"__proto__":{}}',
  ];
  const texts = values.map((value) => `{"field":${value}}`);
  for (const text of texts) {
    for (const other of texts) {
      const pair = [JSON.parse(text), JSON.parse(other)];
      assert.equal(shareEqual(pair[0], pair[1]), text === other);
      assert.equal(JSON.stringify(pair), `[${text},${other}]`);
    }
  }
});

test('deeply nested values are left unshared', () => {
  const text = '['.repeat(10_000) + ']'.repeat(10_000);
  assert.equal(shareEqual(JSON.parse(text), JSON.parse(text)), false);
});
