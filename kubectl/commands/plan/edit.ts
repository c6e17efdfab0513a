/** Parses edits of an EtcdCluster and the API server's responses to them. */
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';

/** A merge patch for the spec, in which null removes a field. */
export type Patch = { readonly [field: string]: unknown };

const parseValue = (text: string): unknown => {
  if (text === 'null') return null;
  if (text === 'true' || text === 'false') return text === 'true';
  return /^\d+$/.test(text) ? Number(text) : text;
};

/** Parses `storage.size=20Gi` into a patch. Undefined if the field or the value is missing. */
const parseAssignment = (arg: string): Patch | undefined => {
  const [, path, text] = /^((?:[A-Za-z]\w*\.)*[A-Za-z]\w*)=(.+)$/s.exec(arg) ?? [];
  if (path === undefined || text === undefined) return undefined;
  return path.split('.').reduceRight<unknown>((value, field) => ({ [field]: value }), parseValue(text)) as Patch;
};

const isObject = (value: unknown): value is Patch =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Combines all arguments into one patch, or returns the first invalid one. */
export const parseAssignments = (args: readonly string[]): { readonly wrong: string } | { readonly patch: Patch } => {
  let patch: Patch = {};
  for (const arg of args) {
    const next = parseAssignment(arg);
    if (next === undefined) return { wrong: arg };
    // Unlike applying a patch, combining patches must preserve null, which removes the field.
    patch = combinePatches(patch, next);
  }
  return { patch };
};

const combinePatches = (a: Patch, b: Patch): Patch => ({
  ...a,
  ...Object.fromEntries(
    Object.entries(b).map(([field, value]) => {
      const old = a[field];
      return [field, isObject(old) && isObject(value) ? combinePatches(old, value) : value];
    }),
  ),
});

/** Extracts the API server's warnings, such as those about unknown fields. */
export const parseWarnings = (text: string): readonly string[] =>
  [...text.matchAll(/^Warning: (.+)$/gm)]
    .map(([, warning = '']) => warning)
    // This warning only concerns kubectl's own bookkeeping.
    .filter((warning) => !warning.includes('last-applied-configuration'))
    // The simulation says the same, and knows what EtcdPolicies add.
    .filter((warning) => !/etcd-operator-(lasting-change|shorter-retention)/.test(warning))
    // The API server starts every warning of an admission policy like an error.
    .map((warning) =>
      warning.replace(/^Validation failed for ValidatingAdmissionPolicy \S+ with binding \S+ (accepted, but )?/, ''),
    );

export type DryRunError =
  /** The API server rejects the edit. */
  | { readonly is: 'refusal'; readonly message: string }
  /** The user lacks permission for this edit, so the API server did not validate it. */
  | { readonly is: 'forbidden'; readonly verb: string }
  | { readonly is: 'failure'; readonly message: string };

/**
 * Classifies kubectl's error from a dry run. The cause may be preceded by the whole patch and the name of an admission
 * policy.
 */
export const classifyDryRunError = (text: string): DryRunError => {
  const message = text
    .replaceAll(/^Warning: .*\n/gm, '')
    .replace(/^.*(?:error when \w+ "STDIN"|strict decoding error|denied request): /s, '')
    .replace(/^Error from server \(\w+\): /, '')
    .trim()
    .replace(/\s*\n\* /, ' ')
    .replaceAll(/\s*\n\* /g, '; ');
  const verb = /cannot (patch|create|get) resource "etcdclusters"/.exec(message)?.[1];
  if (verb !== undefined) return { is: 'forbidden', verb };
  const isRefused = /is invalid: |denied|strict decoding error|\((?:Forbidden|Invalid|BadRequest)\)/.test(text);
  return { is: isRefused ? 'refusal' : 'failure', message };
};

/**
 * The field manager that applies this EtcdCluster server-side. Only a dry run with the same manager removes the fields
 * that it no longer sets. Undefined for client-side `kubectl apply`.
 */
export const findFieldManager = (etcdCluster: EtcdCluster | undefined): string | undefined =>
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
