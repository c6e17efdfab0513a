/** Parses the most expensive forms of YAML and JSON in a process with a small heap, which V8 aborts once it is full. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { it } from 'node:test';
import { MAX_FILE_BYTES } from './read.ts';

const SCRIPT = `
  import { readFileSync } from 'node:fs';
  import { parseObjects } from ${JSON.stringify(import.meta.resolve('./parse.ts'))};
  try {
    const objects = parseObjects({ name: 'f', text: readFileSync(0, 'utf8') });
    console.log(objects.length, objects.at(-1)?.place(['a']));
  } catch (error) {
    console.log(error.message);
  }`;

const parseInSmallHeap = (input: string): string =>
  execFileSync(process.execPath, ['--max-old-space-size=192', '--input-type=module', '--eval', SCRIPT], {
    input,
    encoding: 'utf8',
    stdio: 'pipe',
  }).trim();

const TOO_MANY = /^f:(\d+): has more values than fit into memory\./;

const repeatToLimit = (piece: string): string => piece.repeat((MAX_FILE_BYTES - 1_000) / piece.length);

for (const [name, [start, line, end]] of Object.entries({
  'a long YAML list': ['a: [', ' 1,1,1,1,{},{},{},{},\n', ' ]'],
  'nested YAML lists': ['', '- - - - - - -\n', ''],
  'empty YAML keys': ['', ':\n', ''],
  'syntax errors': ['', ']]]]]]]]\n', ''],
  'a long JSON list': ['{"a":[', '{},[],{},[],\n', '{}]}'],
} as const))
  it(`refuses ${name} before the memory runs out, and survives the most that it accepts`, () => {
    const [, count = assert.fail()] = TOO_MANY.exec(parseInSmallHeap(`${start}${repeatToLimit(line)}${end}`)) ?? [];
    assert.doesNotMatch(parseInSmallHeap(`${start}${line.repeat(Number(count) - 5)}${end}`), TOO_MANY);
  });

for (const [name, build] of Object.entries({
  'invalid escapes': () => `a: "${'\\q'.repeat(1_000_000)}"`,
  'a long quoted string': () => `a: "${repeatToLimit('x')}"`,
  'a block of empty lines': () => `a: |\n x${repeatToLimit('\n')} x`,
  'old line breaks': () => `a: 1${repeatToLimit('\r')}`,
  'empty documents': () => repeatToLimit('---\n'),
  'JSON objects in a row': () => repeatToLimit('{}'),
  'deeply nested items': () => `{"items":${'['.repeat(190)}${'{},'.repeat(250_000)}{}${']'.repeat(190)}}`,
}))
  it(`refuses ${name} before the memory runs out`, () => assert.match(parseInSmallHeap(build()), TOO_MANY));

it('reads many documents whose syntax trees would not fit together', () => {
  assert.equal(parseInSmallHeap(`---\na: [${'1,'.repeat(5_000)}]\n`.repeat(30)), '30 f:60');
});

it("gives the line of the document if JSON is too large to find a field's", () => {
  assert.equal(parseInSmallHeap(`\n{\n"a":[${'1,'.repeat(500_000)}1]}`), '1 f:2');
});
