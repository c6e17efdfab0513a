/** The section on continuous backup: its lag, restorable windows and gaps. */
import { html, nothing } from 'lit-html';
import { type ArchiveSpan, isArchiving, withGaps } from '../../../cluster/archive.ts';
import { formatLag, formatReach, spanLength, spanRevisions } from '../../../cluster/archive-text.ts';
import type { ClusterPage } from '../model.ts';
import { capitalize, formatTimestamps } from '../words.ts';
import { commands, type Renderable, section, statusLabel, table } from './components.ts';

const COLUMNS = ['State', 'From', 'To', 'Length', 'Revisions'].map((title) => ({ title }));

const VISIBLE_SPANS = 5;

const spanRow = (span: ArchiveSpan): Renderable[] => [
  span.restorable ? statusLabel('good', 'restorable') : statusLabel('warn', 'gap'),
  formatTimestamps(span.from),
  formatTimestamps(span.to),
  spanLength(span),
  spanRevisions(span),
];

export const archiveSection = ({ status: { archive }, archiveActions }: ClusterPage, now: number): Renderable => {
  if (archive === undefined) return nothing;
  const { windows = [], damaged = [] } = archive;
  const rows = withGaps(windows).reverse().map(spanRow);
  const older = rows.slice(VISIBLE_SPANS);
  const summary = `${capitalize(formatReach(archive, now))}. ${capitalize(formatLag(archive, now))}.`;
  return section(
    'Continuous backup',
    html`<p>${isArchiving(archive) ? summary : statusLabel('warn', summary)}</p>`,
    damaged.length === 0 ? nothing : html`<p>${statusLabel('bad', `Damaged: ${damaged.join(', ')}`)}</p>`,
    rows.length === 0 ? nothing : table('Restorable windows', COLUMNS, rows.slice(0, VISIBLE_SPANS)),
    older.length === 0
      ? nothing
      : html`<details><summary>Older windows</summary>${table('Older windows', COLUMNS, older)}</details>`,
    html`<p class="quiet note">These figures can be minutes old, so the archive is usually further ahead.</p>`,
    rows.length === 0 ? nothing : commands(archiveActions),
  );
};
