/** The database section: current size, quota and volume, size over time, and the largest key prefixes. */
import { html, nothing, svg, type TemplateResult } from 'lit-html';
import { formatBytes } from '../../../../api/util/bytes.ts';
import { ago } from '../../../util/terminal.ts';
import { buildChart, type Chart } from '../chart.ts';
import type { ClusterPage, Database, DatabaseSize } from '../model.ts';
import { formatPercent } from '../words.ts';
import { type Renderable, section, statusLabel, table } from './components.ts';

const figure = (label: Renderable, size: number | undefined, note: string): TemplateResult => html`
  <div>
    <dt>${label}</dt>
    <dd class=${size === undefined ? 'value dim' : 'value'}>${size === undefined ? 'unknown' : formatBytes(size)}</dd>
    <dd class="quiet">${note}</dd>
  </div>
`;

const sizeNote = (latest: DatabaseSize | undefined, now: number): string => {
  if (latest === undefined) return 'No metrics or snapshots';
  if (latest.snapshot !== undefined) return `Snapshot taken ${ago(now, latest.at)}`;
  return Date.parse(latest.at) < now ? `Last measured ${ago(now, latest.at)}` : 'Largest of all members';
};

const figures = ({ sizes, reclaimableBytes, quotaBytes, volume, limitedBy }: Database, now: number): TemplateResult => {
  const latest = sizes.at(-1);
  const tag = html` <span class="tag">tighter limit</span>`;
  const usage = (limit: number, what: string): string =>
    latest === undefined || limit <= 0 ? '' : `${formatPercent(latest.bytes, limit)} ${what}`;
  const quotaNote = quotaBytes === undefined ? 'Not reported by any member' : usage(quotaBytes, 'used');
  const volumeNote =
    volume === undefined
      ? 'No size in the EtcdMembers'
      : [`Fits a database of ${formatBytes(volume.limitBytes)}`, usage(volume.limitBytes, 'of that used')]
          .filter(Boolean)
          .join(', ');
  return html`<dl class="figures">
    ${figure('Size', latest?.bytes, sizeNote(latest, now))}
    ${figure('Reclaimable', reclaimableBytes, 'By defragmentation')}
    ${figure(html`Quota${limitedBy === 'quota' ? tag : nothing}`, quotaBytes, quotaNote)}
    ${figure(html`Volume${limitedBy === 'volume' ? tag : nothing}`, volume?.sizeBytes, volumeNote)}
  </dl>`;
};

const limitNote = ({ limitedBy }: Database): Renderable => {
  if (limitedBy === undefined) return nothing;
  return limitedBy === 'quota'
    ? html`<p class="quiet note">etcd rejects writes when the database reaches the quota, before the volume is full.</p>`
    : html`<p class="note">
        ${statusLabel('warn', 'The volume can fill up before the quota is reached,')} because it also holds the write-ahead log and a
        second copy of the database during defragmentation. Increase the volume size or lower the quota.
      </p>`;
};

/** The outer SVG positions labels by percentage, so only the inner one, which has the curve, is stretched. */
const plot = ({ points, sizeTicks, timeTicks, limit }: Chart): TemplateResult => {
  const line = points.map(({ x, y }) => `${x} ${y}`).join('L');
  return html`<svg aria-hidden="true">
    ${sizeTicks.map(
      ({ position, label }) => svg`
        <line x2="100%" y1="${position}%" y2="${position}%" />
        <text x="-8" y="${position}%" dy="0.32em" text-anchor="end">${label}</text>`,
    )}
    ${timeTicks.map(
      ({ position, label }) => svg`
        <line x1="${position}%" x2="${position}%" y2="100%" />
        <text x="${position}%" y="100%" dy="1.5em" text-anchor="middle">${label}</text>`,
    )}
    <svg viewBox="0 0 100 100" preserveAspectRatio="none">
      <path class="area" d="M0 100L${line}L100 100Z" />
      <path d="M${line}" />
    </svg>
    ${points.map(({ x, y, isSnapshot }) => (isSnapshot ? svg`<circle cx="${x}%" cy="${y}%" r="3.5" />` : nothing))}
    ${
      limit === undefined
        ? nothing
        : svg`<g class="limit">
            <line x2="100%" y1="${limit.position}%" y2="${limit.position}%" />
            <text x="6" y="${limit.position}%" dy="-0.5em">${limit.label}</text>
          </g>`
    }
  </svg>`;
};

/** Newest first, with one sample per minute to keep the table short. */
const sizeRows = (sizes: readonly DatabaseSize[]): Renderable[][] => {
  const byMinute = Map.groupBy(sizes, ({ at, snapshot }) => snapshot ?? at.slice(0, 16));
  return [...byMinute.values()]
    .flatMap((samples) => samples.at(-1) ?? [])
    .reverse()
    .map(({ at, bytes: size, snapshot }) => [
      `${at.slice(0, 16).replace('T', ' ')} UTC`,
      formatBytes(size),
      snapshot ?? 'member metrics',
    ]);
};

const sizeHistory = (database: Database): Renderable => {
  const chart = buildChart(database);
  if (chart === undefined) return nothing;
  const hasSnapshots = chart.points.some(({ isSnapshot }) => isSnapshot);
  return html`
    <h3>Size over time (UTC)</h3>
    <div class="chart">${plot(chart)}</div>
    <p class="quiet">${hasSnapshots ? 'Dots are snapshots. ' : ''}Member metrics are sampled only while this page is open.</p>
    <details>
      <summary>Show as a table</summary>
      ${table('Database size', [{ title: 'Time' }, { title: 'Size', isNumber: true }, { title: 'Source' }], sizeRows(database.sizes))}
    </details>
  `;
};

const VISIBLE_PREFIXES = 5;

const largestPrefixes = ({ space, snapshots }: ClusterPage, now: number): Renderable => {
  if (space === undefined) {
    return snapshots === undefined
      ? nothing
      : html`<p class="quiet note">Usage by key prefix appears here once a restore test has measured a snapshot.</p>`;
  }
  const columns = [
    { title: 'Prefix' },
    ...['Share', 'Size', 'Keys', 'Writes'].map((title) => ({ title, isNumber: true })),
  ];
  const rows = space.prefixes.map(({ prefix, sizeBytes, keys, writes }): Renderable[] => [
    prefix === '' ? 'Other keys' : html`<code class="prefix">${prefix}</code>`,
    html`<svg class="share" aria-hidden="true"><rect width="${(sizeBytes * 100) / Math.max(space.sizeBytes, 1)}%" height="100%" /></svg><span class="percent">${formatPercent(sizeBytes, space.sizeBytes) ?? '–'}</span>`,
    formatBytes(sizeBytes),
    keys.toLocaleString('en'),
    writes.toLocaleString('en'),
  ]);
  const rest = rows.slice(VISIBLE_PREFIXES);
  return html`
    <h3>Largest key prefixes</h3>
    ${rows.length === 0 ? nothing : table('Largest key prefixes', columns, rows.slice(0, VISIBLE_PREFIXES))}
    ${rest.length === 0 ? nothing : html`<details><summary>${rest.length} more</summary>${table('More key prefixes', columns, rest)}</details>`}
    <p class="quiet note">
      Snapshot ${space.snapshot}, taken ${ago(now, space.takenAt) ?? 'at an unknown time'}, has ${formatBytes(space.sizeBytes)} of keys and
      current values. Writes are counted since each key was created; old revisions use additional space until they are compacted.
    </p>
  `;
};

export const databaseSection = (page: ClusterPage, now: number): Renderable => {
  const { database, space } = page;
  return database.sizes.length === 0 && database.volume === undefined && space === undefined
    ? nothing
    : section(
        'Database',
        figures(database, now),
        limitNote(database),
        sizeHistory(database),
        largestPrefixes(page, now),
      );
};
