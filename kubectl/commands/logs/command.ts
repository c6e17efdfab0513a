/** `kubectl etcd logs`: what the members and the operator log about a cluster, in one order of time. */
import { ageMs } from '../../../api/age.ts';
import { CONTAINER, LABELS } from '../../../api/names.ts';
import { RUNTIME_LABEL, SYSTEM_NAMESPACE } from '../../advice/actions.ts';
import { type Command, type Connection, formatted, lookAgain, type Surroundings } from '../../cli/command.ts';
import { Problem } from '../../cli/problem.ts';
import { readCluster, readerOf } from '../../cli/read.ts';
import type { SeenCluster } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { plain } from '../../util/terminal.ts';
import { inOrder, isAbout, type LogLine, logText, readLog } from './model.ts';

const OPERATOR = 'operator';
/** Of each log. With more lines, a person would not see what happened first. */
const MOST_LINES = 500;
/** Longer than a look takes, so that no line falls between two looks. */
const OVERLAP = '15s';

type Source = { readonly from: string; readonly args: readonly string[] };

const options = (since: string): string[] => ['--timestamps', `--since=${since}`, `--tail=${MOST_LINES}`];

/** Two processes of the operator run, and one of them works. */
const operator: Source = {
  from: OPERATOR,
  args: [`--namespace=${SYSTEM_NAMESPACE}`, `--selector=${RUNTIME_LABEL}`],
};

const linesOf = async ({ read }: Connection, { from, args }: Source, since: string): Promise<LogLine[] | undefined> => {
  const text = await read(['logs', ...args, ...options(since)]);
  return text === undefined ? undefined : readLog(from, text);
};

type News = {
  readonly lines: readonly LogLine[];
  /** The members, or the operator, whose log could not be read. */
  readonly missing: readonly string[];
};

const sourcesOf = ({ pods }: SeenCluster): Source[] => {
  if (!pods.known) throw new Problem(`The members cannot be found: ${pods.missing.why}.`);
  const members = pods.value.flatMap(({ metadata: { name, labels } = {} }): Source[] =>
    name === undefined ? [] : [{ from: labels?.[LABELS.member] ?? name, args: [name, `--container=${CONTAINER}`] }],
  );
  return [...members, operator];
};

/** Returns what it has not returned before. Members may be replaced meanwhile, so each call asks for the Pods anew. */
const createTail = (around: Surroundings, connection: Connection, name: string) => {
  const { namespace } = connection;
  /** The time of the last line, by the Pod. */
  const shown = new Map<string, string>();
  const isOurs = isAbout(namespace, name);
  return async (since: string): Promise<News> => {
    const seen = await readCluster(readerOf(connection, around), namespace, name, around.now);
    const read = sourcesOf(seen).map(async (source) => ({ source, all: await linesOf(connection, source, since) }));
    const found = await Promise.all(read);
    const lines = found.flatMap(({ source, all = [] }) => {
      const key = source.args.join();
      const last = shown.get(key) ?? '';
      const fresh = inOrder(all).filter((line) => line.at > last && (source !== operator || isOurs(line)));
      shown.set(key, fresh.at(-1)?.at ?? last);
      return fresh;
    });
    const missing = found.flatMap(({ source, all }) => (all === undefined ? [source.from] : []));
    return { lines: plain(inOrder(lines)), missing };
  };
};

const printLines = ({ page, print }: Surroundings, lines: readonly LogLine[]): void => {
  const width = Math.max(OPERATOR.length, ...lines.map(({ from }) => from.length));
  for (const line of lines) print(logText(page, line, width));
};

export const logs: Command = {
  name: 'logs',
  summary: 'what members and operator log, in one order of time',
  argument: { name: '<name>', what: 'name of an EtcdCluster' },
  options: [
    { flags: '-f, --follow', what: 'go on until Ctrl-C' },
    { flags: '--since <age>', what: 'begin so long ago, such as 30m or 12h; absent: 10m' },
  ],
  more: `
Of each log, at most the last ${MOST_LINES} lines are shown. Times are in UTC.
The exit code is 1 if a log could not be read.`,
  run: async (around, { name = '', options: { since = '10m', follow } }) => {
    const age = ageMs(String(since));
    if (age === undefined) throw new Problem(`--since ${since} is no age. Write one such as 30m or 12h.`);
    if (follow === true && around.output !== 'text') throw new Problem('Use --follow or -o, not both.');
    const connection = await around.connect();
    const news = createTail(around, connection, name);
    const first = await news(`${age / 1_000}s`);
    const { missing } = first;
    if (around.output === 'text') printLines(around, first.lines);
    else {
      const { namespace } = connection;
      const report = { apiVersion: OUTPUT_VERSION, kind: 'ClusterLogs', name, namespace, ...first };
      around.print(await formatted(around.output, report));
    }
    if (missing.length > 0) {
      const why = 'You may lack the right to get pods/log, or the container has not started.';
      around.complain(`Not shown: the logs of ${missing.join(', ')}. ${why}`);
    }
    while (follow === true && !around.signal.aborted) {
      const { lines } = await lookAgain(around, () => news(OVERLAP), { lines: [], missing });
      printLines(around, lines);
    }
    return missing.length === 0 ? 0 : 1;
  },
};
