/** Restores some keys into real etcd. `KEYS_SEED` selects another history, and runs it on every version. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import type { KeySelection } from '../../../api/backup/keys.ts';
import { forEachEventBackwards } from '../../../runtime/adapters/etcd/key-values.ts';
import { createWatchClient } from '../../../runtime/adapters/etcd/watch-client.ts';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import { randomFrom } from '../../tools/random.ts';
import { type ArchiveLab, openArchiveLab } from '../support/archive-lab.ts';
import { eventually } from '../support/eventually.ts';
import { startKeysAgent } from '../support/keys-agent.ts';

const SEED = Number(process.env.KEYS_SEED ?? 1);
const [OLDEST] = memberEtcdVersions;
const KEYS = 600;

const read = async ({ first }: ArchiveLab, prefix: string) => await first.etcd3.getAll().prefix(prefix).strings();
const revisionOf = async ({ first }: ArchiveLab) => String((await first.client.status()).revision);
const confirmation = async (lab: ArchiveLab) => ({ clusterID: lab.cluster.clusterID, revision: await revisionOf(lab) });

test(`etcd ${OLDEST}: a preview, both modes, leases, a compaction and the quota`, async () => {
  await using lab = await openArchiveLab({ version: OLDEST });
  const { client, etcd3 } = lab.first;
  const run = async (...args: Parameters<typeof startKeysAgent> extends [unknown, ...infer T] ? T : never) =>
    (await startKeysAgent(lab, ...args).ended).report ?? assert.fail();
  await client.put('/a/in-base', 'old');
  const archiver = await lab.startArchiver();
  await archiver.reaches(2);
  const [alive = '', expired = ''] = await Promise.all(
    [1, 2].map(async () => (await etcd3.leaseClient.leaseGrant({ TTL: 600 })).ID),
  );
  for (const key of ['/a/edited', '/a/\u001b[2J', '/a/later-deleted', '/b/other']) await client.put(key, 'old');
  await etcd3.put('/a/alive').value('old').lease(alive);
  await etcd3.put('/a/expired').value('old').lease(expired);
  const source = { revision: await revisionOf(lab) };
  await etcd3.leaseClient.leaseRevoke({ ID: expired });
  await etcd3.delete().all();
  for (const key of ['/a/edited', '/a/newer']) await client.put(key, 'new');
  await archiver.reaches(await revisionOf(lab));

  const prefixes = ['/a/'];
  const confirm = await confirmation(lab);
  const { keys: previewed } = await run(source, { prefixes, mode: 'Exact' });
  const { created, reverted, deleted, leaseExpired, revision, sample } = previewed ?? assert.fail();
  assert.deepEqual([created, reverted, deleted, leaseExpired, revision], [4, 1, 1, 1, confirm.revision]);
  assert.ok(sample?.some(({ key }) => key === String.raw`/a/\x1b[2J`));
  const refused = await run(source, { prefixes, confirm }, { quotaBytes: 1_000 });
  assert.match(refused.done ? '' : refused.message, /tenth of the quota/);
  assert.equal(await revisionOf(lab), confirm.revision);

  // Only the archive still shows that a client has deleted this key after the preview.
  await client.put('/a/later-deleted', 'new');
  await client.delete('/a/later-deleted');
  await archiver.reaches(await client.put('/b/last', ''));
  await client.compact(BigInt(await revisionOf(lab)));
  assert.equal((await run(source, { prefixes, confirm })).keys?.changedMeanwhile, 1);
  const restored = { '/a/\u001b[2J': 'old', '/a/alive': 'old', '/a/in-base': 'old' };
  assert.deepEqual(await read(lab, '/'), { ...restored, '/a/edited': 'new', '/a/newer': 'new', '/b/last': '' });
  assert.equal((await etcd3.leaseClient.leaseTimeToLive({ ID: alive, keys: true })).keys.length, 1);

  await run(source, { names: ['/b/other'], targetPrefix: '/look', confirm });
  assert.deepEqual(await read(lab, '/look'), { '/look/b/other': 'old' });
  await run(source, { prefixes, mode: 'Exact', confirm });
  assert.deepEqual(await read(lab, '/a/'), { ...restored, '/a/edited': 'old' });

  // A plain Put of this value fits etcd's request limit, but not a transaction that also compares the key.
  const large = `/c/${'k'.repeat(1_000)}`;
  await client.put(large, 'x'.repeat(1.5 * 2 ** 20 - 1_500));
  const withLarge = { revision: String(await client.put('/c/later', 'old')) };
  await etcd3.delete().prefix('/c/');
  await archiver.reaches(await revisionOf(lab));
  const partly = await run(withLarge, { prefixes: ['/c/'], confirm: await confirmation(lab) });
  assert.match(partly.done ? '' : partly.message, /all other keys are restored.*maxRequestBytes.*: \.\.\.kkk/);
  assert.deepEqual(await read(lab, '/c/'), { '/c/later': 'old' });

  await archiver.stop();
  await client.put('/b/unarchived', '');
  await client.compact(await client.put('/b/unarchived', ''));
  const blind = await run(source, { prefixes, confirm });
  assert.match(blind.done ? '' : blind.message, /are compacted or too many/);
});

for (const version of process.env.KEYS_SEED === undefined ? memberEtcdVersions.slice(-1) : memberEtcdVersions) {
  test(`etcd ${version}, seed ${SEED}: killed at random points, it overwrites no newer write`, async (t) => {
    await using lab = await openArchiveLab({ version });
    const { client } = lab.first;
    const random = randomFrom(SEED);
    const below = (limit: number): number => Math.floor(random() * limit);
    const mode = SEED % 2 === 1 ? 'Exact' : 'Missing';
    const all = Array.from({ length: KEYS }, (_, index) => `/app/${index}`);
    const archiver = await lab.startArchiver();
    await archiver.reaches(1);
    // The last of these requests waits for all the others.
    const bulk = { deadlineMs: 120_000 };
    await Promise.all(all.filter(() => below(5) > 0).map((key) => client.put(key, `source ${key}`, bulk)));
    const [source, wanted] = [{ revision: await revisionOf(lab) }, await read(lab, '/app/')];
    await Promise.all(all.map((key) => (below(4) === 0 ? client.put(key, 'mistake', bulk) : client.delete(key, bulk))));
    const [confirm, before] = [await confirmation(lab), await read(lab, '/app/')];
    await archiver.reaches(confirm.revision);

    const events: { key: string; revision: number }[] = [];
    const watcher = createWatchClient({ url: lab.first.url });
    const watching = new AbortController();
    t.after(() => watcher.close());
    let [agentRevisions, onAgentWrite] = [0, (): void => undefined];
    const start = { clusterId: confirm.clusterID, revision: Number(confirm.revision) + 1 };
    const watched = watcher.watchAll(
      start,
      ({ revision, events: raw }) => {
        let count = 0;
        forEachEventBackwards(raw, ({ kv }) => {
          events.push({ key: raw.toString('utf8', kv.keyStart, kv.keyEnd), revision });
          count += 1;
        });
        if (count > 1) agentRevisions += 1;
        if (count > 1) onAgentWrite();
      },
      watching.signal,
    );

    // Each client write has a revision of its own. A key is not written twice, because etcd cannot guard a transaction
    // against a key that is created and deleted again while it is under way.
    const byClients = new Map<string, { revision: number; value: string | undefined }>();
    let isDone = false;
    const writing = (async () => {
      for (const key of all.filter(() => below(3) === 0).toSorted(() => random() - 0.5)) {
        // Writes come faster once the agent writes too.
        await pause(isDone ? 0 : agentRevisions === 0 ? 40 : 10);
        if (below(2) === 0) byClients.set(key, { revision: Number(await client.put(key, 'client')), value: 'client' });
        else {
          const { deleted, header } = await lab.first.etcd3.delete().key(key);
          if (deleted === '1') byClients.set(key, { revision: Number(header.revision), value: undefined });
        }
      }
    })();
    const keys: KeySelection = { prefixes: ['/app/'], mode, confirm };
    let kills = 0;
    for (; !isDone; kills += 1) {
      const agent = startKeysAgent(lab, source, keys, { maxTxnOps: 10 });
      const killAt = kills < 3 ? agentRevisions + 1 + below(12) : Number.POSITIVE_INFINITY;
      onAgentWrite = () => void (agentRevisions >= killAt && setTimeout(agent.kill, below(10)));
      const { report } = await agent.ended;
      assert.ok(report?.done ?? true, JSON.stringify(report));
      isDone = report !== undefined;
    }
    await writing;
    t.diagnostic(`killed ${kills - 1} times, ${byClients.size} writes of clients`);
    assert.ok(kills > 1);

    const last = await client.put('end', '');
    await eventually(async () => assert.equal(events.at(-1)?.key, 'end'));
    watching.abort();
    await watched.catch(() => undefined);
    assert.deepEqual(
      events.filter(({ key, revision }) => revision > (byClients.get(key)?.revision ?? Number.POSITIVE_INFINITY)),
      [],
    );
    const expected = all.flatMap((key) => {
      const restored = mode === 'Exact' ? wanted[key] : (before[key] ?? wanted[key]);
      const { value } = byClients.get(key) ?? { value: restored };
      return value === undefined ? [] : [[key, value]];
    });
    assert.deepEqual(await read(lab, '/app/'), Object.fromEntries(expected));

    // As when Argo CD or Flux creates the EtcdRestore again.
    assert.equal((await startKeysAgent(lab, source, keys).ended).report?.done, true);
    assert.equal(await revisionOf(lab), String(last));
  });
}
