/** Shows what raising and clearing an alarm does to the other checks of each etcd version. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { disarmThrough } from '../../../runtime/controllers/disarm.ts';
import { isolatesAlarms } from '../../../runtime/core/cluster/alarms.ts';
import { etcdConfigFile } from '../../../runtime/core/pods/etcd-config.ts';
import { EtcdError, type EtcdMemberClient, WRITE_BLOCK } from '../../../runtime/ports/etcd.ts';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import { EtcdWorkbench } from '../support/etcd-process.ts';
import { buildConfig, freeAddress } from '../support/etcd-real.ts';
import { eventually } from '../support/eventually.ts';

const NO_SPACE = { memberId: '1', alarm: 'NOSPACE' } as const;

async function startMember(version: string) {
  await using stack = new AsyncDisposableStack();
  const bench = stack.use(await EtcdWorkbench.open());
  const place = await freeAddress('a');
  const config = buildConfig(version, place, bench.path('data'), { state: 'new', token: 'a', initialCluster: [place] });
  const clients = stack.adopt(createEtcdClients(), (opened) => opened.close());
  const client = clients.at({ url: place.clientURL });
  const start = async (through = client) => {
    const started = await bench.start(version, 'a', etcdConfigFile(config));
    await eventually(() => through.alarms());
    return started;
  };
  let etcd = await start();
  const resources = stack.move();
  return {
    client,
    loginAs: (name: string) => clients.at({ url: place.clientURL, auth: { username: name, password: name } }),
    restart: async (through = client) => {
      await etcd.stop();
      etcd = await start(through);
    },
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}

const outcomeOf = (request: Promise<unknown>) =>
  request.then(
    () => 'accepted',
    (error) => (error instanceof EtcdError ? error.reason : Promise.reject(error)),
  );

const stateOf = async (client: EtcdMemberClient) => ({
  listed: (await client.alarms()).map(({ alarm }) => alarm),
  write: await outcomeOf(client.put('key', 'value')),
});

for (const version of memberEtcdVersions) {
  describe(`the write block on etcd ${version}`, () => {
    test('keeps the permission checks only on the versions where the operator uses it', async () => {
      await using member = await startMember(version);
      for (const name of ['root', 'app']) await member.client.userAdd(name, name);
      await member.client.roleAdd('root');
      await member.client.userGrantRole('root', 'root');
      await member.client.authEnable();
      const app = member.loginAs('app');
      assert.equal(await outcomeOf(app.roleAdd('before')), 'PermissionDenied');
      await member.loginAs('root').arm(WRITE_BLOCK);
      assert.equal(await outcomeOf(app.roleAdd('during')), isolatesAlarms(version) ? 'PermissionDenied' : 'accepted');
    });

    test('shows that it checks permissions, which 3.5 does on a full database only after a restart', async () => {
      await using member = await startMember(version);
      for (const name of ['root', 'app']) await member.client.userAdd(name, name);
      await member.client.roleAdd('root');
      await member.client.userGrantRole('root', 'root');
      await member.client.authEnable();
      const [root, app] = [member.loginAs('root'), member.loginAs('app')];
      const checks = async () => [await root.checksPermissions(), await outcomeOf(app.delete('foreign'))];
      const enforced = [true, 'PermissionDenied'];
      assert.deepEqual(await checks(), enforced);
      await root.arm(NO_SPACE);
      assert.deepEqual(await checks(), isolatesAlarms(version) ? enforced : [false, 'accepted']);
      await root.disarm(NO_SPACE);
      assert.deepEqual(await checks(), enforced);
      await root.arm(NO_SPACE);
      await member.restart(root);
      assert.deepEqual(await checks(), enforced);
    });

    test('is lifted from a full database so that a member behaves the same before and after a restart', async () => {
      await using member = await startMember(version);
      await member.client.arm(NO_SPACE);
      await member.client.arm(WRITE_BLOCK);
      await member.restart();
      await disarmThrough(member.client, [WRITE_BLOCK], isolatesAlarms(version));
      const resumed = await stateOf(member.client);
      await member.restart();
      assert.deepEqual(await stateOf(member.client), resumed);
      assert.equal(resumed.write, resumed.listed.length === 0 ? 'accepted' : 'NoSpace');
    });

    test('is lifted without ending the enforcement of real corruption', async () => {
      await using member = await startMember(version);
      for (const alarm of [NO_SPACE, WRITE_BLOCK, { memberId: '1', alarm: 'CORRUPT' } as const])
        await member.client.arm(alarm);
      await disarmThrough(member.client, [WRITE_BLOCK], isolatesAlarms(version));
      assert.equal((await stateOf(member.client)).write, 'Corrupt');
    });
  });
}
