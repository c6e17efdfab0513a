/** The cluster list and its filter. */

import { html, nothing, type TemplateResult } from 'lit-html';
import { live } from 'lit-html/directives/live.js';
import { repeat } from 'lit-html/directives/repeat.js';
import { pluralize } from '../../../../api/util/pluralize.ts';
import { formatRetention } from '../../../cluster/deleted.ts';
import { splitMessage } from '../../../cluster/message.ts';
import { countRisks, describeProtection, type Figure, RISK_LABELS, type Risk } from '../../../cluster/risks.ts';
import { listedCause } from '../../../cluster/status-text.ts';
import {
  type ClusterList,
  type ClusterRow,
  filterRows,
  isFiltering,
  type ListFilter,
  matchesText,
  NO_FILTER,
  STATE_GROUPS,
  summarize,
} from '../list.ts';
import { formatTimestamps, reasonTitle } from '../words.ts';
import { clusterStateLabel, notShownSection, type Renderable, statusLabel } from './components.ts';

export type LinkTo = (namespace: string, name: string) => string;
export type FilterControl = { readonly filter: ListFilter; readonly setFilter: (filter: ListFilter) => void };

/** Omits the recovery options, which need the warnings on the cluster's own page. */
const causeLine = (row: ClusterRow): Renderable => {
  const cause = listedCause(row);
  return cause === undefined
    ? nothing
    : html`<p class="quiet cause">${reasonTitle(cause.reason)}: ${formatTimestamps(splitMessage(cause.message).facts.join('; '))}</p>`;
};

const figure = ({ title, text, isRisk }: Figure): TemplateResult =>
  html`<div><dt class="quiet">${title}</dt><dd>${isRisk ? statusLabel('warn', text) : text}</dd></div>`;

const clusterRow = (row: ClusterRow, linkTo: LinkTo, now: number): TemplateResult => html`
  <li>
    <div>
      <a href=${linkTo(row.namespace, row.name)}>${row.name}</a>
      <span class="quiet">${row.namespace}</span>
    </div>
    <div class="state">
      ${clusterStateLabel(row.displayState)}
      <p>${row.sentence}</p>
      ${causeLine(row)}
    </div>
    <dl class="protection">${describeProtection(row, now).map(figure)}</dl>
  </li>
`;

const MAX_NAMED = 12;

/** Names the clusters behind each count, because their rows may be several screens apart. */
const riskList = (rows: readonly ClusterRow[]): Renderable[] =>
  Object.entries(RISK_LABELS).map(([risk, label]) => {
    const found = rows.filter(({ risks }) => risks.includes(risk as Risk));
    const names = found.slice(0, MAX_NAMED).map(({ namespace, name }) => `${namespace}/${name}`);
    const more = found.length > MAX_NAMED ? `, and ${found.length - MAX_NAMED} more` : '';
    return found.length === 0 ? nothing : html`<p class="quiet note">Clusters ${label}: ${names.join(', ')}${more}</p>`;
  });

const filterBar = (rows: readonly ClusterRow[], { filter, setFilter }: FilterControl): TemplateResult => {
  const onInput = ({ target }: Event): void => setFilter({ ...filter, text: (target as HTMLInputElement).value });
  const clear = (): void => {
    // The button is about to disappear, which would drop the keyboard focus.
    document.querySelector<HTMLElement>('input[type=search]')?.focus();
    setFilter(NO_FILTER);
  };
  const matches = filterRows(rows, filter).length;
  return html`<div class="filter" role="search">
    <input type="search" aria-label="Filter clusters" placeholder="Name, namespace or reason" autocomplete="off"
      spellcheck="false" .value=${live(filter.text)} @input=${onInput} />
    <div class="groups" role="radiogroup" aria-label="State">
      ${STATE_GROUPS.map(
        (group) => html`<label>
          <input type="radio" name="state" .checked=${live(group === filter.group)} @change=${() => setFilter({ ...filter, group })} />
          ${group} <span class="quiet">${filterRows(rows, { ...filter, group }).length}</span>
        </label>`,
      )}
    </div>
    <p class="quiet">
      <span aria-live="polite">${isFiltering(filter) ? `Showing ${matches} of ${pluralize(rows.length, 'cluster')}.` : ''}</span>
      ${isFiltering(filter) ? html`<button type="button" @click=${clear}>Clear filter</button>` : nothing}
    </p>
  </div>`;
};

const deletedSection = ({ deleted = [] }: ClusterList, { text, group }: ListFilter): Renderable => {
  const clusters = deleted.filter(
    ({ namespace, name }) => group === 'All' && matchesText(text, [`${namespace}/${name}`]),
  );
  return clusters.length === 0
    ? nothing
    : html`<section>
        <h2>Deleted clusters with retained volumes</h2>
        <p>To recover a cluster with its data, apply the same EtcdCluster again.</p>
        <ul>
          ${clusters.map((cluster) => html`<li>${cluster.namespace}/${cluster.name}, retained ${formatRetention(cluster)}</li>`)}
        </ul>
      </section>`;
};

/** Rows are keyed so that the keyboard focus stays with its cluster when a refresh inserts or removes others. */
export const overviewPage = (list: ClusterList, linkTo: LinkTo, control: FilterControl): TemplateResult => html`
  <header>
    <h1 tabindex="-1">etcd clusters</h1>
    <p class="sentence" role="status">${summarize(list.items)}</p>
    ${countRisks(list.items) === '' ? nothing : html`<p>${statusLabel('warn', `At risk: ${countRisks(list.items)}.`)}</p>`}
    ${riskList(list.items)}
    ${
      list.isRestricted === undefined
        ? nothing
        : html`<p class="quiet">Showing only namespace ${list.namespace}, because you do not have permission to list etcdclusters in all namespaces.</p>`
    }
  </header>
  ${list.items.length > 1 || isFiltering(control.filter) ? filterBar(list.items, control) : nothing}
  <ul class="clusters">
    ${repeat(
      filterRows(list.items, control.filter),
      ({ namespace, name }) => `${namespace}/${name}`,
      (row) => clusterRow(row, linkTo, Date.parse(list.at)),
    )}
  </ul>
  <p class="quiet note">Used is the database's share of its quota, and 80% is nearly full. A cluster is exposed if clients that you have not admitted can connect. A question mark there means that only a NetworkPolicy keeps them out.</p>
  ${deletedSection(list, control.filter)} ${notShownSection(list.notShown ?? [])}
`;
