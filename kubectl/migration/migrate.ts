/** Prints the plans, asks for confirmation and migrates the clusters one after the other. */
import { plainText } from '../../api/util/plain-text.ts';
import { pluralize } from '../../api/util/pluralize.ts';
import { isKubeError } from '../../runtime/ports/kube.ts';
import { type CommandContext, serializeReport } from '../cli/command.ts';
import { CommandError } from '../cli/command-error.ts';
import { KINDS } from './core/objects.ts';
import type { Api } from './read.ts';
import { encodeRecord } from './record.ts';
import { type ClusterReport, describeMigration, exitCode } from './report.ts';
import type { Request } from './request.ts';
import { runMigration } from './run.ts';
import { type Candidate, describeError, nextStep, planFound, survey } from './survey.ts';
import { clusterText } from './text.ts';

const toSeconds = (ms: number): number => Math.round(ms / 100) / 10;

const carryOut = async (
  ctx: CommandContext,
  api: Api,
  request: Request,
  { report, migration, found }: Candidate,
): Promise<ClusterReport> => {
  if (migration === undefined) return report;
  const { namespace, name } = report;
  const scope = { ...api, namespace };
  const startedAt = ctx.now();
  let last = '';
  const progress = (text: string): void => {
    if (text !== last)
      ctx.printError(
        plainText(`${toSeconds(ctx.now() - startedAt).toFixed(1)} s ${namespace}/${name}: ${text}`, 2_000),
      );
    last = text;
  };
  try {
    let current = migration;
    if (found !== undefined) {
      // The prompt or the clusters before this one may have taken long, and an undo must restore today's objects.
      const again = await planFound(scope, request, found);
      if (again.migration === undefined) return again.report;
      current = again.migration;
      if (current.plan.mode !== migration.plan.mode)
        return {
          ...report,
          stage: 'Refused',
          says: ['The cluster has changed since the plan was printed. Run the command again.'],
        };
      await api.kube.create(KINDS.secret, encodeRecord(current, namespace), api.call);
    }
    const { stage, says, observed, snapshotMs } = await runMigration(
      { ctx, scope, timeouts: request.timeouts, next: (o) => nextStep(request, o), progress },
      current,
    );
    return {
      ...describeMigration(namespace, observed.migration, observed.objects, request.undoes),
      stage,
      says: [says],
      seconds: toSeconds(ctx.now() - startedAt),
      snapshotSeconds: toSeconds(snapshotMs),
    };
  } catch (error) {
    return { ...report, stage: ctx.signal.aborted ? 'Running' : 'Failed', says: [describeError(error)] };
  }
};

const confirm = async (ctx: CommandContext, { undoes }: Request, count: number): Promise<boolean> => {
  if (!ctx.canPrompt || ctx.output !== 'text') return false;
  const answer = await ctx.ask(
    `Type yes to ${undoes ? 'undo the migration of' : 'migrate'} ${pluralize(count, 'cluster')} (Enter cancels): `,
  );
  return answer?.trim() === 'yes';
};

/**
 * The clusters in other namespaces, as refusals. cozystack/etcd-operator's command searches all namespaces by default,
 * and a hook that was written for it would take exit code 0 for a completed migration.
 */
const missedClusters = async (api: Api, request: Request): Promise<ClusterReport[]> => {
  const elsewhere = await survey(api, undefined, request).catch((error: unknown) => {
    if (isKubeError(error, 'Forbidden')) return [];
    throw error;
  });
  return elsewhere
    .filter(({ report }) => report.stage !== 'Done')
    .map(({ report: { namespace, name } }) => ({
      namespace,
      name,
      stage: 'Refused',
      says: [`It is not in the current namespace. Add -n ${namespace}, or -A for all namespaces.`],
    }));
};

/** Returns the message, or throws it if the user named a cluster to migrate. */
const reportNothingFound = ({ name, undoes }: Request, namespace: string | undefined): string => {
  const named = name === undefined ? '' : ` named ${name}`;
  const what = undoes ? `migration${named} to undo` : `cluster${named} to migrate`;
  const where = namespace === undefined ? '.' : ` in namespace ${namespace}. To search all namespaces, add -A.`;
  const message = `Found no ${what}${where}`;
  // An undo that is run again has nothing left to find.
  if (name !== undefined && !undoes) throw new CommandError(message);
  return message;
};

const countByStage = (clusters: readonly ClusterReport[]): string =>
  [...Map.groupBy(clusters, ({ stage }) => stage)].map(([stage, { length }]) => `${stage}: ${length}`).join(', ');

/** Returns the exit code. */
export const migrateClusters = async (ctx: CommandContext, given: Request): Promise<number> => {
  const { kube, namespace, isNamespaceExplicit, deadlineMs } = await ctx.connect();
  const allNamespaces =
    given.settings.allNamespaces ||
    (given.settings.isDropIn && given.name === undefined && isNamespaceExplicit !== true);
  const request = { ...given, settings: { ...given.settings, allNamespaces } };
  const api = { kube, call: { signal: ctx.signal, deadlineMs } };
  const only = allNamespaces ? undefined : namespace;
  const candidates = await survey(api, only, request);
  const { toYaml } = await import('../files/print.ts');
  const print = (text: string): void => {
    if (ctx.output === 'text') ctx.print(text);
  };
  if (candidates.length === 0) print(reportNothingFound(request, only));
  const mayHaveMissed = request.applies && !request.undoes && only !== undefined && isNamespaceExplicit !== true;
  const clusters =
    candidates.length === 0 && mayHaveMissed
      ? await missedClusters(api, request)
      : candidates.map(({ report }) => report);
  for (const report of clusters) print(clusterText(ctx.page, report, toYaml));
  const pending = candidates.filter(({ migration }) => migration !== undefined);
  if (pending.length > 0 && request.applies && (request.isConfirmed || (await confirm(ctx, request, pending.length)))) {
    for (const candidate of pending) {
      if (ctx.signal.aborted) break;
      const report = await carryOut(ctx, api, request, candidate);
      clusters[candidates.indexOf(candidate)] = report;
      print(`\n${clusterText(ctx.page, report, toYaml)}`);
    }
    if (clusters.length > 1) print(countByStage(clusters));
  } else if (pending.length > 0) {
    print(`Nothing was changed. To proceed${request.applies ? ' without a prompt, add --yes' : ', add --apply'}.`);
  }
  if (ctx.output !== 'text') ctx.print(await serializeReport(ctx.output, { clusters }));
  return ctx.signal.aborted ? 1 : exitCode(clusters, request.applies);
};
