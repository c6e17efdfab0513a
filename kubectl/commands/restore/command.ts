/**
 * `kubectl etcd restore`: restores a running cluster from a backup, after showing what would be lost. It only creates
 * an EtcdRestore. The operator does the rest, even if the plugin exits.
 */
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type Resource, resources } from '../../../runtime/ports/kube.ts';
import { findManager } from '../../advice/explain.ts';
import { CLUSTER_ID_OPTION, parseAtFlag, parseClusterIDFlag } from '../../cli/archive-flags.ts';
import type { Command, CommandArgs, Connection } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, readAll, readCluster } from '../../cli/read.ts';
import { TASK_CODES_TEXT, TIMEOUT_OPTION, task } from '../../cli/task.ts';
import { execArgs } from '../../cli/temporary-pod.ts';
import { memberPodCommand, selectEtcdctlTarget } from '../../cluster/etcdctl-pod.ts';
import { ifKnown, type ObservedCluster } from '../../cluster/observed.ts';
import { isRelativeTime } from '../../util/time-argument.ts';
import { timestampedName } from '../snapshot/model.ts';
import { readStore } from '../snapshot/read-store.ts';
import { MANIFEST_HINT, readManifest, STORE_LISTING_OPTIONS } from '../snapshot/store-flags.ts';
import { isRuledOut } from './archive-target.ts';
import { isFileURI } from './file-source.ts';
import { restoreKeys } from './keys.ts';
import { KEY_OPTIONS, parseSelection } from './keys-model.ts';
import {
  type ClusterRestore,
  findActiveRestore,
  followRestore,
  parseLatestRevision,
  planRestore,
  type RestoreRequest,
} from './model.ts';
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

const parsePointInTime = (
  { rest: [snapshot], options }: CommandArgs,
  now: number,
): Pick<RestoreRequest, 'target' | 'age'> => {
  const clusterID = parseClusterIDFlag(options.clusterId);
  if (options.at === undefined) {
    if (clusterID !== undefined) throw new CommandError('--cluster-id requires --at, such as --at latest.');
    return { target: undefined, age: undefined };
  }
  const at = String(options.at);
  const target = { ...parseAtFlag(at, now), ...omitUndefined({ clusterID }) };
  if (snapshot !== undefined && !isFileURI(snapshot))
    throw new CommandError(`Specify snapshot ${snapshot} or --at, not both.`);
  if (options.skipHashCheck === true) throw new CommandError('Use --skip-hash-check or --at, not both.');
  return { target, age: isRelativeTime(at) ? at : undefined };
};

const restoreAll = task<ClusterRestore>({
  prepare: async (ctx, args, startedAt) => {
    const { rest, options } = args;
    const pointInTime = parsePointInTime(args, startedAt);
    const { target } = pointInTime;
    const isListing = rest[0] === undefined && target === undefined;
    if (options.filename !== undefined && !isListing)
      throw new CommandError('-f only lists the backups. Omit it to restore a running cluster.');
    const file = await readManifest(ctx, args);
    const name = file?.metadata.name ?? args.name;
    if (name === undefined) throw new CommandError('Specify the name of an EtcdCluster, or its manifest with -f.');
    const connection = await ctx.connect();
    const { kube, namespace, kubectl } = connection;
    const reader = createReader(connection, ctx);
    const observed = await readCluster(reader, namespace, name, ctx.now, {
      isAccepted: file !== undefined,
      hint: MANIFEST_HINT,
    });
    if (!observed.quorum.known)
      throw new CommandError(`Cannot determine what ${name} would lose: ${observed.quorum.missing.why}.`);
    const [snapshots, restores, revision] = await Promise.all([
      readAll(reader, resources.etcdsnapshots, namespace),
      readAll(reader, kind, namespace),
      readCurrentRevision(connection, observed),
    ]);
    // A restore with a source is not slowed down, unless a stale status could refuse it wrongly.
    const needsStore = isListing || (rest[0] === undefined && target !== undefined && isRuledOut(observed, target));
    const store =
      needsStore && findActiveRestore(restores, name) === undefined
        ? await readStore(ctx, options, observed, snapshots, file)
        : undefined;
    const etcdCluster = ifKnown(observed.etcdCluster);
    const report = planRestore(
      observed,
      snapshots,
      {
        snapshot: rest[0],
        ...pointInTime,
        skipHashCheck: options.skipHashCheck === true,
        decrypt: options.decrypt as boolean | undefined,
        store,
        restores,
        revision,
        restoreName: timestampedName(name, ctx.now()),
        keptBy: etcdCluster === undefined ? undefined : findManager(etcdCluster.metadata),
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
});

export const restore: Command = {
  name: 'restore',
  summary: 'Restore a running cluster, or some of its keys, from a snapshot or to a point in time',
  argument: { name: '[name]', description: 'Name of the EtcdCluster (omit with -f)' },
  second: {
    name: '[snapshot]',
    description: 'Name of the EtcdSnapshot, or URI of a file (omit to list what can be restored)',
    names: 'snapshots',
  },
  options: [
    {
      flags: '--at <target>',
      description: 'Restore from the continuous backup to a time, age, revision, "latest" or "closed"',
    },
    CLUSTER_ID_OPTION,
    { flags: '--yes', description: 'Accept the data loss without prompting' },
    {
      flags: '--skip-hash-check',
      description: "Accept a file without a hash, such as a copy of a member's member/snap/db",
    },
    { flags: '--decrypt', description: 'Decrypt the file with the keys of spec.backup.destination' },
    { flags: '--no-decrypt', description: 'Read a part of an archive from before the destination was encrypted' },
    TIMEOUT_OPTION,
    ...KEY_OPTIONS,
    ...STORE_LISTING_OPTIONS,
  ],
  helpFooter: `
Without a snapshot or target, a temporary Pod lists what the backup destination holds.

A file is pvc://CLAIM/PATH or s3://BUCKET/KEY (az:// for Azure, gs:// for GCS),
and may be compressed with gzip.
For a bucket, the endpoint and credentials are those of spec.backup.destination,
or of spec.backup.second if the URI is in that store.

A target is a time with its zone (2026-12-24T09:14:00Z), an age (90s, 5m, 1h30m),
a revision (90412), latest, or closed for the final revision of a paused or deleted cluster.
With --at, a URI names the directory of another archive.

With --prefix or --key, the cluster keeps running and only missing keys are written, after a preview.
${TASK_CODES_TEXT}`,
  run: async (ctx, args) => {
    const {
      rest: [snapshot],
      options,
    } = args;
    if (options.second === true && (snapshot ?? options.at) !== undefined)
      throw new CommandError('--second only lists the backups. To restore from that store, pass a URI from the list.');
    const [decrypt, skipHashCheck] = [options.decrypt as boolean | undefined, options.skipHashCheck === true];
    if (decrypt !== undefined && !isFileURI(snapshot ?? ''))
      throw new CommandError(
        decrypt ? '--decrypt requires the URI of a file.' : '--no-decrypt requires the URI of an archive.',
      );
    const selection = parseSelection(options);
    if (selection === undefined) return await restoreAll(ctx, args);
    const { target } = parsePointInTime(args, ctx.now());
    return await restoreKeys(ctx, args, selection, { snapshot, target, decrypt, skipHashCheck });
  },
};
