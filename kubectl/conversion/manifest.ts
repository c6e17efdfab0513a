/** The result of a conversion, and the parts of a manifest that are converted alike for every source. */
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { quantityAdvice } from '../files/spec-mistakes.ts';
import { type Fields, isQuantity, isRecord } from '../util/fields.ts';

/** Reports a field that is dropped or changes its meaning. */
export type Warn = (path: string, why: string) => void;

/** Reports a value that neither API accepts. */
export type Reject = (path: readonly (string | number)[], why: string) => void;

export type Manifest = {
  readonly apiVersion: string;
  readonly kind: 'EtcdCluster' | 'EtcdSnapshot' | 'EtcdSnapshotSchedule' | 'EtcdRestore';
  readonly metadata: { readonly name: string } & Readonly<Record<string, unknown>>;
  readonly spec: Readonly<Record<string, unknown>>;
};

export type InputError = { readonly object: number; readonly path: Parameters<Reject>[0]; readonly message: string };

export type Conversion = {
  readonly manifests: readonly Manifest[];
  /** One sentence for each field that was dropped or changed its meaning, and for the objects that were skipped. */
  readonly warnings: readonly string[];
  /** Mistakes in the input, by the index of the object. The manifests are incomplete if there are any. */
  readonly errors: readonly InputError[];
};

export const DROPPED = 'has no equivalent and was dropped';

/** Takes the named fields of an object. Undefined if it has none of them. */
export const takeFields = (
  fields: Fields,
  at: string,
  names: readonly string[],
): Record<string, unknown> | undefined => {
  const isAny = (value: unknown): value is unknown => value !== undefined;
  const found = omitUndefined(Object.fromEntries(names.map((name) => [name, fields.take(`${at}.${name}`, isAny)])));
  return Object.keys(found).length === 0 ? undefined : found;
};

/** Metadata that the API server sets, which is not part of the desired state. */
const SERVER_FIELDS = ['uid', 'resourceVersion', 'generation', 'creationTimestamp', 'managedFields', 'selfLink'];
/** With these keys, kubectl, Helm or Argo CD would mistake the new object for the old one and might delete it. */
export const TOOL_KEYS = /^(kubectl\.kubernetes\.io|meta\.helm\.sh|argocd\.argoproj\.io)\//;

export const convertMetadata = (fields: Fields, name: string): Manifest['metadata'] => {
  takeFields(fields, 'metadata', SERVER_FIELDS);
  fields.take('status', isRecord);
  const { annotations = {}, ...others } = takeFields(fields, 'metadata', ['namespace', 'labels', 'annotations']) ?? {};
  const own = Object.entries(annotations as object).filter(([key]) => !TOOL_KEYS.test(key));
  return { name, ...others, ...(own.length === 0 ? {} : { annotations: Object.fromEntries(own) }) };
};

/** A variable that Flux, envsubst or kustomize substitutes before the manifest is applied. */
const VARIABLE = /\$[{(\w]/;

/** The old API also accepts a fraction without quotes, which this one does not. */
export const convertQuantity = (value: unknown, path: Parameters<Reject>[0], reject: Reject): string => {
  const text = isQuantity(value) ? String(value) : JSON.stringify(value);
  const advice = quantityAdvice(text, path.at(-1) === 'cpu');
  if (advice !== undefined && !VARIABLE.test(text)) reject(path, advice);
  return text;
};

export const MAX_KEEP_LAST = 1_000;
const MAX_MEMBERS = 9;

export const limitReplicas = (requested: number, path: string, warn: Warn): number => {
  if (requested > MAX_MEMBERS) warn(path, `is ${requested}, but a cluster can have at most ${MAX_MEMBERS} members`);
  return Math.min(requested, MAX_MEMBERS);
};
