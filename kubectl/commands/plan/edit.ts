/** Reads which edit of a claim a person means, and what the API server says to it. */
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';

/** A merge patch for spec: null removes a field. */
export type Patch = { readonly [field: string]: unknown };

const readValue = (text: string): unknown => {
  if (text === 'null') return null;
  if (text === 'true' || text === 'false') return text === 'true';
  return /^\d+$/.test(text) ? Number(text) : text;
};

/** `storage.size=20Gi` as a patch. Undefined if it has no field or no value. */
const patchOf = (word: string): Patch | undefined => {
  const [, path, text] = /^((?:[A-Za-z]\w*\.)*[A-Za-z]\w*)=(.+)$/s.exec(word) ?? [];
  if (path === undefined || text === undefined) return undefined;
  return path.split('.').reduceRight<unknown>((value, field) => ({ [field]: value }), readValue(text)) as Patch;
};

const isObject = (value: unknown): value is Patch =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** The object after a merge patch, as the API server applies it. */
export const merged = (object: unknown, patch: Patch): Patch => {
  const before = isObject(object) ? object : {};
  const changed = Object.entries(patch).map(([field, value]) => [
    field,
    isObject(value) ? merged(before[field], value) : value,
  ]);
  return Object.fromEntries(
    Object.entries({ ...before, ...Object.fromEntries(changed) }).filter(([, value]) => value !== null),
  );
};

/** The first word that is no edit, or all words as one patch. */
export const patchFrom = (words: readonly string[]): { readonly wrong: string } | { readonly patch: Patch } => {
  let patch: Patch = {};
  for (const word of words) {
    const next = patchOf(word);
    if (next === undefined) return { wrong: word };
    // Not `merged`: a null has to stay, since it removes the field.
    patch = joined(patch, next);
  }
  return { patch };
};

const joined = (a: Patch, b: Patch): Patch => ({
  ...a,
  ...Object.fromEntries(
    Object.entries(b).map(([field, value]) => {
      const old = a[field];
      return [field, isObject(old) && isObject(value) ? joined(old, value) : value];
    }),
  ),
});

/** The EtcdClusters among the documents of a file. */
export const claimsIn = (documents: readonly unknown[]): readonly EtcdCluster[] =>
  documents
    .flatMap((one) => (isObject(one) && one.kind === 'List' && Array.isArray(one.items) ? one.items : [one]))
    .filter((one): one is EtcdCluster => isObject(one) && one.kind === 'EtcdCluster' && isObject(one.metadata));

/** What the API server warns of, such as a field that it does not know. */
export const warningsIn = (text: string): readonly string[] =>
  [...text.matchAll(/^Warning: (.+)$/gm)]
    .map(([, warning = '']) => warning)
    // kubectl tells this to itself.
    .filter((warning) => !warning.includes('last-applied-configuration'));

export type Complaint =
  /** The API server does not accept the edit. */
  | { readonly is: 'refusal'; readonly message: string }
  /** The person may not make this edit, so the API server has not judged it. */
  | { readonly is: 'right'; readonly verb: string }
  | { readonly is: 'failure'; readonly message: string };

/** What kubectl's complaint about a dry run means. It may quote the whole patch and the name of an admission policy before the reason. */
export const complaintOf = (text: string): Complaint => {
  const message = text
    .replaceAll(/^Warning: .*\n/gm, '')
    .replace(/^.*(?:error when \w+ "STDIN"|strict decoding error|denied request): /s, '')
    .replace(/^Error from server \(\w+\): /, '')
    .trim()
    .replace(/\s*\n\* /, ' ')
    .replaceAll(/\s*\n\* /g, '; ');
  const verb = /cannot (patch|create|get) resource "etcdclusters"/.exec(message)?.[1];
  if (verb !== undefined) return { is: 'right', verb };
  const isRefused = /is invalid: |denied|strict decoding error|\((?:Forbidden|Invalid|BadRequest)\)/.test(text);
  return { is: isRefused ? 'refusal' : 'failure', message };
};

/**
 * The field manager by which a tool applies this claim on the server. Only a dry run with the same manager removes the fields that the
 * tool does not apply any more. Undefined if people use `kubectl apply` as it is.
 */
export const managerOf = (etcdCluster: EtcdCluster | undefined): string | undefined =>
  etcdCluster?.metadata.managedFields?.find(({ operation, subresource, fieldsV1, manager = '' }) => {
    const spec = (fieldsV1 as Patch | undefined)?.['f:spec'];
    return (
      operation === 'Apply' &&
      subresource === undefined &&
      !manager.startsWith('apiextensions.crossplane.io') &&
      isObject(spec) &&
      Object.keys(spec).some((field) => field !== 'f:crossplane')
    );
  })?.manager;
