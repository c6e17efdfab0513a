/** Determines the edit from the arguments and validates it with a server-side dry run. */
import type { EtcdCluster, EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { CommandContext, Connection, Given } from '../../cli/command.ts';
import { Problem } from '../../cli/problem.ts';
import type { NotShown } from '../../cluster/observed.ts';
import { claimsIn, complaintOf, managerOf, merged, type Patch, patchFrom, warningsIn } from './edit.ts';

export type Edit = { readonly name: string; readonly namespace: string } & (
  | { readonly etcdCluster: EtcdCluster }
  | { readonly patch: Patch }
);

const HOW = 'Specify a file with -f, or a cluster and its new values: kubectl etcd plan demo replicas=5';

export const editOf = async (ctx: CommandContext, given: Given, namespace: string): Promise<Edit> => {
  const { name, rest, options } = given;
  const path = options.filename;
  if (typeof path === 'string') {
    if (name !== undefined) throw new Problem(`With -f, the cluster name is taken from the file. Omit ${name}.`);
    const source = await ctx.readText(path).catch((error: Error) => {
      throw new Problem(`${path} cannot be read: ${error.message}`);
    });
    const documents = (await import('yaml')).parseAllDocuments(source).map((one) => {
      if (one.errors[0] !== undefined) throw new Problem(`${path} is not valid YAML: ${one.errors[0].message}`);
      return one.toJS() as unknown;
    });
    const [etcdCluster, second] = claimsIn(documents);
    if (etcdCluster?.metadata.name === undefined) throw new Problem(`${path} contains no EtcdCluster with a name.`);
    if (second !== undefined) throw new Problem(`${path} contains more than one EtcdCluster. Pass one at a time.`);
    return { name: etcdCluster.metadata.name, namespace: etcdCluster.metadata.namespace ?? namespace, etcdCluster };
  }
  if (name === undefined || rest.length === 0) throw new Problem(HOW);
  const edit = patchFrom(rest);
  if ('wrong' in edit) throw new Problem(`${edit.wrong} is not of the form field=value. ${HOW}`);
  return { name, namespace, patch: edit.patch };
};

export type Judged =
  | {
      readonly spec: EtcdClusterSpec;
      readonly warnings: readonly string[];
      readonly notShown: readonly NotShown[];
    }
  | { readonly refusal: string };

/** Returns the spec as it would be after the edit, or the API server's rejection. */
export const judge = async (connection: Connection, edit: Edit, live: EtcdCluster | undefined): Promise<Judged> => {
  const dryRun = ['--dry-run=server', '-o', 'json', `--namespace=${edit.namespace}`];
  const manager = managerOf(live);
  const onServer = manager === undefined ? [] : ['--server-side', '--force-conflicts', `--field-manager=${manager}`];
  const { said, complaint } =
    'etcdCluster' in edit
      ? await connection.ask(['apply', '-f', '-', ...onServer, ...dryRun], JSON.stringify(edit.etcdCluster))
      : await connection.ask(
          ['patch', 'etcdcluster', edit.name, '--type=merge', '-p', JSON.stringify({ spec: edit.patch }), ...dryRun],
          '',
        );
  if (said.trim() !== '') {
    return { spec: (JSON.parse(said) as EtcdCluster).spec, warnings: warningsIn(complaint), notShown: [] };
  }
  const why = complaintOf(complaint);
  if (why.is === 'refusal') return { refusal: why.message };
  if (why.is === 'failure') throw new Problem(`The dry run failed: ${why.message}`);
  const spec =
    'etcdCluster' in edit ? edit.etcdCluster.spec : (merged(live?.spec, edit.patch) as unknown as EtcdClusterSpec);
  const right = `you lack permission to ${why.verb} etcdclusters in namespace ${edit.namespace}`;
  return { spec, warnings: [], notShown: [{ what: 'whether the API server accepts this edit', why: right }] };
};
