import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { describe, type TestContext, test } from 'node:test';
import { createMemberClient } from '../../../../runtime/adapters/etcd/member-client.ts';
import type { EtcdAuth, EtcdMemberClient } from '../../../../runtime/ports/etcd.ts';
import { createFakeEtcd } from '../../../tools/fakes/fake-etcd.ts';
import { serveGrpc } from './grpc.ts';

const call = { deadlineMs: 60_000 };

/** Returns two clients of one fake member: the fake's own, and the runtime's adapter. */
const setup = async (t: TestContext, auth?: EtcdAuth) => {
  const etcd = createFakeEtcd();
  const url = etcd.bootstrap(3)[0]?.clientURL ?? '';
  if (auth !== undefined) etcd.enableAuth(url, { [auth.username]: auth.password });
  const server = createServer((socket) => serveGrpc(socket, etcd.clients, { url }, () => {})).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const remote = createMemberClient({ url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, auth });
  t.after(() => {
    remote.close();
    server.close();
  });
  return { etcd, direct: etcd.clients.dial({ url, auth }), remote };
};

describe('a simulated member', () => {
  test('gives the same answers over gRPC as the fake', async (t) => {
    const { etcd, direct, remote } = await setup(t);
    await remote.compact(await remote.put('key', 'value', call), call);
    const { memberId } = await remote.memberAddLearner(['http://m3:2380'], call);
    etcd.raiseAlarm(memberId, 'CORRUPT');
    const read = (client: EtcdMemberClient): Promise<unknown> =>
      Promise.all([
        client.status(call).then((status) => ({ ...status, errors: status.errors.length })),
        client.memberList({ linearizable: true }, call),
        client.alarms(call),
        client.hashKv(2n, call),
        client.countKeys(2n, call),
        client.keySizes(new Uint8Array(), 10, call),
        client.get('key', call),
        Array.fromAsync(client.snapshot(call)),
      ]);
    assert.deepEqual(await read(remote), await read(direct));
    await assert.rejects(remote.memberPromote(memberId, call), { reason: 'LearnerNotReady' });
    assert.equal((await remote.memberRemove(memberId, call)).members.length, 3);
  });

  test('manages users and roles after a login', async (t) => {
    const { remote } = await setup(t, { username: 'root', password: 'secret' });
    const permission = { key: Uint8Array.of(1), rangeEnd: Uint8Array.of(2), access: 'Write' } as const;
    await remote.roleAdd('writer', call);
    await remote.roleGrantPermission('writer', permission, call);
    assert.deepEqual(await remote.rolePermissions('writer', call), [permission]);
    assert.equal(await remote.authStatus(call), 'onForRoot');
    assert.equal(await remote.checkPassword('root', 'wrong', call), 'rejected');
  });
});
