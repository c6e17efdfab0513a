/** Decodes manifests the way kubectl does, so that a check sees the values that the API server will get. */
import { parseAllDocuments, Schema } from 'yaml';

/** Decodes UTF-8, or UTF-16 with a byte order mark as written by `>` in Windows PowerShell. */
export const decodeText = (bytes: Uint8Array): string => {
  const mark = Buffer.from(bytes.subarray(0, 2)).toString('hex');
  return new TextDecoder({ fffe: 'utf-16le', feff: 'utf-16be' }[mark] ?? 'utf-8').decode(bytes);
};

/** Parses a YAML stream or concatenated JSON objects. Throws if the text is neither. */
export const parseDocuments = (text: string): unknown[] =>
  parseJsonStream(text) ??
  parseAllDocuments(text, { customTags: (tags) => [...YAML_1_1_TAGS, ...tags], uniqueKeys: false }).map((document) => {
    const [error] = document.errors;
    if (error !== undefined) throw error;
    return resolveMerges(document.toJS({ mapAsMap: true }));
  });

/** kubectl supports YAML 1.1 booleans (`yes`, `off`) and integers (`010`, `1_000`), but not its dates or base 60. */
const YAML_1_1_TAGS = new Schema({ schema: 'yaml-1.1' }).tags.filter(
  ({ tag, format }) => /:(bool|int)$/.test(tag) && format !== 'TIME',
);

/** Unlike the YAML specification, kubectl lets a merge key (`<<`) override the keys that are written above it. */
const resolveMerges = (value: unknown): unknown => {
  if (Array.isArray(value)) return value.map(resolveMerges);
  if (!(value instanceof Map)) return value;
  return Object.fromEntries(
    [...value].flatMap(([key, inner]) => {
      if (key !== '<<') return [[String(key), resolveMerges(inner)]];
      const sources: unknown[] = [inner].flat();
      if (!sources.every((source) => source instanceof Map))
        throw new Error('a merge key (<<) needs a map or a list of maps');
      return sources.toReversed().flatMap((source) => Object.entries(resolveMerges(source) as object));
    }),
  );
};

/**
 * Parses concatenated JSON objects, as printed by `jq`. Returns undefined for any other text, which may still be YAML.
 */
const parseJsonStream = (text: string): unknown[] | undefined => {
  if (!text.trimStart().startsWith('{')) return undefined;
  const documents: unknown[] = [];
  let depth = 0;
  let start = 0;
  for (const { 0: token, index } of text.matchAll(/"(?:[^"\\]|\\.)*"|[{}]/g)) {
    if (token === '{') depth++;
    if (token !== '}' || --depth > 0) continue;
    try {
      documents.push(JSON.parse(text.slice(start, index + 1)));
    } catch {
      return undefined;
    }
    start = index + 1;
  }
  return text.slice(start).trim() === '' ? documents : undefined;
};
