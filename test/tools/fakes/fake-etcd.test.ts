import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type EtcdConfig, etcdConfigFile, lockedConfig } from '../../../runtime/core/pods/etcd-config.ts';
import { EtcdError, type EtcdErrorReason } from '../../../runtime/ports/etcd.ts';
import { createFakeEtcd, type FakeEtcd, type FakeProcess } from './fake-etcd.ts';

const startThreeMembers = (): { fake: FakeEtcd; a: FakeProcess; b: FakeProcess; c: FakeProcess } => {
  const fake = createFakeEtcd();
  const [a, b, c] = fake.bootstrap(3);
  assert.ok(a !== undefined && b !== undefined && c !== undefined);
  return { fake, a, b, c };
};
const client = (fake: FakeEtcd, { clientURL }: { clientURL: string }) => fake.clients.at({ url: clientURL });

const assertRejects = async (call: Promise<unknown>, reason: EtcdErrorReason): Promise<EtcdError> => {
  const failure = await call.then(
    () => assert.fail('expected the call to fail'),
    (cause: unknown) => cause,
  );
  assert.ok(failure instanceof EtcdError, String(failure));
  assert.equal(failure.reason, reason, failure.message);
  return failure;
};

const buildConfig = (name: string, more: Partial<EtcdConfig> = {}): EtcdConfig => ({
  minor: '3.6',
  name,
  dataDir: `/data/${name}`,
  peerURL: `http://${name}:2380`,
  clientURL: `http://${name}:2379`,
  listen: { peer: 'http://0.0.0.0:2380', client: `http://${name}:2379`, metrics: `http://${name}:2381` },
  initialCluster: [{ name, peerURL: `http://${name}:2380` }],
  initialClusterState: 'new',
  initialClusterToken: 'fake',
  ...more,
});
const start = (fake: FakeEtcd, name: string, config: EtcdConfig, disk = name): FakeProcess =>
  fake.start({ configFile: etcdConfigFile(config), disk, version: '3.6.16' });

describe('the fake etcd', () => {
  test('is deterministic', async () => {
    const scenario = async () => {
      const { fake, a, b } = startThreeMembers();
      await client(fake, a).put('k', 'v');
      const gone = (await client(fake, a).status()).memberId;
      fake.kill(a.clientURL);
      await client(fake, b).memberRemove(gone);
      const { memberId } = await client(fake, b).memberAddLearner(['http://m3:2380']);
      return {
        memberId,
        status: await client(fake, b).status(),
        list: await client(fake, b).memberList({ linearizable: true }),
      };
    };
    assert.deepEqual(await scenario(), await scenario());
  });

  test('injects a failure into one call to one member, before or after the call takes effect', async () => {
    const { fake, a, b } = startThreeMembers();
    fake.failNext({ operation: 'memberAddLearner', reason: 'Unavailable', url: a.clientURL });
    const before = await assertRejects(client(fake, a).memberAddLearner(['http://m3:2380']), 'Unavailable');
    assert.equal(before.mayHaveHappened, false);
    assert.equal((await client(fake, b).memberList({ linearizable: true })).members.length, 3);

    fake.failNext({ operation: 'memberAddLearner', reason: 'Timeout', takesEffect: true });
    const after = await assertRejects(client(fake, b).memberAddLearner(['http://m3:2380']), 'Timeout');
    assert.equal(after.mayHaveHappened, true);
    assert.equal((await client(fake, b).memberList({ linearizable: true })).members.length, 4);
    await assertRejects(client(fake, b).memberAddLearner(['http://m3:2380']), 'PeerURLExists');
    assert.equal(fake.calls.filter(({ operation }) => operation === 'memberAddLearner').length, 3);
  });

  test('accepts writes only on the majority side of a partition, while the minority keeps stale data', async () => {
    const { fake, a, b, c } = startThreeMembers();
    const list = await client(fake, a).memberList({ linearizable: true });
    fake.partition([a.clientURL], [b.clientURL, c.clientURL]);
    await client(fake, b).put('k', 'v');
    assert.equal((await client(fake, a).status()).leaderId, undefined);
    await assertRejects(client(fake, a).memberList({ linearizable: true }), 'Timeout');
    assert.deepEqual(await client(fake, a).memberList({ linearizable: false }), list);
    const behind = await client(fake, a).status();
    assert.ok(behind.revision < (await client(fake, b).status()).revision);
    fake.heal();
    assert.equal((await client(fake, a).status()).revision, (await client(fake, b).status()).revision);
    assert.notEqual((await client(fake, a).status()).leaderId, undefined);
  });

  test('never elects a member that is missing committed entries', async () => {
    const { fake, a, b, c } = startThreeMembers();
    fake.kill(a.clientURL);
    await client(fake, b).put('k', 'acknowledged');
    fake.kill(b.clientURL);
    start(fake, 'm0', lockedConfig(buildConfig('m0')));
    assert.equal(Buffer.from((await client(fake, a).get('k'))?.value ?? []).toString(), 'acknowledged');
    assert.equal((await client(fake, a).status()).leaderId, (await client(fake, c).status()).memberId);
  });

  test('does not replicate to learners while holdLearners is on', async () => {
    const { fake, a } = startThreeMembers();
    const { memberId } = await client(fake, a).memberAddLearner(['http://m3:2380']);
    fake.holdLearners(true);
    const initialCluster = [0, 1, 2, 3].map((i) => ({ name: `m${i}`, peerURL: `http://m${i}:2380` }));
    start(fake, 'm3', buildConfig('m3', { initialCluster, initialClusterState: 'existing' }));
    await assertRejects(client(fake, a).memberPromote(memberId), 'LearnerNotReady');
    fake.holdLearners(false);
    await client(fake, a).memberPromote(memberId);
  });

  test('starts on a foreign volume with the IDs of that volume, even with a locked configuration, like real etcd', async () => {
    const { fake, a } = startThreeMembers();
    const ours = await client(fake, a).status();
    const other = start(fake, 'red', buildConfig('red', { dataDir: '/data/m0', initialClusterToken: 'other' }));
    await client(fake, other).put('foreign', '1');
    fake.kill(a.clientURL);
    fake.copyDisk('red', 'm0');
    fake.kill(other.clientURL);
    const impostor = start(fake, 'm0', lockedConfig(buildConfig('m0')));
    const theirs = await client(fake, impostor).status();
    assert.notEqual(theirs.clusterId, ours.clusterId);
    assert.notEqual(theirs.memberId, ours.memberId);
  });

  test('bootstraps a different cluster if only the token differs', async () => {
    const fake = createFakeEtcd();
    const first = start(fake, 'x', buildConfig('x', { initialClusterToken: 'one' }));
    const second = start(fake, 'y', buildConfig('y', { initialClusterToken: 'two' }));
    assert.notEqual((await client(fake, first).status()).clusterId, (await client(fake, second).status()).clusterId);
  });

  test('reports a different hash for corrupt data, and refuses to start on it while other members are running', async () => {
    const { fake, a, b } = startThreeMembers();
    await client(fake, a).put('k', 'v');
    fake.corrupt('m1');
    assert.notEqual((await client(fake, a).hashKv(0n)).hash, (await client(fake, b).hashKv(0n)).hash);
    fake.stop(b.clientURL);
    const { exitCode } = await start(fake, 'm1', lockedConfig(buildConfig('m1'))).ended;
    assert.equal(exitCode, 1);
  });

  test('starts with a lower minor version only after a downgrade was enabled', async () => {
    const { fake, a } = startThreeMembers();
    const locked = etcdConfigFile({ ...lockedConfig(buildConfig('m0')), minor: '3.5' });
    await assertRejects(client(fake, a).downgrade('enable', '3.4'), 'DowngradeRefused');
    await assertRejects(client(fake, a).downgrade('cancel', ''), 'DowngradeRefused');
    fake.stop(a.clientURL);
    assert.equal((await fake.start({ configFile: locked, disk: 'm0', version: '3.5.35' }).ended).exitCode, 1);
    await client(fake, { clientURL: 'http://m1:2379' }).downgrade('enable', '3.5');
    assert.equal(fake.start({ configFile: locked, disk: 'm0', version: '3.5.35' }).running, true);
  });
});
