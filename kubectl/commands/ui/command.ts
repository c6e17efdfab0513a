/** `kubectl etcd ui`: serves a read-only web page that shows clusters, using the caller's own permissions. */
import { once } from 'node:events';
import { isKubeError } from '../../../runtime/ports/kube.ts';
import { type Command, type CommandContext, serializeReport } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, readOverview, withPodStopEvents } from '../../cli/read.ts';
import { ifKnown, type NotShown } from '../../cluster/observed.ts';
import { buildStatus, type ClusterStatus } from '../../cluster/status.ts';
import { readIssued } from '../certs/command.ts';
import { loadExplanation } from '../explain/command.ts';
import { buildClusterList, type ClusterList } from './list.ts';
import { EMPTY_HISTORY, type Gauges, type MetricsHistory, parseMetrics, recordSample } from './metrics.ts';
import { buildClusterPage, type ClusterPage } from './model.ts';
import { openBrowser } from './open-browser.ts';
import { servePage } from './server.ts';

/** Lists clusters in the namespace of `--namespace`, or else in all, or in the current one if that is not permitted. */
export const listClusters = async (ctx: CommandContext): Promise<ClusterList> => {
  const connection = await ctx.connect();
  const reader = createReader(connection, ctx);
  const read = async (namespace: string | undefined): Promise<ClusterList> => {
    const { overview, clusters } = await readOverview(reader, namespace, ctx.now);
    return buildClusterList(overview, clusters);
  };
  if (connection.isNamespaceExplicit === true) return await read(connection.namespace);
  try {
    return await read(undefined);
  } catch (error) {
    if (!(error instanceof CommandError)) throw error;
    return { ...(await read(connection.namespace)), isRestricted: true };
  }
};

/** An unresponsive Pod must not delay the page. */
const SCRAPE_TIMEOUT_MS = 3_000;

type ScrapeResult = { readonly pods: ReadonlyMap<string, Gauges>; readonly scrapeErrors: readonly NotShown[] };

/** Scrapes only serving members, because the page already reports a more important problem for the others. */
const scrapeMembers = async (
  ctx: CommandContext,
  { namespace, members = [] }: ClusterStatus,
): Promise<ScrapeResult> => {
  const { metrics } = await ctx.connect();
  const pods = new Map<string, Gauges>();
  const scrapeErrors: NotShown[] = [];
  await Promise.all(
    members.map(async ({ name, pod, serving }) => {
      if (pod === undefined || !serving) return;
      try {
        const options = { signal: ctx.signal, deadlineMs: SCRAPE_TIMEOUT_MS };
        pods.set(pod, parseMetrics(await metrics(namespace, pod, options)));
      } catch (error) {
        if (!isKubeError(error)) throw error;
        scrapeErrors.push(
          error.reason === 'Forbidden'
            ? {
                what: 'database size, apply lag and disk latency',
                why: `you lack permission to get pods/proxy in namespace ${namespace}`,
              }
            : { what: `metrics of ${name}`, why: error.message },
        );
      }
    }),
  );
  return { pods, scrapeErrors };
};

/** Reads one cluster, and adds the new samples to its entry in `histories`. */
export const loadClusterPage = async (
  ctx: CommandContext,
  histories: Map<string, MetricsHistory>,
  namespace: string,
  name: string,
): Promise<ClusterPage> => {
  const connection = await ctx.connect();
  const { observed, causes, explanation } = await loadExplanation(ctx, name, namespace);
  const reader = createReader(connection, ctx);
  const [issued, events, { pods, scrapeErrors }] = await Promise.all([
    readIssued(reader, namespace),
    withPodStopEvents(reader, observed, causes.events),
    scrapeMembers(ctx, buildStatus(observed)),
  ]);
  // A cluster that is recreated under the same name has another database.
  const key = ifKnown(observed.etcdCluster)?.metadata.uid ?? `${namespace}/${name}`;
  const history = recordSample(histories.get(key) ?? EMPTY_HISTORY, observed.now, pods);
  histories.set(key, history);
  return buildClusterPage({ observed, events, explanation, issued, history, scrapeErrors }, (rest, other = namespace) =>
    connection.kubectl(rest, other),
  );
};

export const ui: Command = {
  name: 'ui',
  summary: 'Open a read-only dashboard in your browser',
  helpFooter: `
The dashboard listens on 127.0.0.1 only, and its URL contains an access token. It runs until you press Ctrl-C.`,
  run: async (ctx) => {
    const { signal, output } = ctx;
    // Report a bad context or credentials in the terminal, where the user can fix them.
    await ctx.connect();
    const histories = new Map<string, MetricsHistory>();
    const { script, style } = await import('./assets.ts');
    const routes = {
      '/clusters': () => listClusters(ctx),
      '/cluster': (query: URLSearchParams) =>
        loadClusterPage(ctx, histories, query.get('namespace') ?? '', query.get('name') ?? ''),
    };
    const address = await servePage({ script, style, routes }, signal);
    if (output === 'text') {
      const isOpened = ctx.canPrompt && (await openBrowser(address, signal));
      ctx.print(`${isOpened ? 'Opening this page in your browser' : 'Open this page in your browser'}: ${address}`);
      ctx.print('The page is read-only. Press Ctrl-C to stop.');
    } else ctx.print(await serializeReport(output, { address }));
    if (!signal.aborted) await once(signal, 'abort');
    return 0;
  },
};
