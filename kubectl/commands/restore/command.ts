/**
 * `kubectl etcd restore`: returns a running cluster to the data of a snapshot. It says first what is lost. It only writes an
 * EtcdRestore, and the operator does the rest, also if this program ends.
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
import { ifKnown, type SeenCluster } from '../../cluster/observed.ts';
import { newName } from '../snapshot/model.ts';
import { type ClusterRestore, followRestore, lastRevision, planRestore } from './model.ts';
import { restoreText } from './text.ts';

const kind = resources.etcdrestores as Resource<EtcdRestore>;

/** No object has the present revision, so this asks a member. If the person lacks that right, the command says how many minutes are lost. */
const revisionNow = async (
  { read }: Connection,
  { name, namespace, pods }: SeenCluster,
): Promise<string | undefined> => {
  const members = membersIn(name, namespace, ifKnown(pods) ?? []);
  if (members === undefined) return undefined;
  const words = inMember(members, ['endpoint', 'status', '--write-out=json']);
  return lastRevision(await read(execIn(members.pod.metadata.name, 'etcd', false, words)));
};

export const restore: Command = {
  name: 'restore',
  summary: 'return a running cluster to the data of a snapshot',
  argument: { name: '<name>', what: 'name of an EtcdCluster' },
  second: {
    name: '[snapshot]',
    what: 'name of an EtcdSnapshot; without it, all are listed with what would be lost',
    names: 'snapshots',
  },
  options: [{ flags: '--yes', what: 'accept the loss of data without a question' }],
  more: TASK_CODES_TEXT,
  run: task<ClusterRestore>({
    prepare: async (around, { name = '', rest }) => {
      const connection = await around.connect();
      const { kube, namespace, kubectl } = connection;
      const reader = readerOf(connection, around);
      const seen = await readCluster(reader, namespace, name, around.now);
      if (!seen.quorum.known) throw new Problem(`It is not known what ${name} would lose: ${seen.quorum.missing.why}.`);
      const [snapshots, restores, revision] = await Promise.all([
        readAll(reader, resources.etcdsnapshots, namespace),
        readAll(reader, kind, namespace),
        revisionNow(connection, seen),
      ]);
      const claim = ifKnown(seen.claim);
      const report = planRestore(
        seen,
        snapshots,
        {
          snapshot: rest[0],
          restores,
          revision,
          restoreName: newName(name, around.now()),
          keptBy: claim === undefined ? undefined : keeperOf(claim.metadata),
        },
        kubectl,
      );
      const { manifest } = report;
      return {
        report,
        consent: {
          question: `To accept this loss, type the name of the cluster, ${name}.`,
          word: name,
          about: ifKnown(seen.quorum)?.status?.clusterID ?? '',
        },
        begin: async () => {
          if (manifest !== undefined) await kube.create(kind, manifest, reader);
        },
        look: async () => {
          const ref = { resource: kind, namespace, name: manifest?.metadata.name ?? '' };
          const found = await kube.get(ref, reader);
          if (found !== undefined) return followRestore({ name, namespace, now: around.now() }, found, kubectl);
          throw new Problem(
            `EtcdRestore ${ref.name} was deleted. If that was before the members joined, ${name} has its own data again.`,
          );
        },
      };
    },
    text: restoreText,
  }),
};
