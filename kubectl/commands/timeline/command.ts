/** `kubectl etcd timeline`: what happened to a cluster, why, and how long it took. */
import { ageMs } from '../../../api/age.ts';
import { type Command, reporting } from '../../cli/command.ts';
import { Problem } from '../../cli/problem.ts';
import { readCauses, readCluster, readerOf, withStops } from '../../cli/read.ts';
import { type ClusterTimeline, timelineOf } from './model.ts';
import { timelineText } from './text.ts';

/** Milliseconds since the epoch, or since ever without the option. */
const beginOf = (since: unknown, now: number): number => {
  if (since === undefined) return 0;
  const age = ageMs(String(since));
  if (age === undefined) throw new Problem(`--since ${since} is no age. Write one such as 30m, 12h or 7d.`);
  return now - age;
};

export const timeline: Command = {
  name: 'timeline',
  summary: 'what happened to a cluster, why, and how long it took',
  argument: { name: '<name>', what: 'name of an EtcdCluster' },
  options: [
    { flags: '--since <age>', what: 'only what happened in this time, such as 30m, 12h or 7d' },
    { flags: '-w, --watch', what: 'look again every two seconds, until Ctrl-C' },
  ],
  run: reporting<ClusterTimeline>({
    report: async (around, { name = '', options }) => {
      const from = beginOf(options.since, around.now());
      const connection = await around.connect();
      const { namespace } = connection;
      const reader = readerOf(connection, around);
      const seen = await readCluster(reader, namespace, name, around.now);
      // The operator also writes the troubles of members to the claim. Only events of Pods tell that Kubernetes stopped them.
      const { events } = await readCauses(reader, seen, []);
      return timelineOf(seen, await withStops(reader, seen, events), from);
    },
    text: timelineText,
    exitCode: () => 0,
  }),
};
