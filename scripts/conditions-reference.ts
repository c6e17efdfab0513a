/** Generates the reference of conditions and reasons from api/conditions.ts and api/reasons.ts. */
import { CONDITIONS } from '../api/conditions.ts';
import { REASONS } from '../api/reasons.ts';
import { page, table } from './api-reference.ts';

const rows = (entries: Readonly<Record<string, string>>): string[][] =>
  Object.entries(entries).map(([name, text]) => [`\`${name}\``, text]);

export const conditionsReference = (): [path: string, text: string] => [
  'docs/reference/conditions.md',
  page([
    '# Conditions and reasons',
    '`kubectl describe` shows the conditions of an object. A reason has the same meaning in conditions, Events, logs and metrics.',
    'Messages are human-readable and may change. Automation should read the reason, `status.conditionDetails` of the [EtcdQuorum](api/etcdquorum.md) and `status.readyDetails` of the [EtcdMember](api/etcdmember.md).',
    ...Object.entries(CONDITIONS).flatMap(([kind, conditions]) => [
      `## ${kind}`,
      table(['Condition', 'True means'], rows(conditions)),
    ]),
    '## Reasons',
    table(
      ['Reason', 'Meaning and next step'],
      rows(REASONS).sort(([a = ''], [b = '']) => a.localeCompare(b, 'en')),
    ),
  ]),
];
