/** Makes each event in the table happen. An event returns once its cause is gone, without waiting for the cluster. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { generatedRootSecretName, LABELS } from '../../../api/names.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { runtimeName, systemNamespace } from '../../../scripts/release/names.ts';
import { loseNamespace } from '../../e2e/support/disaster.ts';
import { condition, conditionOf, getCluster, podsOf } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { allKinds, createNamespace, withDiagnostics } from '../../e2e/support/namespace.ts';
import { connectAs } from './application.ts';
import { settle } from './checks.ts';
import { type Life, manifestsOf, PREFIXES, pick, remove, sync, WAIT, write } from './life.ts';
import { restoreNamespace, saveNamespace } from './namespace-backup.ts';
import type { Work } from './operations.ts';
import type { Event } from './table.ts';

/** Calls `start` once, which starts the feature's work and lets it run for a random time. */
type Happening = (life: Life, start: () => Promise<Work>) => Promise<void>;

const linger = (life: Life, maxSeconds: number): Promise<void> => pause(life.random() * maxSeconds * 1_000);

/** As kubectl, Argo CD or `helm uninstall` would do it. */
const reinstall = async (life: Life): Promise<void> => {
  const how = pick(life, ['cluster', 'foreground', 'everything'] as const);
  life.log(`deleting: ${how}`);
  const objects: readonly KubeObject[] = how === 'everything' ? manifestsOf(life) : [life.git.cluster];
  const names = objects.map(({ kind, metadata }) => `${kind}/${metadata?.name}`);
  await remove(life, ...names, `--cascade=${how === 'foreground' ? how : 'background'}`);
  await linger(life, 5);
  await sync(life);
};

const SECRETS = [
  's3',
  'keys',
  'app-etcd',
  generatedRootSecretName('demo'),
  'demo-root-in-use',
  'demo-server-tls',
  'demo-server-in-use',
  'demo-peer-in-use',
  'demo-managed-client-ca-tls',
  'demo-managed-peer-ca-tls',
] as const;

export const HAPPENINGS: Readonly<Record<Event, Happening>> = {
  pause: async (life, start) => {
    await start();
    const { spec } = life.git.cluster;
    const { replicas = 3 } = spec;
    spec.replicas = 0;
    await sync(life);
    // The seed Pod of a restore stays until the cluster resumes.
    const members = async () =>
      (await podsOf(life.ns, 'demo')).filter(({ metadata }) => !metadata.labels?.[LABELS.helper]);
    await eventually('the members have stopped', async () => assert.deepEqual(await members(), []), WAIT);
    await condition(() => getCluster(life.ns, 'demo'), 'Available', { status: 'False' }, WAIT);
    await linger(life, 5);
    spec.replicas = replicas;
    await sync(life);
  },

  suspend: async (life, start) => {
    await start();
    life.git.cluster.spec.suspend = true;
    await sync(life);
    await condition(() => getCluster(life.ns, 'demo'), 'Progressing', { reason: 'ClusterSuspended' }, WAIT);
    await linger(life, 20);
    delete life.git.cluster.spec.suspend;
    await sync(life);
  },

  reinstall: async (life, start) => {
    await start();
    await reinstall(life);
  },

  reinstallTwice: async (life, start) => {
    await start();
    await reinstall(life);
    await linger(life, 10);
    await reinstall(life);
  },

  namespaceLost: async (life, start) => {
    await start();
    await loseNamespace(life.ns);
    await sync(life);
  },

  // The backup is either last night's, or was taken in the middle of the work.
  namespaceRestored: async (life, start) => {
    const save = () => saveNamespace(life.ns, life.shell.directory);
    const older = life.random() < 0.5 ? await save() : undefined;
    if (older !== undefined) await write(life);
    life.log(older === undefined ? 'backing up during the work' : 'backed up before the last writes');
    await start();
    const backup = older ?? (await save());
    await loseNamespace(life.ns);
    await restoreNamespace(life.ns, backup);
    await sync(life);
  },

  namespaceCopied: async (life, start) => {
    const { data } = await start();
    const backup = await saveNamespace(life.ns, life.shell.directory);
    const ns = await createNamespace('life-copy');
    try {
      await restoreNamespace(ns, backup);
      // A recovery takes one member's files as they were copied, and a copy without volumes has no backups to restore.
      const allowed = backup.volumes.length === 0 ? [{}] : [...life.states.map((state) => state.data), data ?? {}];
      await withDiagnostics(ns, settle({ ...life, ns, states: [] }, { event: 'namespaceCopied', allowed }));
    } finally {
      await ns.kube.delete({ resource: allKinds.namespaces, name: ns.namespace });
    }
  },

  // The guide requires a healthy cluster, so the work finishes first.
  detach: async (life, start) => {
    const work = await start();
    await settle(life, { work });
    await life.shell.follow('guides/migrating-away.md', 'Detach a cluster');
    await remove(life, 'etcdusers', '--all', '--cascade=orphan');
    await pause(15_000);
    await write(life);
    await life.ns.apply(...life.git.users);
    await life.shell.follow('guides/migrating-away.md', 'Reattach a cluster');
    await sync(life);
  },

  operatorRestart: async (life, start) => {
    await start();
    const selector = `app.kubernetes.io/name=${runtimeName}`;
    await life.ns.cluster.kubectl(['-n', systemNamespace, 'delete', 'pods', '-l', selector, '--now', '--wait=false']);
  },

  secretLost: async (life, start) => {
    await start();
    const name = pick(life, SECRETS);
    const isReplaced = name === 's3' && life.random() < 0.5;
    life.log(`${isReplaced ? 'replacing' : 'deleting'} Secret ${name}`);
    const wrong = { ...life.git.s3, stringData: { ...life.git.s3.stringData, AWS_SECRET_ACCESS_KEY: 'wrong' } };
    await (isReplaced ? life.ns.apply(wrong) : remove(life, 'secret', name));
    await linger(life, 20);
    await sync(life);
  },

  storeDown: async (life, start) => {
    await start();
    const { first, second } = life.stores;
    const { relay } = life.git.cluster.spec.backup?.second === undefined ? first : pick(life, [first, second]);
    life.log(`the ${relay === first.relay ? 'first' : 'second'} store is down`);
    relay.setDown(true);
    await eventually(
      'the backups are not called healthy while their store is down',
      async () => {
        if (conditionOf(await getCluster(life.ns, 'demo'), 'BackupHealthy')?.status !== 'True') return;
        using client = await connectAs(life.ns);
        await client.put(`${PREFIXES.scratch}outage`, '');
        notYet('BackupHealthy is True');
      },
      { ...WAIT, deadlineMs: 300_000 },
    );
    await linger(life, 10);
    relay.setDown(false);
  },

  quota: async (life, start) => {
    const spec = { hard: { pods: '0', persistentvolumeclaims: '0', 'requests.storage': '0' } };
    await life.ns.apply({ apiVersion: 'v1', kind: 'ResourceQuota', metadata: { name: 'full' }, spec } as KubeObject);
    await start();
    await pause(20_000);
    await remove(life, 'resourcequota', 'full');
  },
};
