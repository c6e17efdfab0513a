/**
 * Parses manifests and kubeconfigs as kubectl does, so that a check sees the values that the API server will get.
 * test/contract/kubectl-files.test.ts compares the results with those of kubectl.
 */
import { isRecord } from '../util/fields.ts';
import { FileError, formatPlace, type TextFile } from './read.ts';
import { countMatches, lineAt, reserve, type Source, toSource } from './source.ts';
import { createAliasBudget, createLineFinder, type Path, parseYamlDocument } from './yaml-document.ts';
import { type Excerpt, MAX_DEPTH, TOO_DEEP } from './yaml-syntax.ts';

type Loaded<T> = {
  readonly value: T;
  /** `file:line` of a field, or of the value itself if the path is empty. */
  place(path?: Path): string;
};

export type LoadedObject = Loaded<Readonly<Record<string, unknown>>>;

type Document = { readonly value: unknown; readonly excerpt: Excerpt };

/** The measured memory for each of these, in bytes. */
const BYTES = { lineBreak: 40, jsonCollection: 80, jsonValue: 30, document: 400, object: 400, pathStep: 10 } as const;

/** A next-line character (U+0085) also ends a line for go-yaml, but is an ordinary character in JSON. */
const OTHER_LINE_BREAK = /\r\n?|\u0085/g;

const withYamlLineBreaks = (file: Source): Source => {
  reserve(file, 0, BYTES.lineBreak * countMatches(file.text, OTHER_LINE_BREAK));
  return { ...file, text: file.text.replaceAll(OTHER_LINE_BREAK, '\n') };
};

/** The offset after the bracket that closes the JSON object at `start`. Reserves the memory for its value. */
const findJsonEnd = (file: Source, start: number): number | undefined => {
  const { text } = file;
  let depth = 0;
  let isInString = false;
  for (let at = start; at < text.length; at++) {
    const character = text[at];
    if (character === '"') isInString = !isInString;
    else if (isInString) at += character === '\\' ? 1 : 0;
    else if (character === ',' || character === ':') reserve(file, at, BYTES.jsonValue);
    else if (character === '{' || character === '[') {
      reserve(file, at, depth === 0 ? BYTES.document : BYTES.jsonCollection);
      depth++;
    } else if ((character === '}' || character === ']') && --depth === 0) return at + 1;
    if (depth > MAX_DEPTH) throw new FileError(file.name, lineAt(file, at), TOO_DEEP);
  }
  return undefined;
};

/** Parses the JSON objects at the start of a file. `rest` is the offset of whatever follows them. */
const parseJsonStream = (file: Source): { readonly documents: Document[]; readonly rest: number } => {
  const documents: Document[] = [];
  const opening = /\s*\{/y;
  let rest = 0;
  while (opening.test(file.text)) {
    const start = opening.lastIndex - 1;
    const end = findJsonEnd(file, start);
    if (end === undefined) break;
    try {
      documents.push({ value: JSON.parse(file.text.slice(start, end)), excerpt: { file, start, end } });
    } catch {
      break;
    }
    rest = end;
    opening.lastIndex = end;
  }
  return { documents, rest };
};

/** Like kubectl, splits at every line that starts with `---` before parsing, so anchors end with their document. */
const splitYamlStream = (file: Source, from: number): Excerpt[] => {
  const excerpts: Excerpt[] = [];
  let start = from;
  for (const { 0: line, index } of file.text.matchAll(/(?<=^|\n)---[^\n]*\n?/g)) {
    if (!/^---\s*(#|$)/.test(line))
      throw new FileError(file.name, lineAt(file, index), 'invalid YAML. Write "---" on a line of its own.');
    reserve(file, index, BYTES.document);
    excerpts.push({ file, start, end: index });
    start = index + line.length;
  }
  return [...excerpts, { file, start, end: file.text.length }];
};

const parseDocuments = (file: Source): Document[] => {
  const { documents, rest } = parseJsonStream(file);
  const next = file.text.slice(rest).search(/\S/);
  if (next < 0) return documents;
  // A YAML stream may start with a document that happens to be JSON, but not with two.
  if (documents.length > 1) {
    const advice = 'Check the quotes, commas and brackets of the object that starts here.';
    throw new FileError(file.name, lineAt(file, rest + next), `invalid JSON. ${advice}`);
  }
  const yaml = withYamlLineBreaks(file);
  const from = withYamlLineBreaks({ ...file, text: file.text.slice(0, rest) }).text.length;
  const budget = createAliasBudget();
  return [
    ...documents,
    ...splitYamlStream(yaml, from).map((excerpt) => ({ value: parseYamlDocument(excerpt, budget), excerpt })),
  ];
};

type Located = { readonly value: LoadedObject['value']; readonly path: Path };

/** Any object with `items` is a list. The items of a typed list, such as EtcdClusterList, may omit their type. */
function* flattenLists(value: unknown, path: Path, withType = (item: unknown): unknown => item): Generator<Located> {
  if (Array.isArray(value))
    for (const [index, item] of value.entries()) yield* flattenLists(withType(item), [...path, index]);
  if (!isRecord(value) || value.items === null) return;
  const { apiVersion, kind, items } = value;
  if (!Array.isArray(items)) return yield { value, path };
  yield* flattenLists(items, [...path, 'items'], (item) =>
    isRecord(item) && !item.kind && !item.apiVersion && typeof kind === 'string'
      ? { ...item, apiVersion, kind: kind.replace(/List$/, '') }
      : item,
  );
}

/** The objects in a file of YAML documents or JSON objects. Throws a {@link FileError} if it is neither. */
export const parseObjects = (file: TextFile): LoadedObject[] =>
  parseDocuments(toSource(file)).flatMap(({ value: document, excerpt }) => {
    const findLine = createLineFinder(excerpt);
    return Array.from(flattenLists(document, []), ({ value, path }) => {
      reserve(excerpt.file, excerpt.start, BYTES.object + BYTES.pathStep * path.length);
      return { value, place: (field: Path = []) => formatPlace(file.name, findLine([...path, ...field])) };
    });
  });

/** Parses a kubeconfig, of which kubectl reads only the first document, even if that is empty. */
export const parseFirstDocument = (source: TextFile): Loaded<unknown> => {
  const file = withYamlLineBreaks(toSource(source));
  const content = file.text.search(/^(?![ \t]*(?:#|$)|%)/m);
  const length = content < 0 ? -1 : file.text.slice(content).search(/\n(?:---|\.\.\.)(?:\s|$)/);
  const excerpt = { file, start: 0, end: length < 0 ? file.text.length : content + length + 1 };
  const findLine = createLineFinder(excerpt);
  return {
    value: parseYamlDocument(excerpt, createAliasBudget()),
    place: (path = []) => formatPlace(file.name, findLine(path)),
  };
};
