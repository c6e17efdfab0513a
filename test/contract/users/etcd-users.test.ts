/** Contract tests for users and roles, run against real etcd and the fake. The tests of one version share a member. */

import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import {
  type EtcdErrorReason,
  type EtcdMemberClient,
  type EtcdPermission,
  prefixRange,
} from '../../../runtime/ports/etcd.ts';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import { fakeEtcd } from '../support/etcd-fake.ts';
import type { EtcdLab, MemberAddress } from '../support/etcd-lab.ts';
import { realEtcd } from '../support/etcd-real.ts';
import { eventually } from '../support/eventually.ts';

const PASSWORD = 'correct';

const failsWith = (reason: EtcdErrorReason, call: Promise<unknown>): Promise<void> =>
  assert.rejects(call, { name: 'EtcdError', reason, mayHaveHappened: false });

const onPrefix = (prefix: string, access: EtcdPermission['access']): EtcdPermission => ({
  ...prefixRange(prefix),
  access,
});

for (const implementation of [...memberEtcdVersions.map(fakeEtcd), ...memberEtcdVersions.map(realEtcd)]) {
  describe(`users and roles of ${implementation.title}`, () => {
    let lab: EtcdLab;
    let place: MemberAddress;
    let root: EtcdMemberClient;

    const as = (username: string, password = PASSWORD) =>
      lab.clients.at({ url: place.clientURL, auth: { username, password } });
    const run = (state: 'new' | 'existing') => lab.run(place, { state, token: 'users', initialCluster: [place] });
    const authRevision = async () =>
      (await lab.probe.metrics(place.metricsURL)).authRevision ?? assert.fail('no auth revision');
    const addUserWithRole = async (name: string, password: string | undefined, permission: EtcdPermission) => {
      await root.roleAdd(name);
      await root.roleGrantPermission(name, permission);
      await root.userAdd(name, password);
      await root.userGrantRole(name, name);
    };

    before(async () => {
      lab = await implementation.open();
      place = await lab.allocateAddress('m0');
      await run('new');
      root = as('root');
      await eventually(() => root.put('started', ''));
      // Setting the cluster version is the last Raft entry that etcd writes by itself.
      await eventually(async () => assert.ok((await lab.probe.metrics(place.metricsURL)).clusterVersion));
      assert.equal(await root.checkPassword('root', PASSWORD), 'authDisabled');
      await lab.enableAuth(place, PASSWORD);
    });
    after(() => lab[Symbol.asyncDispose]());

    test('confine a user to the prefixes and the access of its role', async () => {
      await addUserWithRole('db/app', PASSWORD, onPrefix('/db/é/', 'ReadWrite'));
      await root.roleGrantPermission('db/app', onPrefix('/common/', 'Read'));
      assert.ok((await root.userList()).includes('db/app'));
      assert.ok((await root.roleList()).includes('db/app'));
      assert.deepEqual(await root.userRoles('db/app'), ['db/app']);
      assert.deepEqual(await root.rolePermissions('db/app'), [
        onPrefix('/common/', 'Read'),
        onPrefix('/db/é/', 'ReadWrite'),
      ]);

      const app = as('db/app');
      await app.put('/db/é/key', 'value');
      assert.equal(await app.get('/common/key'), undefined);
      for (const key of ['/db/é', '/db/é0', '/common/key']) await failsWith('PermissionDenied', app.put(key, ''));
      await failsWith('PermissionDenied', app.userList());

      await root.roleGrantPermission('db/app', onPrefix('/db/é/', 'Read'));
      await failsWith('PermissionDenied', app.delete('/db/é/key'));
      await root.userRevokeRole('db/app', 'db/app');
      await failsWith('PermissionDenied', app.get('/db/é/key'));
      await root.userDelete('db/app');
      await failsWith('InvalidAuth', app.get('/db/é/key'));
      assert.notEqual(await root.get('/db/é/key'), undefined);
    });

    test('return any key range in a form that can be revoked', async () => {
      const permissions: EtcdPermission[] = [
        { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0), access: 'Write' },
        { key: Uint8Array.of(0x61), rangeEnd: Uint8Array.of(), access: 'Read' },
        { key: Uint8Array.of(0xc3, 0x28), rangeEnd: Uint8Array.of(0xff, 0xfe), access: 'ReadWrite' },
      ];
      await root.roleAdd('ranges');
      for (const permission of permissions) await root.roleGrantPermission('ranges', permission);
      const listed = await root.rolePermissions('ranges');
      assert.deepEqual(listed, permissions);
      for (const permission of listed) await root.roleRevokePermission('ranges', permission);
      assert.deepEqual(await root.rolePermissions('ranges'), []);
    });

    test('keep the old access to a range if another range has the same start', async () => {
      const wide: EtcdPermission = { ...onPrefix('/a/', 'Read'), rangeEnd: Uint8Array.of(0) };
      await root.roleAdd('overlap');
      for (const permission of [wide, onPrefix('/a/', 'ReadWrite'), onPrefix('/a/', 'Read')])
        await root.roleGrantPermission('overlap', permission);
      assert.equal((await root.rolePermissions('overlap')).length, 3);
      await root.roleRevokePermission('overlap', prefixRange('/a/'));
      assert.deepEqual(await root.rolePermissions('overlap'), [wide]);
    });

    test('lose a role that is deleted, and report what is missing', async () => {
      await addUserWithRole('orphan', undefined, onPrefix('/a/', 'Read'));
      await failsWith('NotGranted', root.roleRevokePermission('orphan', prefixRange('/b/')));
      await failsWith('InvalidRequest', root.roleGrantPermission('orphan', onPrefix('', 'Read')));
      await root.roleDelete('orphan');
      assert.deepEqual(await root.userRoles('orphan'), []);
      await failsWith('NotGranted', root.userRevokeRole('orphan', 'orphan'));

      await failsWith('RoleNotFound', root.rolePermissions('orphan'));
      await failsWith('RoleNotFound', root.roleDelete('orphan'));
      await failsWith('RoleNotFound', root.userGrantRole('orphan', 'orphan'));
      await failsWith('RoleNotFound', root.roleGrantPermission('orphan', onPrefix('/a/', 'Read')));
      await failsWith('RoleNotFound', root.roleRevokePermission('orphan', prefixRange('/a/')));
      await failsWith('UserNotFound', root.userRoles('absent'));
      await failsWith('UserNotFound', root.userDelete('absent'));
      await failsWith('UserNotFound', root.userChangePassword('absent', PASSWORD));
      await failsWith('UserNotFound', root.userGrantRole('absent', 'root'));
      await failsWith('UserNotFound', root.userRevokeRole('absent', 'root'));
      await failsWith('InvalidRequest', root.userDelete('root'));
    });

    test('check a password regardless of the credentials of the client', async () => {
      assert.equal(await root.checkPassword('nobody', PASSWORD), 'accepted');
      assert.equal(await root.checkPassword('nobody', 'wrong'), 'rejected');
      assert.equal(await root.checkPassword('absent', PASSWORD), 'rejected');
      assert.equal(await as('root', 'wrong').checkPassword('nobody', PASSWORD), 'accepted');
      assert.equal(await root.authStatus(), 'onForRoot');

      await root.userAdd('certificate', undefined);
      await root.userChangePassword('certificate', PASSWORD);
      for (const password of ['', PASSWORD])
        assert.equal(await root.checkPassword('certificate', password), 'noPassword');
    });

    test('append a Raft entry even for reads, and increment the auth revision only for changes', async () => {
      const cases: readonly (readonly [() => Promise<unknown>, entries: bigint, revisions: bigint])[] = [
        [() => root.userList(), 1n, 0n],
        [() => root.roleList(), 1n, 0n],
        [() => root.userRoles('root'), 1n, 0n],
        [() => root.rolePermissions('root'), 1n, 0n],
        [() => root.authRevision(), 1n, 0n],
        [() => root.authStatus(), 2n, 0n],
        [() => root.checkPassword('nobody', PASSWORD), 1n, 0n],
        [() => root.checkPassword('absent', PASSWORD), 0n, 0n],
        [() => root.roleAdd('counted'), 1n, 1n],
        [() => failsWith('RoleExists', root.roleAdd('counted')), 1n, 0n],
        [() => root.roleGrantPermission('counted', onPrefix('/a/', 'Read')), 1n, 1n],
        [() => root.roleGrantPermission('counted', onPrefix('/a/', 'Read')), 1n, 1n],
        [() => root.userAdd('counted', undefined), 1n, 1n],
        [() => root.userGrantRole('counted', 'counted'), 1n, 1n],
        [() => root.userGrantRole('counted', 'counted'), 1n, 0n],
        [() => root.userChangePassword('counted', PASSWORD), 1n, 1n],
        [() => root.userRevokeRole('counted', 'counted'), 1n, 1n],
        [() => root.roleRevokePermission('counted', prefixRange('/a/')), 1n, 1n],
        [() => root.userDelete('counted'), 1n, 1n],
        [() => root.roleDelete('counted'), 1n, 1n],
      ];
      for (const [call, entries, revisions] of cases) {
        const [status, revision] = [await root.status(), await authRevision()];
        await call();
        const now = await root.status();
        assert.deepEqual(
          [now.raftIndex - status.raftIndex, (await authRevision()) - revision, now.revision],
          [entries, revisions, status.revision],
          String(call),
        );
      }
    });

    test('survive a crash, after which the metrics port reports the same auth revision', async () => {
      await addUserWithRole('durable', PASSWORD, onPrefix('/durable/', 'ReadWrite'));
      const revision = await root.authRevision();
      assert.equal(await authRevision(), revision);
      await lab.kill(place);
      await run('existing');
      await eventually(() => as('durable').put('/durable/key', ''));
      assert.equal(await authRevision(), revision);
    });
  });
}
