/**
 * Evaluates what Kubernetes adds to JSON Schema: CEL rules and the uniqueness of list items. The tests in test/contract/api
 * compare the results with a real API server's.
 */
import { sortedJson } from '../../api/util/sorted-json.ts';
import { type Expression, parse } from '../../functions/policy/cel.ts';
import type { Mistake } from '../files/spec-mistakes.ts';
import { isList, isRecord } from '../util/fields.ts';
import type { Schema } from './kinds.ts';

type Node = {
  readonly schema: Schema;
  readonly path: readonly string[];
  readonly value: unknown;
  /** The value before an update. List items have none. */
  readonly old: unknown;
};

/** A value and everything in it that the schema describes. */
export function* nodesOf(schema: Schema, value: unknown, old?: unknown, path: readonly string[] = []): Generator<Node> {
  yield { schema, path, value, old };
  const { items, properties, additionalProperties } = schema;
  for (const [key, inner] of isList(value) || isRecord(value) ? Object.entries(value) : []) {
    const described = items ?? properties?.[key] ?? additionalProperties;
    if (typeof described === 'object')
      yield* nodesOf(described, inner, isRecord(old) ? old[key] : undefined, [...path, key]);
  }
}

/** CEL takes a JavaScript number for a double. */
export const toCel = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value ?? null), (_, part) => (Number.isInteger(part) ? BigInt(part) : part));

const compiled = new Map<string, Expression>();

const holds = (rule: string, variables: { readonly self: unknown; readonly oldSelf: unknown }): boolean => {
  const expression = compiled.get(rule) ?? parse(rule);
  compiled.set(rule, expression);
  try {
    return expression(variables) === true;
  } catch {
    // The API server also rejects an object for which a rule fails, such as one with a date that does not exist.
    return false;
  }
};

const brokenRules = ({ schema, path, value, old }: Node): Mistake[] => {
  const rules = schema['x-kubernetes-validations']?.filter(
    ({ rule }) => old !== undefined || !rule.includes('oldSelf'),
  );
  if (rules === undefined) return [];
  const variables = { self: toCel(value), oldSelf: toCel(old) };
  return rules
    .filter(({ rule }) => !holds(rule, variables))
    .map(({ rule, message = rule, fieldPath = '' }) => ({
      path: [...path, ...fieldPath.split('.').slice(1)],
      message,
    }));
};

const duplicates = ({ schema, path, value }: Node): Mistake[] => {
  const { 'x-kubernetes-list-type': type = 'atomic', 'x-kubernetes-list-map-keys': keys } = schema;
  if (type === 'atomic' || !isList(value)) return [];
  const identities = value.map((item) => sortedJson(isRecord(item) ? (keys?.map((key) => item[key]) ?? item) : item));
  return identities.flatMap((identity, index) => {
    const at = [...path, String(index)];
    return identities.indexOf(identity) < index
      ? [{ path: at, message: `${at.join('.')} repeats an earlier item` }]
      : [];
  });
};

/** The value must have the schema's types. Without `old`, the rules that compare two versions are skipped. */
export const ruleMistakes = (schema: Schema, value: unknown, old?: unknown): Mistake[] =>
  [...nodesOf(schema, value, old)].flatMap((node) => [...duplicates(node), ...brokenRules(node)]);
