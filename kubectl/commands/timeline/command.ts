/** `kubectl etcd timeline`: shows a cluster's history, with the cause and duration of each change. */
import { ageMs } from '../../../api/age.ts';
import { type Command, reporting } from '../../cli/command.ts';
import { Problem } from '../../cli/problem.ts';
import { readCauses, readCluster, readerOf, withStops } from '../../cli/read.ts';
import { type ClusterTimeline, timelineOf } from './model.ts';
import { timelineText } from './text.ts';

/** The start of the time range in milliseconds since the epoch, or 0 without `--since`. */
const beginOf = (since: unknown, now: number): number => {
  if (since === undefined) return 0;
  const age = ageMs(String(since));
  if (age === undefined)
    throw new Problem(`Invalid --since value ${since}: expected a duration such as 30m, 12h or 7d.`);
  return now - age;
};

export const timeline: Command = {
  name: 'timeline',
  summary: "Show a cluster's history, with the cause and duration of each change",
  argument: { name: '<name>', what: 'Name of the EtcdCluster' },
  options: [
    { flags: '--since <age>', what: 'Only show entries newer than this, such as 30m, 12h or 7d' },
    { flags: '-w, --watch', what: 'Refresh every two seconds until interrupted' },
  ],
  run: reporting<ClusterTimeline>({
    report: async (ctx, { name = '', options }) => {
      const from = beginOf(options.since, ctx.now());
      const connection = await ctx.connect();
      const { namespace } = connection;
      const reader = readerOf(connection, ctx);
      const observed = await readCluster(reader, namespace, name, ctx.now);
      // The operator records member problems on the EtcdCluster too. Only Pod events show that Kubernetes stopped a
      // Pod.
      const { events } = await readCauses(reader, observed, []);
      return timelineOf(observed, await withStops(reader, observed, events), from);
    },
    text: timelineText,
    exitCode: () => 0,
  }),
};
