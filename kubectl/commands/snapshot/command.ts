/** `kubectl etcd snapshot`: which snapshots there are, a new one, and the proof that one can be restored. */
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import { type Resource, resources, type Stored } from '../../../runtime/ports/kube.ts';
import { type Command, reporting, type Surroundings } from '../../cli/command.ts';
import { Problem } from '../../cli/problem.ts';
import { readAll, readCluster, readerOf } from '../../cli/read.ts';
import { TASK_CODES_TEXT, task } from '../../cli/task.ts';
import { ifKnown } from '../../cluster/observed.ts';
import {
  destinationOf,
  listCode,
  newName,
  newSnapshot,
  openProof,
  placeOf,
  provingOf,
  readyFor,
  type SnapshotList,
  type SnapshotTask,
  snapshotList,
  takingOf,
} from './model.ts';
import { snapshotsText } from './text.ts';

const kind = resources.etcdsnapshots as Resource<EtcdSnapshot>;

export const snapshotNamed = async (around: Surroundings, name: string): Promise<Stored<EtcdSnapshot>> => {
  const connection = await around.connect();
  const { kube, namespace, kubectl } = connection;
  const found = await kube.get({ resource: kind, namespace, name }, readerOf(connection, around));
  if (found !== undefined) return found;
  throw new Problem(
    `Namespace ${namespace} has no EtcdSnapshot ${name}. To see those that it has: ${kubectl('etcd snapshot list')}`,
  );
};

export const snapshotListing: Command = {
  name: 'snapshot list',
  summary: 'which snapshots there are, and whether they can bring the data back',
  argument: { name: '[name]', what: 'name of an EtcdCluster; without it, the snapshots of all are listed' },
  options: [{ flags: '-w, --watch', what: 'look again every two seconds, until Ctrl-C' }],
  more: `
Exit codes, the same for every output format:
  0  the newest snapshot of each cluster is good
  1  it could not be found out
  2  a cluster has no snapshot, or its newest one failed or did not pass its proof`,
  run: reporting<SnapshotList>({
    report: async (around, { name }) => {
      const connection = await around.connect();
      const { namespace } = connection;
      const reader = readerOf(connection, around);
      const found = snapshotList(await readAll(reader, kind, namespace), namespace, name, around.now());
      // Without snapshots, the name may be wrong. That must not look like a cluster without a backup.
      if (name !== undefined && found.items.length === 0) await readCluster(reader, namespace, name, around.now);
      return found;
    },
    text: async (page, report, around) => snapshotsText(page, report, (await around.connect()).kubectl),
    exitCode: listCode,
  }),
};

export const snapshotTaking: Command = {
  name: 'snapshot take',
  summary: 'take a snapshot now, and wait until it is stored',
  argument: { name: '<name>', what: 'name of an EtcdCluster' },
  second: {
    name: '[snapshot]',
    what: 'name of the new EtcdSnapshot; absent: that of the cluster and the time',
    names: 'new',
  },
  options: [
    { flags: '--pvc <name>', what: 'store it on this PersistentVolumeClaim instead of where spec.backup says' },
    { flags: '--beside <snapshot>', what: 'store it where this EtcdSnapshot is stored' },
  ],
  more: `
If the EtcdSnapshot exists already, this only follows it.
${TASK_CODES_TEXT}`,
  run: task<SnapshotTask>({
    prepare: async (around, { name: cluster = '', rest, options }) => {
      const connection = await around.connect();
      const { kube, namespace } = connection;
      const reader = readerOf(connection, around);
      const seen = await readCluster(reader, namespace, cluster, around.now);
      const name = rest[0] ?? newName(cluster, around.now());
      const look = async (): Promise<SnapshotTask> => takingOf(namespace, await snapshotNamed(around, name));
      const existing = ifKnown(seen.snapshots)?.find(({ metadata }) => metadata.name === name);
      if (existing !== undefined) {
        return { report: takingOf(namespace, existing), look, begin: async () => {} };
      }
      const { pvc, beside } = options as { pvc?: string; beside?: string };
      const backup = ifKnown(seen.claim)?.spec.backup;
      const destination = destinationOf(cluster, {
        pvc,
        beside: beside === undefined ? undefined : await snapshotNamed(around, beside),
        schedules: await readAll(reader, resources.etcdsnapshotschedules, namespace).catch((error: unknown) => {
          // Without the right to see schedules, the claim still says where snapshots belong.
          if (error instanceof Problem && backup !== undefined) return [];
          throw error;
        }),
        backup,
      });
      if (destination === undefined) {
        throw new Problem(
          `${cluster} has no spec.backup, so it is not known where its snapshots belong. Name a volume with --pvc, or an EtcdSnapshot with --beside. See docs/guides/backup.md`,
        );
      }
      return {
        report: readyFor(namespace, `Takes snapshot ${name} of ${cluster}, and stores it in ${placeOf(destination)}`),
        begin: async () => {
          await kube.create(kind, newSnapshot(name, namespace, cluster, destination), reader);
        },
        look,
      };
    },
  }),
};

export const snapshotProving: Command = {
  name: 'snapshot prove',
  summary: 'restore a snapshot into a temporary etcd, to see that it can be restored',
  argument: { name: '<snapshot>', what: 'name of an EtcdSnapshot', names: 'snapshots' },
  more: `
No cluster is touched. If a proof of this snapshot is under way, this only follows it.
${TASK_CODES_TEXT}`,
  run: task<SnapshotTask>({
    prepare: async (around, { name = '' }) => {
      const connection = await around.connect();
      const { kube, namespace } = connection;
      const snapshot = await snapshotNamed(around, name);
      const open = openProof(snapshot);
      const request = open ?? new Date(around.now()).toISOString();
      if (snapshot.status?.phase !== 'Complete') {
        throw new Problem(
          `Snapshot ${name} is not complete, so there is nothing to prove. ${takingOf(namespace, snapshot).says}`,
        );
      }
      return {
        report:
          open === undefined
            ? readyFor(namespace, `Restores snapshot ${name} into a temporary etcd, and compares the data`, snapshot)
            : provingOf(namespace, snapshot, open),
        begin: async () => {
          const annotations = { [ANNOTATIONS.prove]: request };
          await kube.mergePatch(
            { resource: kind, namespace, name },
            { metadata: { annotations } },
            readerOf(connection, around),
          );
        },
        look: async () => provingOf(namespace, await snapshotNamed(around, name), request),
      };
    },
  }),
};
