/** The text and JSON output of `kubectl etcd validate`. CI jobs parse the JSON, so never rename or remove its fields. */
import { plainText } from '../../api/util/plain-text.ts';
import { pluralize } from '../../api/util/pluralize.ts';
import type { Change, Preview, Rollout } from './preview.ts';

export type Line = {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly file: string;
  /** What the API server would warn about. Absent if there is nothing. */
  readonly warnings?: readonly string[];
} & Preview &
  Partial<Rollout>;

export type Summary = {
  readonly objects: number;
  readonly policies: number;
  /** This and the next three fields count objects. */
  readonly refused: number;
  readonly broken: number;
  readonly changeAtOnce: number;
  readonly changeWithNextEdit: number;
  /** The number of members that restart as soon as the policies are applied. */
  readonly restarts: number;
};

export type Report = {
  readonly objects: readonly Line[];
  /** Namespaces without a Namespace object in the files, which are treated as unlabeled. */
  readonly namespacesWithoutLabels: readonly string[];
  readonly summary: Summary;
};

export const summarize = (lines: readonly Line[], policies: number): Summary => {
  const count = (is: (line: Line) => boolean): number => lines.filter(is).length;
  return {
    objects: lines.length,
    policies,
    refused: count(({ refused }) => Object.keys(refused).length > 0),
    broken: count(({ broken }) => broken.length > 0),
    changeAtOnce: count(({ atOnce }) => atOnce !== undefined),
    changeWithNextEdit: count(({ nextEdit }) => nextEdit !== undefined),
    restarts: lines.reduce((sum, { atOnce }) => sum + (atOnce?.restarts ?? 0), 0),
  };
};

const MAX_LINE_LENGTH = 20_000;

/** Messages quote the user's files, which must neither control the terminal nor add lines to a CI log. */
export const formatLines = (lines: readonly string[], indent = ''): string =>
  lines.map((line) => `${indent}${plainText(line, MAX_LINE_LENGTH)}\n`).join('');

/** Quotes an invalid name, which could otherwise make its line look like the summary. */
const formatName = (name: string): string => (/^[\w.-]*$/.test(name) ? name : JSON.stringify(name));

export const formatReport = ({ objects, namespacesWithoutLabels, summary }: Report): string => {
  const { policies, refused, broken, changeAtOnce, changeWithNextEdit, restarts } = summary;
  const changing = (count: number, when: string): string[] =>
    count === 0 ? [] : [`${count} ${count === 1 ? 'changes' : 'change'} ${when}`];
  const counts = [
    `${pluralize(summary.objects, 'object')}, ${pluralize(policies, 'policy', 'policies')}: ${refused} refused, ${broken} broken`,
    ...changing(changeAtOnce, `in waves (${formatRestarts(restarts)})`),
    ...changing(changeWithNextEdit, 'with the next edit'),
  ];
  const unknown = namespacesWithoutLabels.map(formatName).join(', ');
  const notes = unknown === '' ? [] : [`No Namespace object found, treated as unlabeled: ${unknown}`];
  return objects.map(formatObject).join('') + formatLines([...notes, counts.join('; ')]);
};

const formatRestarts = (members: number): string =>
  members === 0 ? 'no member restarts' : `${pluralize(members, 'member')} ${members === 1 ? 'restarts' : 'restart'}`;

/** The report for one object. Empty if the policies do not affect it. */
const formatObject = (line: Line): string => {
  const messages = [
    ...perPolicy('refused by', line.refused),
    ...line.broken.map((problem) => `broken: ${problem}`),
    ...(line.warnings ?? []).map((warning) => `warning: ${line.file}: ${warning}`),
    ...formatGiven(line.given),
    ...perPolicy('if enforced, refused by', line.audited.refused),
    ...perPolicy('if enforced, set by', line.audited.given),
    ...formatChange('changes in waves', line.atOnce),
    ...formatChange('changes with the next edit', line.nextEdit),
  ];
  const kind = line.kind === 'EtcdCluster' ? '' : ` (${formatName(line.kind)})`;
  const title = `${formatName(line.namespace)}/${formatName(line.name)}${kind}`;
  return messages.length === 0 ? '' : formatLines([title]) + formatLines(messages, '  ');
};

const perPolicy = (what: string, messages: { readonly [policy: string]: string }): string[] =>
  Object.entries(messages).map(([policy, text]) => `${what} ${policy}: ${text}`);

const formatGiven = (given: Preview['given']): string[] => {
  const fields = Object.groupBy(Object.keys(given), (field) => given[field] ?? '');
  return Object.entries(fields).map(([policy, names = []]) => `set by ${policy}: ${names.join(', ')}`);
};

const formatChange = (when: string, change: Change | undefined): string[] => {
  if (change === undefined) return [];
  const { fields, restarts } = change;
  return [`${when}: ${fields.join(', ')} (${formatRestarts(restarts)})`];
};
