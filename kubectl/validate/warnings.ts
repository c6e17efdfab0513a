/** Evaluates the admission policies that warn about a new object. With GitOps, nobody sees the API server's warnings. */

import { parseAllDocuments } from 'yaml';
import { parse } from '../../functions/policy/cel.ts';
import { DEFINITIONS } from './definitions.ts';
import { toCel } from './rules.ts';

type AdmissionPolicy = {
  readonly matchConstraints: { readonly resourceRules: readonly { readonly resources: readonly string[] }[] };
  readonly variables?: readonly { readonly name: string; readonly expression: string }[];
  readonly validations: readonly {
    readonly expression: string;
    readonly message?: string;
    readonly messageExpression?: string;
  }[];
};

export type Warner = (kind: string, spec: object) => string[];

const compile = ({ matchConstraints, variables = [], validations }: AdmissionPolicy): Warner => {
  const resources = matchConstraints.resourceRules.flatMap((rule) => rule.resources);
  const definitions = variables.map(({ name, expression }) => [name, parse(expression)] as const);
  const checks = validations.map(({ expression, message, messageExpression = JSON.stringify(message) }) => ({
    holds: parse(expression),
    explain: parse(messageExpression),
  }));
  return (kind, spec) => {
    if (!resources.includes(`${kind.toLowerCase().replace(/y$/, 'ie')}s`)) return [];
    const context = { object: toCel({ spec }), variables: {} as Record<string, unknown> };
    try {
      for (const [name, evaluate] of definitions) context.variables[name] = evaluate(context);
      return checks.flatMap(({ holds, explain }) => (holds(context) === false ? String(explain(context)) : []));
    } catch {
      // These policies have the failurePolicy Ignore, for values that the function rejects, such as a quota that is no number.
      return [];
    }
  };
};

export const createWarner = (): Warner => {
  const policies = Object.entries(DEFINITIONS)
    .flatMap(([path, text]) => (path.startsWith('deploy/') ? parseAllDocuments(text) : []))
    .map((document) => document.toJS())
    .flatMap(({ kind, spec }) => (kind === 'ValidatingAdmissionPolicy' ? compile(spec) : []));
  return (kind, spec) => policies.flatMap((warn) => warn(kind, spec));
};
