/** `kubectl etcd timeline`: shows a cluster's history, with the cause and duration of each change. */
import { parseAgeMs } from '../../../api/util/age.ts';
import { type Command, reporting } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, readCauses, readCluster, withPodStopEvents } from '../../cli/read.ts';
import { buildTimeline, type ClusterTimeline } from './model.ts';
import { timelineText } from './text.ts';

/** The start of the time range in milliseconds since the epoch, or 0 without `--since`. */
const parseSince = (since: unknown, now: number): number => {
  if (since === undefined) return 0;
  const age = parseAgeMs(String(since));
  if (age === undefined)
    throw new CommandError(`Invalid --since value ${since}: expected a duration such as 30m, 12h or 7d.`);
  return now - age;
};

export const timeline: Command = {
  name: 'timeline',
  summary: "Show a cluster's history, with the cause and duration of each change",
  argument: { name: '<name>', description: 'Name of the EtcdCluster' },
  options: [
    { flags: '--since <age>', description: 'Only show entries newer than this, such as 30m, 12h or 7d' },
    { flags: '-w, --watch', description: 'Refresh every two seconds until interrupted' },
  ],
  run: reporting<ClusterTimeline>({
    report: async (ctx, { name = '', options }) => {
      const from = parseSince(options.since, ctx.now());
      const connection = await ctx.connect();
      const { namespace } = connection;
      const reader = createReader(connection, ctx);
      const observed = await readCluster(reader, namespace, name, ctx.now);
      // The operator records member problems on the EtcdCluster too. Only Pod events show that Kubernetes stopped a
      // Pod.
      const { events } = await readCauses(reader, observed, []);
      return buildTimeline(observed, await withPodStopEvents(reader, observed, events), from);
    },
    text: timelineText,
    exitCode: () => 0,
  }),
};
