/** `kubectl etcd space`: which keys take the space of a database, and which are written most. */

import { type Command, reporting } from '../../cli/command.ts';
import { Problem } from '../../cli/problem.ts';
import { readCluster, readerOf } from '../../cli/read.ts';
import { ifKnown } from '../../cluster/observed.ts';
import { type ClusterSpace, spaceOf } from './model.ts';
import { spaceText } from './text.ts';

export const space: Command = {
  name: 'space',
  summary: 'which keys take the space, and which are written most',
  argument: { name: '<name>', what: 'name of an EtcdCluster' },
  more: `
No member is asked: the operator measures the keys when it proves a snapshot.

Exit codes, the same for every output format:
  0  this is how the newest snapshot was that has been measured
  1  no snapshot has been measured, or it could not be found out`,
  run: reporting<ClusterSpace>({
    report: async (around, { name = '' }) => {
      const connection = await around.connect();
      const { namespace, kubectl } = connection;
      const { claim, snapshots, now } = await readCluster(readerOf(connection, around), namespace, name, around.now);
      if (!snapshots.known) throw new Problem(`The snapshots of ${name} cannot be read: ${snapshots.missing.why}.`);
      const found = spaceOf({ name, namespace, now }, snapshots.value, ifKnown(claim));
      if (!('missing' in found)) return found;
      throw new Problem(
        `The keys of ${name} are measured when a snapshot is proven, and none has been measured yet. Run this, and then kubectl etcd space again: ${found.missing.map((rest) => kubectl(rest)).join(' && ')}`,
      );
    },
    text: spaceText,
    exitCode: () => 0,
  }),
};
