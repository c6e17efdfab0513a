/** The flags with which `snapshot list` and `restore` read a backup destination. */
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { CommandArgs, CommandContext } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { STORE_POD_OPTIONS } from '../../cli/store-pod.ts';
import { readClusterFile } from '../plan/file.ts';

export const STORE_LISTING_OPTIONS = [
  {
    flags: '-f, --filename <file>',
    description: 'List the backups of the EtcdCluster in this file, which need not exist',
  },
  { flags: '--second', description: 'List the store of spec.backup.second instead of the first' },
  { flags: '--no-store', description: 'Do not start a temporary Pod to read the backup destination' },
  ...STORE_POD_OPTIONS,
];

export const MANIFEST_HINT = 'To list the backups of a cluster that does not exist, pass its manifest with -f FILE.';

/** The EtcdCluster in the file of `-f`, if that flag is set. */
export const readManifest = async (
  ctx: CommandContext,
  { name, options }: CommandArgs,
): Promise<EtcdCluster | undefined> => {
  if (options.filename === undefined) return undefined;
  const { namespace } = await ctx.connect();
  const file = await readClusterFile(ctx, String(options.filename));
  if (file.mistakes.length > 0) throw new CommandError(file.mistakes.join('\n'));
  if ((name ?? file.name) !== file.name) throw new CommandError(`The file has EtcdCluster ${file.name}, not ${name}.`);
  const wanted = file.etcdCluster.metadata.namespace ?? namespace;
  if (wanted !== namespace) throw new CommandError(`${file.name} belongs in namespace ${wanted}. Add -n ${wanted}.`);
  return { ...file.etcdCluster, spec: file.etcdCluster.spec ?? {} };
};
