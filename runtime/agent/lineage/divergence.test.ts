import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isSegment } from '../../core/archive/layout.ts';
import { openDestination } from './histories.fixture.ts';

test('a rollback is not forgotten when older segments are packed, only when the log is continued', async () => {
  await using d = await openDestination();
  const cluster = d.create();
  await d.flush(cluster);
  await d.base(cluster);
  d.write(cluster);
  const key = await d.flush(cluster);
  await d.mark(cluster, 'diverged');
  await assert.rejects(d.restore(undefined), /did not continue/);

  const archive = d.archiveOf(cluster);
  await d.store.putBytes(key.replace(/segment$/, 'pack'), d.objects.get(key)?.bytes ?? assert.fail(key));
  assert.ok((await archive.list()).objects.filter(isSegment).some(({ kind }) => kind === 'pack'));
  await assert.rejects(d.restore(undefined), /did not continue/);

  d.write(cluster);
  await d.flush(cluster);
  assert.deepEqual(await d.restore(undefined), cluster.rows);
});
