/** Formats the output of `history`: the range that was searched, the revisions, and what may be missing. */
import type { HistoryEntry } from '../../../api/backup/archive.ts';
import { escapeKey } from '../../../api/util/key-text.ts';
import { pluralize } from '../../../api/util/pluralize.ts';
import { commandsText } from '../../advice/explain-text.ts';
import { withGaps } from '../../cluster/archive.ts';
import { type Cell, labelled, type Page, sections, table, withRelativeTimes, wrap } from '../../util/terminal.ts';
import type { ClusterHistory } from './model.ts';

const entryRow = ({ revision, time, puts, deletes, keys }: HistoryEntry): Cell[] => {
  const names = keys.map(({ key, deleted }) => (deleted && puts > 0 ? `${key} (deleted)` : key));
  const more = puts + deletes - keys.length;
  return [
    revision,
    time,
    String(puts),
    { text: String(deletes), tone: deletes > 0 ? 'warn' : undefined },
    `${names.join(', ')}${more > 0 ? ` and ${more} more` : ''}`,
  ];
};

const headline = ({ name, clusterID, prefix, deletesOnly, since, until, at }: ClusterHistory): string => {
  const range = withRelativeTimes(Date.parse(at), `since ${since}${until === undefined ? '' : ` until ${until}`}`);
  return `${deletesOnly === true ? 'Deletions' : 'Changes'}${prefix === '' ? '' : ` under ${escapeKey(prefix)}`} in ${name} (cluster ID ${clusterID}) ${range}:`;
};

const gapsInRange = ({ windows, since, at, until = at }: ClusterHistory): string[] =>
  withGaps(windows)
    .filter((range) => !range.restorable && Date.parse(range.to) > Date.parse(since))
    .filter((range) => Date.parse(range.from) < Date.parse(until))
    .map(({ from, to }) => `Changes between ${from} and ${to} may be missing, and cannot be restored.`);

const describeReach = ({ windows }: ClusterHistory): string =>
  windows.length === 0
    ? 'This cluster ID has no restorable window.'
    : `Reaches from ${windows[0]?.from} to ${windows.at(-1)?.to}.`;

const limitNotes = ({ truncated, entries }: ClusterHistory, isDefaultRange: boolean): string[] => [
  ...(truncated
    ? [
        `The list ends after ${pluralize(entries.length, 'revision')}. For older ones, raise --limit or add --until ${entries[0]?.time}`,
      ]
    : []),
  ...(isDefaultRange ? ['By default only one hour of the log is read. To look further back, use --since.'] : []),
];

export const historyText = (page: Page, history: ClusterHistory, isDefaultRange: boolean): string => {
  const { entries, skipped, actions } = history;
  const now = Date.parse(history.at);
  return sections(
    wrap(headline(history), page.width),
    entries.length === 0
      ? ['None found.']
      : // Keys differ at their ends, so they are not truncated to fit the terminal.
        table(
          { ...page, width: Number.POSITIVE_INFINITY },
          ['REVISION', 'TIME', 'PUTS', 'DELETES', 'KEYS'],
          entries.map(entryRow),
        ),
    [
      ...labelled(page, 'Archive', [withRelativeTimes(now, describeReach(history))]),
      ...labelled(page, 'Gap', gapsInRange(history), 'warn'),
      ...labelled(page, 'Not read', skipped, 'bad'),
      ...labelled(page, 'Note', limitNotes(history, isDefaultRange)),
    ],
    commandsText(page, actions),
  );
};
