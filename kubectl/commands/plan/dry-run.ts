/** Determines the edit from the arguments and validates it with a server-side dry run. */
import type { EtcdCluster, EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { CommandArgs, CommandContext, Connection } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import type { NotShown } from '../../cluster/observed.ts';
import {
  applyMergePatch,
  classifyDryRunError,
  findEtcdClusters,
  findFieldManager,
  type Patch,
  parseAssignments,
  parseWarnings,
} from './edit.ts';

export type Edit = { readonly name: string; readonly namespace: string } & (
  | { readonly etcdCluster: EtcdCluster }
  | { readonly patch: Patch }
);

const USAGE = 'Specify a file with -f, or a cluster and its new values: kubectl etcd plan demo replicas=5';

export const parseEdit = async (ctx: CommandContext, args: CommandArgs, namespace: string): Promise<Edit> => {
  const { name, rest, options } = args;
  const path = options.filename;
  if (typeof path === 'string') {
    if (name !== undefined) throw new CommandError(`With -f, the cluster name is taken from the file. Omit ${name}.`);
    const source = await ctx.readText(path).catch((error: Error) => {
      throw new CommandError(`${path} cannot be read: ${error.message}`);
    });
    const documents = (await import('yaml')).parseAllDocuments(source).map((one) => {
      if (one.errors[0] !== undefined) throw new CommandError(`${path} is not valid YAML: ${one.errors[0].message}`);
      return one.toJS() as unknown;
    });
    const [etcdCluster, second] = findEtcdClusters(documents);
    if (etcdCluster?.metadata.name === undefined)
      throw new CommandError(`${path} contains no EtcdCluster with a name.`);
    if (second !== undefined) throw new CommandError(`${path} contains more than one EtcdCluster. Pass one at a time.`);
    return { name: etcdCluster.metadata.name, namespace: etcdCluster.metadata.namespace ?? namespace, etcdCluster };
  }
  if (name === undefined || rest.length === 0) throw new CommandError(USAGE);
  const edit = parseAssignments(rest);
  if ('wrong' in edit) throw new CommandError(`${edit.wrong} is not of the form field=value. ${USAGE}`);
  return { name, namespace, patch: edit.patch };
};

export type DryRunResult =
  | {
      readonly spec: EtcdClusterSpec;
      readonly warnings: readonly string[];
      readonly notShown: readonly NotShown[];
    }
  | { readonly refusal: string };

/** Returns the spec as it would be after the edit, or the API server's rejection. */
export const validateEdit = async (
  connection: Connection,
  edit: Edit,
  live: EtcdCluster | undefined,
): Promise<DryRunResult> => {
  const dryRun = ['--dry-run=server', '-o', 'json', `--namespace=${edit.namespace}`];
  const manager = findFieldManager(live);
  const onServer = manager === undefined ? [] : ['--server-side', '--force-conflicts', `--field-manager=${manager}`];
  const { stdout, stderr } =
    'etcdCluster' in edit
      ? await connection.ask(['apply', '-f', '-', ...onServer, ...dryRun], JSON.stringify(edit.etcdCluster))
      : await connection.ask(
          ['patch', 'etcdcluster', edit.name, '--type=merge', '-p', JSON.stringify({ spec: edit.patch }), ...dryRun],
          '',
        );
  if (stdout.trim() !== '') {
    return { spec: (JSON.parse(stdout) as EtcdCluster).spec, warnings: parseWarnings(stderr), notShown: [] };
  }
  const why = classifyDryRunError(stderr);
  if (why.is === 'refusal') return { refusal: why.message };
  if (why.is === 'failure') throw new CommandError(`The dry run failed: ${why.message}`);
  const spec =
    'etcdCluster' in edit
      ? edit.etcdCluster.spec
      : (applyMergePatch(live?.spec, edit.patch) as unknown as EtcdClusterSpec);
  const missingPermission = `you lack permission to ${why.verb} etcdclusters in namespace ${edit.namespace}`;
  return {
    spec,
    warnings: [],
    notShown: [{ what: 'whether the API server accepts this edit', why: missingPermission }],
  };
};
