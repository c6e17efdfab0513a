/**
 * `kubectl etcd restore`: restores a running cluster from a snapshot, after showing what would be lost. It only creates
 * an EtcdRestore. The operator does the rest, even if the plugin exits.
 */
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import { type Resource, resources } from '../../../runtime/ports/kube.ts';
import { keeperOf } from '../../advice/explain.ts';
import type { Command, Connection } from '../../cli/command.ts';
import { execIn } from '../../cli/own-pod.ts';
import { Problem } from '../../cli/problem.ts';
import { readAll, readCluster, readerOf } from '../../cli/read.ts';
import { TASK_CODES_TEXT, task } from '../../cli/task.ts';
import { inMember, membersIn } from '../../cluster/etcdctl-pod.ts';
import { ifKnown, type ObservedCluster } from '../../cluster/observed.ts';
import { newName } from '../snapshot/model.ts';
import { type ClusterRestore, followRestore, lastRevision, planRestore } from './model.ts';
import { restoreText } from './text.ts';

const kind = resources.etcdrestores as Resource<EtcdRestore>;

/**
 * Queries a member for the current revision, which no Kubernetes object records. Without permission to exec, the loss
 * is reported only as a time span.
 */
const revisionNow = async (
  { read }: Connection,
  { name, namespace, pods }: ObservedCluster,
): Promise<string | undefined> => {
  const members = membersIn(name, namespace, ifKnown(pods) ?? []);
  if (members === undefined) return undefined;
  const words = inMember(members, ['endpoint', 'status', '--write-out=json']);
  return lastRevision(await read(execIn(members.pod.metadata.name, 'etcd', false, words)));
};

export const restore: Command = {
  name: 'restore',
  summary: 'Restore a running cluster from a snapshot',
  argument: { name: '<name>', what: 'Name of the EtcdCluster' },
  second: {
    name: '[snapshot]',
    what: 'Name of the EtcdSnapshot (omit to list the snapshots and what each would lose)',
    names: 'snapshots',
  },
  options: [{ flags: '--yes', what: 'Accept the data loss without prompting' }],
  more: TASK_CODES_TEXT,
  run: task<ClusterRestore>({
    prepare: async (ctx, { name = '', rest }) => {
      const connection = await ctx.connect();
      const { kube, namespace, kubectl } = connection;
      const reader = readerOf(connection, ctx);
      const observed = await readCluster(reader, namespace, name, ctx.now);
      if (!observed.quorum.known)
        throw new Problem(`Cannot determine what ${name} would lose: ${observed.quorum.missing.why}.`);
      const [snapshots, restores, revision] = await Promise.all([
        readAll(reader, resources.etcdsnapshots, namespace),
        readAll(reader, kind, namespace),
        revisionNow(connection, observed),
      ]);
      const etcdCluster = ifKnown(observed.etcdCluster);
      const report = planRestore(
        observed,
        snapshots,
        {
          snapshot: rest[0],
          restores,
          revision,
          restoreName: newName(name, ctx.now()),
          keptBy: etcdCluster === undefined ? undefined : keeperOf(etcdCluster.metadata),
        },
        kubectl,
      );
      const { manifest } = report;
      return {
        report,
        consent: {
          question: `Type the cluster name ${name} to accept this data loss`,
          word: name,
          about: ifKnown(observed.quorum)?.status?.clusterID ?? '',
        },
        begin: async () => {
          if (manifest !== undefined) await kube.create(kind, manifest, reader);
        },
        look: async () => {
          const ref = { resource: kind, namespace, name: manifest?.metadata.name ?? '' };
          const found = await kube.get(ref, reader);
          if (found !== undefined) return followRestore({ name, namespace, now: ctx.now() }, found, kubectl);
          throw new Problem(
            `EtcdRestore ${ref.name} was deleted. If that happened before the members joined, ${name} is back on its original data.`,
          );
        },
      };
    },
    text: restoreText,
  }),
};
