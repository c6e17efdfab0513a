/** Runs the commands of the seed Pod, unchanged, on files from real etcd that the operator did not store. */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { after, before, describe, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { CONTAINER, DATA_MOUNT, incarnationName } from '../../../api/names.ts';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { saveSnapshot } from '../../../runtime/agent/files/save-snapshot.ts';
import { etcdConfigFile } from '../../../runtime/core/pods/etcd-config.ts';
import { stepProblem } from '../../../runtime/core/restore/seed-failures.fixture.ts';
import { REVISION_BUMP, type SeedReport, seedPod } from '../../../runtime/core/restore/seeding.ts';
import { DEFAULT_INSTALLATION } from '../../../runtime/core/store/installation.ts';
import { STORE_MOUNT } from '../../../runtime/core/store/pvc.ts';
import { etcdVersionCases } from '../../tools/variants.ts';
import { EtcdWorkbench } from '../support/etcd-process.ts';
import { buildConfig, freeAddress } from '../support/etcd-real.ts';
import { eventually } from '../support/eventually.ts';
import { runSeedPod } from '../support/seed-pod.ts';

const KEYS = 50;
const MEMBER = incarnationName('demo-0', 'aaaaa');

for (const version of etcdVersionCases) {
  describe(`a file from etcd ${version}`, () => {
    const clients = createEtcdClients();
    let bench: EtcdWorkbench;
    let snapshot: Buffer;
    /** `member/snap/db` of a stopped member that lists a second member. */
    let copy: Buffer;
    /** The same after authentication was enabled. */
    let locked: Buffer;
    let last = 0n;

    before(async () => {
      bench = await EtcdWorkbench.open();
      const place = await freeAddress('old');
      const start = { state: 'new', token: 'old', initialCluster: [place] } as const;
      const config = etcdConfigFile(buildConfig(version, place, bench.path('old'), start));
      const client = clients.at({ url: place.clientURL });
      const copyAfter = async (work: () => Promise<unknown>): Promise<Buffer> => {
        const etcd = await bench.start(version, 'etcd', config);
        await eventually(() => client.get('ready'));
        await work();
        await etcd.stop();
        return bench.read('old/member/snap/db');
      };
      copy = await copyAfter(async () => {
        for (let i = 0; i < KEYS; i += 1) last = await client.put(`key-${i}`, `value-${i}`.padEnd(1_000));
        await client.memberAddLearner([(await freeAddress('learner')).peerURL]);
        await saveSnapshot(client, bench.path('saved.db'));
      });
      locked = await copyAfter(async () => {
        await client.userAdd('root', 'forgotten');
        await client.roleAdd('root');
        await client.userGrantRole('root', 'root');
        await client.authEnable();
      });
      snapshot = await bench.read('saved.db');
      await mkdir(bench.path('store'));
    });
    after(async () => {
      clients.close();
      await bench[Symbol.asyncDispose]();
    });

    const seed = async (
      name: string,
      file: Buffer,
      { skipHashCheck = false, ...checks }: { skipHashCheck?: boolean; loginOptional?: true } = {},
    ): Promise<SeedReport | undefined> => {
      await writeFile(bench.path('store', name), file);
      await mkdir(bench.path(name));
      const location = { kind: 'pvc', claimName: 'old', subPath: name, skipHashCheck } as const;
      const pod = seedPod({
        namespace: 'team-a',
        member: 'demo-0',
        token: 'aaaaa',
        clusterToken: 'restored',
        source: { from: 'snapshot', location, opened: true, ...checks },
        bump: REVISION_BUMP,
        credentials: undefined,
        agentImage: 'agent',
        installation: DEFAULT_INSTALLATION,
        clusterUID: undefined,
        spec: {
          clusterName: 'demo',
          version,
          storage: { medium: '', retention: 'Delete' },
          template: { metadata: {}, spec: { containers: [{ name: CONTAINER, image: 'etcd' }] } },
        },
      });
      const mounts = { [DATA_MOUNT]: bench.path(name), [STORE_MOUNT]: bench.path('store') };
      return runSeedPod(pod, { bench, version, mounts });
    };

    const failsWith = (seeding: Promise<unknown>, reason: string): Promise<void> =>
      assert.rejects(seeding, ({ message }: Error) => {
        assert.equal(stepProblem(message).reason, reason, message);
        return true;
      });

    test('is restored if it is a snapshot compressed with gzip', async () => {
      const report = await seed('gzip', gzipSync(snapshot));
      assert.deepEqual([report?.revision, report?.opened?.keys], [last, BigInt(KEYS)]);
      assert.equal(report?.snapshotBytes, snapshot.length);
    });

    test('is restored on request if it is a copied database, without its old members and Raft index', async () => {
      await failsWith(seed('refused', copy), 'SnapshotHashMissing');
      const report = await seed('copy', copy, { skipHashCheck: true });
      assert.deepEqual([report?.revision, report?.opened?.keys], [last, BigInt(KEYS)]);
      assert.equal(report?.sha256, createHash('sha256').update(copy).digest('hex'));
      assert.ok(copy.equals(await readFile(bench.path('store', 'copy'))), 'the file is unchanged');

      const place = await freeAddress(MEMBER);
      const start = { state: 'existing', token: 'any', initialCluster: [place] } as const;
      const config = buildConfig(version, place, bench.path('copy', MEMBER), start);
      const etcd = await bench.start(version, MEMBER, etcdConfigFile(config));
      const client = clients.at({ url: place.clientURL });
      assert.match(Buffer.from((await eventually(() => client.get('key-49')))?.value ?? '').toString(), /^value-49 /);
      // With the old consistent index, etcd would skip this write as one that it had already applied.
      assert.ok((await client.put('new', 'write')) > last + REVISION_BUMP);
      assert.equal(Buffer.from((await client.get('new'))?.value ?? '').toString(), 'write');
      const { members } = await client.memberList({ linearizable: true });
      assert.deepEqual(
        members.map(({ name }) => name),
        [MEMBER],
      );
      await etcd.stop('SIGKILL');
    });

    test('is rejected if the copy is truncated or has damaged pages', async () => {
      await failsWith(seed('short', copy.subarray(0, 8 * 4_096), { skipHashCheck: true }), 'SnapshotDamaged');
      const damaged = Buffer.from(copy).fill(0, 2 * copy.readUInt32LE(24));
      await failsWith(seed('damaged', damaged, { skipHashCheck: true }), 'SnapshotNotOpened');
    });

    test('needs no known root password if the login is optional, as in a recovery', async () => {
      await failsWith(seed('locked', locked, { skipHashCheck: true }), 'AuthRequiredNotConfigured');
      const report = await seed('optional', locked, { skipHashCheck: true, loginOptional: true });
      assert.deepEqual([report?.revision, report?.opened?.keys], [last, BigInt(KEYS)]);
    });
  });
}
