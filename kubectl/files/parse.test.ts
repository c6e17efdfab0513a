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

  it('text that kubectl would drop or read differently without saying so', () => {
    assert.throws(() => parse(`a: 1\n...\n${manifest('')}`), { message: /^f:3: kubectl ignores what follows/ });
    assert.throws(() => parse(manifest('# a\u2028replicas: 9')), { message: /^f:4: .*U\+2028/ });
    assert.throws(() => parse('  a: 1\nb: 2'), { message: /^f:2: invalid YAML\. Check the indentation/ });
    assert.throws(() => parse('a: {b:, c: 1}'), { message: 'f:1: invalid YAML. Put a space before ",".' });
    assert.throws(() => parse('a: [!b]'), { message: 'f:1: invalid YAML. Put a space before "]".' });
    assert.throws(() => parse('a: &b:c'), { message: /^f:1: invalid YAML\. Name an anchor/ });
  });

  it('lines inside brackets or quotes that are not indented, although kubectl reads them', () => {
    for (const text of ['a: [\n1,\n2\n]', 'a:\n  b: {\n  c: 3\n  }', 'a: "b\nc"', "a: 'b\nc'"])
      assert.throws(() => parse(text), { message: /^f:\d: invalid YAML.* must be indented more than their key\.$/ });
  });

  it('a YAML document that would not fit into memory', () => {
    assert.throws(() => parse(`a: ${'x'.repeat(64 * 2 ** 20)}`), { message: /^f:1: .* larger than 64 MiB.*-o json/ });
  });

  it('aliases that exceed the limits only as long strings, across documents or in depth', () => {
    const document = `a: &a ${'x'.repeat(100_000)}\nb: [${Array(100).fill('*a').join()}]\n`;
    assert.equal(parse(document).length, 1);
    assert.throws(() => parse(`${document}---\n${document}`), { message: /^f:5: aliases expand/ });
    const nested = (inner: string): string => `${'['.repeat(150)}${inner}${']'.repeat(150)}`;
    assert.throws(() => parse(`a: &a ${nested('')}\nb: ${nested('*a')}`), { message: /^f:2: is nested/ });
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
