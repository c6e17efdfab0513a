/** The text and JSON output of `npm run policy`. CI jobs parse the JSON, so never rename or remove its fields. */
import type { Change, Preview, Rollout } from './policy-preview.ts';

export type Line = {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly file: string;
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

export const summaryOf = (lines: readonly Line[], policies: number): Summary => {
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

export const textOf = ({ objects, namespacesWithoutLabels, summary }: Report): string => {
  const { policies, refused, broken, changeAtOnce, changeWithNextEdit, restarts } = summary;
  const changing = (count: number, when: string): string[] =>
    count === 0 ? [] : [`${count} ${count === 1 ? 'changes' : 'change'} ${when}`];
  const counts = [
    `${counted(summary.objects, 'object')}, ${counted(policies, 'policy', 'policies')}: ${refused} refused, ${broken} broken`,
    ...changing(changeAtOnce, `immediately (${restarting(restarts)})`),
    ...changing(changeWithNextEdit, 'with the next edit'),
  ];
  const unknown = namespacesWithoutLabels.join(', ');
  const note = unknown === '' ? '' : `No Namespace object found, treated as unlabeled: ${unknown}\n`;
  return `${objects.map(blockOf).join('')}${note}${counts.join('; ')}\n`;
};

const counted = (count: number, one: string, several = `${one}s`): string => `${count} ${count === 1 ? one : several}`;

const restarting = (members: number): string =>
  members === 0 ? 'no member restarts' : `${counted(members, 'member')} ${members === 1 ? 'restarts' : 'restart'}`;

/** The report for one object. Empty if the policies do not affect it. */
const blockOf = (line: Line): string => {
  const said = [
    ...perPolicy('refused by', line.refused),
    ...line.broken.map((problem) => `broken: ${problem}`),
    ...givenBy(line.given),
    ...perPolicy('if enforced, refused by', line.audited.refused),
    ...perPolicy('if enforced, set by', line.audited.given),
    ...changeOf('changes immediately', line.atOnce),
    ...changeOf('changes with the next edit', line.nextEdit),
  ];
  const kind = line.kind === 'EtcdCluster' ? '' : ` (${line.kind})`;
  return said.length === 0
    ? ''
    : `${line.namespace}/${line.name}${kind}\n${said.map((each) => `  ${each}\n`).join('')}`;
};

const perPolicy = (what: string, said: { readonly [policy: string]: string }): string[] =>
  Object.entries(said).map(([policy, text]) => `${what} ${policy}: ${text}`);

const givenBy = (given: Preview['given']): string[] => {
  const fields = Object.groupBy(Object.keys(given), (field) => given[field] ?? '');
  return Object.entries(fields).map(([policy, names = []]) => `set by ${policy}: ${names.join(', ')}`);
};

const changeOf = (when: string, change: Change | undefined): string[] => {
  if (change === undefined) return [];
  const { fields, restarts } = change;
  return [`${when}: ${fields.join(', ')} (${restarting(restarts)})`];
};
