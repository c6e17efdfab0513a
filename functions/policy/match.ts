/** Which namespaces an EtcdPolicy is for. Function and API server use the same expression, as for `limits.ts`. */
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import { parse } from './cel.ts';

/** Writes the CEL that tells whether the selector matches the labels. Both are names of maps in the expression. */
export const matching = (selector: string, labels: string): string => {
  const has = `rule.key in ${labels}`;
  const listed = `${has} && ${labels}[rule.key] in rule.?values.orValue([])`;
  const byOperator =
    `rule.operator == 'In' ? ${listed} : rule.operator == 'NotIn' ? !(${listed}) : ` +
    `rule.operator == 'Exists' ? ${has} : !(${has})`;
  return (
    `${selector}.?matchLabels.orValue({}).all(key, key in ${labels} && ${labels}[key] == ${selector}.matchLabels[key]) && ` +
    `${selector}.?matchExpressions.orValue([]).all(rule, ${byOperator})`
  );
};

const expression = parse(matching('selector', 'labels'));

export const isFor = (policy: EtcdPolicy, namespaceLabels: { readonly [key: string]: string }): boolean =>
  expression({ selector: policy.spec.match?.namespaces ?? {}, labels: namespaceLabels }) === true;
