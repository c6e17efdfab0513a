/** What a schedule reports when the Secret with its encryption keys changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseSnapshotKey } from '../../../runtime/adapters/encryption-keys.ts';
import { createArchiverHarness, windowOf } from '../support/archiver-harness.ts';

const createKey = (fill: number): { readonly entry: string; readonly id: string } => {
  const text = Buffer.alloc(32, fill).toString('base64');
  return { entry: btoa(text), id: parseSnapshotKey('key', text).id };
};
const [OLD, NEW] = [createKey(1), createKey(2)];

const destination = (name: string) => ({
  s3: { endpoint: 'https://s3', bucket: 'b' },
  encryption: { keySecretRef: { name } },
});

const start = async (isContinuous: boolean) => {
  const h = createArchiverHarness({ destination: destination('keys') });
  if (!isContinuous) h.base.apply({ destination: destination('keys') });
  h.base.setSecret('keys', { key: OLD.entry });
  h.base.outcome.keyID = OLD.id;
  h.agent.archive = { keyIDs: [OLD.id] };
  await h.run(30);
  assert.match(h.health(), /^True/);
  h.base.outcome.keyID = NEW.id;
  return h;
};

test('a rotated key that is kept changes nothing', async () => {
  const h = await start(true);
  h.base.setSecret('keys', { key: NEW.entry, old: OLD.entry });
  await h.run(30);
  assert.match(h.health(), /^True/);
  assert.deepEqual([h.base.snapshots.length, h.archive()?.windows], [1, [windowOf(1, 7)]]);
});

test('an overwritten key makes a snapshot due, and is reported until it is back or its snapshots are given up', async () => {
  const h = await start(false);
  const first = h.base.snapshots[0]?.metadata.name ?? '';
  h.base.setSecret('keys', { key: NEW.entry });
  await h.run(60);
  assert.match(h.health(), new RegExp(`^False BackupKeyMissing: snapshot ${first} .* lacks encryption key ${OLD.id}`));
  assert.deepEqual([h.base.snapshots.length, h.base.schedule?.status?.missingKeyIDs], [2, [OLD.id]]);
  h.base.setSecret('keys', { key: NEW.entry, old: OLD.entry });
  await h.run(5);
  assert.match(h.health(), /^True/);
  assert.equal(h.base.schedule?.status?.missingKeyIDs, undefined);
  h.base.setSecret('keys', { key: NEW.entry });
  h.base.deleteSnapshot(first);
  await h.run(5);
  assert.match(h.health(), /^True/);
});

for (const [change, data] of [
  ['is deleted', undefined],
  ['has no current key', { old: OLD.entry }],
  ['has an invalid entry', { key: OLD.entry, note: btoa('hello') }],
] as const) {
  test(`nothing is offered while the Secret ${change}`, async () => {
    const h = await start(true);
    h.base.setSecret('keys', data);
    await h.run(30);
    assert.match(h.health(), /^False BackupKeyMissing: snapshot .* and some or all of the archive .* is unusable/);
    assert.deepEqual([h.base.snapshots.length, h.archive()?.windows], [1, []]);
    h.base.setSecret('keys', { key: OLD.entry });
    await h.run(5);
    assert.match(h.health(), /^True/);
    assert.deepEqual(h.archive()?.windows, [windowOf(1, 7)]);
  });
}

test('the windows that the archiver has left are offered, and do not count as deleted data', async () => {
  const h = await start(true);
  h.base.setSecret('keys', { key: NEW.entry });
  const windows = [{ ...windowOf(5, 7), from: '2026-11-30T08:11:00.000Z' }];
  h.agent.archive = { keyIDs: [NEW.id], missingKeyIDs: [OLD.id], windows };
  await h.run(30);
  assert.match(h.health(), /^False BackupKeyMissing/);
  assert.deepEqual([h.archive()?.windows, h.archive()?.lastLossTime], [windows, undefined]);
});

test('a snapshot needs the Secret of its own destination', async () => {
  const h = await start(false);
  h.base.setSecret('other', { key: NEW.entry });
  h.base.apply({ destination: destination('other') });
  await h.run(60);
  assert.match(h.health(), /^True/);
  h.base.setSecret('keys');
  await h.run(30);
  assert.match(h.health(), /^False BackupKeyMissing: .* Secret keys /);
});

test('a Secret that cannot be read is not taken for healthy or for lost', async () => {
  const h = await start(true);
  const follow = async () => new Map([['keys', { is: 'unread', why: 'forbidden' }]]);
  Object.assign(h.base.ctx.keySecrets, { follow });
  await h.run(10);
  assert.match(h.health(), /^Unknown BackupPending: cannot check .* forbidden/);
  assert.deepEqual(h.archive()?.windows, [windowOf(1, 7)]);
});
