/** Runs the commands of the seed Pod on backups of real etcd whose root password is lost. */
import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { Etcd3, type IRangeResponse } from 'etcd3';
import { CONTAINER, DATA_MOUNT, incarnationName } from '../../../api/names.ts';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { createWatchClient } from '../../../runtime/adapters/etcd/watch-client.ts';
import { createFileStore } from '../../../runtime/adapters/files/file-store.ts';
import { systemClock } from '../../../runtime/adapters/system-clock.ts';
import { startArchiver } from '../../../runtime/agent/archiver/archiver.ts';
import { saveSnapshot } from '../../../runtime/agent/files/save-snapshot.ts';
import { resetRootPassword } from '../../../runtime/agent/restore/reset-root-password.ts';
import { writeTokenKey } from '../../../runtime/agent/restore/root-token.ts';
import type { SeedSource } from '../../../runtime/core/cluster/steps.ts';
import { etcdConfigFile } from '../../../runtime/core/pods/etcd-config.ts';
import { agentTokenOption } from '../../../runtime/core/pods/private-etcd.ts';
import { bootstrapSource, REVISION_BUMP, seedPod } from '../../../runtime/core/restore/seeding.ts';
import { DEFAULT_INSTALLATION } from '../../../runtime/core/store/installation.ts';
import type { StoreLocation } from '../../../runtime/core/store/location.ts';
import { STORE_MOUNT } from '../../../runtime/core/store/pvc.ts';
import type { EtcdMemberClient } from '../../../runtime/ports/etcd.ts';
import { etcdVersionCases } from '../../tools/variants.ts';
import { ALL_KEYS } from '../support/archive-lab.ts';
import { EtcdWorkbench } from '../support/etcd-process.ts';
import { buildConfig, freeAddress } from '../support/etcd-real.ts';
import { eventually } from '../support/eventually.ts';
import { runSeedPod } from '../support/seed-pod.ts';

const MEMBER = incarnationName('demo-0', 'aaaaa');
const LOST = { username: 'root', password: 'lost' };
const onVolume = (subPath: string) => ({ kind: 'pvc', claimName: 'backups', subPath }) as const;
const ARCHIVE = onVolume('demo_archive');

const readAll = (url: string): Promise<IRangeResponse> => {
  const etcd3 = new Etcd3({ hosts: url });
  return etcd3.kv.range(ALL_KEYS).finally(() => etcd3.close());
};

const archiveUntil = async (url: string, root: string, clusterID: string, revision: string): Promise<void> => {
  const stopping = new AbortController();
  const cluster = { namespace: 'team-a', name: 'demo', uid: 'uid', clusterID };
  const archiver = startArchiver(
    { cluster, endpoints: [url], location: ARCHIVE, flushIntervalMs: 100, keepForMs: 86_400_000 },
    {
      store: createFileStore({ root, name: ARCHIVE.claimName }),
      connect: createWatchClient,
      readCredentials: async () => ({ auth: LOST }),
      readKeys: async () => undefined,
      clock: systemClock,
      log: () => undefined,
      signal: stopping.signal,
    },
  );
  try {
    await eventually(async () => assert.equal(archiver.report().archive?.windows.at(-1)?.toRevision, revision));
  } finally {
    stopping.abort();
    await archiver.stopped;
  }
};

for (const version of etcdVersionCases) {
  test(`a backup of etcd ${version} whose root password is lost`, async (t) => {
    await using bench = await EtcdWorkbench.open();
    const clients = createEtcdClients();
    t.after(() => clients.close());
    const store = bench.path('store');

    /** Runs a seed Pod for a cluster whose Secret has the password `new`. */
    const seed = async (name: string, from: StoreLocation | SeedSource, reset: boolean): Promise<unknown> => {
      await mkdir(bench.path(name));
      const pod = seedPod({
        namespace: 'team-a',
        member: 'demo-0',
        token: 'aaaaa',
        clusterToken: 'restored',
        source: 'from' in from ? from : bootstrapSource(from),
        bump: REVISION_BUMP,
        credentials: 'root',
        resetRootPassword: reset,
        agentImage: 'agent',
        installation: DEFAULT_INSTALLATION,
        clusterUID: undefined,
        spec: {
          clusterName: 'demo',
          version,
          storage: { medium: '', retention: 'Delete' },
          volumeClaimTemplate: { metadata: {}, spec: {} },
          template: { metadata: {}, spec: { containers: [{ name: CONTAINER, image: 'etcd' }] } },
        },
      });
      for (const variable of pod.spec?.initContainers?.flatMap(({ env = [] }) => env) ?? []) {
        if (variable.name === 'ETCD_PASSWORD') variable.value = 'new';
      }
      const mounts = { [DATA_MOUNT]: bench.path(name), [STORE_MOUNT]: store, '/source': dirname(bench.path('old')) };
      return runSeedPod(pod, { bench, version, mounts });
    };

    await mkdir(store);
    await writeTokenKey(store);
    const old = await freeAddress('old');
    const config = buildConfig(version, old, bench.path('old'), { state: 'new', token: 'old', initialCluster: [old] });
    const tokens = agentTokenOption(store).replace('--auth-token=', 'auth-token: ');
    await bench.start(version, 'old', `${etcdConfigFile(config)}\n${tokens}\n`);
    const client = clients.at({ url: old.clientURL });
    await eventually(() => client.get('ready'));
    for (let index = 0; index < 60; index += 1) await client.put(`key-${index % 50}`, `${index}`.padEnd(1_000));
    const { clusterId } = await client.status();
    const original = await readAll(old.clientURL);
    await client.userAdd(LOST.username, LOST.password);
    await client.userAdd('app', 'kept');
    await client.roleAdd('root');
    await client.userGrantRole('root', 'root');
    await client.authEnable();
    const oldRoot = clients.at({ url: old.clientURL, auth: LOST });
    await saveSnapshot(oldRoot, join(store, 'snapshot.db'));
    await archiveUntil(old.clientURL, store, clusterId, original.header.revision);

    const assertOnlyPasswordChanged = async (name: string): Promise<void> => {
      const place = await freeAddress(MEMBER);
      const start = { state: 'existing', token: 'any', initialCluster: [place] } as const;
      const etcd = await bench.start(
        version,
        name,
        etcdConfigFile(buildConfig(version, place, bench.path(name, MEMBER), start)),
      );
      const as = (username: string, password: string): EtcdMemberClient =>
        clients.at({ url: place.clientURL, auth: { username, password } });
      await eventually(() => as('root', 'new').get('key-0'));
      await assert.rejects(as('root', 'lost').get('key-0'), { reason: 'InvalidAuth' });
      await assert.rejects(as('app', 'kept').get('key-0'), { reason: 'PermissionDenied' });
      await as('root', 'new').authDisable();
      const { kvs, header } = await readAll(place.clientURL);
      assert.deepEqual(kvs, original.kvs);
      assert.equal(BigInt(header.revision), BigInt(original.header.revision) + REVISION_BUMP);
      await etcd.stop('SIGKILL');
    };
    const latest = { ...ARCHIVE, archive: { latest: true } } as const;

    await t.test('is refused by default, with advice that works for a new cluster', () =>
      assert.rejects(seed('refused', latest, false), /AuthCredentialsRejected: .*resetRootPasswordOnRestore/),
    );

    for (const [name, location] of Object.entries({ snapshot: onVolume('snapshot.db'), archive: latest })) {
      await t.test(`gets the new password on request, and no other change: ${name}`, async () => {
        await seed(name, location, true);
        await assertOnlyPasswordChanged(name);
      });
    }

    await t.test('gets the new password and no other change if it is on a volume from another namespace', async () => {
      await seed('copy', { from: 'survivor', volume: 'old', clusterID: clusterId, isCopy: true }, false);
      await assertOnlyPasswordChanged('copy');
    });

    await t.test('keeps a key that the temporary etcd has deleted, as it does when a lease expires', async () => {
      await oldRoot.delete('key-0');
      await resetRootPassword({ work: store, url: old.clientURL }, 'new');
      await seed('expired', onVolume('snapshot.db'), false);
      await assertOnlyPasswordChanged('expired');
    });

    await t.test('is refused if root was created without a password', async () => {
      await clients.at({ url: old.clientURL, auth: { username: 'root', password: 'new' } }).authDisable();
      const etcd3 = new Etcd3({ hosts: old.clientURL });
      const { auth } = etcd3;
      await auth.userDelete({ name: 'root' });
      await auth.userAdd({ name: 'root', options: { no_password: true } });
      await auth.userGrantRole({ user: 'root', role: 'root' });
      await auth.authEnable();
      etcd3.close();
      await assert.rejects(resetRootPassword({ work: store, url: old.clientURL }, 'new'), /rootWithoutPassword/);
    });
  });
}
