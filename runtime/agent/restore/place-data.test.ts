import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { placeData, wasPlaced } from './place-data.ts';

const directory = await mkdtemp(join(tmpdir(), 'placed-data-'));
after(() => rm(directory, { recursive: true, force: true }));

const restored = async (work: string, content: string): Promise<void> => {
  await mkdir(join(work, 'restored/member/snap'), { recursive: true });
  await writeFile(join(work, 'restored/member/snap/db'), content);
};

describe('restored data of an in-memory member', () => {
  test('is copied once, so that a Pod restart keeps what etcd has written since', async () => {
    const work = join(directory, 'disk');
    const to = join(directory, 'memory', 'demo-0-aaaaa');
    await mkdir(join(directory, 'memory'));
    await restored(work, 'as restored');
    assert.equal(await wasPlaced(work), false);
    assert.equal(await placeData(work, to), 'now');
    await writeFile(join(to, 'member/snap/db'), 'written since');

    await restored(work, 'as restored');
    assert.equal(await placeData(work, to), 'before');
    assert.equal(await readFile(join(to, 'member/snap/db'), 'utf8'), 'written since');
    await restored(work, 'as restored');
  });

  test('is not copied again after the memory was lost, because the member would return with stale data', async () => {
    const work = join(directory, 'disk');
    const to = join(directory, 'memory', 'demo-0-aaaaa');
    await rm(to, { recursive: true });
    await assert.rejects(placeData(work, to), /is lost; the same member must not be restored a second time/);
  });

  test('is copied again if the step was interrupted, because etcd had not started yet', async () => {
    const work = join(directory, 'other-disk');
    const to = join(directory, 'memory', 'demo-1-bbbbb');
    await mkdir(join(`${to}.part`, 'member'), { recursive: true });
    await mkdir(join(to, 'member'), { recursive: true });
    await restored(work, 'as restored');
    assert.equal(await placeData(work, to), 'now');
    assert.equal(await readFile(join(to, 'member/snap/db'), 'utf8'), 'as restored');
  });
});
