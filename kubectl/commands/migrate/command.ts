/** `kubectl etcd migrate`, also installed as `etcd-migrate`: moves running etcd clusters to this operator. */
import type { Command } from '../../cli/command.ts';
import { OPTIONS, parseRequest } from './flags.ts';

export const migrate: Command = {
  name: 'migrate',
  summary: 'Move running etcd clusters to this operator',
  argument: { name: '[name]', description: 'The old EtcdCluster or StatefulSet (defaults to all that are found)' },
  options: OPTIONS,
  helpFooter: `
Progress is stored in the cluster. After an interruption, run the same command again.

Exit codes:
  0  The plan was printed or carried out
  1  The result is unknown, or the command was interrupted
  2  At least one cluster was refused or failed
  4  Not started: confirm at the prompt or pass --yes`,
  run: async (ctx, args) => (await import('../../lazy.ts')).migrateClusters(ctx, parseRequest(args)),
};
