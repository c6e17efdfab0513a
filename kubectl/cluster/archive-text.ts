/** Formats the state of a continuous backup. */
import type { ArchiveStatus, ArchiveWindow } from '../../api/backup/archive.ts';
import { formatBytes } from '../../api/util/bytes.ts';
import { pluralize } from '../../api/util/pluralize.ts';
import { ago, type Cell, duration, labelled, type Page, table } from '../util/terminal.ts';
import { type ArchiveSpan, isArchiving, withGaps } from './archive.ts';

export const spanRevisions = ({ restorable, fromRevision, toRevision }: ArchiveSpan): string =>
  restorable ? `${fromRevision} to ${toRevision}` : `between ${fromRevision} and ${toRevision}`;

export const spanLength = ({ from, to }: ArchiveSpan): string => duration(Date.parse(to) - Date.parse(from));

/** Times are not rounded, so that each is a valid target. */
export const windowsText = (page: Page, windows: readonly ArchiveWindow[]): string[] =>
  windows.length === 0
    ? []
    : table(
        page,
        ['ARCHIVE', 'FROM', 'TO', 'LENGTH', 'REVISIONS'],
        withGaps(windows).map((span): Cell[] => [
          span.restorable ? 'restorable' : { text: 'gap', tone: 'warn' },
          span.from,
          span.to,
          spanLength(span),
          spanRevisions(span),
        ]),
      );

/** The status is written only every few minutes, so the age of `archivedUntil` is not the lag. */
export const formatLag = ({ lagSeconds, archivedUntil }: Partial<ArchiveStatus>, now: number): string => {
  if (archivedUntil === undefined) return 'lag unknown';
  if (lagSeconds === undefined) return `lag unknown, last known to be complete ${ago(now, archivedUntil)}`;
  const lagMs = lagSeconds * 1_000;
  return `lag ${lagMs === 0 ? 'under 1 s' : duration(lagMs)} as of ${ago(now - lagMs, archivedUntil)}`;
};

export const formatReach = ({ windows = [], needsBase, sizeBytes }: Partial<ArchiveStatus>, now: number): string => {
  const [oldest, ...later] = windows;
  if (oldest === undefined) return 'no restorable window reported';
  const gaps = [
    ...(later.length === 0 ? [] : [`with ${pluralize(later.length, 'gap')}`]),
    ...(needsBase === true ? [`until an ongoing gap that began ${ago(now, windows.at(-1)?.to)}`] : []),
  ];
  const size = sizeBytes === undefined ? '' : ` (${formatBytes(sizeBytes)})`;
  return `restorable from ${ago(now, oldest.from)} ${gaps.join(', ') || 'without gaps'}${size}`;
};

const LOSS_VISIBLE_MS = 86_400_000;

export const archiveText = (page: Page, archive: Partial<ArchiveStatus> | undefined, now: number): string[] => {
  if (archive === undefined) return [];
  const { damaged = [], finalRevision, lastLossTime } = archive;
  const tone = isArchiving(archive) || finalRevision !== undefined ? undefined : 'warn';
  const end = finalRevision === undefined ? formatLag(archive, now) : `closed at revision ${finalRevision}`;
  const loss = `stored backups were found missing ${ago(now, lastLossTime)}; kubectl etcd restore lists what is left`;
  return [
    ...labelled(page, 'Archive', [`${formatReach(archive, now)}, ${end}`], tone),
    ...(now - Date.parse(lastLossTime ?? '') < LOSS_VISIBLE_MS ? labelled(page, '', [loss], 'bad') : []),
    ...(damaged.length === 0 ? [] : labelled(page, '', [`damaged: ${damaged.join(', ')}`], 'bad')),
  ];
};
