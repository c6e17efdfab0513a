import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { EtcdError, type EtcdErrorReason, type EtcdMemberClient } from '../../ports/etcd.ts';
import { checkOpenedData } from './check-data.ts';
import type { Fetched } from './fetch-snapshot.ts';

const promised: Fetched = {
  revision: '40',
  version: '3.6.16',
  clusterID: 'c1',
  takenAt: undefined,
  sha256: 'a'.repeat(64),
  snapshotBytes: 1,
  hashKv: { hash: 7, compactRevision: '3' },
};

const refuse = (reason: EtcdErrorReason): Promise<never> =>
  Promise.reject(
    new EtcdError({ reason, operation: 'get', url: 'http://opened', detail: reason, mayHaveHappened: false }),
  );

type Finds = {
  revision?: bigint;
  version?: string;
  hash?: number;
  compactRevision?: bigint;
  refuses?: EtcdErrorReason;
};

const etcd = ({ revision = 41n, version = '3.6.16', hash = 7, compactRevision = 3n, refuses }: Finds = {}) =>
  ({
    get: () => (refuses === undefined ? Promise.resolve(undefined) : refuse(refuses)),
    status: () => Promise.resolve({ revision, version }),
    countKeys: () => Promise.resolve(5n),
    hashKv: (of: bigint) => Promise.resolve({ hash, compactRevision, hashRevision: of }),
  }) as unknown as EtcdMemberClient;

const check = (client: EtcdMemberClient, roots: readonly EtcdMemberClient[] = [], of: Partial<Fetched> = {}) =>
  checkOpenedData({ ...promised, ...of }, { client, roots, withinMs: 0 });

describe('data that etcd has opened', () => {
  test('is accepted if it matches its manifest, even with writes that arrived during the snapshot', async () => {
    assert.deepEqual(await check(etcd()), { revision: '41', keys: '5', hash: '7 at revision 40' });
  });

  test('is reported as damaged if its revision is lower or its hash differs', async () => {
    await assert.rejects(check(etcd({ revision: 39n })), /SnapshotDamaged: .*revision 39, but the manifest records 40/);
    await assert.rejects(
      check(etcd({ hash: 8 })),
      /SnapshotDamaged: .*hash 8 at revision 40, but the manifest records 7/,
    );
  });

  test('is accepted without comparing hashes that cover a different history or come from another minor version', async () => {
    const unlike = { hash: 8 };
    assert.equal((await check(etcd({ ...unlike, compactRevision: 9n }))).hash, undefined);
    assert.equal((await check(etcd(unlike), [], { version: '3.5.35' })).hash, undefined);
    const { hashKv: _, ...without } = promised;
    assert.deepEqual(await checkOpenedData(without, { client: etcd(unlike), roots: [] }), {
      revision: '41',
      keys: '5',
    });
  });

  test('is read as root if authentication is enabled, and rejected if the controller could not log in after a restore', async () => {
    const locked = etcd({ refuses: 'AuthRequired' });
    const rejected = etcd({ refuses: 'InvalidAuth' });
    assert.equal((await check(locked, [etcd()])).keys, '5');
    assert.equal((await check(locked, [rejected, etcd()])).keys, '5', 'the agent also tries a previous root password');
    await assert.rejects(check(locked), /^Unrestorable: AuthRequiredNotConfigured: /);
    await assert.rejects(check(locked, [rejected, rejected]), /^Unrestorable: AuthCredentialsRejected: /);
  });

  test("is rejected after a timeout if etcd does not start, with etcd's message", async () => {
    await assert.rejects(check(etcd({ refuses: 'Unreachable' })), /^Unrestorable: SnapshotNotOpened: .*Unreachable/);
  });
});
