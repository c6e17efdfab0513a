import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, symlink, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { it } from 'node:test';
import { listFiles, MAX_FILE_BYTES, readFiles, readStream, readTextFile } from './read.ts';

const createTempDir = () => mkdtempDisposable(join(tmpdir(), 'files-'));

it('reads the YAML and JSON files of a directory in order, and subdirectories on request', async () => {
  await using directory = await createTempDir();
  await mkdir(join(directory.path, 'inner.yaml'));
  for (const name of ['b.yml', 'a.json', 'notes.txt', 'inner.yaml/c.yaml'])
    await writeFile(join(directory.path, name), name);
  const texts = async (path: string): Promise<string[]> => (await readFiles(path)).map(({ text }) => text);
  assert.deepEqual(await texts(directory.path), ['a.json', 'b.yml']);
  assert.deepEqual(await texts(join(directory.path, 'notes.txt')), ['notes.txt']);
  assert.deepEqual(
    (await listFiles(directory.path, true)).map((path) => relative(directory.path, path)),
    ['a.json', 'b.yml', 'inner.yaml/c.yaml'],
  );
});

it('follows symbolic links to subdirectories', async () => {
  await using directory = await createTempDir();
  await using shared = await createTempDir();
  await writeFile(join(shared.path, 'a.yaml'), '');
  await symlink(shared.path, join(directory.path, 'linked.yaml'));
  assert.deepEqual(await listFiles(directory.path, true), [join(directory.path, 'linked.yaml/a.yaml')]);
});

it('names a file that it cannot read, without the control characters of its name', async () => {
  await using directory = await createTempDir();
  await assert.rejects(readFiles(join(directory.path, 'a\u001b[2J\nb')), {
    message: `${directory.path}/a [2J b: does not exist. Check the path.`,
  });
  await assert.rejects(readTextFile(directory.path), { message: `${directory.path}: is a directory. Specify a file.` });
});

it('rejects a file above the limit', async () => {
  await using directory = await createTempDir();
  const path = join(directory.path, 'large.yaml');
  await writeFile(path, '');
  await truncate(path, MAX_FILE_BYTES + 1);
  await assert.rejects(readTextFile(path), { message: /large\.yaml: is larger than the limit of 16 MiB/ });
});

it('stops reading an endless stream at the limit', async () => {
  let mebibytes = 0;
  async function* endless(): AsyncGenerator<Uint8Array> {
    const chunk = Buffer.alloc(2 ** 20, 'a');
    while (++mebibytes > 0) yield chunk;
  }
  await assert.rejects(readStream('stdin', endless(), 16), { message: /^stdin: is larger than the limit/ });
  assert.equal(mebibytes, 17);
});
