/** When HashKV answers from a compaction and when it scans. runtime/controllers/hash-check/rounds.ts relies on this. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import { fakeEtcd } from '../support/etcd-fake.ts';
import { realEtcd } from '../support/etcd-real.ts';
import { eventually } from '../support/eventually.ts';

for (const { title, open } of [...memberEtcdVersions.map(fakeEtcd), ...memberEtcdVersions.map(realEtcd)]) {
  test(`${title} keeps the hashes of its compactions until it restarts`, async () => {
    await using lab = await open();
    const place = await lab.allocateAddress('hashes');
    const client = lab.clients.at({ url: place.clientURL });
    const start = () => lab.run(place, { state: 'new', token: 'hashes', initialCluster: [place] });
    const compaction = async () => (await lab.probe.metrics(place.metricsURL)).compaction;
    await start();
    const first = await eventually(() => client.put('key', '1'));
    assert.equal(await compaction(), 'none');
    await client.compact(first);
    const second = await client.put('key', '2');
    await client.compact(second);

    assert.equal(await compaction(), 'finished');
    assert.equal((await client.hashKv(first)).hashRevision, first, 'although that revision is compacted');
    assert.equal((await client.hashKv(second)).compactRevision, first, 'a stored hash names the compaction before it');
    const scanned = await client.hashKv(0n);
    assert.deepEqual([scanned.hashRevision, scanned.compactRevision], [second, second], 'revision 0 always scans');

    await lab.terminate(place);
    await start();
    assert.deepEqual(await eventually(() => client.hashKv(second)), scanned);
    assert.equal(await compaction(), 'none');
    await assert.rejects(client.hashKv(first), { reason: 'Compacted' });
  });
}
