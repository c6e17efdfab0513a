/**
 * Evaluates the CEL expressions from `limits.ts` and from the schemas as the API server does. They must avoid what the
 * library does differently: its patterns are JavaScript's, which have no `(?i)`, and its `timestamp()` is laxer.
 */
import { Environment } from '@marcbachmann/cel-js';
import { compare, quantityToNumber } from '../../api/util/quantity.ts';

/** An amount such as 8Gi, as returned by `quantity()` in Kubernetes CEL. */
class Quantity {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

const environment = new Environment({
  unlistedVariablesAreDyn: true,
  // A spec is arbitrary JSON, so its lists and maps can mix types.
  homogeneousAggregateLiterals: false,
  enableOptionalTypes: true,
})
  .registerType('Quantity', Quantity)
  .registerFunction('quantity(string): Quantity', (text: string) => new Quantity(text))
  .registerFunction('Quantity.compareTo(Quantity): int', (a: Quantity, b: Quantity) => BigInt(compare(a.text, b.text)))
  .registerFunction('Quantity.isLessThan(Quantity): bool', (a: Quantity, b: Quantity) => compare(a.text, b.text) < 0)
  .registerFunction('Quantity.isGreaterThan(Quantity): bool', (a: Quantity, b: Quantity) => compare(a.text, b.text) > 0)
  .registerFunction('isQuantity(string): bool', (text: string) => quantityToNumber(text) !== undefined)
  .registerFunction('list.sum(): int', (items: bigint[]) => items.reduce((sum, item) => sum + item, 0n))
  .registerFunction('string.replace(string, string): string', (text: string, from: string, to: string) =>
    text.replaceAll(from, () => to),
  );

export type Expression = (variables: { readonly [name: string]: unknown }) => unknown;

export const parse = (cel: string): Expression => environment.parse(cel);
