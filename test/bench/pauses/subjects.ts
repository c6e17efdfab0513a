/** The two clusters that the benchmark compares, and how each planned operation is done on them. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { ANNOTATIONS, API_VERSION, LABELS } from '../../../api/names.ts';
import type { EtcdTls } from '../../../runtime/ports/etcd.ts';
import type { EtcdWatchClient } from '../../../runtime/ports/etcd-watch.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { secretBytes } from '../../../runtime/ports/secrets.ts';
import { archiverReport, waitUntilArchived } from '../../e2e/support/archive.ts';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import {
  edit,
  etcdCluster,
  getCluster,
  OLDER_VERSION,
  podsOf,
  ready,
  uidsOf,
  VERSION,
} from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { issuers } from '../../e2e/support/issuers.ts';
import { allKinds, type TestNamespace } from '../../e2e/support/namespace.ts';
import { oldCluster } from '../../e2e/support/old-cluster.ts';
import { readClientTls } from '../../e2e/support/secure-traffic.ts';
import { slowDownDisk } from '../../e2e/support/slow-disk.ts';
import { takeSnapshot } from '../../e2e/support/snapshots.ts';

export const NAME = 'demo';
export const SLOW = { deadlineMs: 1_800_000, everyMs: 500 };

type Storage = { readonly size: string; readonly storageClassName?: string };

/** A client of each serving member, by the name of its Pod. The leader comes last. */
export type Members = readonly { readonly pod: string; readonly client: EtcdWatchClient }[];

export type Operation = (members: Members) => Promise<unknown>;

export type Subject = {
  readonly tls: EtcdTls;
  /** Runs once the database has been filled. */
  prepare(): Promise<void>;
  /** Waits until the last operation has no aftermath left. */
  settle(): Promise<unknown>;
  readonly operations: Readonly<Record<string, Operation>>;
};

const leaderOf = (members: Members): Members[number] => members.at(-1) ?? notYet('no member is serving');

const isReplaced = async (ns: TestNamespace, name: string, uid: string | undefined): Promise<void> => {
  if ((await ns.get(allKinds.pods, name))?.metadata.uid === uid) notYet(`${name} is still there`);
};

/** Evicts the leader. Its volume is tied to the node, which therefore has to come back. */
const drain = async (ns: TestNamespace, members: Members, selector: string): Promise<void> => {
  const { metadata, spec } = (await ns.get(allKinds.pods, leaderOf(members).pod)) ?? notYet('the leader is gone');
  const node = spec?.nodeName ?? '';
  try {
    await ns.kubectl(['drain', node, '--force', `--pod-selector=${selector}`], { timeoutMs: SLOW.deadlineMs });
  } finally {
    await ns.kubectl(['uncordon', node]);
  }
  await eventually('the Pod is recreated', () => isReplaced(ns, metadata.name, metadata.uid), SLOW);
};

const compact: Operation = async (members) => {
  const { client } = leaderOf(members);
  await client.compact((await client.currentRevision()).revision, SLOW);
};

/** Longer than the operator needs to notice a slow disk and to act. */
const SLOW_DISK_MS = 90_000;

/** Gives the leader's disk 200 ms for each fsync. */
const slowDisk: Operation = (members) =>
  pause(SLOW_DISK_MS).finally(slowDownDisk({ name: leaderOf(members).pod }, 200));

export const operatorSubject = async (
  ns: TestNamespace,
  storage: Storage,
  replicas = 3,
  options: NonNullable<EtcdClusterSpec['options']> = {},
): Promise<Subject> => {
  const bucket = await ensureBucket(ns.cluster, ns.namespace);
  const destination = { s3: bucket.location };
  const issuerRef = { name: 'ca' };
  await ns.apply(
    ...issuers('ca'),
    bucket.secret('s3'),
    etcdCluster(NAME, {
      version: OLDER_VERSION,
      replicas,
      options,
      storage: { ...storage, retention: 'Delete' },
      resources: { requests: { cpu: '100m' } },
      tls: { client: { certManager: { serverIssuerRef: issuerRef } }, peer: { certManager: { issuerRef } } },
    }),
  );
  await ready(ns, NAME, SLOW);
  let count = 0;
  const replacing = async (pods: number, change: () => Promise<unknown>): Promise<void> => {
    const before = uidsOf(await podsOf(ns, NAME));
    await change();
    const isDone = async (): Promise<void> => {
      const fresh = uidsOf(await podsOf(ns, NAME)).filter((uid) => !before.includes(uid));
      if (fresh.length < pods) notYet(`${fresh.length} of ${pods} Pods are new`);
    };
    await eventually('the Pods are replaced', isDone, SLOW);
    await ready(ns, NAME, SLOW);
  };
  const scale = (size: number) => edit(ns, NAME, { replicas: size }).then(() => ready(ns, NAME, SLOW));
  const restartAnnotation = (): string => `${ANNOTATIONS.restartedAt}=${++count}`;
  return {
    tls: await readClientTls(ns, NAME),
    prepare: async () => {
      await edit(ns, NAME, { backup: { schedule: '0 0 1 1 *', continuous: {}, destination, ifExists: 'Restore' } });
    },
    settle: async () => {
      await ready(ns, NAME, SLOW);
      await waitUntilArchived(ns, SLOW);
      await eventually(
        'no snapshot is being taken',
        async () => {
          const snapshots = await ns.list(allKinds.etcdsnapshots);
          if (snapshots.some(({ status }) => status?.phase !== 'Complete')) notYet('an EtcdSnapshot is running');
          if ((await ns.list(allKinds.jobs)).some(({ status }) => status?.active)) notYet('a restore test is running');
          if ((await archiverReport(ns)).takingBase === true) notYet('the archiver is taking one');
        },
        SLOW,
      );
    },
    operations: {
      upgrade: () => replacing(replicas, () => edit(ns, NAME, { version: VERSION })),
      restart: () =>
        replacing(replicas, () => ns.kubectl(['annotate', '--overwrite', 'etcdcluster', NAME, restartAnnotation()])),
      drain: (members) => replacing(1, () => drain(ns, members, `${LABELS.cluster}=${NAME},${LABELS.member}`)),
      scaling: () => scale(replicas + 1).then(() => scale(replicas)),
      replacement: async () => {
        const leader = (await getCluster(ns, NAME)).status?.leader ?? '';
        await replacing(1, () => ns.kubectl(['delete', 'etcdmember', leader], { timeoutMs: SLOW.deadlineMs }));
      },
      snapshot: () => takeSnapshot(ns, `bench-${++count}`, destination, NAME, SLOW),
      'restore test': async () => {
        const name = (await ns.list(allKinds.etcdsnapshots))[0]?.metadata.name ?? notYet('there is no snapshot');
        const request = `bench-${++count}`;
        await ns.kubectl(['annotate', '--overwrite', 'etcdsnapshot', name, `${ANNOTATIONS.prove}=${request}`]);
        const finished = async () => {
          const proof = (await ns.get(allKinds.etcdsnapshots, name))?.status?.proof;
          return proof?.request === request ? proof : notYet('it is running');
        };
        const proof = await eventually('the restore test has finished', finished, SLOW);
        assert.equal(proof.result, 'Passed', JSON.stringify(proof));
      },
      'base snapshot': async () => {
        // A new archive begins with one, beside the schedule's snapshot. An existing archive gets them only rarely.
        await edit(ns, NAME, { backup: { destination: { s3: { ...bucket.location, key: `bench-${++count}` } } } });
        for (const expected of [true, undefined]) {
          const isThere = async () => (await archiverReport(ns)).takingBase === expected || notYet('not yet');
          await eventually(`takingBase is ${expected}`, isThere, { ...SLOW, everyMs: 200 });
        }
      },
      defragmentation: async () => {
        const name = `bench-${++count}`;
        const spec = { clusterRef: { name: NAME }, rule: { all: true } };
        await ns.apply({ apiVersion: API_VERSION, kind: 'EtcdDefrag', metadata: { name }, spec } as KubeObject);
        await ns.kubectl(['wait', '--for=condition=Ready', `etcddefrag/${name}`, '--timeout=900s'], {
          timeoutMs: 910_000,
        });
      },
      // This includes the operator's data check, which compares the hashes that the members compute while they compact.
      compaction: compact,
      'slow disk': slowDisk,
    },
  };
};

/** etcd with its default settings, operated with kubectl and what etcdctl does. */
export const statefulSetSubject = async (ns: TestNamespace, storage: Storage): Promise<Subject> => {
  const serverName = `${NAME}-client.${ns.namespace}.svc`;
  const spec = {
    secretName: 'server',
    dnsNames: [serverName, `${NAME}.${ns.namespace}.svc`],
    issuerRef: { name: 'ca' },
  };
  const certificate = { apiVersion: 'cert-manager.io/v1', kind: 'Certificate', metadata: { name: 'server' }, spec };
  await ns.apply(...issuers('ca'), certificate as KubeObject);
  await oldCluster(ns, NAME, OLDER_VERSION, {
    clients: 'https',
    peers: 'https',
    storage,
    secrets: ['server'],
    flags: ['--cert-file=/server/tls.crt', '--key-file=/server/tls.key', '--peer-auto-tls'],
  });
  const secret = (await ns.get(allKinds.secrets, 'server')) ?? notYet('no certificate');
  const settle = () =>
    ns.kubectl(['rollout', 'status', `statefulset/${NAME}`, '--timeout=900s'], { timeoutMs: 910_000 });
  const rollOut = (...args: string[]) => ns.kubectl(args).then(settle);
  return {
    tls: { ca: secretBytes(secret, 'ca.crt') ?? notYet('no CA'), serverName },
    prepare: async () => {},
    settle,
    operations: {
      upgrade: () => rollOut('set', 'image', `statefulset/${NAME}`, `etcd=quay.io/coreos/etcd:v${VERSION}`),
      restart: () => rollOut('rollout', 'restart', `statefulset/${NAME}`),
      drain: (members) => drain(ns, members, `app=${NAME}`).then(() => pause(1_000).then(settle)),
      snapshot: async ([first]) => {
        for await (const _chunk of first?.client.snapshot() ?? []);
      },
      defragmentation: async (members) => {
        for (const { client } of members) await client.defragment(SLOW);
      },
      compaction: compact,
      'slow disk': slowDisk,
    },
  };
};
