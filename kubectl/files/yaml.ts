/** Calls the `yaml` package, and turns its errors and positions into messages with a file and line. */
import {
  CST,
  type Document,
  type ErrorCode,
  isMap,
  isNode,
  isScalar,
  isSeq,
  Lexer,
  LineCounter,
  parseAllDocuments,
  type Tags,
  visit,
} from 'yaml';
import { FileError, type TextFile } from './read.ts';

/** The part of a file that holds one document. */
export type Section = TextFile & { readonly firstLine: number };

/** The keys and list indexes that lead to a value. */
export type Path = readonly (string | number)[];

/** More than the API server accepts in a request, so only a `List` can be larger. */
const MAX_DOCUMENT_MIB = 4;
/**
 * The parser needs up to a kilobyte for each key, value or punctuation mark. Dense text, such as a run of brackets,
 * could therefore exhaust the heap well within the size limit.
 */
const MAX_TOKENS = 250_000;
const MAX_ALIASES = 1_000;

/** The lexer keeps nothing in memory, and a document that is too short to reach the limit does not need it. */
const hasTooManyTokens = (text: string): boolean => {
  if (text.length < MAX_TOKENS) return false;
  let count = 0;
  for (const token of new Lexer().lex(text)) {
    if (token !== CST.SCALAR && token.trim() !== '' && ++count > MAX_TOKENS) return true;
  }
  return false;
};

const exceededLimit = ({ text }: Section): string | undefined => {
  if (text.length > MAX_DOCUMENT_MIB * 2 ** 20) return `${MAX_DOCUMENT_MIB} MiB`;
  return hasTooManyTokens(text) ? `${MAX_TOKENS} keys, values and punctuation marks` : undefined;
};

/** kubectl reads YAML 1.1, in which `yes` is true and `010` is 8, but without dates and times, and with `0o10`. */
const kubectlTags = (tags: Tags): Tags => [
  ...tags.filter((tag) => typeof tag === 'string' || (tag.format !== 'TIME' && !tag.tag.endsWith(':timestamp'))),
  'intOct',
];

const compose = ({ text, firstLine }: Section): { documents: Document[]; lineAt(offset?: number): number } => {
  const lineCounter = new LineCounter();
  const documents = parseAllDocuments(text, {
    version: '1.1',
    customTags: kubectlTags,
    uniqueKeys: false,
    stringKeys: true,
    prettyErrors: false,
    lineCounter,
  });
  return { documents, lineAt: (offset = 0) => firstLine + lineCounter.linePos(offset).line - 1 };
};

const CONTINUATION = 'Lines inside brackets or quotes must be indented more than their key.';

/** Replaces the library's messages, which may quote a secret from the file. */
const ADVICE: Partial<Record<ErrorCode, string>> = {
  BAD_DQ_ESCAPE: 'Double the backslash, or use single quotes.',
  BAD_INDENT: `Check the indentation and brackets. ${CONTINUATION}`,
  BAD_SCALAR_START: 'Put the value in quotes.',
  BLOCK_AS_IMPLICIT_KEY: 'Indent the keys of a map equally, and quote a value that contains ": ".',
  MISSING_CHAR: `Check for a missing quote, bracket, comma, colon or space. ${CONTINUATION}`,
  MULTILINE_IMPLICIT_KEY: 'Write "key: value", with a space after the colon.',
  RESOURCE_EXHAUSTION: 'It is nested too deeply.',
  TAB_AS_INDENT: 'Indent with spaces instead of tabs.',
};

/** Mistakes from copying and pasting, which the text of the line explains better than the library's error code. */
const LINE_ADVICE: readonly (readonly [RegExp, string])[] = [
  [/^\s*```/, 'Remove the Markdown code fence.'],
  [/^\s*\/[/*]/, 'Remove the comment. JSON has none, and those of YAML start with "#".'],
  [/\u00a0/, 'Replace the non-breaking space with an ordinary one.'],
  [/\{\{/, 'If it is a template, render it first, for example with helm template.'],
];

const syntaxError = ({ name, text, firstLine }: Section, line: number, advice: string): FileError => {
  const content = text.split('\n')[line - firstLine] ?? '';
  const best = LINE_ADVICE.find(([pattern]) => pattern.test(content))?.[1] ?? advice;
  return new FileError(name, line, `invalid YAML. ${best}`);
};

/** The JSON value of the document in a section, or none if there are only comments. */
export const parseYaml = (section: Section): unknown[] => {
  const { name, firstLine } = section;
  const limit = exceededLimit(section);
  if (limit !== undefined) {
    const advice = 'Split it, or export it with -o json. If it is JSON, correct its syntax.';
    throw new FileError(name, firstLine, `a YAML document is larger than the limit of ${limit}. ${advice}`);
  }
  const { documents, lineAt } = compose(section);
  return documents.map((document, index) => {
    if (index > 0) throw syntaxError(section, lineAt(document.range?.[0]), 'Separate documents with "---".');
    const [error] = document.errors;
    if (error !== undefined) {
      const advice = ADVICE[error.code] ?? 'Check the indentation, quotes and brackets.';
      throw syntaxError(section, lineAt(error.pos[0]), advice);
    }
    const anchors = new Set<string | undefined>();
    visit(document, {
      Value: (_, node) => {
        anchors.add(node.anchor);
        // The library takes the machine type `e2` for NaN, and the commit `12e4567` for infinity.
        if (isScalar(node) && typeof node.value === 'number' && !Number.isFinite(node.value)) node.value = node.source;
      },
      Alias: (_, { source, range }) => {
        const advice = 'Define the anchor earlier in the same document, or quote a value that starts with "*".';
        if (!anchors.has(source)) throw syntaxError(section, lineAt(range?.[0]), advice);
      },
    });
    try {
      // The copy separates aliases from their anchor, so that defaulting one value does not change another.
      return JSON.parse(JSON.stringify(document.toJS({ maxAliasCount: MAX_ALIASES })));
    } catch {
      const rule = `"<<" needs a map, and an anchor may be repeated up to ${MAX_ALIASES} times, but not inside itself.`;
      throw new FileError(name, firstLine, `the aliases of this document cannot be expanded. ${rule}`);
    }
  });
};

/**
 * Returns a function that finds the line of a value, or of its closest parent if the value is absent or comes from an
 * alias. It parses the section again on first use, because only errors need lines and syntax trees are large.
 */
export const createLineFinder = (section: Section): ((path: Path) => number) => {
  let composed: ReturnType<typeof compose> | undefined;
  return (path) => {
    // An empty stand-in puts every value of an oversized JSON document on its first line.
    composed ??= compose(exceededLimit(section) === undefined ? section : { ...section, text: '' });
    let node: unknown = composed.documents[0]?.contents;
    let offset = isNode(node) ? node.range?.[0] : undefined;
    for (const step of path) {
      const pair = isMap(node) ? node.items.findLast(({ key }) => isScalar(key) && key.value === step) : undefined;
      node = isSeq(node) ? node.items[Number(step)] : pair?.value;
      const start = pair?.key ?? node;
      if (isNode(start)) offset = start.range?.[0];
    }
    return composed.lineAt(offset);
  };
};
