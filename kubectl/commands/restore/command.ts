/**
 * `kubectl etcd restore`: restores a running cluster from a snapshot, after showing what would be lost. It only creates
 * an EtcdRestore. The operator does the rest, even if the plugin exits.
 */
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import { type Resource, resources } from '../../../runtime/ports/kube.ts';
import { detectGitOpsTool } from '../../advice/explain.ts';
import type { Command, Connection } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, readAll, readCluster } from '../../cli/read.ts';
import { TASK_CODES_TEXT, task } from '../../cli/task.ts';
import { execArgs } from '../../cli/temporary-pod.ts';
import { memberPodCommand, selectEtcdctlTarget } from '../../cluster/etcdctl-pod.ts';
import { ifKnown, type ObservedCluster } from '../../cluster/observed.ts';
import { timestampedName } from '../snapshot/model.ts';
import { type ClusterRestore, followRestore, parseLatestRevision, planRestore } from './model.ts';
import { restoreText } from './text.ts';

const kind = resources.etcdrestores as Resource<EtcdRestore>;

/**
 * Queries a member for the current revision, which no Kubernetes object records. Without permission to exec, the loss
 * is reported only as a time span.
 */
const readCurrentRevision = async (
  { read }: Connection,
  { name, namespace, pods }: ObservedCluster,
): Promise<string | undefined> => {
  const members = selectEtcdctlTarget(name, namespace, ifKnown(pods) ?? []);
  if (members === undefined) return undefined;
  const command = memberPodCommand(members, ['endpoint', 'status', '--write-out=json']);
  return parseLatestRevision(await read(execArgs(members.pod.metadata.name, 'etcd', false, command)));
};

export const restore: Command = {
  name: 'restore',
  summary: 'Restore a running cluster from a snapshot',
  argument: { name: '<name>', description: 'Name of the EtcdCluster' },
  second: {
    name: '[snapshot]',
    description: 'Name of the EtcdSnapshot, or URI of a file (omit to list the snapshots and what each would lose)',
    names: 'snapshots',
  },
  options: [
    { flags: '--yes', description: 'Accept the data loss without prompting' },
    {
      flags: '--skip-hash-check',
      description: "Accept a file without a hash, such as a copy of a member's member/snap/db",
    },
  ],
  helpFooter: `
A file is pvc://CLAIM/PATH or s3://BUCKET/KEY, and may be compressed with gzip.
For S3, the endpoint and credentials are those of spec.backup.destination.
${TASK_CODES_TEXT}`,
  run: task<ClusterRestore>({
    prepare: async (ctx, { name = '', rest, options }) => {
      const connection = await ctx.connect();
      const { kube, namespace, kubectl } = connection;
      const reader = createReader(connection, ctx);
      const observed = await readCluster(reader, namespace, name, ctx.now);
      if (!observed.quorum.known)
        throw new CommandError(`Cannot determine what ${name} would lose: ${observed.quorum.missing.why}.`);
      const [snapshots, restores, revision] = await Promise.all([
        readAll(reader, resources.etcdsnapshots, namespace),
        readAll(reader, kind, namespace),
        readCurrentRevision(connection, observed),
      ]);
      const etcdCluster = ifKnown(observed.etcdCluster);
      const report = planRestore(
        observed,
        snapshots,
        {
          snapshot: rest[0],
          skipHashCheck: options.skipHashCheck === true,
          restores,
          revision,
          restoreName: timestampedName(name, ctx.now()),
          keptBy: etcdCluster === undefined ? undefined : detectGitOpsTool(etcdCluster.metadata),
        },
        kubectl,
      );
      const { manifest } = report;
      return {
        report,
        confirmation: {
          question: `Type the cluster name ${name} to accept this data loss`,
          word: name,
          about: ifKnown(observed.quorum)?.status?.clusterID ?? '',
        },
        submit: async () => {
          if (manifest !== undefined) await kube.create(kind, manifest, reader);
        },
        poll: async () => {
          const ref = { resource: kind, namespace, name: manifest?.metadata.name ?? '' };
          const found = await kube.get(ref, reader);
          if (found !== undefined) return followRestore({ ...observed, now: ctx.now() }, found, kubectl);
          throw new CommandError(
            `EtcdRestore ${ref.name} was deleted. If that happened before the members joined, ${name} is back on its original data.`,
          );
        },
      };
    },
    text: restoreText,
  }),
};
