/** Parses one YAML document into the JSON value that kubectl makes of it. The `yaml` package provides the syntax. */
import {
  Composer,
  type CST,
  type ErrorCode,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  Lexer,
  type Node,
  Parser,
  type Scalar,
  type YAMLMap,
} from 'yaml';
import { isRecord } from '../util/fields.ts';
import { FileError, MAX_FILE_BYTES, MAX_FILE_MIB, type TextFile } from './read.ts';
import { formatFloatKey, resolveScalar, type ScalarValue } from './scalars.ts';

/** The part of a file that holds one document. */
export type Excerpt = { readonly file: TextFile; readonly start: number; readonly end: number };

/** The keys and list indexes that lead to a value. */
export type Path = readonly (string | number)[];

/** Far more than any Kubernetes object needs, and little enough for recursive code. */
export const MAX_DEPTH = 200;
export const TOO_DEEP = `is nested more than ${MAX_DEPTH} levels deep. Check the brackets and the indentation.`;

export const lineAt = ({ text }: TextFile, offset: number): number => {
  let line = 1;
  for (let at = text.indexOf('\n'); at >= 0 && at < offset; at = text.indexOf('\n', at + 1)) line++;
  return line;
};

const errorAt = ({ file, start }: Excerpt, offset: number, problem: string): FileError =>
  new FileError(file.name, lineAt(file, start + offset), problem);

const TEMPLATE = 'If it is a template, render it first, for example with helm template.';

/** Replaces the library's messages, which may quote the file. */
const SYNTAX_ADVICE: Partial<Record<ErrorCode, string>> = {
  BAD_DQ_ESCAPE: 'Double the backslash, or use single quotes.',
  BAD_SCALAR_START: 'Put the value in quotes.',
  BLOCK_AS_IMPLICIT_KEY: 'Indent the keys of a map equally, and quote a value that contains ": ".',
  MISSING_CHAR: 'Check for a missing quote, bracket, comma, colon or space.',
  MULTILINE_IMPLICIT_KEY: 'Write "key: value", with a space after the colon.',
  TAB_AS_INDENT: 'Indent with spaces instead of tabs.',
};

/** go-yaml rejects these, except for the line and paragraph separators, at which it ends even a comment. */
const RAW_CONTROL = /[^\P{Cc}\t\n]|[\u2028\u2029\ufffe\uffff]/u;

type LexerState = 'parseFlowCollection' | 'parseQuotedScalar';
type LexerInternals = Record<LexerState, () => Generator<string, unknown>> & { indentNext: number };

/**
 * go-yaml accepts any indentation inside brackets and quotes. The library has no option for that, so this suspends its
 * private minimum in those two states.
 */
const createLenientLexer = (): Lexer => {
  const lexer = new Lexer();
  const internals = lexer as unknown as LexerInternals;
  for (const state of ['parseFlowCollection', 'parseQuotedScalar'] as const) {
    const original = internals[state].bind(lexer);
    internals[state] = function* () {
      const { indentNext } = internals;
      internals.indentNext = 0;
      const next = yield* original();
      internals.indentNext = indentNext;
      return next;
    };
  }
  return lexer;
};

/** Checks the depth while parsing, because the library needs seconds to reach its own limit. */
function* tokenize(excerpt: Excerpt, lexemes: Iterable<string>): Generator<CST.Token> {
  const parser = new Parser();
  for (const lexeme of lexemes) {
    yield* parser.next(lexeme);
    // The stack also holds the document and the current scalar.
    if (parser.stack.length > MAX_DEPTH + 2) throw errorAt(excerpt, parser.offset, TOO_DEEP);
  }
  yield* parser.end();
}

const compose = (excerpt: Excerpt): Node | null => {
  const text = excerpt.file.text.slice(excerpt.start, excerpt.end);
  const composeWith = (lexer: Lexer) => {
    const composer = new Composer({ schema: 'failsafe', resolveKnownTags: false, uniqueKeys: false });
    const [document, next] = composer.compose(tokenize(excerpt, lexer.lex(text)), true, text.length);
    // Unlike the specification, go-yaml needs no space before a comment that follows a quote or a bracket.
    const error = document?.errors.find(({ code, pos }) => code !== 'MISSING_CHAR' || text[pos[0]] !== '#');
    return { document, next, error };
  };
  const strict = composeWith(new Lexer());
  const { document, next, error } = strict.error === undefined ? strict : composeWith(createLenientLexer());
  // The strict lexer reports an unclosed quote or bracket near its start, and the lenient one at the end of the text.
  if (error !== undefined && strict.error !== undefined) {
    const advice = SYNTAX_ADVICE[strict.error.code] ?? 'Check the indentation, quotes and brackets.';
    const template = text.includes('{{') ? ` ${TEMPLATE}` : '';
    throw errorAt(excerpt, strict.error.pos[0], `invalid YAML. ${advice}${template}`);
  }
  if (next !== undefined) {
    throw errorAt(excerpt, next.range[0], 'kubectl ignores what follows "...". Separate documents with "---".');
  }
  return document?.contents ?? null;
};

/** The state of converting one document. The budget is shared by all documents of a file. */
type Conversion = {
  readonly excerpt: Excerpt;
  /** The value of an anchor is undefined while its own node is being converted. */
  readonly anchors: Map<string, unknown>;
  readonly budget: AliasBudget;
};

/** How many more bytes aliases may expand to. Limiting their size instead of their number permits harmless ones. */
export type AliasBudget = { bytes: number };
export const createAliasBudget = (): AliasBudget => ({ bytes: MAX_FILE_BYTES });
const BYTES_PER_VALUE = 16;

const fail = ({ excerpt }: Conversion, node: unknown, problem: string): never => {
  throw errorAt(excerpt, (isNode(node) && node.range?.[0]) || 0, problem);
};

const TAG_PREFIX = 'tag:yaml.org,2002:';
const TAG_TYPES: Readonly<Record<string, (value: ScalarValue) => boolean>> = {
  [`${TAG_PREFIX}bool`]: (value) => typeof value === 'boolean',
  [`${TAG_PREFIX}int`]: (value) => typeof value === 'bigint',
  [`${TAG_PREFIX}float`]: (value) => typeof value === 'bigint' || typeof value === 'number',
  [`${TAG_PREFIX}null`]: (value) => value === null,
};

const convertScalar = (conversion: Conversion, node: Scalar): ScalarValue => {
  const { tag, type, source = '' } = node;
  if (tag === undefined) return type === 'PLAIN' ? resolveScalar(source) : source;
  if (tag === `${TAG_PREFIX}binary`) return Buffer.from(source, 'base64').toString('utf8');
  if (!Object.hasOwn(TAG_TYPES, tag)) return source;
  const value = resolveScalar(source);
  return TAG_TYPES[tag]?.(value) ? value : fail(conversion, node, 'the value does not match its tag. Remove the tag.');
};

const toJsonValue = (conversion: Conversion, node: unknown, value: unknown): unknown => {
  if (typeof value === 'number' && !Number.isFinite(value))
    fail(conversion, node, 'Kubernetes has no infinite or undefined numbers. Put the value in quotes.');
  // Adding 0 turns -0 into 0, as kubectl does.
  return typeof value === 'bigint' || typeof value === 'number' ? Number(value) + 0 : value;
};

const toJsonKey = (conversion: Conversion, node: unknown, key: unknown): string => {
  if (key === null) return fail(conversion, node, 'a key is empty or null. Put it in quotes.');
  if (typeof key === 'object') return fail(conversion, node, `invalid YAML: a key is a map or a list. ${TEMPLATE}`);
  return typeof key === 'number' ? formatFloatKey(key) : String(key);
};

/** Each alias gets its own copy, so that defaulting one value does not change another. */
const expand = (conversion: Conversion, alias: Node, value: unknown, depth: number): unknown => {
  conversion.budget.bytes -= BYTES_PER_VALUE + (typeof value === 'string' ? value.length : 0);
  if (conversion.budget.bytes < 0)
    fail(conversion, alias, `aliases expand to more than the limit of ${MAX_FILE_MIB} MiB. Use fewer of them.`);
  if (typeof value !== 'object' || value === null) return value;
  if (depth >= MAX_DEPTH) fail(conversion, alias, TOO_DEEP);
  const copy = (inner: unknown): unknown => expand(conversion, alias, inner, depth + 1);
  return Array.isArray(value)
    ? value.map(copy)
    : Object.fromEntries(Object.entries(value).map(([key, inner]) => [copy(key), copy(inner)]));
};

const isMergeKey = (key: unknown): boolean =>
  isScalar(key) &&
  key.source === '<<' &&
  (key.tag === undefined ? key.type === 'PLAIN' : key.tag === `${TAG_PREFIX}merge`);

/** The last of two equal keys wins. Unlike in the specification, a merge key also overrides the keys above it. */
const convertMap = (conversion: Conversion, { items }: YAMLMap, depth: number): object =>
  Object.fromEntries(
    items.flatMap(({ key, value }): [string, unknown][] => {
      const name = toJsonKey(conversion, key, convertNode(conversion, key, depth + 1));
      const converted = toJsonValue(conversion, value, convertNode(conversion, value, depth + 1));
      if (!isMergeKey(key)) return [[name, converted]];
      const sources = isSeq(value) ? (converted as unknown[]) : [converted];
      return sources.every(isRecord)
        ? sources.toReversed().flatMap((source) => Object.entries(source))
        : fail(conversion, key, 'a merge key needs a map or a list of maps. Write "<<: *name".');
    }),
  );

const convertNode = (conversion: Conversion, node: unknown, depth: number): unknown => {
  const { anchors } = conversion;
  if (!isNode(node)) return null;
  if (isAlias(node)) {
    const value = anchors.get(node.source);
    if (value !== undefined) return expand(conversion, node, value, depth);
    const problem = anchors.has(node.source)
      ? 'an alias refers to a value that contains it. Move it out of that value.'
      : 'an alias has no anchor. Define "&name" earlier in the same document, or quote a value that starts with "*".';
    return fail(conversion, node, `invalid YAML: ${problem}`);
  }
  const { anchor } = node;
  if (anchor !== undefined) anchors.set(anchor, undefined);
  const convertItem = (item: unknown): unknown =>
    toJsonValue(conversion, item, convertNode(conversion, item, depth + 1));
  const value = isScalar(node)
    ? convertScalar(conversion, node)
    : isMap(node)
      ? convertMap(conversion, node, depth)
      : node.items.map(convertItem);
  // A nested node may have taken over the name.
  if (anchor !== undefined && anchors.get(anchor) === undefined) anchors.set(anchor, value);
  return value;
};

/** Expects line breaks to be `\n`. Throws a {@link FileError} for a document that kubectl would not read. */
export const parseYamlDocument = (excerpt: Excerpt, budget: AliasBudget): unknown => {
  const control = RAW_CONTROL.exec(excerpt.file.text.slice(excerpt.start, excerpt.end));
  if (control !== null) {
    const code = control[0].charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
    const advice = `Remove it, or write \\u${code} in double quotes.`;
    throw errorAt(excerpt, control.index, `invalid YAML: control character U+${code}. ${advice}`);
  }
  const conversion = { excerpt, anchors: new Map(), budget };
  const root = compose(excerpt);
  return toJsonValue(conversion, root, convertNode(conversion, root, 0));
};

/**
 * Returns a function that finds the line of a value, or of its closest parent if the value is absent or comes from an
 * alias. It parses the document again on first use, because only errors need lines and syntax trees are large.
 */
export const createLineFinder = (excerpt: Excerpt): ((path: Path) => number) => {
  let root: Node | null | undefined;
  return (path) => {
    root ??= compose(excerpt);
    let node: unknown = root;
    let offset = root?.range?.[0] ?? 0;
    for (const step of path) {
      const pair = isMap(node) ? node.items.findLast(({ key }) => isScalar(key) && key.source === step) : undefined;
      node = isSeq(node) ? node.items[Number(step)] : pair?.value;
      const start = pair?.key ?? node;
      if (isNode(start)) offset = start.range?.[0] ?? offset;
    }
    return lineAt(excerpt.file, excerpt.start + offset);
  };
};
