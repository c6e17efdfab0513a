/** The page of `kubectl etcd ui`. It asks the program that serves it every few seconds, and draws the answer. */
import { html, nothing, render } from 'lit-html';
import type { ClusterStatusList } from '../../../cluster/overview.ts';
import { WORDS } from '../../../cluster/status-text.ts';
import type { ClusterPage } from '../model.ts';
import { clusterView } from './cluster.ts';
import { overviewPage, summaryOf } from './overview.ts';
import { mark, type Shown } from './parts.ts';

const LOOK_EVERY_MS = 5_000;
const MAX_DURATION_MS = 30_000;

class Refused extends Error {}

const ask = async (path: string, token: string): Promise<unknown> => {
  const response = await fetch(path, {
    headers: { authorization: `Bearer ${token}` },
    signal: AbortSignal.timeout(MAX_DURATION_MS),
  });
  const answer = (await response.json()) as { readonly error?: string };
  if (!response.ok) throw new Refused(answer.error ?? 'The program gave no reason.');
  return answer;
};

/** The part of the address after `#`: the token, then the namespace and the name of a cluster. A browser sends it to no server. */
const placeOf = (hash: string): { token: string; namespace?: string | undefined; name?: string | undefined } => {
  const [token = '', namespace, name] = hash.slice(1).split('/').map(decodeURIComponent);
  return { token, namespace, name };
};

const linkTo = (namespace: string, name: string): string =>
  `#${[placeOf(location.hash).token, namespace, name].map(encodeURIComponent).join('/')}`;

type Drawn = { readonly title: string; readonly content: Shown };

const look = async (hash: string): Promise<Drawn> => {
  const { token, namespace, name } = placeOf(hash);
  if (namespace === undefined || name === undefined) {
    const list = (await ask('/clusters', token)) as ClusterStatusList;
    return { title: `etcd: ${summaryOf(list)}`, content: overviewPage(list, linkTo) };
  }
  const page = (await ask(`/cluster?${new URLSearchParams({ namespace, name })}`, token)) as ClusterPage;
  const { status } = page;
  return { title: `${status.name}: ${WORDS[status.state]}`, content: clusterView(page, `#${token}`) };
};

const clock = (): string => new Date().toLocaleTimeString('en-GB');

let drawn: (Drawn & { readonly hash: string; readonly at: string }) | undefined;

const draw = (problem?: string): void => {
  const foot =
    problem === undefined
      ? html`<p class="quiet">Looked at ${drawn?.at}, and looks again every few seconds. This page changes nothing.</p>`
      : html`<p role="alert">${mark('bad', problem)}${drawn === undefined ? nothing : ` What you see is of ${drawn.at}.`}</p>`;
  render(
    html`<main>${problem === undefined ? nothing : foot}${drawn?.content}${problem === undefined ? foot : nothing}</main>`,
    document.body,
  );
};

const lookOnce = async (): Promise<void> => {
  const { hash } = location;
  try {
    const found = await look(hash);
    // The person went on meanwhile.
    if (hash !== location.hash) return;
    const isNew = drawn?.hash !== hash;
    const isFirst = drawn === undefined;
    drawn = { ...found, hash, at: clock() };
    document.title = found.title;
    draw();
    if (!isNew || isFirst) return;
    // As after a click on any other link: reading begins at the top.
    scrollTo(0, 0);
    document.querySelector('h1')?.focus();
  } catch (error) {
    if (hash !== location.hash) return;
    draw(error instanceof Refused ? error.message : 'The program kubectl etcd ui does not answer. Start it again.');
  }
};

const begin = async (): Promise<void> => {
  let wake = (): void => {};
  addEventListener('hashchange', () => wake());
  for (;;) {
    const woken = new Promise<void>((resolve) => {
      wake = resolve;
    });
    await lookOnce();
    const timer = setTimeout(wake, LOOK_EVERY_MS);
    await woken;
    clearTimeout(timer);
  }
};

begin().catch((error: Error) => draw(error.message));
