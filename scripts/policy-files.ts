/** Reads the input of `npm run policy` from YAML and JSON files, and defaults and validates it like the API server. */
import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { Ajv, type ErrorObject, type ValidateFunction } from 'ajv';
import type { EtcdPolicy } from '../api/generated/etcdpolicy.gen.ts';
import { API_VERSION, GROUP } from '../api/names.ts';
import type { LimitedKind } from '../functions/policy/limits.ts';
import { decodeText, parseDocuments } from './kubectl-yaml.ts';
import { definitions, type Kind, parseKinds, type Schema } from './schema.ts';

type RawObject = {
  readonly apiVersion?: unknown;
  readonly kind?: unknown;
  readonly metadata?: { name?: string; namespace?: string; labels?: Record<string, string> } | null;
  readonly spec?: { crossplane?: unknown };
  readonly items?: unknown;
};

/** An object to evaluate against the policies. */
export type Manifest = {
  readonly kind: Exclude<LimitedKind, 'Scale'>;
  readonly name: string;
  readonly namespace: string;
  readonly spec: object;
  readonly file: string;
  /** Schema validation errors, for which the API server would reject the object regardless of policies. */
  readonly errors: readonly string[];
};

export type Files = {
  readonly manifests: readonly Manifest[];
  readonly policies: readonly EtcdPolicy[];
  /** Objects in the operator's API group with an unknown kind, such as a misspelled EtcdCluster or EtcdPolicy. */
  readonly unknown: readonly Manifest[];
  /** The labels of each namespace that has a Namespace object. */
  readonly namespaces: ReadonlyMap<string, Record<string, string>>;
  /** Errors for invalid YAML files that may contain the operator's objects, and for invalid Namespace labels. */
  readonly unreadable: readonly string[];
  /** Validation errors in the policies. */
  readonly policyErrors: readonly string[];
};

const EVALUATED_KINDS: readonly unknown[] = ['EtcdCluster', 'EtcdSnapshot', 'EtcdSnapshotSchedule', 'EtcdRestore'];

/** Reads all YAML and JSON files in a directory, recursively. Throws if the directory cannot be read. */
export const readFiles = async (directory: string, check: Validator): Promise<Files> => {
  const manifests: Manifest[] = [];
  const unknown: Manifest[] = [];
  const policies = new Map<string, EtcdPolicy>();
  const namespaces = new Map<string, Record<string, string>>();
  const unreadable: string[] = [];
  const policyErrors: string[] = [];
  const names = (await readdir(directory, { recursive: true })).filter((name) => /\.(ya?ml|json)$/i.test(name)).sort();
  for (const file of names.map((name) => join(directory, name))) {
    if ((await stat(file)).isDirectory()) continue;
    const { objects, problem } = parseObjects(decodeText(await readFile(file)));
    if (problem !== undefined) unreadable.push(`${file}: ${problem}`);
    for (const object of objects) {
      const { kind } = object;
      const name = object.metadata?.name ?? '';
      const namespace = object.metadata?.namespace ?? 'default';
      if (kind === 'Namespace' && object.apiVersion === 'v1') {
        const labels = object.metadata?.labels ?? {};
        namespaces.set(name, labels);
        unreadable.push(...labelErrors(labels).map((error) => `${file}: Namespace ${name}: ${error}`));
      }
      if (String(object.apiVersion).split('/')[0] !== GROUP) continue;
      if (kind === 'EtcdPolicy') {
        const found = check(kind, object);
        if (policies.has(name)) found.push('another policy has the same name; keep only one of them');
        policyErrors.push(...found.map((error) => `${file}: EtcdPolicy ${name}: ${error}`));
        policies.set(name, object as EtcdPolicy);
        continue;
      }
      const isEvaluated = EVALUATED_KINDS.includes(kind);
      if (!isEvaluated && check.hasKind(kind)) continue;
      dropNulls(object.spec);
      const errors = isEvaluated ? check(String(kind), object) : [`${GROUP} has no kind ${quoted(kind ?? '')}`];
      const found: Manifest = {
        kind: String(kind) as Manifest['kind'],
        name,
        namespace,
        spec: object.spec ?? {},
        file,
        errors,
      };
      manifests.push(found);
      if (!isEvaluated) unknown.push(found);
    }
  }
  return { manifests, unknown, policies: [...policies.values()], namespaces, unreadable, policyErrors };
};

/** An unquoted `yes` or `1` would match no selector, so the namespace would bypass its policies. */
const labelErrors = (labels: object): string[] =>
  Object.entries(labels)
    .filter(([, value]) => typeof value !== 'string' && value !== null)
    .map(([key]) => `the value of label ${quoted(key)} must be a string; put it in quotes`);

/** The API server treats a null field as unset. */
const dropNulls = (value: unknown): void => {
  if (typeof value !== 'object' || value === null) return;
  for (const [key, inner] of Object.entries(value)) {
    if (inner === null && !Array.isArray(value)) Reflect.deleteProperty(value, key);
    else dropNulls(inner);
  }
};

/** Parses the objects in a file. */
const parseObjects = (text: string): { readonly objects: readonly RawObject[]; readonly problem?: string } => {
  const isOurs = text.includes(GROUP);
  if (!isOurs && !text.includes('Namespace')) return { objects: [] };
  try {
    return { objects: parseDocuments(text).flatMap(flattenLists) };
  } catch (error) {
    // Other tools' templates may not be valid YAML. They only matter if they mention the operator's API group.
    return isOurs
      ? { objects: [], problem: `invalid YAML: ${(error as Error).message.split('\n')[0]}` }
      : { objects: [] };
  }
};

/**
 * Like kubectl, treats any object with `items` as a list, such as `List` from `kubectl get` or `EtcdClusterList` from
 * the API server.
 */
const flattenLists = (document: unknown): RawObject[] => {
  if (Array.isArray(document)) return document.flatMap(flattenLists);
  if (typeof document !== 'object' || document === null) return [];
  const { items } = document as RawObject;
  return Array.isArray(items) ? flattenLists(items) : [document];
};

/** Applies the schema's defaults to an object in place, and returns its validation errors. */
export type Validator = ((kind: string, object: object) => string[]) & {
  /** Whether the operator's API group has this kind. */
  hasKind(kind: unknown): boolean;
};

/** Validates against the CRD and XRD schemas. Their CEL rules are skipped, since only the API server can run them. */
export const createValidator = async (root: string): Promise<Validator> => {
  const texts = [...(await definitions(root))];
  /** Parses only this kind's definition, since parsing all of them takes a second. */
  const definitionOf = (kind: string): Kind | undefined =>
    parseKinds(new Map(texts.filter(([path]) => path.endsWith(`/${kind.toLowerCase()}.yaml`))))[0];
  const schemaOf = (kind: string): Schema => definitionOf(kind)?.schema.properties?.spec ?? {};
  const known = new Set<unknown>();
  const hasKind = (kind: unknown): boolean => {
    if (!known.has(kind) && definitionOf(String(kind))?.kind === String(kind)) known.add(kind);
    return known.has(kind);
  };
  const ajv = new Ajv({ strict: false, allErrors: true, useDefaults: true, validateFormats: false, logger: false });
  const compiled = new Map<string, ValidateFunction>();
  const check = (kind: string, object: object): string[] => {
    const validate = compiled.get(kind) ?? ajv.compile(objectSchema(schemaOf(kind)));
    compiled.set(kind, validate);
    const { spec } = object as RawObject;
    // Crossplane manages this field and adds it to the schema, so it appears in manifests exported with kubectl.
    if (spec !== undefined && spec !== null) delete spec.crossplane;
    return validate(object) ? [] : (validate.errors ?? []).map(formatSchemaError);
  };
  return Object.assign(check, { hasKind });
};

const objectSchema = (spec: Schema): object => ({
  type: 'object',
  required: ['metadata', 'spec'],
  properties: {
    apiVersion: { enum: [API_VERSION] },
    metadata: { type: 'object', required: ['name'], properties: { name: { type: 'string' } } },
    spec: strict(spec),
  },
});

/** Converts to a JSON Schema that rejects unknown fields, as `kubectl apply` does. */
const strict = (schema: Schema): object => {
  const { properties, items, additionalProperties, ...rest } = schema;
  return {
    ...rest,
    ...(schema['x-kubernetes-int-or-string'] ? { type: ['integer', 'string'] } : {}),
    ...(items === undefined ? {} : { items: strict(items) }),
    ...(typeof additionalProperties === 'object' ? { additionalProperties: strict(additionalProperties) } : {}),
    ...(properties === undefined
      ? {}
      : {
          properties: Object.fromEntries(Object.entries(properties).map(([name, inner]) => [name, strict(inner)])),
          additionalProperties: schema['x-kubernetes-preserve-unknown-fields'] === true,
        }),
  };
};

const formatSchemaError = ({ instancePath, keyword, params, message = '' }: ErrorObject): string => {
  const path = instancePath.slice(1).replaceAll('/', '.');
  const inside = (field: string): string => (path === '' ? field : `${path}.${field}`);
  if (keyword === 'additionalProperties') return `${inside(params.additionalProperty)} is an unknown field`;
  if (keyword === 'required') return `${inside(params.missingProperty)} is missing`;
  if (keyword === 'enum') return `${path} must be one of ${params.allowedValues.map(quoted).join(', ')}`;
  return `${path} ${message}`;
};

const quoted = (value: unknown): string => JSON.stringify(value);
