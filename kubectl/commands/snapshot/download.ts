/** `kubectl etcd snapshot download`: saves a stored snapshot to a local file that `etcdutl` can read. */
import { randomBytes } from 'node:crypto';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { withNameSuffix } from '../../../api/names.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import { type Command, type CommandArgs, type CommandContext, reporting } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { buildStorePod, STORE_POD_OPTIONS } from '../../cli/store-pod.ts';
import { runInTemporaryPod } from '../../cli/temporary-pod.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { labelled, type Page, sections } from '../../util/terminal.ts';
import { readSnapshot } from './command.ts';

export type Saved = { readonly file: string; readonly sizeBytes: number; readonly sha256: string };

export type SnapshotDownload = Saved & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'SnapshotDownload';
  readonly name: string;
};

const buildDownloadPod = async (ctx: CommandContext, name: string, options: CommandArgs['options']): Promise<Pod> => {
  const { kubectl } = await ctx.connect();
  const snapshot = await readSnapshot(ctx, name);
  const { downloadPod } = await import('../../lazy.ts');
  const own = withNameSuffix(name, `-download-${randomBytes(3).toString('hex')}`);
  return await buildStorePod(ctx, options, {
    cluster: snapshot.spec.clusterRef.name,
    destination: snapshot.spec.destination,
    recorded: () => snapshot.status,
    build: (settings, member) => {
      const pod = downloadPod(snapshot, own, settings, member);
      if (pod !== undefined) return pod;
      throw new CommandError(
        `Snapshot ${name} is not complete, or is being deleted. To list the snapshots: ${kubectl('etcd snapshot list')}`,
      );
    },
  });
};

/** Verifies the digest at the end of every etcd snapshot. */
export const saveVerified = async (
  ctx: CommandContext,
  bytes: AsyncIterable<Uint8Array>,
  path: string,
): Promise<Saved> => {
  const { DatabaseDamaged, verifyDatabaseStream } = await import('../../lazy.ts');
  const database = verifyDatabaseStream(bytes);
  const file = await ctx.save(path, database.bytes).catch((error: unknown) => {
    throw error instanceof DatabaseDamaged
      ? new CommandError('The download was incomplete. Run the command again.')
      : error;
  });
  const { sizeBytes, sha256 } = database.summary();
  return { file, sizeBytes: Number(sizeBytes), sha256 };
};

const saveFrom = async (ctx: CommandContext, pod: string, path: string): Promise<Saved> => {
  const { container, command } = (await import('../../lazy.ts')).SEND_EXEC;
  const { exec } = await ctx.connect();
  return await saveVerified(ctx, exec(pod, container, command), path).catch((error: Error) => {
    throw new CommandError(`No file was written. ${error.message}`);
  });
};

export const savedText = (page: Page, what: string, { file, sizeBytes, sha256 }: Saved): string =>
  sections(
    [`Saved ${what} to ${file} (${formatBytes(sizeBytes)}). Checksum verified.`],
    [
      ...labelled(page, 'SHA-256', [sha256]),
      ...labelled(page, 'Warning', ['The file contains all keys and values, unencrypted.']),
    ],
  );

export const snapshotDownload: Command = {
  name: 'snapshot download',
  summary: 'Download a snapshot to a local file, verified and decrypted',
  argument: { name: '<snapshot>', description: 'Name of the EtcdSnapshot', names: 'snapshots' },
  second: { name: '[file]', description: 'File to create (defaults to the snapshot name with .db)', names: 'new' },
  options: STORE_POD_OPTIONS,
  helpFooter: `
Running clusters are not affected.
Exits with 0 once the file is written and verified, and with 1 otherwise.`,
  run: reporting<SnapshotDownload>({
    report: async (ctx, { name = '', rest, options }) => {
      const pod = await buildDownloadPod(ctx, name, options);
      const why = 'Downloading needs a temporary Pod to read from the store.';
      const saved = await runInTemporaryPod(ctx, pod, why, (own) => saveFrom(ctx, own, rest[0] ?? `${name}.db`));
      return { apiVersion: OUTPUT_VERSION, kind: 'SnapshotDownload', name, ...saved };
    },
    text: (page, saved) => savedText(page, `snapshot ${saved.name}`, saved),
    exitCode: () => 0,
  }),
};
