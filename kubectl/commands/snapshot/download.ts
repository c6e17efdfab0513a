/** `kubectl etcd snapshot download`: saves a stored snapshot to a local file that `etcdutl` can read. */
import { randomBytes } from 'node:crypto';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { formatBytes } from '../../../api/bytes.ts';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { helperSource } from '../../../api/helper-pod.ts';
import { LABELS, withNameSuffix } from '../../../api/names.ts';
import { proxyUrlProblem } from '../../../api/proxy-url.ts';
import { withoutDefaultIDs } from '../../../api/user-ids.ts';
import { type Resource, resources } from '../../../runtime/ports/kube.ts';
import { RUNTIME, SYSTEM_NAMESPACE } from '../../advice/actions.ts';
import { type Command, type CommandContext, reporting } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, type Reader, readAll, tryRead } from '../../cli/read.ts';
import { execArgs, runInTemporaryPod } from '../../cli/temporary-pod.ts';
import { ifKnown } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { labelled, sections } from '../../util/terminal.ts';
import { readSnapshot } from './command.ts';

type Saved = { readonly file: string; readonly sizeBytes: number; readonly sha256: string };

export type SnapshotDownload = Saved & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'SnapshotDownload';
  readonly name: string;
};

/** Replaces the recorded proxy, which may have changed since the snapshot was stored. An empty URL removes it. */
const withProxy = (snapshot: EtcdSnapshot, url: string | undefined): EtcdSnapshot => {
  if (url === undefined) return snapshot;
  const { storeProxy, ...status } = snapshot.status ?? {};
  if (url === '') return { ...snapshot, status };
  const problem = proxyUrlProblem(url);
  if (problem !== undefined) throw new CommandError(`--store-proxy ${problem}.`);
  return { ...snapshot, status: { ...status, storeProxy: { ...storeProxy, url } } };
};

/** Undefined if the cluster has no member Pod, or the user cannot list Pods. */
const readMemberPod = async (
  { kube, ...options }: Reader,
  namespace: string,
  cluster: string,
): Promise<Pod | undefined> => {
  const labelSelector = `${LABELS.cluster}=${cluster},${LABELS.incarnation}`;
  const pods = await tryRead(
    'the member Pods',
    'list pods',
    kube.list(resources.pods, { namespace, labelSelector, ...options }),
  );
  return ifKnown(pods)?.items[0];
};

const buildDownloadPod = async (
  ctx: CommandContext,
  name: string,
  given: string | undefined,
  nodeIdentity: boolean,
  proxy: string | undefined,
): Promise<Pod> => {
  const connection = await ctx.connect();
  const { namespace, kubectl } = connection;
  const snapshot = withProxy(await readSnapshot(ctx, name), proxy);
  const cluster = snapshot.spec.clusterRef.name;
  const reader = createReader(connection, ctx);
  const members = await readAll(reader, resources.etcdmembers as Resource<EtcdMember>, namespace);
  const image = given ?? snapshot.status?.agentImage ?? '';
  const { downloadPod } = await import('../../lazy.ts');
  const own = withNameSuffix(name, `-download-${randomBytes(3).toString('hex')}`);
  const pod = downloadPod(snapshot, own, { image, nodeIdentity }, helperSource(cluster, members));
  if (pod?.spec === undefined) {
    throw new CommandError(
      `Snapshot ${name} is not complete, or is being deleted. To list the snapshots: ${kubectl('etcd snapshot list')}`,
    );
  }
  // Without a member Pod to compare with, the image's user or one that the platform assigns is the safe choice.
  const running = await readMemberPod(reader, namespace, cluster);
  if (image !== '') return { ...pod, spec: withoutDefaultIDs(pod.spec, running?.spec) };
  throw new CommandError(
    `EtcdSnapshot ${name} does not record the operator image. Specify it with --image. To find it: ${kubectl(`get deployment/${RUNTIME} -o wide`, SYSTEM_NAMESPACE)}`,
  );
};

/** Verifies the digest at the end of every etcd snapshot, because kubectl can truncate a stream without an error. */
const saveFrom = async (ctx: CommandContext, pod: string, path: string): Promise<Saved> => {
  const { DatabaseDamaged, SEND_EXEC, verifyDatabaseStream } = await import('../../lazy.ts');
  const { stream } = await ctx.connect();
  const database = verifyDatabaseStream(stream(execArgs(pod, SEND_EXEC.container, false, SEND_EXEC.command)));
  const file = await ctx.save(path, database.bytes).catch((error: Error) => {
    const why =
      error instanceof DatabaseDamaged ? 'The download was incomplete. Run the command again.' : error.message;
    throw new CommandError(`No file was written. ${why}`);
  });
  const { sizeBytes, sha256 } = database.summary();
  return { file, sizeBytes: Number(sizeBytes), sha256 };
};

export const snapshotDownload: Command = {
  name: 'snapshot download',
  summary: 'Download a snapshot to a local file, verified and decrypted',
  argument: { name: '<snapshot>', description: 'Name of the EtcdSnapshot', names: 'snapshots' },
  second: { name: '[file]', description: 'File to create (defaults to the snapshot name with .db)', names: 'new' },
  options: [
    { flags: '--image <image>', description: 'Operator image to use if status.agentImage can no longer be pulled' },
    { flags: '--store-proxy <url>', description: 'HTTP proxy to use instead of status.storeProxy (empty for none)' },
    // Opt-in, because a tenant chooses the store and would see the node's token in every request.
    {
      flags: '--node-identity',
      description: "Authenticate with the node's cloud identity (only for a store that you trust)",
    },
  ],
  helpFooter: `
Running clusters are not affected.
Exits with 0 once the file is written and verified, and with 1 otherwise.`,
  run: reporting<SnapshotDownload>({
    report: async (ctx, { name = '', rest, options }) => {
      const pod = await buildDownloadPod(
        ctx,
        name,
        options.image as string | undefined,
        options.nodeIdentity === true,
        options.storeProxy as string | undefined,
      );
      const why = 'Downloading needs a temporary Pod to read from the store.';
      const saved = await runInTemporaryPod(ctx, pod, why, (own) => saveFrom(ctx, own, rest[0] ?? `${name}.db`));
      return { apiVersion: OUTPUT_VERSION, kind: 'SnapshotDownload', name, ...saved };
    },
    text: (page, { file, name, sizeBytes, sha256 }) =>
      sections(
        [`Saved snapshot ${name} to ${file} (${formatBytes(sizeBytes)}). Checksum verified.`],
        [
          ...labelled(page, 'SHA-256', [sha256]),
          ...labelled(page, 'Warning', ['The file contains all keys and values, unencrypted.']),
        ],
      ),
    exitCode: () => 0,
  }),
};
