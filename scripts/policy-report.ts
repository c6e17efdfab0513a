/** The output of `npm run policy`, as text and as JSON. Pipelines read the JSON, so add fields, but do not rename or remove any. */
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
  /** How many objects have something that is refused, and so on. */
  readonly refused: number;
  readonly broken: number;
  readonly changeAtOnce: number;
  readonly changeWithNextEdit: number;
  /** How many members restart at once. */
  readonly restarts: number;
};

export type Report = {
  readonly objects: readonly Line[];
  /** Namespaces without a Namespace object in the files. They were judged as if they had no labels. */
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
    ...changing(changeAtOnce, `at once (${restarting(restarts)})`),
    ...changing(changeWithNextEdit, 'with the next edit'),
  ];
  const unknown = namespacesWithoutLabels.join(', ');
  const note = unknown === '' ? '' : `No Namespace object, so judged as without labels: ${unknown}\n`;
  return `${objects.map(blockOf).join('')}${note}${counts.join('; ')}\n`;
};

const counted = (count: number, one: string, several = `${one}s`): string => `${count} ${count === 1 ? one : several}`;

const restarting = (members: number): string =>
  members === 0 ? 'no member restarts' : `${counted(members, 'member')} ${members === 1 ? 'restarts' : 'restart'}`;

/** Empty if there is nothing to say. */
const blockOf = (line: Line): string => {
  const said = [
    ...perPolicy('refused by', line.refused),
    ...line.broken.map((problem) => `broken: ${problem}`),
    ...givenBy(line.given),
    ...perPolicy('in mode Enforce, refused by', line.audited.refused),
    ...perPolicy('in mode Enforce, gets from', line.audited.given),
    ...changeOf('changes at once', line.atOnce),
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
  return Object.entries(fields).map(([policy, names = []]) => `gets from ${policy}: ${names.join(', ')}`);
};

const changeOf = (when: string, change: Change | undefined): string[] => {
  if (change === undefined) return [];
  const { fields, restarts } = change;
  return [`${when}: ${fields.join(', ')} (${restarting(restarts)})`];
};
