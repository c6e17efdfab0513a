/** Determines the edit from the arguments and validates it with a server-side dry run. */
import type { EtcdCluster, EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { CommandArgs, CommandContext, Connection } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import type { NotShown } from '../../cluster/observed.ts';
import { findSpecMistakes } from '../../files/spec-mistakes.ts';
import { withoutNulls } from '../../util/fields.ts';
import { applyMergePatch } from '../../util/merge-patch.ts';
import { classifyDryRunError, findFieldManager, type Patch, parseAssignments, parseWarnings } from './edit.ts';
import { readClusterFile } from './file.ts';

export type Edit = {
  readonly name: string;
  readonly namespace: string;
  /** Values that the schema rejects, each with what to write instead. */
  readonly mistakes: readonly string[];
} & ({ readonly etcdCluster: EtcdCluster } | { readonly patch: Patch });

const USAGE = 'Specify a file with -f, or a cluster and its new values: kubectl etcd plan demo replicas=5';

export const parseEdit = async (ctx: CommandContext, args: CommandArgs, namespace: string): Promise<Edit> => {
  const { name, rest, options } = args;
  const path = options.filename;
  if (typeof path === 'string') {
    if (name !== undefined) throw new CommandError(`With -f, the cluster name is taken from the file. Omit ${name}.`);
    const file = await readClusterFile(ctx, path);
    return { ...file, namespace: file.etcdCluster.metadata.namespace || namespace };
  }
  if (name === undefined || rest.length === 0) throw new CommandError(USAGE);
  const edit = parseAssignments(rest);
  if ('wrong' in edit) throw new CommandError(`${edit.wrong} is not of the form field=value. ${USAGE}`);
  return { name, namespace, patch: edit.patch, mistakes: findSpecMistakes(edit.patch).map(({ message }) => message) };
};

export type DryRunResult =
  | {
      readonly spec: EtcdClusterSpec;
      readonly annotations: EtcdCluster['metadata']['annotations'];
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
    const warnings = parseWarnings(stderr);
    // `kubectl patch` has no strict validation, so the API server only warns that it drops a mistyped field.
    const unknown = warnings.filter((warning) => warning.startsWith('unknown field '));
    if (unknown.length > 0) return { refusal: unknown.join(', ') };
    const { spec, metadata } = JSON.parse(stdout) as EtcdCluster;
    return { spec, annotations: metadata.annotations, warnings, notShown: [] };
  }
  const why = classifyDryRunError(stderr);
  if (why.is !== 'failure' && edit.mistakes.length > 0) return { refusal: edit.mistakes.join('. ') };
  if (why.is === 'refusal') return { refusal: why.message };
  if (why.is === 'failure') throw new CommandError(`The dry run failed: ${why.message}`);
  const spec =
    'etcdCluster' in edit
      ? withoutNulls(edit.etcdCluster.spec)
      : (applyMergePatch(live?.spec, edit.patch) as unknown as EtcdClusterSpec);
  const missingPermission = `you lack permission to ${why.verb} etcdclusters in namespace ${edit.namespace}`;
  return {
    spec,
    annotations: {
      ...live?.metadata.annotations,
      ...('etcdCluster' in edit ? edit.etcdCluster.metadata.annotations : {}),
    },
    warnings: [],
    notShown: [{ what: 'whether the API server accepts this edit', why: missingPermission }],
  };
};
