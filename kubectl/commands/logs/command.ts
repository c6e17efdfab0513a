/** `kubectl etcd logs`: merges the logs of a cluster's members, its archiver and the operator in chronological order. */

import { CONTAINER, LABELS } from '../../../api/names.ts';
import { parseAgeMs } from '../../../api/util/age.ts';
import { RUNTIME_LABEL, SYSTEM_NAMESPACE } from '../../advice/actions.ts';
import { type Command, type CommandContext, type Connection, pollAgain, serializeReport } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, readCluster } from '../../cli/read.ts';
import { findEtcdContainer, isStatefulSetPod } from '../../cluster/adopted.ts';
import { archiverSelector, observedArchive } from '../../cluster/archive.ts';
import type { ObservedCluster } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { sanitize } from '../../util/terminal.ts';
import { isAbout, type LogLine, logText, parseLog, sortByTime } from './model.ts';

const OPERATOR = 'operator';
/** Limit per log, so that the output stays readable. */
const MAX_LINES = 500;
/** Longer than one poll takes, so that no line is missed between two polls. */
const OVERLAP = '15s';

type Source = { readonly from: string; readonly args: readonly string[] };

const options = (since: string): string[] => ['--timestamps', `--since=${since}`, `--tail=${MAX_LINES}`];

/** Selects both operator replicas, because either may be the leader. */
const operator: Source = {
  from: OPERATOR,
  args: [`--namespace=${SYSTEM_NAMESPACE}`, `--selector=${RUNTIME_LABEL}`],
};

const readLines = async (
  { read }: Connection,
  { from, args }: Source,
  since: string,
): Promise<LogLine[] | undefined> => {
  const text = await read(['logs', ...args, ...options(since)]);
  return text === undefined ? undefined : parseLog(from, text);
};

type LogBatch = {
  readonly lines: readonly LogLine[];
  /** The members, or the operator, whose log could not be read. */
  readonly missing: readonly string[];
};

const logSources = (observed: ObservedCluster): Source[] => {
  const { pods } = observed;
  if (!pods.known) throw new CommandError(`Cannot list the member Pods: ${pods.missing.why}.`);
  const members = pods.value.flatMap((pod): Source[] => {
    const { name, labels } = pod.metadata ?? {};
    if (name === undefined) return [];
    // An adopted Pod may have the same name as an EtcdMember.
    const [from, container] = isStatefulSetPod(pod)
      ? [`pod/${name}`, findEtcdContainer(pod)]
      : [labels?.[LABELS.member] ?? name, CONTAINER];
    return [{ from, args: [name, `--container=${container}`] }];
  });
  const archiver = {
    from: 'archiver',
    args: [`--selector=${archiverSelector(observed.name)}`, '--container=archiver'],
  };
  return [...members, ...(observedArchive(observed) === undefined ? [] : [archiver]), operator];
};

/**
 * Creates a function that returns the lines it has not yet returned. Each call lists the Pods again, because members
 * may have been replaced.
 */
const createTail = (ctx: CommandContext, connection: Connection, name: string) => {
  const { namespace } = connection;
  /** Timestamp of the last line returned, by source. */
  const shown = new Map<string, string>();
  const isOurs = isAbout(namespace, name);
  return async (since: string): Promise<LogBatch> => {
    const observed = await readCluster(createReader(connection, ctx), namespace, name, ctx.now);
    const read = logSources(observed).map(async (source) => ({
      source,
      all: await readLines(connection, source, since),
    }));
    const found = await Promise.all(read);
    const lines = found.flatMap(({ source, all = [] }) => {
      const key = source.args.join();
      const last = shown.get(key) ?? '';
      const fresh = sortByTime(all).filter((line) => line.at > last && (source !== operator || isOurs(line)));
      shown.set(key, fresh.at(-1)?.at ?? last);
      return fresh;
    });
    const missing = found.flatMap(({ source, all }) => (all === undefined ? [source.from] : []));
    return { lines: sanitize(sortByTime(lines)), missing };
  };
};

const printLines = ({ page, print }: CommandContext, lines: readonly LogLine[]): void => {
  const width = Math.max(OPERATOR.length, ...lines.map(({ from }) => from.length));
  for (const line of lines) print(logText(page, line, width));
};

export const logs: Command = {
  name: 'logs',
  summary: 'Print member, archiver and operator logs, merged in chronological order',
  argument: { name: '<name>', description: 'Name of the EtcdCluster' },
  options: [
    { flags: '-f, --follow', description: 'Stream new lines until interrupted' },
    { flags: '--since <age>', description: 'Only show lines newer than this, such as 30m or 12h (defaults to 10m)' },
  ],
  helpFooter: `
Shows at most the last ${MAX_LINES} lines of each log. Times are in UTC.
Exits with 1 if a log could not be read.`,
  run: async (ctx, { name = '', options: { since = '10m', follow } }) => {
    const age = parseAgeMs(String(since));
    if (age === undefined)
      throw new CommandError(`Invalid --since value ${since}: expected a duration such as 30m or 12h.`);
    if (follow === true && ctx.output !== 'text') throw new CommandError('Use --follow or -o, not both.');
    const connection = await ctx.connect();
    const tail = createTail(ctx, connection, name);
    const first = await tail(`${age / 1_000}s`);
    const { missing } = first;
    if (ctx.output === 'text') printLines(ctx, first.lines);
    else {
      const { namespace } = connection;
      const report = { apiVersion: OUTPUT_VERSION, kind: 'ClusterLogs', name, namespace, ...first };
      ctx.print(await serializeReport(ctx.output, report));
    }
    if (missing.length > 0) {
      const why = 'kubectl logs has failed or timed out; run it for that Pod to see why.';
      ctx.printError(`Not shown: the logs of ${missing.join(', ')}. ${why}`);
    }
    while (follow === true && !ctx.signal.aborted) {
      const { lines } = await pollAgain(ctx, () => tail(OVERLAP), { lines: [], missing });
      printLines(ctx, lines);
    }
    return missing.length === 0 ? 0 : 1;
  },
};
