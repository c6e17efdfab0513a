/** `kubectl etcd ui`: a page that shows the clusters. It only reads, with the rights of the person who runs this program. */
import { once } from 'node:events';
import { isKubeError } from '../../../runtime/ports/kube.ts';
import { type Command, type CommandContext, formatted } from '../../cli/command.ts';
import { Problem } from '../../cli/problem.ts';
import { readClaims, readDeleted, readerOf, withStops } from '../../cli/read.ts';
import type { NotShown } from '../../cluster/observed.ts';
import { type ClusterStatusList, overviewOf } from '../../cluster/overview.ts';
import { type ClusterStatus, statusOf } from '../../cluster/status.ts';
import { readIssued } from '../certs/command.ts';
import { explained } from '../explain/command.ts';
import { type Gauges, gaugesIn, type Memory, NOTHING, remember } from './metrics.ts';
import { type ClusterPage, clusterPage } from './model.ts';
import { openBrowser } from './open-browser.ts';
import { servePage } from './server.ts';

/** All clusters that the person may see: those of all namespaces, otherwise those of the chosen one. */
export const overview = async (ctx: CommandContext): Promise<ClusterStatusList> => {
  const connection = await ctx.connect();
  const reader = readerOf(connection, ctx);
  const read = async (namespace: string | undefined): Promise<ClusterStatusList> => {
    const [claims, deleted] = await Promise.all([readClaims(reader, namespace), readDeleted(reader, namespace)]);
    return overviewOf(claims, ctx.now(), namespace, deleted);
  };
  try {
    return await read(undefined);
  } catch (error) {
    if (!(error instanceof Problem)) throw error;
    return await read(connection.namespace);
  }
};

/** A Pod that does not answer must not delay the page. */
const MEASURING_MS = 3_000;

type Measured = { readonly pods: ReadonlyMap<string, Gauges>; readonly unmeasured: readonly NotShown[] };

/** Asks each member that serves. The others have more important troubles, and the page tells those. */
const measure = async (ctx: CommandContext, { namespace, members = [] }: ClusterStatus): Promise<Measured> => {
  const { metrics } = await ctx.connect();
  const pods = new Map<string, Gauges>();
  const unmeasured: NotShown[] = [];
  await Promise.all(
    members.map(async ({ name, pod, serving }) => {
      if (pod === undefined || !serving) return;
      try {
        const options = { signal: ctx.signal, deadlineMs: MEASURING_MS };
        pods.set(pod, gaugesIn(await metrics(namespace, pod, options)));
      } catch (error) {
        if (!isKubeError(error)) throw error;
        unmeasured.push(
          error.reason === 'Forbidden'
            ? {
                what: 'size of the database, progress and disk times',
                why: `you lack the right to get pods/proxy in namespace ${namespace}`,
              }
            : { what: `what ${name} measures`, why: error.message },
        );
      }
    }),
  );
  return { pods, unmeasured };
};

/** Looks at one cluster. `memories` has what was measured before, by cluster, and gets what is measured now. */
export const lookAt = async (
  ctx: CommandContext,
  memories: Map<string, Memory>,
  namespace: string,
  name: string,
): Promise<ClusterPage> => {
  const connection = await ctx.connect();
  const { observed, causes, explanation } = await explained(ctx, name, namespace);
  const reader = readerOf(connection, ctx);
  const [issued, events, { pods, unmeasured }] = await Promise.all([
    readIssued(reader, namespace),
    withStops(reader, observed, causes.events),
    measure(ctx, statusOf(observed)),
  ]);
  const key = `${namespace}/${name}`;
  const memory = remember(memories.get(key) ?? NOTHING, observed.now, pods);
  memories.set(key, memory);
  return clusterPage({ observed, events, explanation, issued, memory, unmeasured }, (rest, other = namespace) =>
    connection.kubectl(rest, other),
  );
};

export const ui: Command = {
  name: 'ui',
  summary: 'open a page in your browser that shows all this, and changes nothing',
  more: `
The page is only for this machine and for you: the address has a secret. It ends with this program.`,
  run: async (ctx) => {
    const { signal, output } = ctx;
    // A wrong context or login is told here, where it can be corrected.
    await ctx.connect();
    const memories = new Map<string, Memory>();
    const { script, style } = await import('./assets.ts');
    const answers = {
      '/clusters': () => overview(ctx),
      '/cluster': (query: URLSearchParams) =>
        lookAt(ctx, memories, query.get('namespace') ?? '', query.get('name') ?? ''),
    };
    const address = await servePage({ script, style, answers }, signal);
    if (output === 'text') {
      const isOpened = ctx.canAsk && (await openBrowser(address, signal));
      ctx.print(`${isOpened ? 'Your browser opens this page' : 'Open this page in your browser'}: ${address}`);
      ctx.print('It only reads. Ctrl-C ends it.');
    } else ctx.print(await formatted(output, { address }));
    if (!signal.aborted) await once(signal, 'abort');
    return 0;
  },
};
