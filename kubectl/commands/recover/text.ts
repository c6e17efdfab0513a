/** Formats the output of `recover`, with the lossless option first and the recovery that loses data last. */
import type { Reason } from '../../../api/reasons.ts';
import { commandsText, indented } from '../../advice/explain-text.ts';
import { isIncomplete } from '../../cluster/details.ts';
import type { State } from '../../cluster/health.ts';
import { formatCause, headText, notShownText, reasonText } from '../../cluster/status-text.ts';
import { ago, colourize, type Page, sections, table, wrap } from '../../util/terminal.ts';
import type { ClusterRecovery, RecoverySource } from './model.ts';

const COPIED: Reason = 'VolumeCopied';

/** The members of a cluster copied from another namespace cannot come back, and recovering it loses no data. */
const isCopy = ({ troubles }: ClusterRecovery): boolean =>
  troubles.length > 0 && troubles.every(({ reason }) => reason === COPIED);

const COPY_NOTE = '1. Recovering this copy does not affect the original cluster';

const SEEDING_FAILED: Reason = 'SeedingFailed';

/** The user has already given up on the other members, and the chosen data could not be used. */
const hasFailed = ({ waitsFor }: ClusterRecovery): boolean => waitsFor?.reason === SEEDING_FAILED;

const adviceHeading = (page: Page, recovery: ClusterRecovery): string =>
  hasFailed(recovery)
    ? colourize(page, 'bold', '1. Find out why the chosen data could not be used')
    : colourize(page, 'bold', '1. Bring the other members back if you can, which loses no data');

const adviceText = (page: Page, { actions, troubles, stage }: ClusterRecovery, now: number): string[] => [
  ...(stage === 'Returning' && !troubles.some(({ reason }) => reason === 'ClusterSuspended')
    ? indented(page, 'Wait: they may still come back on their own, so the operator does not offer a recovery yet.')
    : []),
  ...troubles.flatMap((problem) => indented(page, `${problem.member}: ${formatCause(now, problem)}`)),
  ...commandsText(
    page,
    actions.filter(({ id }) => id !== 'saveSurvivor'),
  ),
];

const sourceRow = ({ kind, name, revision = '?', takenAt, loses }: RecoverySource, now: number): string[] => [
  name,
  kind.toLowerCase(),
  kind === 'Archive' ? `${revision} or later` : revision,
  ago(now, takenAt) ?? '-',
  loses,
];

const dataText = (page: Page, { data, actions }: ClusterRecovery, now: number): string[] => [
  colourize(page, 'bold', '2. Review the surviving data and what recovering from it would lose'),
  ...(data.length === 0
    ? indented(page, 'The operator found no snapshot, and no running member with data.')
    : table(
        { ...page, width: page.width - 4 },
        ['DATA', 'KIND', 'REVISION', 'CREATED', 'LOST'],
        data.map((source) => sourceRow(source, now)),
      ).map((line) => `    ${line}`)),
  ...commandsText(
    page,
    actions.filter(({ id }) => id === 'saveSurvivor'),
  ),
];

const RECOVERY_EFFECTS =
  'The operator creates a new cluster from a copy of this data, and keeps the old volumes until all members are serving. The cluster ID and revisions change, so clients must restart their watches. You can leave the line in place afterwards, because it applies only once. See docs/runbooks/quorum-loss.md';

const confirmationHeading = (page: Page, recovery: ClusterRecovery): string => {
  if (hasFailed(recovery)) return colourize(page, 'bad', '3. Only if you cannot fix the cause, choose other data');
  if (isCopy(recovery)) return colourize(page, 'bold', '3. Give the copy its own cluster ID');
  return colourize(page, 'bad', '3. Only if their data is permanently lost, confirm the recovery');
};

const confirmationText = (page: Page, recovery: ClusterRecovery): string[] => {
  const { consents, keptBy, unheard } = recovery;
  if (consents.length === 0) return [];
  if (unheard.length > 0) {
    return [
      colourize(page, 'bad', `3. Wait for ${unheard.join(' and ')} to respond`),
      ...indented(
        page,
        'etcd is running there and may have more data than the backups. Choose a backup with --from only if you know that this data is unusable.',
      ),
    ];
  }
  const needsCompletion = consents.slice(0, 1).some(isIncomplete);
  const add = needsCompletion ? "complete this line with the snapshot's location, and add it" : 'add this line';
  const where =
    keptBy === undefined
      ? `To confirm, ${add} to the EtcdCluster's spec${needsCompletion ? '' : '. In a terminal, or with --yes, this command does it for you'}:`
      : `${keptBy} manages this EtcdCluster, so ${add} to the spec that it applies:`;
  return [
    confirmationHeading(page, recovery),
    ...indented(page, RECOVERY_EFFECTS),
    ...indented(page, where),
    ...consents.map(
      ({ line }, at) => `      ${line}${at === 0 ? '' : '   # only if the data in the first line cannot be used'}`,
    ),
  ];
};

/** A cluster in these states may never have had quorum, or may have been stopped on purpose. */
const WITHOUT_QUORUM: readonly State[] = ['NotServing', 'Unknown', 'Paused', 'Deleting'];

/** One line for the operator's current step. Undefined while it is waiting for the user. */
export const progressText = ({ progress, stage, name, lost, state }: ClusterRecovery): string | undefined => {
  if (stage !== 'NotLost') return progress === undefined ? undefined : `${progress}.`;
  const quorum = WITHOUT_QUORUM.includes(state)
    ? `The operator reports no quorum loss for ${name}.`
    : `${name} has quorum.`;
  if (lost === undefined) return `${quorum} There is nothing to recover.`;
  return `${quorum} ${state === 'Healthy' ? 'All members are serving. ' : ''}Last recovery: ${lost}`;
};

export const recoveryText = (page: Page, recovery: ClusterRecovery): string => {
  const { at, runtimeProblem, stage, notShown } = recovery;
  const now = Date.parse(at);
  const isOpen = stage === 'Undecided' || stage === 'Returning';
  const progress = progressText(recovery);
  return sections(
    runtimeProblem === undefined ? [] : wrap(runtimeProblem, page.width).map((line) => colourize(page, 'bad', line)),
    stage === 'NotLost' ? [] : headText(page, recovery),
    ...(isOpen
      ? [
          reasonText(page, recovery),
          isCopy(recovery)
            ? [colourize(page, 'bold', COPY_NOTE)]
            : [adviceHeading(page, recovery), ...adviceText(page, recovery, now)],
          dataText(page, recovery, now),
          confirmationText(page, recovery),
        ]
      : []),
    progress === undefined ? [] : wrap(progress, page.width),
    notShownText(page, notShown),
  );
};
