/** `kubectl etcd history`: lists the changes in a cluster's continuous backup, without querying any member. */
import { randomBytes } from 'node:crypto';
import { json } from 'node:stream/consumers';
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { History } from '../../../api/backup/archive.ts';
import type { EtcdSnapshotSchedule } from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import { isClusterID, withNameSuffix } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { Action } from '../../advice/actions.ts';
import { CLUSTER_ID_OPTION, parseClusterIDFlag, parseTimeFlag } from '../../cli/archive-flags.ts';
import { type Command, type CommandArgs, type CommandContext, reporting } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, readCluster } from '../../cli/read.ts';
import { buildStorePod, STORE_POD_OPTIONS } from '../../cli/store-pod.ts';
import { runInTemporaryPod } from '../../cli/temporary-pod.ts';
import { ARCHIVE_GUIDE, observedArchive } from '../../cluster/archive.ts';
import { ifKnown, type ObservedCluster } from '../../cluster/observed.ts';
import { newestUsable } from '../../cluster/status.ts';
import { sanitize } from '../../util/terminal.ts';
import {
  type BoundedQuery,
  buildHistory,
  type ClusterHistory,
  defaultSince,
  suggestEarlierHistories,
} from './model.ts';
import { historyText } from './text.ts';

const DEFAULT_LIMIT = 50;
const MAX_LIMIT = 10_000;

const parseLimit = (value: unknown = DEFAULT_LIMIT): number => {
  if (/^[1-9]\d*$/.test(String(value)) && Number(value) <= MAX_LIMIT) return Number(value);
  throw new CommandError(`Invalid --limit value ${value}: expected a number from 1 to ${MAX_LIMIT}.`);
};

const requireSchedule = ({ name, schedule }: ObservedCluster): EtcdSnapshotSchedule => {
  if (schedule?.known === false)
    throw new CommandError(`Cannot locate the archive of ${name}: ${schedule.missing.why}.`);
  if (schedule?.value !== undefined) return schedule.value;
  throw new CommandError(`${name} has no history, because spec.backup.continuous is not set. See ${ARCHIVE_GUIDE}`);
};

const parseQuery = (observed: ObservedCluster, { rest: [prefix = ''], options }: CommandArgs): BoundedQuery => {
  const { name, quorum, now } = observed;
  const clusterID =
    parseClusterIDFlag(options.clusterId) ?? ifKnown(quorum)?.status?.clusterID ?? observedArchive(observed)?.clusterID;
  if (clusterID === undefined || !isClusterID(clusterID))
    throw new CommandError(`The cluster ID of ${name} is unknown. Specify one with --cluster-id.`);
  const time = (flag: string): string | undefined =>
    options[flag] === undefined ? undefined : parseTimeFlag(`--${flag}`, String(options[flag]), now);
  const until = time('until');
  const since = time('since') ?? defaultSince(observed, clusterID, until);
  if (until !== undefined && Date.parse(since) > Date.parse(until))
    throw new CommandError(`--since (${since}) must not be later than --until (${until}).`);
  const limit = parseLimit(options.limit);
  return { clusterID, prefix, since, ...omitUndefined({ until }), deletesOnly: options.deletes === true, limit };
};

const buildHistoryPod = async (
  ctx: CommandContext,
  { options }: CommandArgs,
  { name, snapshots }: ObservedCluster,
  schedule: EtcdSnapshotSchedule,
  query: BoundedQuery,
): Promise<Pod> => {
  const { agentSettings, historyPod } = await import('../../lazy.ts');
  const own = withNameSuffix(name, `-history-${randomBytes(3).toString('hex')}`);
  return await buildStorePod(ctx, options, {
    cluster: name,
    destination: schedule.spec.destination,
    recorded: (archiver) => (archiver && agentSettings(archiver)) ?? newestUsable(ifKnown(snapshots) ?? [])?.status,
    build: (settings, member) => {
      const pod = historyPod(schedule, query, own, settings, member);
      if (pod !== undefined) return pod;
      throw new CommandError(`This version of the plugin does not support the backup destination of ${name}.`);
    },
  });
};

const readFrom = async (ctx: CommandContext, pod: string, alternatives: readonly Action[]): Promise<History> => {
  const { HISTORY_EXEC } = await import('../../lazy.ts');
  const { exec } = await ctx.connect();
  const output = exec(pod, HISTORY_EXEC.container, HISTORY_EXEC.command);
  return (await json(output).catch((error: Error) => {
    const hints = alternatives.map(({ purpose, command }) => `\nTo ${purpose}: ${command}`);
    throw new CommandError(`Cannot read the archive. ${sanitize(error.message)}${hints.join('')}`);
  })) as History;
};

export const history: Command = {
  name: 'history',
  summary: 'List the changes in the continuous backup, to find the revision before a mistake',
  argument: { name: '<name>', description: 'Name of the EtcdCluster' },
  second: { name: '[prefix]', description: 'Key prefix (defaults to all keys)', names: 'new' },
  options: [
    { flags: '--since <time>', description: 'Start of the range (defaults to one hour before its end)' },
    { flags: '--until <time>', description: 'End of the range (defaults to the end of the archive)' },
    { flags: '--deletes', description: 'Only list revisions that delete a key' },
    { flags: '--limit <count>', description: `Number of revisions, from the newest (defaults to ${DEFAULT_LIMIT})` },
    CLUSTER_ID_OPTION,
    ...STORE_POD_OPTIONS,
  ],
  helpFooter: `
A time is an age such as 90s, 5m or 2d, or has a zone, as in 2026-12-24T09:14:00Z.
A temporary Pod reads the archive, so the cluster need not be running. Values are never shown.
Exits with 1 if any part of the log in the range could not be read.`,
  run: reporting<ClusterHistory>({
    report: async (ctx, args) => {
      const connection = await ctx.connect();
      const observed = await readCluster(createReader(connection, ctx), connection.namespace, args.name ?? '', ctx.now);
      const schedule = requireSchedule(observed);
      const query = parseQuery(observed, args);
      const pod = await buildHistoryPod(ctx, args, observed, schedule, query);
      const why = 'Listing the history needs a temporary Pod to read from the store.';
      const earlier = suggestEarlierHistories(observed, query, connection.kubectl);
      const found = await runInTemporaryPod(ctx, pod, why, (own) => readFrom(ctx, own, earlier));
      return buildHistory({ ...observed, now: ctx.now() }, query, found, connection.kubectl);
    },
    exactField: 'prefix',
    text: (page, report, _, { options }) => historyText(page, report, options.since === undefined),
    exitCode: ({ skipped }) => (skipped.length === 0 ? 0 : 1),
  }),
};
