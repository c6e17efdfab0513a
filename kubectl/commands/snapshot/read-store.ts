/** Reads a cluster's backup destination through a temporary Pod, for `snapshot list` and `restore`. */
import { randomBytes } from 'node:crypto';
import type { StoredBackups } from '../../../api/backup/histories.ts';
import { secondDestination } from '../../../api/backup/second.ts';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdSnapshot, EtcdSnapshotDestination } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { HelperSource } from '../../../api/helper-pod.ts';
import { withNameSuffix } from '../../../api/names.ts';
import { isKubeError, resources } from '../../../runtime/ports/kube.ts';
import { RUNTIME_LABEL, SYSTEM_NAMESPACE } from '../../advice/actions.ts';
import { findManager } from '../../advice/explain.ts';
import type { CommandArgs, CommandContext } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, type Reader, tryRead } from '../../cli/read.ts';
import { readInstalled } from '../../cli/read-installed.ts';
import { buildStorePod } from '../../cli/store-pod.ts';
import { runInTemporaryPod } from '../../cli/temporary-pod.ts';
import { ifKnown, missingIn, type ObservedCluster } from '../../cluster/observed.ts';
import { newestUsable } from '../../cluster/status.ts';
import {
  backupDestination,
  isStoredBackups,
  type StoreListing,
  secondBackupDestination,
} from '../../cluster/stored.ts';

/** A manifest may leave its destination to a policy. Without permission to read policies, it is taken as written. */
const renderManifest = async (reader: Reader, { name, namespace }: ObservedCluster, { spec }: EtcdCluster) => {
  const { simulateNew } = await import('../../lazy.ts');
  const found = await readInstalled(reader, namespace, undefined, undefined).catch((error: unknown) => {
    if (error instanceof CommandError) return undefined;
    throw error;
  });
  const rendered = found && simulateNew(found.installed, name, namespace, spec);
  const second = rendered?.second?.destination ?? (spec.backup && secondDestination(spec.backup));
  return { backup: rendered?.backup ?? spec.backup, second, member: rendered?.members[0]?.spec };
};

/** Few users may read the operator's namespace. */
const readOperatorImage = async (reader: Reader): Promise<string | undefined> => {
  const query = { namespace: SYSTEM_NAMESPACE, labelSelector: RUNTIME_LABEL, ...reader };
  const pods = ifKnown(await tryRead('', '', reader.kube.list(resources.pods, query)))?.items;
  const { image, args = [] } = pods?.find(({ status }) => status?.phase === 'Running')?.spec?.containers[0] ?? {};
  return /--agent-image[= ](\S+)/.exec(args.join(' '))?.[1] ?? image;
};

const MAX_OUTPUT_BYTES = 64 * 1024 * 1024;

const readOutput = async (output: AsyncIterable<Uint8Array>): Promise<unknown> => {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of output) {
    size += chunk.length;
    if (size > MAX_OUTPUT_BYTES) throw new Error('the listing is too large');
    chunks.push(chunk);
  }
  return JSON.parse(Buffer.concat(chunks).toString());
};

const readBackups = async (
  ctx: CommandContext,
  options: CommandArgs['options'],
  { name, namespace, snapshots, quorum }: ObservedCluster,
  destination: EtcdSnapshotDestination,
  rendered: HelperSource | undefined,
  neighbours: readonly EtcdSnapshot[],
): Promise<StoredBackups> => {
  const { agentSettings, BACKUPS_EXEC, backupsPod } = await import('../../lazy.ts');
  const connection = await ctx.connect();
  const running = await readOperatorImage(createReader(connection, ctx));
  const searched = ifKnown(quorum)?.status?.backupSearch?.agentImage;
  const last = (newestUsable(ifKnown(snapshots) ?? []) ?? newestUsable(neighbours))?.status;
  const own = withNameSuffix(name, `-backups-${randomBytes(3).toString('hex')}`);
  const pod = await buildStorePod(ctx, options, {
    cluster: name,
    destination,
    // A snapshot's image may be from before an upgrade, and lack the command.
    recorded: (archiver) =>
      (archiver && agentSettings(archiver)) ?? { ...last, agentImage: running ?? last?.agentImage ?? searched },
    build: (settings, member) => {
      const built = backupsPod(destination, { namespace, cluster: name }, own, settings, member ?? rendered);
      if (built !== undefined) return built;
      throw new CommandError(`This version of the plugin does not support the backup destination of ${name}.`);
    },
  });
  if (ctx.redraws && ctx.output === 'text') ctx.printError('Reading the backup destination; --no-store skips this.');
  const found = await runInTemporaryPod(ctx, pod, 'Reading it needs a temporary Pod.', () =>
    readOutput(connection.exec(own, BACKUPS_EXEC.container, BACKUPS_EXEC.command)).catch((error: Error) => {
      const image = pod.spec?.containers[0]?.image;
      throw new CommandError(
        `The Pod failed: ${error.message} (image ${image}, which must not be older than this plugin)`,
      );
    }),
  );
  if (isStoredBackups(found, destination)) return found;
  throw new CommandError('The Pod printed a listing that this version of the plugin does not understand.');
};

/**
 * Undefined if the cluster is known to have no destination. A store that cannot be read does not fail the command.
 * @param snapshots all EtcdSnapshots in the namespace, any of which records the operator's image
 */
export const readStore = async (
  ctx: CommandContext,
  options: CommandArgs['options'],
  observed: ObservedCluster,
  snapshots: readonly EtcdSnapshot[],
  manifest?: EtcdCluster,
): Promise<StoreListing | undefined> => {
  const connection = await ctx.connect();
  const live = ifKnown(observed.etcdCluster);
  const quorum = ifKnown(observed.quorum);
  const rendered = manifest && (await renderManifest(createReader(connection, ctx), observed, manifest));
  const first = rendered === undefined ? backupDestination(observed) : rendered.backup?.destination;
  const second = rendered === undefined ? secondBackupDestination(observed) : rendered.second;
  if (options.second === true && second === undefined)
    throw new CommandError(`--second needs spec.backup.second, which ${observed.name} lacks.`);
  const destination = options.second === true ? second : first;
  if (destination === undefined) {
    if (manifest !== undefined) return { read: false, why: 'The manifest has no spec.backup.destination.' };
    const [missing] = missingIn([observed.etcdCluster, observed.schedules ?? observed.quorum]);
    return missing && { read: false, why: `Its location is unknown: ${missing.why}.` };
  }
  if (options.store === false) return { read: false, why: 'It is skipped with --no-store.' };
  try {
    const backups = await readBackups(ctx, options, observed, destination, rendered?.member, snapshots);
    const { describeStore } = await import('../../lazy.ts');
    return describeStore(backups, {
      observed,
      destination,
      ifExists: (rendered?.backup ?? quorum?.spec.backup ?? live?.spec.backup)?.ifExists,
      restore: (manifest ?? live)?.spec.bootstrap?.restore,
      hasSpec: (manifest ?? live) !== undefined,
      keptBy: live && findManager(live.metadata),
      kubectl: connection.kubectl,
    });
  } catch (error) {
    if (ctx.signal.aborted || !(error instanceof CommandError || isKubeError(error))) throw error;
    const hint = second === undefined || second === destination ? '' : ' To list the second store, add --second.';
    return { read: false, why: `${error.message}${hint}` };
  }
};
