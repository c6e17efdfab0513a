/** The expected values are those of `kubectl label --local -o json`, version 1.35. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeText, parseDocuments } from './kubectl-yaml.ts';

test('scalars have the types that kubectl gives them', () => {
  assert.deepEqual(
    parseDocuments('[yes, No, ON, off, y, n, "yes", yEs]\n---\n[010, 0o10, 1_000, 0x10, 0b11, 1e3, 08]'),
    [
      [true, false, true, false, true, false, 'yes', 'yEs'],
      [8, 8, 1000, 16, 3, 1000, 8],
    ],
  );
  const texts = ['1:30', '2030-01-01', 'e2', '3.6.16', '.'];
  assert.deepEqual(parseDocuments(`[${texts.join(', ')}]`), [texts]);
});

test('the later of two values wins, also if it comes from a merge key, and in a list of merges the first one', () => {
  const [parsed] = parseDocuments(`
base: &b {a: 1, b: 2}
other: &c {a: 7, c: 3}
after: {<<: *b, a: 9}
before: {a: 9, <<: *b}
list: {<<: [*b, *c]}
twice: {a: 1, a: 2}`);
  assert.deepEqual(parsed, {
    base: { a: 1, b: 2 },
    other: { a: 7, c: 3 },
    after: { a: 9, b: 2 },
    before: { a: 1, b: 2 },
    list: { a: 1, b: 2, c: 3 },
    twice: { a: 2 },
  });
  assert.throws(() => parseDocuments('<<: text'), /merge key/);
});

test('JSON objects may follow each other, and YAML may begin with a brace', () => {
  assert.deepEqual(parseDocuments('{"a": {"b": "}\\""}}\n{"c": 1}\n'), [{ a: { b: '}"' } }, { c: 1 }]);
  assert.deepEqual(parseDocuments('{a: 1}\n---\n{"b": 2}'), [{ a: 1 }, { b: 2 }]);
  assert.throws(() => parseDocuments('{"a": 1}\n{"b": '));
});

test('a byte order mark selects the encoding', () => {
  const marked = (encoding: BufferEncoding): Buffer => Buffer.from('\ufeffa: ä', encoding);
  for (const bytes of [marked('utf8'), marked('utf16le'), marked('utf16le').swap16()]) {
    assert.equal(decodeText(bytes), 'a: ä');
  }
});
