/** `kubectl etcd snapshot`: lists snapshots, takes one, or runs a restore test (a proof). */
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import { type Resource, resources, type Stored } from '../../../runtime/ports/kube.ts';
import { type Command, type CommandContext, reporting } from '../../cli/command.ts';
import { CommandError } from '../../cli/command-error.ts';
import { createReader, readAll, readCluster } from '../../cli/read.ts';
import { TASK_CODES_TEXT, TIMEOUT_OPTION, task } from '../../cli/task.ts';
import { ifKnown } from '../../cluster/observed.ts';
import {
  buildSnapshotList,
  formatDestination,
  listExitCode,
  newSnapshot,
  pendingProofRequest,
  proofProgress,
  readyTask,
  type SnapshotList,
  type SnapshotTask,
  selectDestination,
  snapshotProgress,
  timestampedName,
  withStore,
} from './model.ts';
import { readStore } from './read-store.ts';
import { MANIFEST_HINT, readManifest, STORE_LISTING_OPTIONS } from './store-flags.ts';
import { snapshotsText } from './text.ts';

const kind = resources.etcdsnapshots as Resource<EtcdSnapshot>;

export const readSnapshot = async (ctx: CommandContext, name: string): Promise<Stored<EtcdSnapshot>> => {
  const connection = await ctx.connect();
  const { kube, namespace, kubectl } = connection;
  const found = await kube.get({ resource: kind, namespace, name }, createReader(connection, ctx));
  if (found !== undefined) return found;
  throw new CommandError(
    `Namespace ${namespace} has no EtcdSnapshot ${name}. To list the snapshots: ${kubectl('etcd snapshot list')}`,
  );
};

export const snapshotListCommand: Command = {
  name: 'snapshot list',
  summary: 'List snapshots and the results of their restore tests',
  argument: { name: '[name]', description: 'Name of the EtcdCluster (omit to list the snapshots of all clusters)' },
  options: [
    { flags: '-w, --watch', description: 'Refresh every two seconds until interrupted' },
    ...STORE_LISTING_OPTIONS,
  ],
  helpFooter: `
For one cluster and without --watch, a temporary Pod also lists what its backup destination holds.

Exit codes:
  0  The latest snapshot of every cluster is usable
  1  The state could not be determined
  2  A cluster has no snapshot, or its latest one failed, did not pass its restore test or is gone`,
  run: reporting<SnapshotList>({
    report: async (ctx, args) => {
      const { options } = args;
      if (options.watch === true && options.filename !== undefined)
        throw new CommandError('Use -f or --watch, not both.');
      const manifest = await readManifest(ctx, args);
      const name = manifest?.metadata.name ?? args.name;
      const connection = await ctx.connect();
      const { namespace } = connection;
      const reader = createReader(connection, ctx);
      const snapshots = await readAll(reader, kind, namespace);
      const found = buildSnapshotList(snapshots, namespace, name, ctx.now());
      const unread = (why: string): SnapshotList => withStore(found, { read: false, why });
      if (name === undefined) return unread('To read it, name one cluster or pass its manifest with -f.');
      // An empty list may mean a mistyped name, which must not be reported as a cluster without backups.
      const isAccepted = manifest !== undefined || found.items.length > 0;
      const observe = () => readCluster(reader, namespace, name, ctx.now, { isAccepted, hint: MANIFEST_HINT });
      if (options.watch !== true)
        return withStore(found, await readStore(ctx, options, await observe(), snapshots, manifest));
      if (!isAccepted) await observe();
      return unread('It is skipped with --watch.');
    },
    text: async (page, report, ctx) => snapshotsText(page, report, (await ctx.connect()).kubectl),
    exitCode: listExitCode,
  }),
};

export const snapshotTakeCommand: Command = {
  name: 'snapshot take',
  summary: 'Take a snapshot and wait until it is stored',
  argument: { name: '<name>', description: 'Name of the EtcdCluster' },
  second: {
    name: '[snapshot]',
    description: 'Name of the EtcdSnapshot to create (defaults to the cluster name and a timestamp)',
    names: 'new',
  },
  options: [
    {
      flags: '--pvc <name>',
      description: 'Store the snapshot on this PersistentVolumeClaim instead of the spec.backup destination',
    },
    { flags: '--beside <snapshot>', description: 'Store the snapshot in the same destination as this EtcdSnapshot' },
    TIMEOUT_OPTION,
  ],
  helpFooter: `
If the cluster's backups are encrypted, so is the snapshot, also with --pvc or --beside.
If the EtcdSnapshot already exists, the command only waits for it.
${TASK_CODES_TEXT}`,
  run: task<SnapshotTask>({
    prepare: async (ctx, { name: cluster = '', rest, options }) => {
      const connection = await ctx.connect();
      const { kube, namespace } = connection;
      const reader = createReader(connection, ctx);
      const observed = await readCluster(reader, namespace, cluster, ctx.now);
      const name = rest[0] ?? timestampedName(cluster, ctx.now());
      const poll = async (): Promise<SnapshotTask> => snapshotProgress(namespace, await readSnapshot(ctx, name));
      const existing = ifKnown(observed.snapshots)?.find(({ metadata }) => metadata.name === name);
      if (existing !== undefined) {
        return { report: snapshotProgress(namespace, existing), poll, submit: async () => {} };
      }
      const { pvc, beside } = options as { pvc?: string; beside?: string };
      // The EtcdQuorum's copy includes what policies add.
      const backup = ifKnown(observed.quorum)?.spec.backup ?? ifKnown(observed.etcdCluster)?.spec.backup;
      const destination = selectDestination(cluster, {
        pvc,
        beside: beside === undefined ? undefined : await readSnapshot(ctx, beside),
        schedules: await readAll(reader, resources.etcdsnapshotschedules, namespace).catch((error: unknown) => {
          // Without permission to list schedules, fall back to the destination in spec.backup.
          if (error instanceof CommandError && backup !== undefined) return [];
          throw error;
        }),
        backup,
      });
      if (destination === undefined) {
        if (!observed.etcdCluster.known)
          throw new CommandError(`Cannot read spec.backup of ${cluster}: ${observed.etcdCluster.missing.why}.`);
        throw new CommandError(
          `${cluster} has no spec.backup, so the snapshot has no destination. Specify a volume with --pvc or an existing EtcdSnapshot with --beside. See docs/guides/on-demand-snapshots.md`,
        );
      }
      return {
        report: readyTask(
          namespace,
          `Taking snapshot ${name} of ${cluster} and storing it in ${formatDestination(destination)}`,
        ),
        submit: async () => {
          await kube.create(kind, newSnapshot(name, namespace, cluster, destination), reader);
        },
        poll,
      };
    },
  }),
};

export const snapshotProveCommand: Command = {
  name: 'snapshot prove',
  summary: 'Test a snapshot by restoring it into a temporary etcd',
  argument: { name: '<snapshot>', description: 'Name of the EtcdSnapshot', names: 'snapshots' },
  options: [TIMEOUT_OPTION],
  helpFooter: `
Running clusters are not affected. If a restore test of this snapshot is already
in progress, the command only waits for it.
${TASK_CODES_TEXT}`,
  run: task<SnapshotTask>({
    prepare: async (ctx, { name = '' }) => {
      const connection = await ctx.connect();
      const { kube, namespace } = connection;
      const snapshot = await readSnapshot(ctx, name);
      const open = pendingProofRequest(snapshot);
      const request = open ?? new Date(ctx.now()).toISOString();
      if (snapshot.status?.phase !== 'Complete') {
        throw new CommandError(
          `Snapshot ${name} is not complete, so it cannot be tested. ${snapshotProgress(namespace, snapshot).says}`,
        );
      }
      return {
        report:
          open === undefined
            ? readyTask(namespace, `Restoring snapshot ${name} into a temporary etcd to verify its data`, snapshot)
            : proofProgress(namespace, snapshot, open),
        submit: async () => {
          const annotations = { [ANNOTATIONS.prove]: request };
          await kube.mergePatch(
            { resource: kind, namespace, name },
            { metadata: { annotations } },
            createReader(connection, ctx),
          );
        },
        poll: async () => proofProgress(namespace, await readSnapshot(ctx, name), request),
      };
    },
  }),
};
