import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ACCEPTED, manifest, REJECTED } from './cases.fixture.ts';
import { type LoadedObject, parseFirstDocument, parseObjects } from './parse.ts';
import { decodeText } from './read.ts';

const parse = (input: string | Buffer): LoadedObject[] => parseObjects(decodeText('f', Buffer.from(input)));

describe('the parser reads as kubectl does', () => {
  for (const [name, [input, objects]] of Object.entries(ACCEPTED)) {
    it(name, () =>
      assert.deepEqual(
        parse(input).map(({ value }) => value),
        objects,
      ),
    );
  }
});

describe('the parser rejects, with the line and advice,', () => {
  for (const [name, [input, message]] of Object.entries(REJECTED)) {
    it(name, () => assert.throws(() => parse(input), { name: 'FileError', message }));
  }

  it('text that kubectl would drop without saying so', () => {
    assert.throws(() => parse(`a: 1\n...\n${manifest('')}`), { message: /^f:3: .*Separate documents with "---"/ });
    assert.throws(() => parse('  a: 1\nb: 2'), { message: /^f:2: invalid YAML\. Check the indentation/ });
  });

  it('lines inside brackets or quotes that are not indented, although kubectl reads them', () => {
    for (const text of ['a: [\n1,\n2\n]', 'a:\n  b: {\n  c: 3\n  }', 'a: "b\nc"', "a: 'b\nc'"])
      assert.throws(() => parse(text), { message: /^f:\d: invalid YAML.* must be indented more than their key\.$/ });
  });

  it('a YAML document above the limit, which applies neither to JSON nor to the sum of the documents', () => {
    const half = 'x'.repeat(2 * 2 ** 20);
    assert.throws(() => parse(`a: 1\n---\na: ${half}${half}`), { message: /^f:2: .* limit of 4 MiB.*-o json/ });
    assert.equal(parse(`a: ${half}\n---\na: ${half}`).length, 2);
    assert.equal(parse(JSON.stringify({ a: half, b: half }))[0]?.place(['b']), 'f:1');
  });

  it('a short YAML document with too many tokens, whether or not it is well-formed', () => {
    const message = /^f:2: .* limit of 250000 keys, values and punctuation marks\. .*-o json/;
    for (const dense of [']'.repeat(2 ** 19), `[${'a,'.repeat(2 ** 18)}]`])
      assert.throws(() => parse(`a: 1\n---\n${dense}`), { message });
    assert.equal(parse(`a: 1\n${' '.repeat(2 ** 19)}\nb: ${'c '.repeat(2 ** 18)}`).length, 1);
    assert.equal(parse(JSON.stringify({ a: Array(2 ** 17).fill(1), b: 1 }, null, 1))[0]?.place(['b']), 'f:1');
  });
});

it('each alias is a separate copy', () => {
  const [{ value } = assert.fail()] = parse('a: &a {b: [1]}\nc: *a');
  assert.notEqual((value.a as { b: unknown }).b, (value.c as { b: unknown }).b);
});

it('finds the line of a field, or of its closest parent', () => {
  const [, listed = assert.fail()] = parse('a: 1\r\n---\r\nitems:\r\n- kind: A\r\n  spec:\r\n    size: 1\r\n');
  assert.deepEqual(
    [listed.place(), listed.place(['spec', 'size']), listed.place(['spec', 'absent', 'deeper'])],
    ['f:4', 'f:6', 'f:5'],
  );
  const [, second = assert.fail()] = parse('{"a": 1}\n{\n\t"a": 1,\n\t"b": [\n\t\t2]\n}');
  assert.deepEqual([second.place(), second.place(['b', 0])], ['f:2', 'f:5']);
});

it('reads only the first document of a kubeconfig', () => {
  const first = (text: string): unknown => parseFirstDocument({ name: 'f', text }).value;
  assert.deepEqual(first('# a\n%YAML 1.1\n---\na: yes\n---\n[broken'), { a: true });
  assert.deepEqual(first('--- {a: 1}\r\n...\r\n'), { a: 1 });
  assert.deepEqual([first(''), first('# a\n'), first('---\n---\na: 1')], [null, null, null]);
});
