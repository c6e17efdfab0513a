/** Formats the output of `policy`: a compliance summary, then each field with its source. */

import { withDocURLs } from '../../../api/docs.ts';
import type { EtcdPolicyLimits, EtcdPolicyLimitsVersions } from '../../../api/generated/etcdpolicy.gen.ts';
import { pluralize } from '../../../api/util/pluralize.ts';
import { formatCause, notShownText } from '../../cluster/status-text.ts';
import { type Cell, colourize, labelled, type Page, sections, table } from '../../util/terminal.ts';
import type { ClusterPolicies, EffectiveField, MatchedPolicy } from './model.ts';

const headline = ({ name, state, fields }: ClusterPolicies): string => {
  const given = fields.filter(({ policy }) => policy !== undefined).length;
  const gets =
    given === 0 ? `${name} gets no fields from policies` : `${name} gets ${pluralize(given, 'field')} from policies`;
  switch (state) {
    case 'Kept':
      return `${gets} and complies with all limits.`;
    case 'Violated':
      return `${gets}, but violates a limit. The running cluster is not affected.`;
    case 'Refused':
      return `A policy rejects the current spec of ${name}. A running cluster keeps the last accepted spec.`;
    case 'Unmatched':
      return `No policy applies to ${name}: its spec is used as written, without limits.`;
    case 'Missing':
      return `This Kubernetes cluster has no EtcdPolicy, so no limits apply to ${name}. The operator ships with a baseline policy: see docs/guides/policies.md#the-baseline`;
    case 'Unknown':
      return `Cannot determine whether ${name} complies with the policies: the operator has not evaluated its spec yet, or you cannot read it.`;
  }
};

const formatValue = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value));

const fieldRow = ({ field, value, policy, insteadOf }: EffectiveField): Cell[] => {
  const others = insteadOf.map((overridden) => `${formatValue(overridden.value)} from ${overridden.policy}`).join(', ');
  return [
    field,
    { text: policy ?? 'spec', tone: policy === undefined ? undefined : 'bold' },
    `${formatValue(value)}${others === '' ? '' : `, instead of ${others}`}`,
  ];
};

const MODES = { Enforce: 'applies defaults, rejects violations', Audit: 'only warns' } as const;

const policyRow = ({ name, order, mode, patches }: MatchedPolicy, given: readonly EffectiveField[]): Cell[] => {
  const fields = given.filter(({ policy }) => policy === name).length;
  const contributions = [
    ...(fields === 0 ? [] : [pluralize(fields, 'field')]),
    ...(patches.length === 0 ? [] : [`patches for ${patches.join(', ')}`]),
  ];
  return [
    name,
    order === undefined ? '-' : String(order),
    mode === undefined ? '-' : `${mode}: ${MODES[mode]}`,
    contributions.join(', ') || '-',
  ];
};

/** The limits that are maximum quantities. The others list the allowed values. */
const AMOUNTS: ReadonlySet<string> = new Set(['storageSize', 'memory', 'cpu'] satisfies (keyof EtcdPolicyLimits)[]);

const formatLimit = (limit: string, value: unknown): string => {
  if (AMOUNTS.has(limit)) return `at most ${value}`;
  if (Array.isArray(value)) return value.length === 0 ? 'none' : value.join(', ');
  const { from, below } = value as EtcdPolicyLimitsVersions;
  return [from === undefined ? [] : `from ${from}`, below === undefined ? [] : `below ${below}`].flat().join(', ');
};

const limitRows = ({ name, limits = {} }: MatchedPolicy): Cell[][] =>
  Object.entries(limits).map(([limit, value]) => [limit, name, formatLimit(limit, value)]);

const remarks = (page: Page, { name, mode, violation, waiting, audited }: MatchedPolicy): string[] => [
  ...(violation === undefined
    ? []
    : labelled(
        page,
        'Not allowed',
        [`by ${name}${mode === 'Audit' ? ', which only warns' : ''}: ${violation}`],
        'warn',
      )),
  ...(waiting === undefined ? [] : labelled(page, 'Next edit', [`applies from ${name}: ${waiting}`])),
  ...(audited === undefined
    ? []
    : labelled(page, 'Audited', [`in Enforce mode, ${name} would set: ${audited}`], 'dim')),
];

export const policyText = (page: Page, report: ClusterPolicies): string => {
  const { policies, fields, refusal, state, notShown } = report;
  const limits = policies.flatMap(limitRows);
  return sections(
    [
      colourize(
        page,
        state === 'Refused' ? 'bad' : state === 'Violated' ? 'warn' : 'bold',
        withDocURLs(headline(report)),
      ),
    ],
    [
      ...(refusal === undefined ? [] : labelled(page, 'Reason', [formatCause(Date.parse(report.at), refusal)], 'bad')),
      ...policies.flatMap((policy) => remarks(page, policy)),
    ],
    policies.length === 0
      ? []
      : table(
          page,
          ['POLICY', 'ORDER', 'MODE', 'SETS'],
          policies.map((policy) => policyRow(policy, fields)),
        ),
    fields.length === 0 ? [] : table(page, ['FIELD', 'FROM', 'VALUE'], fields.map(fieldRow)),
    limits.length === 0 ? [] : table(page, ['LIMIT', 'POLICY', 'ALLOWED IN THE SPEC'], limits),
    notShownText(page, notShown),
  );
};
