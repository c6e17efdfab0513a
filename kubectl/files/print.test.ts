import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parse } from 'yaml';
import { toJson } from '../util/terminal.ts';
import { AWKWARD_STRINGS } from './cases.fixture.ts';
import { parseObjects } from './parse.ts';
import { toYaml } from './print.ts';

const value = { list: AWKWARD_STRINGS, ...Object.fromEntries(AWKWARD_STRINGS.map((text) => [text, text])) };

for (const print of [toYaml, toJson]) {
  it(`${print.name} prints no control characters, and its output is read back unchanged`, () => {
    const text = print(value);
    assert.doesNotMatch(text.replaceAll('\n', ''), /[\p{C}\p{Zl}]/u);
    assert.deepEqual(parseObjects({ name: 'f', text })[0]?.value, value);
  });
}

it('other YAML readers get the same values', () => {
  for (const version of ['1.1', '1.2'] as const)
    assert.deepEqual(parse(toYaml(AWKWARD_STRINGS), { version }), AWKWARD_STRINGS);
});

it('ordinary values stay readable, and repeated ones are written out', () => {
  const shared = { size: '8Gi' };
  assert.equal(
    toYaml({ version: '3.6.16', public: 'no', text: 'a\nb\n', a: shared, b: shared }),
    'version: 3.6.16\npublic: "no"\ntext: |\n  a\n  b\na:\n  size: 8Gi\nb:\n  size: 8Gi\n',
  );
});
