/** One of three real members has other data than the rest, without an alarm. */
import assert from 'node:assert/strict';
import { mkdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { createFileStore } from '../../../runtime/adapters/files/file-store.ts';
import { BUCKETS } from '../../../runtime/agent/archive/etcd-schema.ts';
import { BoltReader } from '../../../runtime/agent/bbolt/reader.ts';
import { BoltWriter } from '../../../runtime/agent/bbolt/writer.ts';
import { takeSnapshot } from '../../../runtime/agent/snapshot/take-snapshot.ts';
import { readRevisions } from '../../../runtime/controllers/hash-check/rounds.ts';
import { evaluateRevisions } from '../../../runtime/core/hash-check/revision-verdicts.ts';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import { type ArchiveLab, openArchiveLab } from '../support/archive-lab.ts';
import { eventually } from '../support/eventually.ts';

const [RIGHT, WRONG] = ['the right value', 'the wrong value'];

/** Edits the database of a stopped follower, which is then the one that a snapshot prefers. */
const damageFollower = async ({ members, first }: ArchiveLab, edit: (database: string) => Promise<void>) => {
  await first.client.put('earlier', 'value');
  const revision = await first.client.put('key', RIGHT);
  const statuses = await Promise.all(members.map(({ client }) => client.status()));
  const member = members[statuses.findIndex(({ memberId, leaderId }) => memberId !== leaderId)];
  assert.ok(member);
  await member.client.get('key');
  await member.process.stop();
  await edit(join(member.dataDirectory, 'member/snap/db'));
  await member.restart();
  for (const { client } of members) await eventually(() => client.get('key'));
  return { member, revision };
};

const snapshotOf = async ({ bench, cluster, members, clients }: ArchiveLab) => {
  const root = bench.path('volume');
  await mkdir(root);
  const { key, manifest } = await takeSnapshot(
    {
      snapshot: { name: 'first', uid: '1' },
      cluster,
      members: members.map(({ url }, index) => ({ member: `demo-${index}`, url })),
    },
    {
      store: createFileStore({ root, name: 'backups' }),
      etcd: clients,
      endpoint: (url) => ({ url }),
      now: () => new Date(),
    },
  );
  return { manifest, bytes: await readFile(join(root, key)) };
};

for (const version of memberEtcdVersions) {
  test(`etcd ${version}: a snapshot comes from the members that agree`, async () => {
    await using lab = await openArchiveLab({ version, size: 3 });
    const { member } = await damageFollower(lab, async (path) =>
      writeFile(path, (await readFile(path, 'latin1')).replaceAll(RIGHT, WRONG), 'latin1'),
    );
    assert.equal(Buffer.from((await member.client.get('key'))?.value ?? []).toString(), WRONG);
    const { manifest, bytes } = await snapshotOf(lab);
    assert.deepEqual([bytes.includes(RIGHT), bytes.includes(WRONG)], [true, false]);
    const { memberId } = await member.client.status();
    assert.ok(![undefined, memberId, manifest.memberID].includes(manifest.confirmedBy));
  });

  test(`etcd ${version}: a member that lacks the last write is found, and provides no snapshot`, async () => {
    await using lab = await openArchiveLab({ version, size: 3 });
    const { member, revision } = await damageFollower(lab, async (path) => {
      using from = new BoltReader(path);
      using to = new BoltWriter(`${path}.new`);
      for (const bucket of from.bucketNames) {
        const rows = [...from.entries(bucket, 'descending')];
        rows.slice(bucket === BUCKETS.key ? 1 : 0).forEach(to.createBucket(bucket));
      }
      to.finish();
      await rename(`${path}.new`, path);
    });
    const sources = lab.members.map(({ url, client }) => ({ name: url, client, metrics: () => assert.fail() }));
    const read = () => readRevisions(sources, AbortSignal.timeout(30_000));
    assert.deepEqual(evaluateRevisions(await read(), await read())?.differing, [member.url]);
    assert.equal((await snapshotOf(lab)).manifest.revision, String(revision));
  });
}
