/** Writes the answer of `recover` for people: first how nothing is lost, and last how to give data up. */
import type { Reason } from '../../../api/reasons.ts';
import { commandsText, indented } from '../../advice/explain-text.ts';
import { becauseText, headText, inFull, notShownText } from '../../cluster/status-text.ts';
import { ago, type Page, paint, sections, table, wrap } from '../../util/terminal.ts';
import type { ClusterRecovery, DataLeft } from './model.ts';

const COPIED: Reason = 'VolumeCopied';

/** Members of a copy cannot come back, and its recovery gives no data up. */
const isCopy = ({ troubles }: ClusterRecovery): boolean =>
  troubles.length > 0 && troubles.every(({ reason }) => reason === COPIED);

const COPY_NOTE = '1. The original cluster is not affected by a recovery of its copy';

const returnText = (page: Page, { actions, troubles, stage }: ClusterRecovery, now: number): string[] => [
  paint(page, 'bold', '1. Bring the other members back if you can. Then nothing is lost'),
  ...(stage === 'Returning'
    ? indented(page, 'They may return by themselves. Wait: the operator does not offer to give data up yet.')
    : []),
  ...troubles.flatMap((trouble) => indented(page, `${trouble.member}: ${inFull(now, trouble)}`)),
  ...commandsText(page, actions),
];

const rowOf = ({ kind, name, revision = '?', takenAt, loses }: DataLeft, now: number): string[] => [
  name,
  kind.toLowerCase(),
  revision,
  ago(now, takenAt) ?? '-',
  loses,
];

const dataText = (page: Page, { data }: ClusterRecovery, now: number): string[] => [
  paint(page, 'bold', '2. See what is left, and what you would lose by continuing with it'),
  ...(data.length === 0
    ? indented(page, 'The operator knows of no member and no snapshot with data.')
    : table(
        { ...page, width: page.width - 4 },
        ['DATA', 'KIND', 'REVISION', 'TAKEN', 'LOST'],
        data.map((one) => rowOf(one, now)),
      ).map((line) => `    ${line}`)),
];

const WHAT_FOLLOWS =
  'The operator makes a new cluster from a copy of this data, and keeps the old volumes until all members serve. Cluster ID and revisions change, so clients have to begin their watches anew. The line can stay afterwards: it counts only once. More: docs/runbooks/quorum-loss.md';

const consentText = (page: Page, recovery: ClusterRecovery): string[] => {
  const { consents, keptBy, unheard } = recovery;
  if (consents.length === 0) return [];
  if (unheard.length > 0) {
    return [
      paint(page, 'bad', `3. Wait until ${unheard.join(' and ')} can be asked`),
      ...indented(
        page,
        'It runs, and may have more data than the snapshots. Only if you know that its data is of no use, name a snapshot with --from.',
      ),
    ];
  }
  const where =
    keptBy === undefined
      ? 'Add this line to spec of the EtcdCluster. At a terminal, or with --yes, this program does it for you:'
      : `${keptBy} manages this claim, so add this line to spec of the EtcdCluster in Git:`;
  return [
    isCopy(recovery)
      ? paint(page, 'bold', '3. Give the copy its own cluster ID')
      : paint(page, 'bad', '3. Only if their data is lost for good: consent to that'),
    ...indented(page, WHAT_FOLLOWS),
    ...indented(page, where),
    ...consents.map(
      ({ line }, at) => `      ${line}${at === 0 ? '' : '   # only if the data in the first line cannot be used'}`,
    ),
  ];
};

/** One line for each step of the operator. Undefined while it waits for a person. */
export const progressText = ({ progress, stage, name, lost, state }: ClusterRecovery): string | undefined =>
  stage === 'NotLost'
    ? `${name} has its quorum. ${lost === undefined ? 'There is nothing to recover.' : `${state === 'Healthy' ? 'All members serve. ' : ''}The last recovery, ${lost}`}`
    : progress === undefined
      ? undefined
      : `${progress}.`;

export const recoveryText = (page: Page, recovery: ClusterRecovery): string => {
  const { at, runtimeProblem, stage, notShown } = recovery;
  const now = Date.parse(at);
  const isOpen = stage === 'Undecided' || stage === 'Returning';
  const progress = progressText(recovery);
  return sections(
    runtimeProblem === undefined ? [] : wrap(runtimeProblem, page.width).map((line) => paint(page, 'bad', line)),
    stage === 'NotLost' ? [] : headText(page, recovery),
    ...(isOpen
      ? [
          becauseText(page, recovery),
          isCopy(recovery) ? [paint(page, 'bold', COPY_NOTE)] : returnText(page, recovery, now),
          dataText(page, recovery, now),
          consentText(page, recovery),
        ]
      : []),
    progress === undefined ? [] : wrap(progress, page.width),
    notShownText(page, notShown),
  );
};
