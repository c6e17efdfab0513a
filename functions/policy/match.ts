/** Matches EtcdPolicies to namespaces. As in `limits.ts`, the function and the API server use the same expression. */
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import { parse } from './cel.ts';

/** Builds a CEL expression that tests whether a label selector matches. Both arguments are names of CEL variables. */
export const selectorExpression = (selector: string, labels: string): string => {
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

const expression = parse(selectorExpression('selector', 'labels'));

export const matchesNamespace = (policy: EtcdPolicy, namespaceLabels: { readonly [key: string]: string }): boolean =>
  expression({ selector: policy.spec.match?.namespaces ?? {}, labels: namespaceLabels }) === true;
