/** Entry point of the page. It polls the local `kubectl etcd ui` server and renders the response. */
import { html, nothing, render } from 'lit-html';
import {
  type ClusterList,
  decodeFilter,
  encodeFilter,
  type ListFilter,
  NO_FILTER,
  stateLabel,
  summarize,
} from '../list.ts';
import type { ClusterPage } from '../model.ts';
import { clusterView } from './cluster.ts';
import { type Renderable, statusLabel } from './components.ts';
import { overviewPage } from './overview.ts';

const POLL_INTERVAL_MS = 5_000;
const REQUEST_TIMEOUT_MS = 30_000;
/** A slow answer is still used, but the page says meanwhile that its data is old. */
const LATE_AFTER_MS = 5_000;
const FILTER_KEY = 'filter';

class ServerError extends Error {}
/** The server's answer is that there is nothing to show. */
class NotFoundError extends ServerError {}

const fetchJson = async (path: string, token: string): Promise<unknown> => {
  const response = await fetch(path, {
    headers: { authorization: `Bearer ${token}` },
    signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS),
  });
  const body = (await response.json()) as { readonly error?: string };
  if (response.status === 404) throw new NotFoundError(body.error);
  if (!response.ok) throw new ServerError(body.error ?? `The request failed with status ${response.status}.`);
  return body;
};

/** The URL fragment holds the token, then optionally a cluster's namespace and name. Browsers never send it to a server. */
const parseRoute = (hash: string): { token: string; namespace?: string | undefined; name?: string | undefined } => {
  const [token = '', namespace, name] = hash.slice(1).split('/').map(decodeURIComponent);
  return { token, namespace, name };
};

const linkTo = (namespace: string, name: string): string =>
  `#${[parseRoute(location.hash).token, namespace, name].map(encodeURIComponent).join('/')}`;

/** Session storage keeps the filter across reloads. Accessing it throws if the browser blocks site data. */
const loadFilter = (): ListFilter => {
  try {
    return decodeFilter(sessionStorage.getItem(FILTER_KEY) ?? '');
  } catch {
    return NO_FILTER;
  }
};

type View = { readonly title: string; readonly content: () => Renderable };

let filter = loadFilter();
let current: (View & { readonly hash: string; readonly updatedAt: string }) | undefined;
let failure: string | undefined;

const renderPage = (): void => {
  const alert =
    failure === undefined
      ? nothing
      : html`<p role="alert">${statusLabel('bad', failure)}${current === undefined ? nothing : ` Showing data from ${current.updatedAt}.`}</p>`;
  const footer =
    failure === undefined
      ? html`<p class="quiet">Updated at ${current?.updatedAt}. This page is read-only and refreshes every ${POLL_INTERVAL_MS / 1_000} seconds.</p>`
      : nothing;
  render(
    html`<main>${alert}<div class=${failure === undefined ? nothing : 'stale'}>${current?.content()}</div>${footer}</main>`,
    document.body,
  );
};

const setFilter = (next: ListFilter): void => {
  filter = next;
  renderPage();
  try {
    sessionStorage.setItem(FILTER_KEY, encodeFilter(next));
  } catch {
    // Without storage, the filter still applies until the next reload.
  }
};

const loadView = async (hash: string): Promise<View> => {
  const { token, namespace, name } = parseRoute(hash);
  if (namespace === undefined || name === undefined) {
    const list = (await fetchJson('/clusters', token)) as ClusterList;
    return {
      title: `etcd: ${summarize(list.items)}`,
      content: () => overviewPage(list, linkTo, { filter, setFilter }),
    };
  }
  const page = (await fetchJson(`/cluster?${new URLSearchParams({ namespace, name })}`, token)) as ClusterPage;
  return {
    title: `${page.status.name}: ${stateLabel(page.displayState)}`,
    content: () => clusterView(page, `#${token}`),
  };
};

/** Keeps the last data only if it is of the same page, and of something that may still exist. */
const showFailure = (message: string, isGone = false): void => {
  failure = message;
  if (isGone || current?.hash !== location.hash) current = undefined;
  document.title = isGone ? 'etcd: not found' : 'etcd: not up to date';
  renderPage();
};

const refresh = async (): Promise<void> => {
  const { hash } = location;
  const late = setTimeout(() => showFailure(failure ?? 'Waiting for an answer.'), LATE_AFTER_MS);
  try {
    const view = await loadView(hash).finally(() => clearTimeout(late));
    // The user navigated elsewhere during the request.
    if (hash !== location.hash) return;
    const hasNavigated = current !== undefined && current.hash !== hash;
    current = { ...view, hash, updatedAt: `${new Date().toISOString().slice(11, 19)} UTC` };
    failure = undefined;
    document.title = view.title;
    renderPage();
    if (!hasNavigated) return;
    // Behave like a normal page load, also for screen readers.
    scrollTo(0, 0);
    document.querySelector('h1')?.focus();
  } catch (error) {
    if (hash !== location.hash) return;
    const silence = 'kubectl etcd ui is not responding. Start it again, and open the new URL that it prints.';
    showFailure(error instanceof ServerError ? error.message : silence, error instanceof NotFoundError);
  }
};

const poll = async (): Promise<void> => {
  let refreshNow = (): void => {};
  addEventListener('hashchange', () => refreshNow());
  for (;;) {
    const due = new Promise<void>((resolve) => {
      refreshNow = resolve;
    });
    await refresh();
    const timer = setTimeout(refreshNow, POLL_INTERVAL_MS);
    await due;
    clearTimeout(timer);
  }
};

poll().catch((error: Error) => showFailure(error.message));
