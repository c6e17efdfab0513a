/** Converts one YAML document to the JSON value that kubectl makes of it. */
import { isAlias, isMap, isNode, isScalar, isSeq, type Node, type Scalar, type YAMLMap } from 'yaml';
import { isRecord } from '../util/fields.ts';
import { FileError, MAX_FILE_BYTES, MAX_FILE_MIB } from './read.ts';
import { formatFloatKey, resolveScalar, type ScalarValue } from './scalars.ts';
import { lineAt, reserve } from './source.ts';
import {
  compose,
  type Excerpt,
  errorAt,
  MAX_DEPTH,
  rejectControlCharacters,
  TEMPLATE,
  TOO_DEEP,
} from './yaml-syntax.ts';

/** The keys and list indexes that lead to a value. */
export type Path = readonly (string | number)[];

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
/** The memory for the copy of a map or list. */
const BYTES_PER_COPY = 100;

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
  reserve(conversion.excerpt.file, conversion.excerpt.start + (alias.range?.[0] ?? 0), BYTES_PER_COPY);
  if (depth >= MAX_DEPTH) fail(conversion, alias, TOO_DEEP);
  const copy = (inner: unknown): unknown => expand(conversion, alias, inner, depth + 1);
  return Array.isArray(value)
    ? value.map(copy)
    : Object.fromEntries(Object.entries(value).map(([key, inner]) => [copy(key), copy(inner)]));
};

const isMergeKey = (key: unknown): boolean =>
  isScalar(key) &&
  key.source === '<<' &&
  (key.tag === undefined ? key.type === 'PLAIN' : key.tag === '!' || key.tag === `${TAG_PREFIX}merge`);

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

/** A larger document is refused at once, instead of after filling the memory with its syntax tree. */
const MAX_DOCUMENT_MIB = 64;

/** How much of a syntax tree's memory its value still takes once the tree is dropped. */
const VALUE_SHARE = 0.1;

/** Expects line breaks to be `\n`. Throws a FileError for a document that kubectl would not read. */
export const parseYamlDocument = (excerpt: Excerpt, budget: AliasBudget): unknown => {
  if (excerpt.end - excerpt.start > MAX_DOCUMENT_MIB * 2 ** 20)
    throw errorAt(excerpt, 0, `the YAML document is larger than ${MAX_DOCUMENT_MIB} MiB. Export it with -o json.`);
  rejectControlCharacters(excerpt);
  const conversion = { excerpt, anchors: new Map(), budget };
  const { root, bytes } = compose(excerpt);
  const value = toJsonValue(conversion, root, convertNode(conversion, root, 0));
  excerpt.file.memory.bytes += bytes * (1 - VALUE_SHARE);
  return value;
};

/** Null if the tree does not fit into memory, or if the document is JSON that is not valid YAML. */
const composeAgain = (excerpt: Excerpt): Node | null => {
  try {
    return compose(excerpt).root;
  } catch (error) {
    if (error instanceof FileError) return null;
    throw error;
  }
};

/**
 * Returns a function that finds the line of a value, or of its closest parent if the value is absent or comes from an
 * alias. It parses the document again on first use, because only errors need lines and syntax trees are large.
 */
export const createLineFinder = (excerpt: Excerpt): ((path: Path) => number) => {
  let root: Node | null | undefined;
  return (path) => {
    if (root === undefined) root = composeAgain(excerpt);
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
