/** Defaults and validates the input of `kubectl etcd validate` like the API server. */
import { Ajv, type ErrorObject, type ValidateFunction } from 'ajv';
import { API_VERSION } from '../../api/names.ts';
import { type Mistake, quantityAdvice, versionAdvice } from '../files/spec-mistakes.ts';
import { isList, isRecord } from '../util/fields.ts';
import { DEFINITIONS } from './definitions.ts';
import { type Kind, parseKinds, type Schema } from './kinds.ts';
import { ruleMistakes } from './rules.ts';

/** Applies the schema's defaults to an object in place, and returns its validation errors. */
export type Validator = ((kind: string, object: object) => Mistake[]) & {
  /** Whether the operator's API group has this kind. */
  hasKind(kind: unknown): boolean;
};

/** Validates a new object against the schema of its CRD or XRD, including the CEL rules. */
export const createValidator = (): Validator => {
  const texts = Object.entries(DEFINITIONS).filter(([path]) => /^(xrds|runtime)\//.test(path));
  const parsed = new Map<string, Kind | undefined>();
  /** Parses only this kind's definition, since parsing all of them takes a second. */
  const definitionOf = (kind: string): Kind | undefined => {
    if (!parsed.has(kind)) {
      const files = new Map(texts.filter(([path]) => path.endsWith(`/${kind.toLowerCase()}.yaml`)));
      parsed.set(
        kind,
        parseKinds(files).find((definition) => definition.kind === kind),
      );
    }
    return parsed.get(kind);
  };
  const hasKind = (kind: unknown): boolean => definitionOf(String(kind)) !== undefined;
  const ajv = new Ajv({
    ...{ strict: false, allErrors: true, useDefaults: true, validateFormats: false, logger: false },
    // Errors then include the value and its schema.
    verbose: true,
  });
  const compiled = new Map<string, ValidateFunction>();
  const check = (kind: string, object: object): Mistake[] => {
    const definition = definitionOf(kind);
    if (definition === undefined) throw new Error(`${kind} has no definition`);
    const validate = compiled.get(kind) ?? ajv.compile(objectSchema(definition));
    compiled.set(kind, validate);
    const { spec } = object as { spec?: unknown };
    // Crossplane manages this field and adds it to the schema, so it appears in manifests exported with kubectl.
    if (isRecord(spec)) Reflect.deleteProperty(spec, 'crossplane');
    dropNulls(object, validate.schema as Schema);
    if (!validate(object))
      return (validate.errors ?? []).filter(({ keyword }) => keyword !== 'propertyNames').map(toMistake);
    // The API server drops the status of a new object.
    const { status: _, ...created } = object as { status?: unknown };
    return ruleMistakes(definition.schema, created);
  };
  return Object.assign(check, { hasKind });
};

/** The API server treats a null field as unset, unless its schema is nullable or leaves the content open. */
const dropNulls = (value: unknown, { properties, additionalProperties, items }: Schema): void => {
  if (isList(value) && items !== undefined) for (const item of value) dropNulls(item, items);
  if (!isRecord(value)) return;
  for (const [key, inner] of Object.entries(value)) {
    const schema = properties?.[key] ?? additionalProperties;
    if (typeof schema !== 'object') continue;
    if (inner === null && !('nullable' in schema && schema.nullable)) Reflect.deleteProperty(value, key);
    else dropNulls(inner, schema);
  }
};

const NAME = {
  type: 'string',
  maxLength: 253,
  pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$',
  description: 'Use lower-case letters, digits and hyphens.',
};

const LABEL_TEXT = '[A-Za-z0-9]([-\\w.]{0,61}[A-Za-z0-9])?';

const stringMap = (values: object): object => ({
  type: 'object',
  propertyNames: {
    pattern: `^([a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?/)?${LABEL_TEXT}$`,
    description:
      'A key has up to 63 letters, digits, dashes, underscores and dots, after an optional domain and slash.',
  },
  additionalProperties: { type: 'string', ...values },
});

/** The other fields of Kubernetes' metadata, which mostly appear in exports. */
const OTHER_METADATA = [
  ...['generateName', 'finalizers', 'ownerReferences', 'managedFields', 'uid', 'resourceVersion', 'generation'],
  ...['creationTimestamp', 'deletionTimestamp', 'deletionGracePeriodSeconds', 'selfLink'],
];

const metadataSchema = (name: Schema | undefined): object => ({
  type: 'object',
  required: ['name'],
  additionalProperties: false,
  properties: {
    name: { ...NAME, ...name },
    namespace: { ...NAME, pattern: `^$|${NAME.pattern}` },
    labels: stringMap({
      pattern: `^(${LABEL_TEXT})?$`,
      description: 'A label has up to 63 letters, digits, dashes, underscores and dots.',
    }),
    annotations: stringMap({}),
    ...Object.fromEntries(OTHER_METADATA.map((field) => [field, {}])),
  },
});

/** The JSON Schema of a manifest. The release has it for editors and kubeconform, which ignore the CEL rules. */
export const objectSchema = ({ kind, composite, schema }: Kind): object => {
  const { spec = {}, metadata } = schema.properties ?? {};
  const added = composite ? { crossplane: { type: 'object', description: 'Managed by Crossplane.' } } : {};
  return {
    type: 'object',
    required: ['apiVersion', 'metadata', 'spec'],
    additionalProperties: false,
    properties: {
      apiVersion: { enum: [API_VERSION] },
      kind: { enum: [kind] },
      metadata: metadataSchema(metadata?.properties?.name),
      spec: strict({ ...spec, properties: { ...spec.properties, ...added } }),
      status: {},
    },
  };
};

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

/** Says what to write, where Ajv would only name a type or a regular expression. */
const describeError = (
  path: readonly string[],
  { keyword, params, message = '', data, parentSchema }: ErrorObject,
): string => {
  if (keyword === 'additionalProperties') return 'is an unknown field';
  if (keyword === 'required') return 'is missing';
  if (keyword === 'enum') return `must be one of ${params.allowedValues.map(quoted).join(', ')}`;
  if (keyword !== 'type' && keyword !== 'pattern') return message;
  const { pattern = '', description = '' } = parentSchema as { pattern?: string; description?: string };
  const isQuantity = pattern.includes('[KMGTPE]i');
  const advice = isQuantity ? quantityAdvice(data, /cpu/i.test(path.at(-1) ?? '')) : undefined;
  if (advice !== undefined) return advice;
  if (path.join('.') === 'spec.version') return versionAdvice(data) ?? message;
  if (keyword === 'pattern') return `${message}. ${description}`.trim();
  if (params.type === 'string' && typeof data !== 'object') return `${message}; put it in quotes`;
  return typeof data === 'string' && /^(\d+|true|false)$/.test(data) ? `${message}; remove the quotes` : message;
};

const toMistake = (error: ErrorObject): Mistake => {
  const { instancePath, params } = error;
  const field: string | undefined = params.additionalProperty ?? params.missingProperty ?? error.propertyName;
  const steps = instancePath
    .split('/')
    .slice(1)
    .map((step) => step.replaceAll('~1', '/').replaceAll('~0', '~'));
  const path = field === undefined ? steps : [...steps, field];
  return { path, message: `${path.join('.')} ${describeError(path, error)}` };
};

const quoted = (value: unknown): string => JSON.stringify(value);
