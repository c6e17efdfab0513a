/** All clusters, the worst first. */
import { html, nothing, type TemplateResult } from 'lit-html';
import { untilWords } from '../../../cluster/deleted.ts';
import type { ClusterOverview, ClusterStatusList } from '../../../cluster/overview.ts';
import { becauseOf } from '../../../cluster/status-text.ts';
import { notShownSection, type Shown, stateMark } from './parts.ts';

export type LinkTo = (namespace: string, name: string) => string;

const isFine = ({ state }: ClusterOverview): boolean => state === 'Healthy' || state === 'Paused';

export const summaryOf = ({ items }: ClusterStatusList): string => {
  const troubled = items.filter((one) => !isFine(one)).length;
  if (items.length === 0) return 'There is no EtcdCluster here yet.';
  if (items.length === 1) return troubled === 0 ? 'The only cluster is fine.' : 'The only cluster needs a look.';
  if (troubled === 0) return `All ${items.length} clusters are fine.`;
  return `${troubled} of ${items.length} clusters ${troubled === 1 ? 'needs' : 'need'} a look.`;
};

const row = (one: ClusterOverview, linkTo: LinkTo): TemplateResult => html`
  <li>
    <div class="who">
      <a href=${linkTo(one.namespace, one.name)}>${one.name}</a>
      <span class="quiet">${one.namespace}</span>
    </div>
    <div class="how">
      ${stateMark(one.state)}
      <p>${one.sentence}</p>
      ${one.waitsFor === undefined ? nothing : html`<p class="quiet because">${becauseOf(one)}</p>`}
    </div>
    <div class="quiet version">${one.version === undefined ? nothing : `etcd ${one.version}`}</div>
  </li>
`;

const deleted = ({ deleted: clusters = [] }: ClusterStatusList): Shown =>
  clusters.length === 0
    ? nothing
    : html`<section>
        <h2>Deleted, and their volumes are still there</h2>
        <p>To get one back, apply the same EtcdCluster again.</p>
        <ul>
          ${clusters.map((one) => html`<li>${one.namespace}/${one.name}, ${untilWords(one)}</li>`)}
        </ul>
      </section>`;

export const overviewPage = (list: ClusterStatusList, linkTo: LinkTo): TemplateResult => html`
  <header>
    <h1 tabindex="-1">etcd clusters</h1>
    <p class="sentence" role="status">${summaryOf(list)}</p>
    ${
      list.namespace === undefined
        ? nothing
        : html`<p class="quiet">Only those of namespace ${list.namespace}: you lack the right to list etcdclusters in all namespaces.</p>`
    }
  </header>
  <ul class="clusters">
    ${list.items.map((one) => row(one, linkTo))}
  </ul>
  ${deleted(list)} ${notShownSection(list.notShown ?? [])}
`;
