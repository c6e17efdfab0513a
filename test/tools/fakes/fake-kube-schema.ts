/**
 * Schemas for the fake API server. Those of our own kinds are read from the CRDs and XRDs and used for pruning,
 * defaulting, validation and list merging. For built-in kinds, only the list merge keys of server-side apply are
 * modelled.
 */
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import { parse } from 'yaml';

export type Json = null | boolean | number | string | Json[] | { [key: string]: Json };
export type JsonObject = { [key: string]: Json };

export const isObject = (value: unknown): value is JsonObject =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** Deep-copies plain JSON. A simulated test makes about 100,000 copies, and `structuredClone` is ten times slower. */
export const copyJson = <T extends Json>(value: T): T => {
  if (Array.isArray(value)) return value.map(copyJson) as T;
  if (!isObject(value)) return value;
  const copied: JsonObject = {};
  for (const key in value) copied[key] = copyJson(value[key] as Json);
  return copied as T;
};

/** Deep-freezes a value, skipping parts that are already frozen (most of an updated object). */
export const freezeJson = <T extends Json>(value: T): T => {
  if (typeof value !== 'object' || value === null || Object.isFrozen(value)) return value;
  for (const part of Object.values(value)) freezeJson(part);
  return Object.freeze(value);
};

export type Schema = {
  type?: string;
  properties?: Record<string, Schema>;
  additionalProperties?: Schema | boolean;
  items?: Schema;
  required?: string[];
  default?: Json;
  enum?: Json[];
  pattern?: string;
  minLength?: number;
  maxLength?: number;
  minimum?: number;
  maximum?: number;
  minItems?: number;
  maxItems?: number;
  nullable?: boolean;
  'x-kubernetes-preserve-unknown-fields'?: boolean;
  'x-kubernetes-int-or-string'?: boolean;
  'x-kubernetes-list-type'?: 'map' | 'set' | 'atomic';
  'x-kubernetes-list-map-keys'?: string[];
  'x-kubernetes-map-type'?: 'granular' | 'atomic';
};

type Definition = {
  kind: string;
  spec: {
    group: string;
    names: { plural: string };
    versions: { name: string; schema: { openAPIV3Schema: Schema } }[];
  };
};

const anything: Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };

/** Crossplane adds these fields when it generates a CRD from an XRD. */
const withCrossplaneFields = (schema: Schema): Schema => ({
  ...schema,
  properties: {
    ...schema.properties,
    spec: {
      type: 'object',
      ...schema.properties?.spec,
      properties: { ...schema.properties?.spec?.properties, crossplane: anything },
    },
    status: {
      type: 'object',
      ...schema.properties?.status,
      properties: {
        ...schema.properties?.status?.properties,
        crossplane: anything,
        conditions: {
          type: 'array',
          items: anything,
          'x-kubernetes-list-type': 'map',
          'x-kubernetes-list-map-keys': ['type'],
        },
      },
    },
  },
});

/** The schemas of our own kinds, keyed by `group/version/plural`. */
export const ownSchemas = (root = path.resolve(import.meta.dirname, '../../..')): Map<string, Schema> => {
  const found = new Map<string, Schema>();
  for (const directory of ['runtime/crds', 'xrds']) {
    for (const file of readdirSync(path.join(root, directory))) {
      if (!file.endsWith('.yaml')) continue;
      const { kind, spec } = parse(readFileSync(path.join(root, directory, file), 'utf8')) as Definition;
      for (const version of spec.versions) {
        const schema = version.schema.openAPIV3Schema;
        found.set(
          `${spec.group}/${version.name}/${spec.names.plural}`,
          kind === 'CompositeResourceDefinition' ? withCrossplaneFields(schema) : schema,
        );
      }
    }
  }
  return found;
};

/**
 * Values that have already passed validation, with their schema. Most of an updated object was validated by an earlier
 * write.
 */
const validated = new WeakMap<object, Schema>();

/** Prunes unknown fields and applies defaults. The top-level `metadata` is left unchanged. */
export const pruneAndDefault = <T extends Json>(schema: Schema, value: T, root = true): T => {
  if (typeof value !== 'object' || value === null || validated.get(value) === schema) return value;
  if (Array.isArray(value)) {
    const { items } = schema;
    return items === undefined ? value : (value.map((item) => pruneAndDefault(items, item, false)) as T);
  }
  const result: JsonObject = { ...value };
  for (const [key, property] of Object.entries(schema.properties ?? {})) {
    if (result[key] === undefined && property.default !== undefined) result[key] = property.default;
  }
  for (const [key, child] of Object.entries(result)) {
    if (root && ['apiVersion', 'kind', 'metadata'].includes(key)) continue;
    const known = schema.properties?.[key];
    if (known !== undefined) result[key] = pruneAndDefault(known, child, false);
    else if (isObject(schema.additionalProperties)) {
      result[key] = pruneAndDefault(schema.additionalProperties as Schema, child, false);
    } else if (schema['x-kubernetes-preserve-unknown-fields'] !== true && schema.additionalProperties !== true) {
      delete result[key];
    }
  }
  return result as T;
};

const patterns = new Map<string, RegExp>();

/** Caches compiled patterns, because a scenario checks the same ones thousands of times. */
const compilePattern = (source: string): RegExp => {
  const pattern = patterns.get(source) ?? new RegExp(source);
  patterns.set(source, pattern);
  return pattern;
};

const typeOf = (value: Json): string =>
  value === null
    ? 'null'
    : Array.isArray(value)
      ? 'array'
      : typeof value === 'number' && Number.isInteger(value)
        ? 'integer'
        : typeof value;

/**
 * Returns validation errors, worded like the API server's. CEL rules are left to the tests against a real API server.
 */
export const validationErrors = (schema: Schema, value: Json, at = ''): string[] => {
  if (typeof value === 'object' && value !== null && validated.get(value) === schema) return [];
  const type = typeOf(value);
  if (value === null) return schema.nullable === true ? [] : [`${at}: Invalid value: null`];
  if (schema['x-kubernetes-int-or-string'] === true) {
    return type === 'integer' || type === 'string' ? [] : [`${at}: Invalid value: must be an integer or a string`];
  }
  if (schema.type !== undefined && schema.type !== type && !(schema.type === 'number' && type === 'integer')) {
    return [`${at}: Invalid value: "${type}": must be of type ${schema.type}`];
  }
  const errors: string[] = [];
  const addError = (why: string): void => void errors.push(`${at}: Invalid value: ${JSON.stringify(value)}: ${why}`);
  if (schema.enum !== undefined && !schema.enum.includes(value))
    addError(`supported values: ${schema.enum.join(', ')}`);
  if (typeof value === 'string') {
    if (schema.pattern !== undefined && !compilePattern(schema.pattern).test(value))
      addError(`should match ${schema.pattern}`);
    if (schema.minLength !== undefined && value.length < schema.minLength)
      addError(`at least ${schema.minLength} chars`);
    if (schema.maxLength !== undefined && value.length > schema.maxLength)
      addError(`at most ${schema.maxLength} chars`);
  }
  if (typeof value === 'number') {
    if (schema.minimum !== undefined && value < schema.minimum) addError(`at least ${schema.minimum}`);
    if (schema.maximum !== undefined && value > schema.maximum) addError(`at most ${schema.maximum}`);
  }
  if (Array.isArray(value)) {
    if (schema.minItems !== undefined && value.length < schema.minItems) addError(`at least ${schema.minItems} items`);
    if (schema.maxItems !== undefined && value.length > schema.maxItems) addError(`at most ${schema.maxItems} items`);
    const { items } = schema;
    if (items !== undefined)
      value.forEach((item, n) => void errors.push(...validationErrors(items, item, `${at}[${n}]`)));
  }
  if (isObject(value)) {
    for (const key of schema.required ?? []) if (value[key] === undefined) errors.push(`${at}.${key}: Required value`);
    for (const [key, child] of Object.entries(value)) {
      const known =
        schema.properties?.[key] ??
        (isObject(schema.additionalProperties) ? (schema.additionalProperties as Schema) : undefined);
      if (known !== undefined && !(at === '' && key === 'metadata'))
        errors.push(...validationErrors(known, child, `${at}.${key}`));
    }
  }
  if (typeof value === 'object' && errors.length === 0) validated.set(value, schema);
  return errors;
};

export type ListType = { kind: 'map'; keys: string[] } | { kind: 'set' } | { kind: 'atomic' };

/** The server-side apply merge keys of lists in built-in kinds, by field name at any depth. */
const builtInMaps: Record<string, string[]> = {
  conditions: ['type'],
  containers: ['name'],
  env: ['name'],
  ephemeralContainers: ['name'],
  hostAliases: ['ip'],
  imagePullSecrets: ['name'],
  initContainers: ['name'],
  ownerReferences: ['uid'],
  topologySpreadConstraints: ['topologyKey', 'whenUnsatisfiable'],
  volumeDevices: ['devicePath'],
  volumeMounts: ['mountPath'],
  volumes: ['name'],
};

/** How server-side apply merges the list at this path, which consists of field names only (no list items). */
export const listTypeAt = (schema: Schema | undefined, fields: readonly string[]): ListType => {
  const last = fields.at(-1) ?? '';
  if (fields[0] === 'metadata') {
    if (last === 'finalizers') return { kind: 'set' };
    if (last === 'ownerReferences') return { kind: 'map', keys: ['uid'] };
    return { kind: 'atomic' };
  }
  if (schema !== undefined) {
    let at: Schema | undefined = schema;
    for (const field of fields) {
      at = at.type === 'array' ? at.items : at;
      at =
        at?.properties?.[field] ??
        (isObject(at?.additionalProperties) ? (at.additionalProperties as Schema) : undefined);
      if (at === undefined) return { kind: 'atomic' };
    }
    const kind = at['x-kubernetes-list-type'];
    if (kind === 'map') return { kind, keys: at['x-kubernetes-list-map-keys'] ?? [] };
    return { kind: kind ?? 'atomic' };
  }
  if (last === 'ports') {
    return fields.includes('containers') || fields.includes('initContainers')
      ? { kind: 'map', keys: ['containerPort', 'protocol'] }
      : { kind: 'map', keys: ['port', 'protocol'] };
  }
  const keys = builtInMaps[last];
  return keys === undefined ? { kind: 'atomic' } : { kind: 'map', keys };
};
