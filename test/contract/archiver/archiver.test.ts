/** The archiver against real etcd and a real S3 server, with one kind of trouble per test. */
import assert from 'node:assert/strict';
import { cp, rename, rm } from 'node:fs/promises';
import { describe, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { firstRevision, isBase, lastRevision } from '../../../runtime/core/archive/layout.ts';
import { WRITE_BLOCK } from '../../../runtime/ports/etcd.ts';
import { versions } from '../../../scripts/lib/versions.ts';
import { openArchiveLab } from '../support/archive-lab.ts';
import { eventually } from '../support/eventually.ts';

const version = versions.etcd;

/** Copies the first member's volume, and returns a function that puts the copy back. */
const copyVolume = async ({ first: member, bench }: Awaited<ReturnType<typeof openArchiveLab>>) => {
  const whileStopped = async (work: () => Promise<void>): Promise<void> => {
    await member.process.stop();
    await work();
    await member.restart();
    await eventually(() => member.client.get('ready'));
  };
  await whileStopped(() => cp(member.dataDirectory, bench.path('copy'), { recursive: true }));
  return () =>
    whileStopped(async () => {
      await rm(member.dataDirectory, { recursive: true });
      await rename(bench.path('copy'), member.dataDirectory);
    });
};

// Most of the time is spent waiting.
describe('the archiver', { concurrency: 3 }, () => {
  test('follows the start of authentication, and restores the users', async () => {
    await using lab = await openArchiveLab({ version });
    const { client, url } = lab.first;
    const archiver = await lab.startArchiver({}, { ETCD_PASSWORD: 'secret' });
    await archiver.reaches(1);
    await client.userAdd('root', 'secret');
    await client.roleAdd('root');
    await client.userGrantRole('root', 'root');
    await client.authEnable();
    const root = lab.clients.at({ url, auth: { username: 'root', password: 'secret' } });
    await root.userAdd('app', 'of-app');
    await archiver.reaches(await root.put('a', '1'));
    await eventually(async () => {
      await pause(1_000);
      assert.ok((await lab.archive.list()).objects.filter(isBase).length > 1);
      await using restored = await lab.restore({ latest: true }, 'secret');
      assert.equal(await restored.client.checkPassword('app', 'of-app'), 'accepted');
    }, 90_000);
  });

  test('confirms an idle cluster without writing to it or to the store', async () => {
    await using lab = await openArchiveLab({ version });
    const archiver = await lab.startArchiver();
    await archiver.reaches(1);
    const observe = async () => [(await lab.first.client.status()).raftIndex, await lab.archive.list()];
    const [before, since] = [await observe(), Date.now()];
    await archiver.until(({ archive }) => Date.parse(archive?.archivedUntil ?? '') > since + 13_000);
    assert.deepEqual(await observe(), before);
    await using restored = await lab.restore({ latest: true });
    assert.equal(restored.fetched.revision, '1');
  });

  test('discovers the members, and leaves one that has stopped responding', async () => {
    await using lab = await openArchiveLab({ version, size: 3 });
    const archiver = await lab.startArchiver({ endpoints: [lab.first.url] });
    await archiver.reaches(1);
    await lab.first.process.freeze();
    const revision = Number(await eventually(async () => lab.members[1]?.client.put('a', '1')));
    assert.equal((await archiver.reaches(revision)).length, 1);
  });

  test('flushes when it is terminated, catches up after a restart, and reports a gap after a compaction', async () => {
    await using lab = await openArchiveLab({ version });
    const { client } = lab.first;
    let archiver = await lab.startArchiver({ flushIntervalMs: 600_000 });
    await archiver.reaches(1);
    await client.put('a', '2');
    // The lag grows only once the archiver has a write that it has not stored.
    await archiver.until(({ archive }) => (archive?.lagMs ?? 0) > 3_000);
    assert.equal(await archiver.stop('SIGTERM'), 0);
    assert.equal((await lab.fetchTo({ latest: true })).revision, '2');

    await client.put('a', '3');
    archiver = await lab.startArchiver();
    assert.deepEqual(await archiver.reaches(3), [[1, 3]]);
    await archiver.stop();

    await client.put('a', '4');
    await client.compact(await client.put('a', '5'));
    archiver = await lab.startArchiver();
    assert.deepEqual(await archiver.reaches(5), [
      [1, 3],
      [5, 5],
    ]);
    await assert.rejects(
      lab.fetchTo({ revision: '4' }),
      /ArchiveTargetUnavailable: .* gap.* revision 3 .* revision 5 /,
    );
  });

  test('leaves a gap for a revision that is too large, and continues', async () => {
    await using lab = await openArchiveLab({ version });
    const { client, etcd3 } = lab.first;
    const keys = Array.from({ length: 34 }, (_, index) => `large-${index}`);
    for (const key of keys) await client.put(key, 'x'.repeat(1024 * 1024));
    const archiver = await lab.startArchiver();
    await archiver.reaches(35);
    const touch = (some: string[]) =>
      etcd3.kv.txn({ success: some.map((key) => ({ request_put: { key: Buffer.from(key), ignore_value: true } })) });
    await touch(keys.slice(0, 6));
    await archiver.reaches(36);
    await touch(keys);
    await archiver.reaches(37);
    assert.deepEqual(await archiver.reaches(await client.put('a', '')), [
      [35, 36],
      [37, 38],
    ]);
    assert.equal((await lab.fetchTo({ revision: '36' })).promisedKeys, '34');
  });

  test('stops if the cluster was rolled back under the same ID', async () => {
    await using lab = await openArchiveLab({ version });
    const member = lab.first;
    const rollBack = await copyVolume(lab);
    const earlier = await lab.startArchiver();
    await earlier.reaches(1);
    await earlier.reaches(await member.client.put('a', 'original'));
    await earlier.stop();
    await rollBack();
    // This makes a base snapshot due.
    const settings = { keepForMs: 1_000 };
    let archiver = await lab.startArchiver(settings);
    const diverged = (pattern: RegExp) =>
      archiver.until(({ problems }) =>
        problems.some((problem) => problem.reason === 'ArchiveDiverged' && pattern.test(problem.message)),
      );
    await diverged(/is at revision 1/);
    await member.client.put('a', 'other');
    await member.client.put('b', 'other');
    assert.equal((await diverged(/differs/)).archive?.archivedRevision, '2');

    await archiver.stop();
    await member.client.compact(await member.client.put('c', 'other'));
    archiver = await lab.startArchiver(settings);
    await archiver.until(({ problems }) => problems.some(({ forMs }) => forMs > 3_000));
    await diverged(/another history/);
    await assert.rejects(lab.fetchTo({ latest: true }), /did not continue/);
    await using restored = await lab.restore({ latest: true, clusterID: lab.archive.clusterID });
    assert.equal(String((await restored.client.get('a'))?.value), 'original');
  });

  for (const [log, keepForMs] of [
    ['has had no write', 3_600_000],
    ['has had no write for longer than it is kept', 1_000],
  ] as const) {
    test(`notices a rollback if the log ${log}`, async () => {
      await using lab = await openArchiveLab({ version });
      const { client } = lab.first;
      const rollBack = await copyVolume(lab);
      const head = await client.put('original', '1');
      const earlier = await lab.startArchiver({ keepForMs });
      await earlier.reaches(head);
      if (keepForMs === 1_000) {
        const { objects: first } = await lab.archive.list();
        await eventually(async () => {
          const { objects } = await lab.archive.list();
          assert.ok(!objects.some(({ name }) => first.some((object) => object.name === name)));
        }, 60_000);
      }
      await eventually(async () =>
        assert.ok((await lab.archive.list()).objects.some((object) => firstRevision(object) < lastRevision(object))),
      );
      await earlier.stop('SIGTERM');
      await rollBack();
      await client.put('other', '1');
      await client.put('other', '2');
      const archiver = await lab.startArchiver();
      await archiver.until(({ problems }) => problems.some(({ reason }) => reason === 'ArchiveDiverged'));
      await using restored = await lab.restore({ latest: true, clusterID: lab.archive.clusterID });
      assert.deepEqual([restored.fetched.revision, await restored.client.get('other')], [String(head), undefined]);
    });
  }

  test('closes the history once writes are blocked, and its successor reopens it', async () => {
    await using lab = await openArchiveLab({ version, size: 3 });
    const { client, etcd3 } = lab.first;
    const archiver = await lab.startArchiver();
    await archiver.reaches(await client.put('a', '1'));
    await etcd3.leaseClient.leaseGrant({ ID: 7, TTL: 2 });
    await etcd3.kv.put({ key: Buffer.from('expiring'), lease: 7 });
    await client.arm(WRITE_BLOCK);
    await assert.rejects(client.put('a', '2'));
    await assert.rejects(etcd3.delete().key('a').exec());
    const { archive } = await archiver.until((report) => report.archive?.finalRevision);
    await pause(3_000);
    const { revision, errors, writesBlocked } = await client.status();
    assert.deepEqual([String(revision), errors, writesBlocked], [archive?.finalRevision, [], true], 'no lease expires');
    await using restored = await lab.restore({ closed: true });
    assert.deepEqual([restored.fetched.revision, restored.fetched.closed], [archive?.finalRevision, true]);
    await restored.client.put('a', 'the restored data has no alarm');

    await archiver.stop();
    const next = await lab.startArchiver();
    await next.reaches(revision);
    await assert.rejects(lab.fetchTo({ closed: true }), /ArchiveOpen/);
    await client.disarm(WRITE_BLOCK);
    await next.reaches(await client.put('a', '3'));
  });

  test('stays out of a history that another EtcdCluster is writing to', async () => {
    await using lab = await openArchiveLab({ version });
    await (await lab.startArchiver()).reaches(1);
    const copy = await lab.startArchiver({ cluster: { ...lab.cluster, uid: 'copy' } });
    const { archive } = await copy.until(({ problems }) => problems.some(({ reason }) => reason === 'ArchiveInUse'));
    assert.equal(archive, undefined);
  });

  test('rejects the base snapshot of a corrupt member, and takes no other from it', async () => {
    await using lab = await openArchiveLab({ version });
    const { memberId } = await lab.first.client.status();
    const archiver = await lab.startArchiver();
    await archiver.reaches(1);
    await archiver.stop();
    const next = await lab.startArchiver({ cluster: { ...lab.cluster, corruptMembers: [memberId] } });
    await next.until(({ problems }) => problems.some(({ task, reason }) => task === 'base' && reason === 'NoSource'));
    await assert.rejects(lab.fetchTo({ latest: true }), /came from a corrupt member/);
  });

  test('stores the TTL of a lease that its predecessor had no time for', async () => {
    await using lab = await openArchiveLab({ version });
    const { kv, leaseClient } = lab.first.etcd3;
    const earlier = await lab.startArchiver({ flushIntervalMs: 3_000 });
    await earlier.reaches(1);
    // After a quiet interval, the revision is stored at once and the TTL an interval later.
    await pause(3_000);
    const { ID } = await leaseClient.leaseGrant({ TTL: 86_400 });
    await earlier.reaches((await kv.put({ key: Buffer.from('a'), lease: ID })).header.revision);
    await earlier.stop();
    await lab.startArchiver();
    await eventually(async () => {
      await pause(2_000);
      await using restored = await lab.restore({ latest: true });
      assert.equal((await restored.etcd3.leaseClient.leaseTimeToLive({ ID })).grantedTTL, '86400');
    }, 90_000);
  });
});
