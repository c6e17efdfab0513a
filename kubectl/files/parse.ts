/**
 * Parses manifests and kubeconfigs with the `yaml` package, set up to give the values that kubectl sends to the API
 * server. test/contract/kubectl/kubectl-files.test.ts compares the two.
 */
import { isRecord } from '../util/fields.ts';
import { FileError, formatPlace, type TextFile } from './read.ts';
import { createLineFinder, type Path, parseYaml, type Section } from './yaml.ts';

type Loaded<T> = {
  readonly value: T;
  /** `file:line` of a field, or of the value itself if the path is empty. */
  place(path?: Path): string;
};

export type LoadedObject = Loaded<Readonly<Record<string, unknown>>>;

/** Far more than any Kubernetes object needs, and little enough for recursive code. */
const MAX_DEPTH = 200;

/** Matches before a line with `---`, and between two JSON objects in a row, as `jq` prints them. */
const DOCUMENT_START = /(?<=\n)(?=---\s|\{(?<=\}\s*\{))/;

/** Documents are parsed one at a time, because a syntax tree takes about 60 times the memory of its text. */
const splitDocuments = ({ name, text }: TextFile): Section[] => {
  let nextLine = 1;
  // Files that were joined with `cat` keep their byte order marks.
  const lines = text.replaceAll(/\r\n?/g, '\n').replaceAll('\n\ufeff', '\n');
  return lines.split(DOCUMENT_START).map((part) => {
    const firstLine = nextLine;
    nextLine += part.split('\n').length - 1;
    return { name, text: part, firstLine };
  });
};

/** JSON is also YAML, but `JSON.parse` is fast enough for the export of a whole fleet. */
const parseJson = (text: string): unknown[] | undefined => {
  try {
    return [JSON.parse(text)];
  } catch {
    return undefined;
  }
};

const isTooDeep = (value: unknown, depth: number): boolean =>
  typeof value === 'object' &&
  value !== null &&
  (depth === MAX_DEPTH || Object.values(value).some((inner) => isTooDeep(inner, depth + 1)));

const parseSection = (section: Section): Loaded<unknown>[] =>
  (parseJson(section.text) ?? parseYaml(section)).map((value) => {
    if (isTooDeep(value, 0))
      throw new FileError(section.name, section.firstLine, `is nested more than ${MAX_DEPTH} levels deep.`);
    const lineOf = createLineFinder(section);
    return { value, place: (path: Path = []) => formatPlace(section.name, lineOf(path)) };
  });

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
  splitDocuments(file)
    .flatMap(parseSection)
    .flatMap((document) =>
      Array.from(flattenLists(document.value, []), ({ value, path }) => ({
        value,
        place: (field: Path = []) => document.place([...path, ...field]),
      })),
    );

/** Parses a file such as a kubeconfig, of which only the first document counts. The value of an empty file is null. */
export const parseFirstDocument = (file: TextFile): Loaded<unknown> => {
  for (const section of splitDocuments(file)) {
    const [document] = parseSection(section);
    if (document !== undefined) return document;
  }
  return { value: null, place: () => formatPlace(file.name) };
};
