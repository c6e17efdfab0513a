/** Evaluates the CEL expressions from `limits.ts` as the API server does. */
import { Environment } from '@marcbachmann/cel-js';
import { compare } from '../../api/util/quantity.ts';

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
  .registerFunction('string.replace(string, string): string', (text: string, from: string, to: string) =>
    text.replaceAll(from, () => to),
  );

export type Expression = (variables: { readonly [name: string]: unknown }) => unknown;

export const parse = (cel: string): Expression => environment.parse(cel);
