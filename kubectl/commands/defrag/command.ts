/** `kubectl etcd defrag`: gives free space in the database files of a cluster back. */
import type { EtcdDefrag } from '../../../api/generated/etcddefrag.gen.ts';
import { type Resource, resources } from '../../../runtime/ports/kube.ts';
import type { Command } from '../../cli/command.ts';
import { Problem } from '../../cli/problem.ts';
import { readCluster, readerOf } from '../../cli/read.ts';
import { TASK_CODES_TEXT, task } from '../../cli/task.ts';
import { newName } from '../snapshot/model.ts';
import { type DefragTask, defraggingOf, defragTask, newDefrag } from './model.ts';

const kind = resources.etcddefrags as Resource<EtcdDefrag>;

export const defrag: Command = {
  name: 'defrag',
  summary: 'give free space in the database files of a cluster back, one member after the other',
  argument: { name: '<name>', what: 'name of an EtcdCluster' },
  second: {
    name: '[defrag]',
    what: 'name of the new EtcdDefrag; absent: that of the cluster and the time',
    names: 'new',
  },
  options: [{ flags: '--all', what: 'also members with less than 200Mi of free space' }],
  more: `
A member answers no client while it is defragmented: some seconds for each gigabyte. The leader comes last.
If the EtcdDefrag exists already, this only follows it.
${TASK_CODES_TEXT}`,
  run: task<DefragTask>({
    prepare: async (around, { name: cluster = '', rest, options }) => {
      const connection = await around.connect();
      const { kube, namespace } = connection;
      const reader = readerOf(connection, around);
      await readCluster(reader, namespace, cluster, around.now);
      const name = rest[0] ?? newName(cluster, around.now());
      const found = () => kube.get({ resource: kind, namespace, name }, reader);
      const existing = await found();
      const rule = options.all === true ? { all: true } : undefined;
      return {
        report:
          existing === undefined
            ? defragTask(namespace, name, 'Ready', `Defragments ${cluster}, one member after the other`)
            : defraggingOf(namespace, existing),
        begin: async () => {
          await kube.create(kind, newDefrag(name, namespace, cluster, rule), reader);
        },
        look: async () => {
          const defragmentation = await found();
          if (defragmentation === undefined) throw new Problem(`The EtcdDefrag ${name} was deleted before its end`);
          return defraggingOf(namespace, defragmentation);
        },
      };
    },
  }),
};
