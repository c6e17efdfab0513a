/** Builds the syntax tree of one YAML document with the `yaml` package, adjusted to the grammar of kubectl's go-yaml. */
import { Composer, CST, type ErrorCode, Lexer, type Node, Parser } from 'yaml';
import { FileError } from './read.ts';
import { countMatches, lineAt, reserve, type Source } from './source.ts';

/** The part of a file that holds one document. */
export type Excerpt = { readonly file: Source; readonly start: number; readonly end: number };

/** Far more than any Kubernetes object needs, and little enough for recursive code. */
export const MAX_DEPTH = 200;
export const TOO_DEEP = `is nested more than ${MAX_DEPTH} levels deep. Check the brackets and the indentation.`;

export const errorAt = ({ file, start }: Excerpt, offset: number, problem: string): FileError =>
  new FileError(file.name, lineAt(file, start + offset), problem);

export const TEMPLATE = 'If it is a template, render it first, for example with helm template.';

/** go-yaml accepts any indentation there, but the specification and the library do not. */
const CONTINUATION = 'Lines inside brackets or quotes must be indented more than their key.';

/** Replaces the library's messages, which may quote the file. */
const SYNTAX_ADVICE: Partial<Record<ErrorCode, string>> = {
  BAD_DQ_ESCAPE: 'Double the backslash, or use single quotes.',
  BAD_INDENT: `Check the indentation and brackets. ${CONTINUATION}`,
  BAD_SCALAR_START: 'Put the value in quotes.',
  BLOCK_AS_IMPLICIT_KEY: 'Indent the keys of a map equally, and quote a value that contains ": ".',
  MISSING_CHAR: `Check for a missing quote, bracket, comma, colon or space. ${CONTINUATION}`,
  MULTILINE_IMPLICIT_KEY: 'Write "key: value", with a space after the colon.',
  TAB_AS_INDENT: 'Indent with spaces instead of tabs.',
};

/** Mistakes from copying and pasting, which the text of the line explains better than the library's error code. */
const LINE_ADVICE: readonly (readonly [RegExp, string])[] = [
  [/^\s*```/, 'Remove the Markdown code fence.'],
  [/^\s*\/[/*]/, 'Remove the comment. JSON has none, and those of YAML start with "#".'],
  [/\u00a0/, 'Replace the non-breaking space with an ordinary one.'],
];

const syntaxError = (excerpt: Excerpt, text: string, offset: number, advice: string): FileError => {
  const line = text.slice(text.lastIndexOf('\n', offset - 1) + 1).split('\n', 1)[0] ?? '';
  const best = LINE_ADVICE.find(([pattern]) => pattern.test(line))?.[1] ?? advice;
  return errorAt(excerpt, offset, `invalid YAML. ${best}${text.includes('{{') ? ` ${TEMPLATE}` : ''}`);
};

/** go-yaml rejects these, except for the line and paragraph separators, at which it ends even a comment. */
const RAW_CONTROL = /[^\P{Cc}\t\n]|[\u2028\u2029\ufffe\uffff]/u;

export const rejectControlCharacters = (excerpt: Excerpt): void => {
  const control = RAW_CONTROL.exec(excerpt.file.text.slice(excerpt.start, excerpt.end));
  if (control !== null) {
    const code = control[0].charCodeAt(0).toString(16).toUpperCase().padStart(4, '0');
    const advice = `Remove it, or write \\u${code} in double quotes.`;
    throw errorAt(excerpt, control.index, `invalid YAML: control character U+${code}. ${advice}`);
  }
};

/**
 * Returns a function that takes each lexeme in turn, and gives advice at those that go-yaml splits differently than the
 * specification. For example, it reads `{a:, b: 1}` with the key `a:`, and `[?a]` as a list with a map.
 */
const createAmbiguityCheck = (): ((lexeme: string) => string | undefined) => {
  let brackets = 0;
  let [beforeLast, last]: (string | null)[] = [];
  let isText = false;
  return (lexeme) => {
    const type = isText ? 'text' : CST.tokenType(lexeme);
    // The lexer announces an unquoted scalar, even an empty one, with a marker.
    isText = type === 'scalar';
    if (isText || lexeme === '') return undefined;
    const closes = type === 'flow-map-end' || type === 'flow-seq-end';
    const needsSpace = last === 'tag' || (last === 'map-value-ind' && beforeLast === 'text');
    [beforeLast, last] = [last, type];
    if (brackets > 0 && needsSpace && (closes || type === 'comma')) return `Put a space before "${lexeme}".`;
    if (brackets > 0 && type === 'text' && /^:|\?/.test(lexeme)) return 'Put the value in quotes.';
    if (type === 'anchor' && !/^&[\w-]+$/.test(lexeme))
      return 'Name an anchor with letters, digits, "-" and "_", or quote a value that starts with "&".';
    if (type === 'flow-map-start' || type === 'flow-seq-start') brackets++;
    else if (closes) brackets--;
    else if (type === 'flow-error-end') brackets = 0;
    return undefined;
  };
};

/** The measured bytes that a lexeme adds to the library's trees. An indicator may imply a collection and empty nodes. */
const treeBytes = (lexeme: string): number => {
  const type = CST.tokenType(lexeme);
  if (type === 'scalar') return 0;
  if (type === 'space' || type === 'newline' || type === 'comment') return 100;
  return type === 'seq-item-ind' || type === 'explicit-key-ind' ? 700 : 400;
};

/** The library joins a string from its lines and escapes, or from single characters if it is in double quotes. */
const stringBytes = (lexeme: string): number =>
  lexeme.length < 3 ? 0 : 200 * countMatches(lexeme, /[\n\\']/g) + (lexeme.startsWith('"') ? 40 * lexeme.length : 0);

/** Checks the depth while parsing, because the library needs seconds to reach its own limit. */
function* tokenize(excerpt: Excerpt, text: string, tree: { bytes: number }): Generator<CST.Token> {
  const parser = new Parser();
  const findAmbiguity = createAmbiguityCheck();
  for (const lexeme of new Lexer().lex(text)) {
    const advice = findAmbiguity(lexeme);
    if (advice !== undefined) throw syntaxError(excerpt, text, parser.offset, advice);
    const bytes = treeBytes(lexeme);
    tree.bytes += bytes;
    reserve(excerpt.file, excerpt.start + parser.offset, bytes + stringBytes(lexeme));
    yield* parser.next(lexeme);
    // The stack also holds the document and the current scalar.
    if (parser.stack.length > MAX_DEPTH + 2) throw errorAt(excerpt, parser.offset, TOO_DEEP);
  }
  yield* parser.end();
}

/** The library creates an Error for every mistake, whose stack trace would take more memory than its nodes. */
const withoutStackTraces = <T>(run: () => T): T => {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    return run();
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
};

/**
 * The root node of a document, with all scalars as strings, and the memory that was reserved for the tree. Expects line
 * breaks to be `\n`.
 */
export const compose = (excerpt: Excerpt): { readonly root: Node | null; readonly bytes: number } => {
  const text = excerpt.file.text.slice(excerpt.start, excerpt.end);
  const composer = new Composer({ schema: 'failsafe', resolveKnownTags: false, uniqueKeys: false });
  const tree = { bytes: 0 };
  const [document, next] = withoutStackTraces(() => {
    const [first, second] = composer.compose(tokenize(excerpt, text, tree), true, text.length);
    return [first, second];
  });
  // Unlike the specification, go-yaml needs no space before a comment that follows a quote or a bracket.
  const error = document?.errors.find(({ code, pos }) => code !== 'MISSING_CHAR' || text[pos[0]] !== '#');
  if (error !== undefined) {
    const advice = SYNTAX_ADVICE[error.code] ?? 'Check the indentation, quotes and brackets.';
    throw syntaxError(excerpt, text, error.pos[0], advice);
  }
  if (next !== undefined) {
    throw errorAt(excerpt, next.range[0], 'kubectl ignores what follows "...". Separate documents with "---".');
  }
  return { root: document?.contents ?? null, bytes: tree.bytes };
};
