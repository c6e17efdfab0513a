/** `kubectl etcd defrag`: creates an EtcdDefrag to reclaim free space in the members' database files. */
import type { EtcdDefrag } from '../../../api/generated/etcddefrag.gen.ts';
import { type Resource, resources } from '../../../runtime/ports/kube.ts';
import type { Command } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, readCluster } from '../../cli/read.ts';
import { TASK_CODES_TEXT, TIMEOUT_OPTION, task } from '../../cli/task.ts';
import { ifKnown } from '../../cluster/observed.ts';
import { timestampedName } from '../snapshot/model.ts';
import { type DefragTask, defragProgress, defragTask, newDefrag } from './model.ts';

const kind = resources.etcddefrags as Resource<EtcdDefrag>;

export const defrag: Command = {
  name: 'defrag',
  summary: "Defragment a cluster's members one at a time to reclaim disk space",
  argument: { name: '<name>', description: 'Name of the EtcdCluster' },
  second: {
    name: '[defrag]',
    description: 'Name of the EtcdDefrag to create (defaults to the cluster name and a timestamp)',
    names: 'new',
  },
  options: [
    { flags: '--all', description: 'Include members with less than 200Mi of reclaimable space' },
    TIMEOUT_OPTION,
  ],
  helpFooter: `
A member does not serve clients while it is being defragmented, which takes a few
seconds per gigabyte. A large member restarts first, so that its clients move to the
others. The leader is defragmented last.
If the EtcdDefrag already exists, the command only waits for it.
${TASK_CODES_TEXT}`,
  run: task<DefragTask>({
    prepare: async (ctx, { name: cluster = '', rest, options }) => {
      const connection = await ctx.connect();
      const { kube, namespace } = connection;
      const reader = createReader(connection, ctx);
      const { quorum } = await readCluster(reader, namespace, cluster, ctx.now);
      const name = rest[0] ?? timestampedName(cluster, ctx.now());
      const found = () => kube.get({ resource: kind, namespace, name }, reader);
      const existing = await found();
      const rule = options.all === true ? { all: true } : undefined;
      const request =
        ifKnown(quorum)?.spec.suspend === true
          ? defragTask(namespace, name, 'Refused', `${cluster} is suspended. Remove spec.suspend first.`)
          : defragTask(namespace, name, 'Ready', `Defragmenting ${cluster}, one member at a time`);
      return {
        report: existing === undefined ? request : defragProgress(namespace, existing),
        submit: async () => {
          await kube.create(kind, newDefrag(name, namespace, cluster, rule), reader);
        },
        poll: async () => {
          const defragmentation = await found();
          if (defragmentation === undefined)
            throw new CommandError(`The EtcdDefrag ${name} was deleted before it finished`);
          return defragProgress(namespace, defragmentation);
        },
      };
    },
  }),
};
