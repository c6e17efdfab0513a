/** How large the database was, beside the size at which etcd refuses writes. */
import { html, nothing, svg, type TemplateResult } from 'lit-html';
import { bytes } from '../../../../api/bytes.ts';
import { ago } from '../../../util/terminal.ts';
import { type Chart, chartOf, HEIGHT, WIDTH } from '../chart.ts';
import type { ClusterPage, DatabaseSize } from '../model.ts';
import { type Shown, section, table } from './parts.ts';

const minute = (time: string): string => `${time.slice(0, 16).replace('T', ' ')} UTC`;

const say = (page: ClusterPage, latest: DatabaseSize): string => {
  const { quotaBytes, volumeLimitBytes } = page.database;
  const size = `The database has a size of ${bytes(latest.bytes)}`;
  if (quotaBytes === undefined) return `${size}.`;
  const share = (latest.bytes / (volumeLimitBytes ?? quotaBytes)) * 100;
  const part = share < 1 ? 'less than 1\u00a0%' : `${Math.round(share)}\u00a0%`;
  return volumeLimitBytes === undefined
    ? `${size}, ${part} of its quota. At ${bytes(quotaBytes)} etcd refuses writes.`
    : `${size}, ${part} of the ${bytes(volumeLimitBytes)} that its volume holds. The quota of ${bytes(quotaBytes)} is too large to protect the volume.`;
};

/** Pages that old values have left. etcd uses them again, and only a defragmentation makes the file smaller. */
const free = ({ measures }: ClusterPage): string => {
  const unused = measures.map(({ databaseBytes = 0, usedBytes = databaseBytes }) => databaseBytes - usedBytes);
  const most = Math.max(0, ...unused);
  return most === 0 ? '' : ` A defragmentation would make the file ${bytes(most)} smaller.`;
};

const picture = ({ points, quotaY }: Chart): TemplateResult => html`
  <svg viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none" aria-hidden="true">
    ${quotaY === undefined ? nothing : svg`<path class="quota" d="M0 ${quotaY}H${WIDTH}" />`}
    <path class="area" d="M${points[0]?.x} ${HEIGHT}${points.map(({ x, y }) => `L${x} ${y}`).join('')}L${points.at(-1)?.x} ${HEIGHT}Z" />
    <path class="line" d="M${points.map(({ x, y }) => `${x} ${y}`).join('L')}" />
    <path class="dots" d=${points.flatMap(({ x, y, isSnapshot }) => (isSnapshot ? `M${x} ${y}h0` : [])).join('')} />
  </svg>
`;

/** The newest first. A look every few seconds is more than a person reads, so only one of a minute is shown. */
const rowsOf = (sizes: readonly DatabaseSize[]): Shown[][] => {
  const byMinute = Map.groupBy(sizes, ({ at, snapshot }) => snapshot ?? at.slice(0, 16));
  return [...byMinute.values()]
    .flatMap((same) => same.at(-1) ?? [])
    .reverse()
    .map(({ at, bytes: count, snapshot }) => [minute(at), bytes(count), snapshot ?? 'measured']);
};

const chartPart = (page: ClusterPage): Shown => {
  const { sizes, quotaBytes } = page.database;
  const chart = chartOf(page.database);
  if (chart === undefined) return nothing;
  const hasSnapshots = sizes.some(({ snapshot }) => snapshot !== undefined);
  return html`
    <div class="chart">
      ${quotaBytes === undefined ? nothing : html`<p class="quiet">Quota ${bytes(quotaBytes)}</p>`}
      ${picture(chart)}
      <p class="axis quiet"><span>${ago(Date.parse(page.status.at), chart.from)}</span><span>now</span></p>
    </div>
    <p class="quiet">
      ${hasSnapshots ? 'The round points are the sizes of snapshots.' : 'It is measured since this page was opened.'}
    </p>
    <details>
      <summary>The same as a table</summary>
      ${table('Size of the database', [{ title: 'Time' }, { title: 'Size', isNumber: true }, { title: 'From' }], rowsOf(sizes))}
    </details>
  `;
};

export const databaseSection = (page: ClusterPage): Shown => {
  const latest = page.database.sizes.at(-1);
  return latest === undefined
    ? nothing
    : section('Database', html`<p>${say(page, latest)}${free(page)}</p>`, chartPart(page));
};
