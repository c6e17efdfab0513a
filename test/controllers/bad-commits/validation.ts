/**
 * Validates an update of an EtcdCluster with the schema and the CEL rules of its XRD, which the fake API server lacks.
 * test/schema/bad-commits.test.ts checks that a real API server comes to the same result for each commit.
 */
import { Environment } from '@marcbachmann/cel-js';
import { API_VERSION } from '../../../api/names.ts';
import { compare, quantityToNumber } from '../../../api/util/quantity.ts';
import {
  isObject,
  type Json,
  ownSchemas,
  pruneAndDefault,
  type Schema,
  validationErrors,
} from '../../fakes/fake-kube-schema.ts';

type RuleSchema = Schema & { readonly 'x-kubernetes-validations'?: readonly { rule: string; message: string }[] };

class Quantity {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

const environment = new Environment({
  unlistedVariablesAreDyn: true,
  homogeneousAggregateLiterals: false,
  enableOptionalTypes: true,
})
  .registerType('Quantity', Quantity)
  .registerFunction('quantity(string): Quantity', (text: string) => new Quantity(text))
  .registerFunction('isQuantity(string): bool', (text: string) => quantityToNumber(text) !== undefined)
  .registerFunction('Quantity.compareTo(Quantity): int', (a: Quantity, b: Quantity) => BigInt(compare(a.text, b.text)))
  .registerFunction('list.sum(): int', (items: bigint[]) => items.reduce((sum, item) => sum + item, 0n))
  .registerFunction('string.replace(string, string): string', (text: string, from: string, to: string) =>
    text.replaceAll(from, to),
  );

const compiled = new Map<string, (variables: object) => unknown>();

const holds = (rule: string, variables: object): boolean => {
  // JavaScript has no flags within a pattern.
  const expression = compiled.get(rule) ?? environment.parse(rule.replaceAll('(?i)', ''));
  compiled.set(rule, expression);
  return expression(variables) === true;
};

/** CEL takes a JavaScript number for a double. */
const toCel = (value: Json | undefined): unknown =>
  JSON.parse(JSON.stringify(value ?? null), (_, part) => (Number.isInteger(part) ? BigInt(part) : part));

const brokenRules = (schema: RuleSchema | undefined, value: Json, old: Json | undefined, at = ''): string[] => {
  if (schema === undefined) return [];
  // The fake API server skips the patterns of quantities.
  if (typeof value === 'string' && !new RegExp(schema.pattern ?? '').test(value)) return [`${at} has the wrong format`];
  const own = (schema['x-kubernetes-validations'] ?? [])
    .filter(({ rule }) => old !== undefined || !rule.includes('oldSelf'))
    .filter(({ rule }) => !holds(rule, { self: toCel(value), oldSelf: toCel(old) }))
    .map(({ message }) => message);
  if (Array.isArray(value)) return [...own, ...value.flatMap((item) => brokenRules(schema.items, item, undefined, at))];
  const fields = isObject(value) ? Object.entries(value) : [];
  return [
    ...own,
    ...fields.flatMap(([name, field]) =>
      brokenRules(schema.properties?.[name], field, isObject(old) ? old[name] : undefined, `${at}.${name}`),
    ),
  ];
};

const schema = ownSchemas().get(`${API_VERSION}/etcdclusters`) ?? {};

/** Why the API server rejects this spec for the stored cluster. Empty if it accepts it. */
export const refusalOf = (stored: object | undefined, spec: object): string => {
  const updated = pruneAndDefault(schema, { ...stored, spec } as Json);
  const errors = validationErrors(schema, updated);
  return (errors.length > 0 ? errors : brokenRules(schema, updated, stored as Json)).join('; ');
};
