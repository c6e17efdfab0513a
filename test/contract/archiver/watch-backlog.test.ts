/** Catching up with more data than fits in one watch response. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { etcdVersionCases } from '../../tools/variants.ts';
import { openArchiveLab } from '../support/archive-lab.ts';

for (const version of etcdVersionCases) {
  test(`etcd ${version}: thirty large values that are written while the archiver is away open no gap`, async () => {
    await using lab = await openArchiveLab({ version });
    const { client, etcd3 } = lab.first;
    const from = Number(await client.put('before', ''));
    const earlier = await lab.startArchiver();
    await earlier.reaches(from);
    await earlier.stop();
    const keys = Array.from({ length: 30 }, (_, index) => `large-${index}`);
    for (const key of keys) await client.put(key, randomBytes(1_400_000));
    // This one revision spans three fragments.
    const success = keys.slice(0, 3).map((key) => ({ request_put: { key: Buffer.from(key), ignore_value: true } }));
    await etcd3.kv.txn({ success });
    const archiver = await lab.startArchiver();
    await archiver.reaches(from + 31);
    const last = await client.put('after', '');
    assert.deepEqual(await archiver.reaches(last), [[from, Number(last)]]);
    assert.doesNotMatch(archiver.output(), /gap in the log/);
    await using restored = await lab.restore({ revision: String(from + 31) });
    assert.equal((await restored.client.get('large-2'))?.modRevision, BigInt(from + 31));
  });
}
