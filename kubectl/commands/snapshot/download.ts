/** `kubectl etcd snapshot download`: brings a stored snapshot to the machine of the person, as a file that `etcdutl` reads. */
import { randomBytes } from 'node:crypto';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { bytes } from '../../../api/bytes.ts';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import { nameEnding } from '../../../api/names.ts';
import { type Resource, resources } from '../../../runtime/ports/kube.ts';
import { RUNTIME, SYSTEM_NAMESPACE } from '../../advice/actions.ts';
import { type Command, reporting, type Surroundings } from '../../cli/command.ts';
import { execIn, runInOwnPod } from '../../cli/own-pod.ts';
import { Problem } from '../../cli/problem.ts';
import { readAll, readerOf } from '../../cli/read.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { labelled, sections } from '../../util/terminal.ts';
import { snapshotNamed } from './command.ts';

type Saved = { readonly file: string; readonly sizeBytes: number; readonly sha256: string };

export type SnapshotDownload = Saved & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'SnapshotDownload';
  readonly name: string;
};

const podFor = async (
  around: Surroundings,
  name: string,
  given: string | undefined,
  nodeIdentity: boolean,
): Promise<Pod> => {
  const connection = await around.connect();
  const { namespace, kubectl } = connection;
  const snapshot = await snapshotNamed(around, name);
  const members = await readAll(readerOf(connection, around), resources.etcdmembers as Resource<EtcdMember>, namespace);
  const member = members.find(({ spec }) => spec.clusterName === snapshot.spec.clusterRef.name);
  const image = given ?? snapshot.status?.agentImage ?? '';
  const { downloadPod } = await import('../../lazy.ts');
  const own = nameEnding(name, `-download-${randomBytes(3).toString('hex')}`);
  const pod = downloadPod(snapshot, own, { image, nodeIdentity }, member?.spec.template.spec);
  if (pod === undefined) {
    throw new Problem(
      `Snapshot ${name} is not complete, or is being deleted. To see the others: ${kubectl('etcd snapshot list')}`,
    );
  }
  if (image !== '') return pod;
  throw new Problem(
    `EtcdSnapshot ${name} does not name the image of the operator. Give it with --image. To see it: ${kubectl(`get deployment/${RUNTIME} -o wide`, SYSTEM_NAMESPACE)}`,
  );
};

/** kubectl can end a stream early without an error. So this checks the digest with which each snapshot of etcd ends. */
const saveFrom = async (around: Surroundings, pod: string, path: string): Promise<Saved> => {
  const { DatabaseDamaged, SENDING, verifiedDatabase } = await import('../../lazy.ts');
  const { stream } = await around.connect();
  const database = verifiedDatabase(stream(execIn(pod, SENDING.container, false, SENDING.command)));
  const file = await around.save(path, database.bytes).catch((error: Error) => {
    const why = error instanceof DatabaseDamaged ? 'The snapshot did not arrive whole. Run this again.' : error.message;
    throw new Problem(`No file was written. ${why}`);
  });
  const { sizeBytes, sha256 } = database.summary();
  return { file, sizeBytes: Number(sizeBytes), sha256 };
};

export const snapshotDownload: Command = {
  name: 'snapshot download',
  summary: 'copy a stored snapshot to your machine, checked and decrypted',
  argument: { name: '<snapshot>', what: 'name of an EtcdSnapshot', names: 'snapshots' },
  second: { name: '[file]', what: 'the new file; absent: the name of the snapshot with .db', names: 'new' },
  options: [
    { flags: '--image <image>', what: 'image of the operator, if status.agentImage cannot be pulled any more' },
    // A tenant chooses the store, and would see the token of the node in each request.
    { flags: '--node-identity', what: 'log in with the cloud identity of the node; only for a store that you trust' },
  ],
  more: `
No cluster is touched. The exit code is 0 once the whole file is written and checked, and otherwise 1.`,
  run: reporting<SnapshotDownload>({
    report: async (around, { name = '', rest, options }) => {
      const pod = await podFor(around, name, options.image as string | undefined, options.nodeIdentity === true);
      const why = 'A download needs a Pod that reads the store.';
      const saved = await runInOwnPod(around, pod, why, (own) => saveFrom(around, own, rest[0] ?? `${name}.db`));
      return { apiVersion: OUTPUT_VERSION, kind: 'SnapshotDownload', name, ...saved };
    },
    text: (page, { file, name, sizeBytes, sha256 }) =>
      sections(
        [`${file} has snapshot ${name}, ${bytes(sizeBytes)}. Its checksum is right.`],
        [
          ...labelled(page, 'SHA-256', [sha256]),
          ...labelled(page, 'Take care', ['The file has all keys and values, and is not encrypted.']),
        ],
      ),
    exitCode: () => 0,
  }),
};
