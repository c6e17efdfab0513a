/** Formats the contents of a backup destination, and the ways to get to its data. */
import { formatBytes } from '../../api/util/bytes.ts';
import { pluralize } from '../../api/util/pluralize.ts';
import { ago, colourize, labelled, type Page, table, wrap } from '../util/terminal.ts';
import { windowsText } from './archive-text.ts';
import { type ListedHistory, type StoreListing, snapshotDirectory } from './stored.ts';

/** A schedule may keep thousands. */
const MAX_SNAPSHOTS = 5;

const describeHistory = (history: ListedHistory, now: number): string => {
  const { clusterID, isCurrent, isNewest, replacedBy, isClosed, hasDiverged, lastRevision, time } = history;
  const facts = [
    isCurrent && 'current',
    isNewest && 'newest',
    replacedBy.length === 0 ? !isCurrent && 'not replaced' : `replaced by ${replacedBy.join(' and ')}`,
    isClosed ? 'closed' : 'not closed',
    hasDiverged && 'diverged',
    lastRevision === '0' ? 'no data' : `up to revision ${lastRevision}, ${ago(now, time)}`,
  ];
  return `Cluster ID ${clusterID}: ${facts.filter(Boolean).join(', ')}`;
};

const historyText = (page: Page, history: ListedHistory, now: number): string[] => {
  const { windows, snapshots, unstoredUntil, missingKeys } = history;
  const rows = snapshots
    .slice(0, MAX_SNAPSHOTS)
    .map(({ takenAt, revision, sizeBytes, problem, uri }) => [
      problem === undefined ? 'stored' : { text: problem, tone: 'bad' as const },
      ago(now, takenAt) ?? '?',
      revision,
      formatBytes(sizeBytes),
      uri,
    ]);
  const more = snapshots.length - rows.length;
  // A URI that is shortened to fit the terminal could not be copied.
  const wide = { ...page, width: Number.POSITIVE_INFINITY };
  const lines = [
    ...(unstoredUntil === undefined ? [] : [`It had reached revision ${unstoredUntil}, which the store lacks.`]),
    ...(missingKeys === undefined
      ? []
      : wrap(
          `The Secret lacks encryption key ${missingKeys.ids.join(', ')}. Add it to restore the backups that need it.`,
          page.width - 2,
        )),
    ...windowsText(page, windows),
    ...(rows.length === 0 ? [] : table(wide, ['SNAPSHOT', 'CREATED', 'REVISION', 'SIZE', 'URI'], rows)),
    ...(more === 0 ? [] : [`… and ${pluralize(more, 'older snapshot')}; -o json lists all`]),
  ];
  return [colourize(page, 'bold', describeHistory(history, now)), ...lines.map((line) => `  ${line}`)];
};

const suggestion = (page: Page, purpose: string, lines: readonly (string | undefined)[]): string[] => [
  ...wrap(`${purpose}:`, page.width - 4).map((line, at) => `  ${at === 0 ? '-' : ' '} ${line}`),
  ...lines.flatMap((line) => (line === undefined ? [] : [`      ${line}`])),
];

/** Returns sections. */
export const storeText = (page: Page, store: StoreListing | undefined, now: number): string[][] => {
  if (store === undefined) return [];
  if (!store.read)
    return [labelled(page, 'Store', [`not read, so it may hold other backups than those shown. ${store.why}`], 'warn')];
  const { histories, unidentified, missingSnapshots, start, actions, edits } = store;
  const directory = snapshotDirectory(store).slice(0, -1);
  const count = histories.length === 1 ? '1 history' : `${histories.length} histories`;
  const warnings = [
    ...(unidentified === undefined ? [] : [`${unidentified.uri} may be the newest backup, but ${unidentified.why}`]),
    ...missingSnapshots.map(
      (name) => `EtcdSnapshot ${name}: its file is gone or incomplete, or its manifest cannot be read`,
    ),
  ];
  const isEmpty = histories.length === 0 && unidentified === undefined;
  return [
    [
      ...labelled(page, 'Store', [`${directory} holds ${isEmpty ? 'no backups' : count}`]),
      ...warnings.flatMap((line) => labelled(page, '', [line], 'bad')),
    ],
    ...histories.map((history) => historyText(page, history, now)),
    [
      ...(start === undefined ? [] : wrap(start, page.width)),
      ...actions.flatMap(({ purpose, command }) => suggestion(page, purpose, [command])),
      ...edits.flatMap(({ purpose, line, command }) => suggestion(page, purpose, [line, command && `or: ${command}`])),
    ],
  ];
};
