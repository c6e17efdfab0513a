/**
 * Inputs with the values that kubectl reads from them. The unit tests hold the parser to these values, and
 * test/contract/kubectl/kubectl-files.test.ts holds kubectl to them.
 */

/** A manifest with `body` as the rest of the document. */
export const manifest = (body: string, name = 'a'): string =>
  `apiVersion: example.com/v1\nkind: Thing\nmetadata: {name: ${name}}\n${body}\n`;

const thing = (fields: object = {}, name = 'a'): object => ({
  apiVersion: 'example.com/v1',
  kind: 'Thing',
  metadata: { name },
  ...fields,
});

const json = (fields?: object, name?: string): string => JSON.stringify(thing(fields, name));
const marked = (text: string, encoding: BufferEncoding): Buffer => Buffer.from(`\ufeff${text}`, encoding);

type Case = readonly [input: string | Buffer, objects: readonly object[]];
const spec = (yaml: string, value: unknown): Case => [manifest(`spec: ${yaml}`), [thing({ spec: value })]];
const strings = (...texts: string[]): Case => spec(texts.map((text) => `\n- ${text}`).join(''), texts);

const two = [thing(), thing({}, 'b')];
const umlaut = [thing({ spec: 'ä😀' })];

export const ACCEPTED: Readonly<Record<string, Case>> = {
  'true and its synonyms': spec('[y, Y, yes, Yes, YES, on, On, ON, true, True, TRUE]', Array(11).fill(true)),
  'false and its synonyms': spec('[n, N, no, No, NO, off, Off, OFF, false, False, FALSE]', Array(11).fill(false)),
  'null and empty fields': spec('\n  a:\n  b: ~\n  c: Null\n  d: {e}', { a: null, b: null, c: null, d: { e: null } }),
  'words that only resemble them': strings('yEs', 'oN', 'nULL', 't', 'f', '.Nan', 'inf', '=', '<<'),
  'quoted scalars': spec(`["yes", '010', "null", '']`, ['yes', '010', 'null', '']),
  integers: spec(
    '[010, 0o10, 0x1F, 0b11, -0b11, -010, +1, 1_000, 0_7, -0, 00]',
    [8, 8, 31, 3, -3, -8, 1, 1000, 7, 0, 0],
  ),
  floats: spec(
    '[08, 09.5, 1e3, 1E+3, 1., .5, -.5, +.5, 1_0.5, 3.10, .5_5, 12e03]',
    [8, 9.5, 1000, 1000, 1, 0.5, -0.5, 0.5, 10.5, 3.1, 0.55, 12000],
  ),
  'base 60 and timestamps': strings('1:30', '190:20:30.15', '2030-01-01', '2030-01-01T00:00:00Z', '2030-1-1 1:2:3'),
  'near misses of numbers': strings('3.6.16', 'e2', '.', '+', '_1', '0x', '0b2', '1e', '1e999', '0x1p4', '8Gi'),
  tags: spec('[!!str 10, !!int "10", !!bool "yes", !other 10]', ['10', 10, true, '10']),
  'a number as a key': spec('{2379: a}', { 2379: 'a' }),
  'keys of Object.prototype': spec(
    '{__proto__: {a: 1}, constructor: 2}',
    JSON.parse('{"__proto__":{"a":1},"constructor":2}'),
  ),
  'a repeated key': spec('{a: {x: 1}, a: {z: 2}}', { a: { z: 2 } }),
  'merge keys': spec(
    `
  base: &b {a: 1, b: 2}
  other: &c {a: 7, c: 3}
  after: {<<: *b, a: 9}
  list: {<<: [*b, *c]}
  inline: {<<: {d: 4}}`,
    {
      base: { a: 1, b: 2 },
      other: { a: 7, c: 3 },
      after: { a: 9, b: 2 },
      list: { a: 1, b: 2, c: 3 },
      inline: { d: 4 },
    },
  ),
  'many aliases': spec(`[&a {b: 1}${', *a'.repeat(900)}]`, Array(901).fill({ b: 1 })),
  'a redefined anchor': spec('[&a 1, *a, &a [&a 2], *a, &e , *e]', [1, 1, [2], 2, null, null]),
  'block scalars': spec('\n- |\n  yes\n- >-\n  1\n  2\n- |-\n  10', ['yes\n', '1 2', '10']),
  'a list that spans lines': spec('\n  a: [\n    1,\n    2\n  ]', { a: [1, 2] }),
  'a quoted string that spans lines': spec('\n  a: "b\n    c"', { a: 'b c' }),
  'empty values in braces': spec('{a: , "b":, c: }', { a: null, b: null, c: null }),
  'a question mark outside brackets': spec('\n- [a]\n- b?c', [['a'], 'b?c']),
  'a tab after a colon': spec('\n  a:\t1\t# b', { a: 1 }),
  'empty documents and comments': [`# a\n---\n---\n${manifest('')}--- # b\n\n---\n${manifest('', 'b')}...\n---\n`, two],
  'Windows line breaks': [`${manifest('')}---\n${manifest('', 'b')}`.replaceAll('\n', '\r\n'), two],
  'carriage returns as line breaks': [manifest('# a\rb: 1'), [thing({ b: 1 })]],
  'UTF-8 with a byte order mark': [marked(manifest('spec: ä😀'), 'utf8'), umlaut],
  'UTF-16LE': [marked(manifest('spec: ä😀'), 'utf16le'), umlaut],
  'UTF-16BE': [marked(manifest('spec: ä😀'), 'utf16le').swap16(), umlaut],
  'joined files with byte order marks': [`\ufeff${manifest('')}---\n\ufeff${manifest('', 'b')}`, two],
  'JSON with a byte order mark': [marked(json({ spec: 'ä😀' }), 'utf16le'), umlaut],
  'JSON with tabs, escapes and control characters': [
    `\n{\n\t"spec": "\\/}\\"\\ud83d\\ude00\u0085\u2028",${json().slice(1)}`,
    [thing({ spec: '/}"😀\u0085\u2028' })],
  ],
  'JSON objects in a row': [`${json()}\r\n${json({}, 'b')}\r\n`, two],
  'JSON followed by YAML': [`${json()}\n---\n${manifest('', 'b')}`, two],
  'YAML that starts with a brace': ['{apiVersion: example.com/v1, kind: Thing, metadata: {name: a}}\n', [thing()]],
  'a List': [`apiVersion: v1\nkind: List\nitems:\n- ${json()}\n- ${json({}, 'b')}\n`, two],
  'a typed list': [
    `apiVersion: example.com/v1\nkind: ThingList\nitems:\n- metadata: {name: a}\n- ${json({}, 'b')}`,
    two,
  ],
  'an empty list': [`apiVersion: v1\nkind: List\nitems:\n---\n${manifest('')}`, [thing()]],
};

const bomb = Array.from({ length: 12 }, (_, at) => `a${at + 1}: &a${at + 1} [${Array(9).fill(`*a${at}`).join()}]`);

/** Inputs that kubectl rejects, with our message for a file named `f`. */
export const REJECTED: Readonly<Record<string, readonly [input: string | Buffer, message: RegExp]>> = {
  'a tab as indentation': [manifest('spec:\n\ta: 1'), /^f:5: invalid YAML\. Indent with spaces/],
  'a colon in a value': [`${manifest('')}---\n${manifest('spec: a: b')}`, /^f:9: invalid YAML\..* quote a value/],
  'an unclosed quote': [manifest('spec: "a'), /^f:\d: invalid YAML\. Check for a missing quote/],
  'an unclosed bracket': [manifest('spec: [a\nb: 1'), /^f:\d: invalid YAML/],
  'a Windows path in double quotes': [manifest('spec: "C:\\Users"'), /^f:4: invalid YAML\. Double the backslash/],
  'a Markdown code fence': [
    `\`\`\`yaml\n${manifest('')}\`\`\`\n`,
    /^f:1: invalid YAML\. Remove the Markdown code fence/,
  ],
  'a comment above JSON': [`// a\n${JSON.stringify(thing(), undefined, 2)}`, /^f:1: invalid YAML\. Remove the comment/],
  'a non-breaking space': [manifest('a:\u00a01\nb: 2'), /^f:4: invalid YAML\. Replace the non-breaking space/],
  'a template': [manifest('spec: {{ .Values.a }}'), /^f:4: invalid YAML.*helm template/],
  'an alias without an anchor': [manifest('spec: *a'), /^f:4: invalid YAML\. Define the anchor/],
  'an anchor of another document': [`${manifest('a: &a 1')}---\n${manifest('b: *a')}`, /^f:9: .*in the same document/],
  'a recursive alias': [manifest('spec: &a [*a]'), /^f:1: .*not inside itself/],
  'an alias bomb': [manifest(`a0: &a0 x\n${bomb.join('\n')}`), /^f:1: .*up to 1000 times/],
  'deep YAML': [manifest(`spec: ${'['.repeat(20_000)}${']'.repeat(20_000)}`), /^f:4: .*nested too deeply/],
  'deep JSON': [`${'{"a":'.repeat(20_000)}1${'}'.repeat(20_000)}`, /^f:1: is nested more than 200/],
  'a merge of a string': [manifest('spec: {<<: a}'), /^f:1: .*"<<" needs a map/],
  'a truncated third JSON object': [`${json()}\n${json()}\n{"a": `, /^f:3: invalid YAML\..* brackets/],
  'UTF-16 without a byte order mark': [Buffer.from(manifest(''), 'utf16le'), /^f: .*Save it as UTF-8/],
};

/** Strings that a YAML printer may leave unquoted or unescaped by mistake. */
export const AWKWARD_STRINGS: readonly string[] = [
  ...['y', 'N', 'yes', 'no', 'on', 'Off', 'null', '~', '', ' ', '<<', '=', '---', '--- a', '---a', '...', '- a', '? a'],
  ...['010', '08', '0o7', '0X1F', '0b1', '1_000', '1e3', '.5', '1.', '+1', '.inf', '.NaN', '1:30', '2030-01-01'],
  ...[
    'a: b',
    'a #b',
    '#a',
    '*a',
    '&a',
    '!a',
    '%a',
    '@a',
    '`a',
    '{a}',
    '[a]',
    '|',
    '>',
    "'",
    '"',
    '\\',
    'a:',
    ' a ',
    'a\tb',
  ],
  ...['a\nb', 'a\n', 'a\n\n', '\n', '\na', ' a\nb', 'a \nb', 'a\n b', 'a\n\tb', 'a\n---\nb', 'a\r\nb', 'a\n# b\n'],
  ...['\0', '\u001b[2J', '\u007f', '\u0085', '\u009b', '\u00a0', 'a\u202eb', '\u2066', '\u2028', '\ufeff', '\uffff'],
  ...['\u{e0041}', 'ä😀', 'word '.repeat(300)],
];
