/** Restores a namespace as a backup tool does, with volumes that are older than the archive, and follows the advice. */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import { PORTS } from '../../../api/names.ts';
import type { Stored } from '../../../runtime/ports/kube.ts';
import { waitUntilArchived } from '../../e2e/support/archive.ts';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import { put, read, writer } from '../../e2e/support/client.ts';
import { anyMember, loseNamespace, SLOW } from '../../e2e/support/disaster.ts';
import {
  condition,
  etcdCluster,
  getCluster,
  OLDER_VERSION,
  podsOf,
  ready,
  VERSION,
} from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { allKinds, connected, inNamespace, type TestNamespace } from '../../e2e/support/namespace.ts';
import { copyDataIn, copyDataOut, volumeUsedBy } from '../../e2e/support/volume.ts';
import { editAsSuggested } from '../kubectl/advice.ts';
import { openTerminal, type Terminal } from '../kubectl/terminal.ts';

const { cluster } = await connected();
const bucket = await ensureBucket(cluster, 'restored-volumes');
const backup = {
  schedule: '0 0 1 1 *',
  continuous: {},
  ifExists: 'Restore',
  destination: { s3: bucket.location },
} as const;

type Saved = { readonly pod: Stored<Pod>; readonly volume: Stored<PersistentVolumeClaim>; readonly data: string };

const saveVolumes = async (ns: TestNamespace, directory: string): Promise<readonly Saved[]> =>
  Promise.all(
    (await podsOf(ns, 'demo')).map(async (pod) => {
      const data = join(directory, pod.metadata.name);
      await copyDataOut(await volumeUsedBy(ns, pod), data);
      return { pod, data, volume: (await ns.get(allKinds.persistentvolumeclaims, pod.metadata.name)) ?? assert.fail() };
    }),
  );

/** A Pod that only prints etcd's version gets the new volume provisioned. */
const restoreVolume = async (ns: TestNamespace, { pod, volume, data }: Saved): Promise<void> => {
  const { name, labels = {}, annotations = {} } = volume.metadata;
  const own = Object.fromEntries(Object.entries(annotations).filter(([key]) => !key.includes('kubernetes.io/')));
  const { image, securityContext } = pod.spec?.containers[0] ?? assert.fail();
  const objects = [
    {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name, labels, annotations: own },
      spec: { ...volume.spec, volumeName: undefined },
    },
    {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name },
      spec: {
        restartPolicy: 'Never',
        securityContext: pod.spec?.securityContext,
        containers: [
          {
            name: 'mover',
            image,
            securityContext,
            command: ['etcd', '--version'],
            volumeMounts: [{ name: 'data', mountPath: '/data' }],
          },
        ],
        volumes: [{ name: 'data', persistentVolumeClaim: { claimName: name } }],
      },
    },
  ];
  await ns.apply(...objects);
  const mover = await eventually(
    `${name} is provisioned`,
    async () => {
      const found = await ns.get(allKinds.pods, name);
      return found?.status?.phase === 'Succeeded' ? found : notYet(JSON.stringify(found?.status));
    },
    SLOW,
  );
  await copyDataIn(await volumeUsedBy(ns, mover), data);
  await ns.kubectl(['delete', 'pod', name]);
};

/** The first command with this text that another command prints. */
const findAdvice = async (terminal: Terminal, command: string, text: string): Promise<string> => {
  const { output } = await terminal.run(command);
  console.log(output);
  const lines = output.split('\n').map((line) => line.trim().replace(/^or: /, ''));
  return lines.find((line) => line.startsWith('kubectl ') && line.includes(text)) ?? assert.fail(output);
};

/** Which of the client and the metrics port accept a connection at some member, until the promise settles. */
const openPortsUntil = async (ns: TestNamespace, end: Promise<unknown>): Promise<readonly number[]> => {
  const open = new Set<number>();
  const knock = async (host: string, port: number): Promise<void> => {
    const socket = connect({ host, port, signal: AbortSignal.timeout(200) });
    await once(socket, 'connect').then(
      () => open.add(port),
      () => undefined,
    );
    socket.destroy();
  };
  while (await Promise.race([end.then(() => false), pause(50, true)])) {
    const hosts = (await podsOf(ns, 'demo')).flatMap(({ status }) => status?.podIP ?? []);
    await Promise.all(hosts.flatMap((host) => [knock(host, PORTS.client), knock(host, PORTS.metrics)]));
  }
  return [...open];
};

test(
  'restored volumes that have reached the archive serve without a decision',
  inNamespace('restored-volumes', async (ns, t) => {
    const { directory } = await openTerminal(ns, t);
    const apply = () => ns.apply(bucket.secret('s3'), etcdCluster('demo', { backup }));
    await apply();
    await ready(ns, 'demo', SLOW);
    await put(ns, await anyMember(ns), 'late', '0');
    await waitUntilArchived(ns);
    const saved = await saveVolumes(ns, directory);
    await loseNamespace(ns);
    await Promise.all(saved.map((volume) => restoreVolume(ns, volume)));
    await apply();
    await ready(ns, 'demo', SLOW);
    assert.equal((await ns.get(allKinds.etcdquorums, 'demo'))?.status?.backupSearch?.reached, true);
    assert.equal(await read(ns, await anyMember(ns), 'late'), '0');
  }),
);

for (const { choice, replicas, version, advice, flags, late } of [
  { choice: 'takes the archive', replicas: 1, version: VERSION, advice: '--cluster-id', flags: ' --yes', late: '50' },
  { choice: 'keeps the volumes', replicas: 1, version: VERSION, advice: 'Ignore', flags: '', late: '0' },
  {
    choice: 'takes the archive',
    replicas: 3,
    version: OLDER_VERSION,
    advice: '--cluster-id',
    flags: ' --yes',
    late: '50',
  },
]) {
  test(
    `a restored ${replicas}-member cluster of etcd ${version} takes no write on older volumes until the user ${choice}`,
    inNamespace('restored-volumes', async (ns, t) => {
      const terminal = await openTerminal(ns, t);
      const apply = () => ns.apply(bucket.secret('s3'), etcdCluster('demo', { replicas, version, backup }));
      await apply();
      await ready(ns, 'demo', SLOW);
      const member = await anyMember(ns);
      await put(ns, member, 'late', '0');
      await waitUntilArchived(ns);
      const saved = await saveVolumes(ns, terminal.directory);
      for (let n = 1; n <= 50; n += 1) await put(ns, member, 'late', String(n));
      await waitUntilArchived(ns);

      await loseNamespace(ns);
      await Promise.all(saved.map((volume) => restoreVolume(ns, volume)));
      await using writes = await writer(ns, 'demo');
      await apply();
      const stalled = condition(
        () => getCluster(ns, 'demo'),
        'Stalled',
        { status: 'True', reason: 'BackupExists' },
        SLOW,
      );
      assert.deepEqual(await openPortsUntil(ns, stalled), [PORTS.metrics]);
      await pause(10_000);
      const list = await findAdvice(terminal, 'kubectl etcd explain demo', 'etcd restore');
      const decision = await findAdvice(terminal, list, advice);
      assert.equal(writes.stats().acknowledged, 0);

      await terminal.type(`${decision}${flags}`, /./);
      await ready(ns, 'demo', SLOW);
      await eventually('a write is acknowledged', async () => assert.ok(writes.stats().acknowledged > 0));
      assert.deepEqual((await writes.stop()).lost, []);
      assert.equal(await read(ns, await anyMember(ns), 'late'), late);
      if (late === '0') {
        await condition(() => getCluster(ns, 'demo'), 'BackupHealthy', { reason: 'ArchiveDiverged' }, SLOW);
        const sed = 's/^        bucket: .*/&\\n        key: second/';
        await editAsSuggested(terminal, 'startNewArchive', { field: 'key', sed });
        await waitUntilArchived(ns);
      }
      await condition(() => getCluster(ns, 'demo'), 'BackupHealthy', { status: 'True' }, SLOW);
    }),
  );
}
