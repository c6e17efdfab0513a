/**
 * Kills the archiver, the leader and the store at random under a writer, and checks everything that the archiver has
 * reported against what can be restored. `ARCHIVE_SEED` selects a longer run with other faults.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { findMissing } from '../../../runtime/core/archive/windows.ts';
import type { ArchiverReport } from '../../../runtime/core/store/archive.ts';
import { versions } from '../../../scripts/lib/versions.ts';
import { randomFrom } from '../../tools/random.ts';
import { ALL_KEYS, openArchiveLab } from '../support/archive-lab.ts';
import { eventually } from '../support/eventually.ts';

const SEED = Number(process.env.ARCHIVE_SEED ?? 1);
const ROUNDS = process.env.ARCHIVE_SEED === undefined ? 1 : 5;

test(`random kills leave no unreported gap, seed ${SEED}`, async (t) => {
  await using lab = await openArchiveLab({ version: versions.etcd, size: 3, fsync: true });
  const random = randomFrom(SEED);
  // The shortest retention that keeps the whole run, so that segments are also merged meanwhile.
  const startArchiver = () => lab.startArchiver({ keepForMs: 600_000 });
  let archiver = await startArchiver();
  await archiver.reaches(1);

  const acknowledged: { key: string; revision: number; time: number }[] = [];
  const reports: ArchiverReport[] = [];
  const stop = new AbortController();
  t.after(() => stop.abort());
  const writing = (async () => {
    for (let count = 0; !stop.signal.aborted && count < 100_000; count += 1) {
      const key = `key-${count}`;
      const revision = await lab.members[count % 3]?.client.put(key, key, { deadlineMs: 300 }).catch(() => undefined);
      if (revision !== undefined) acknowledged.push({ key, revision: Number(revision), time: Date.now() });
      if (count % 10 === 0)
        archiver.report().then(
          (report) => reports.push(report),
          () => undefined,
        );
      await pause(10);
    }
  })();

  const findLeader = () =>
    eventually(() =>
      Promise.any(
        lab.members.map(async (member) => {
          const { leaderId, memberId } = await member.client.status();
          assert.equal(leaderId, memberId);
          return member;
        }),
      ),
    );
  const killArchiver = async (meanwhile: () => Promise<unknown>) => {
    await archiver.stop();
    await meanwhile();
    archiver = await startArchiver();
  };
  const compact = () =>
    eventually(async () => {
      const { client } = await findLeader();
      await client.compact(await client.put(`compacted-${Date.now()}`, ''));
    });
  /** Each fault lasts for the given time. Faults of different components overlap. */
  const components: ((ms: number) => Promise<unknown>)[][] = [
    [
      (ms) => killArchiver(() => pause(ms)),
      (ms) => killArchiver(() => pause(ms).then(compact)),
      async (ms) => {
        const second = await startArchiver();
        await second.until(({ archive }) => archive);
        await pause(ms);
        await second.stop();
      },
    ],
    [
      async (ms) => {
        const leader = await findLeader();
        await leader.process.stop('SIGKILL');
        await pause(ms);
        await leader.restart();
      },
      async (ms) => {
        const { process } = await findLeader();
        await process.freeze();
        await pause(2 * ms);
        process.thaw();
      },
    ],
    [
      async (ms) => {
        await lab.s3.kill();
        await pause(2 * ms);
        await lab.s3.start();
      },
    ],
  ];
  const lastRevision = (): number => acknowledged.at(-1)?.revision ?? 1;
  for (let round = 0; round < ROUNDS; round += 1) {
    const plans = components.map((faults) =>
      faults
        .map((fault) => ({
          fault,
          order: random(),
          after: (random() * 9_000) / faults.length,
          ms: 200 + random() * 1_500,
        }))
        .toSorted((a, b) => a.order - b.order),
    );
    await Promise.all(
      plans.map(async (plan) => {
        for (const { fault, after, ms } of plan) await pause(after).then(() => fault(ms));
      }),
    );
    await archiver.reaches(lastRevision());
  }
  stop.abort();
  await writing;
  // Only a new listing shows what a second archiver has stored.
  await killArchiver(async () => undefined);
  const windows = await archiver.reaches(lastRevision());
  t.diagnostic(`${acknowledged.length} writes, ${reports.length} reports, windows ${JSON.stringify(windows)}`);

  assert.ok(windows.length > 1 && windows.length <= ROUNDS + 1, 'only the compactions cause gaps');
  assert.deepEqual(findMissing((await lab.archive.list()).objects), []);
  for (const { archive } of reports) {
    const promised = acknowledged.findLast(({ time }) => time < Date.parse(archive?.archivedUntil ?? ''));
    assert.ok((promised?.revision ?? 0) <= Number(archive?.archivedRevision ?? 0), JSON.stringify(archive));
    for (const { fromRevision, toRevision } of archive?.windows ?? [])
      assert.ok(windows.some(([from = 0, to = 0]) => from <= Number(fromRevision) && Number(toRevision) <= to));
  }
  for (const [index, [from = 0, to = 0]] of windows.entries()) {
    for (const target of [from + Math.floor(random() * (to - from)), to]) {
      await using restored = await lab.restore({ revision: String(target) });
      const { kvs } = await restored.etcd3.kv.range(ALL_KEYS);
      assert.equal(kvs.length, target - 1, 'each revision has created one key');
      const found = new Map(kvs.map(({ value, mod_revision }) => [String(value), Number(mod_revision)]));
      for (const { key, revision } of acknowledged)
        assert.equal(found.get(key), revision <= target ? revision : undefined);
    }
    if (to + 1 < (windows[index + 1]?.[0] ?? 0))
      await assert.rejects(lab.fetchTo({ revision: String(to + 1) }), /ArchiveTargetUnavailable: .* in a gap/);
  }
});
