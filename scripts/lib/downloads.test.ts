import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdtempSync } from 'node:fs';
import { mkdir, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, beforeEach, describe, test } from 'node:test';
import { run } from './command.ts';
import { digestFor, download, downloadPinned, type Published } from './downloads.ts';

const digestOf = (content: string | Buffer): string => createHash('sha256').update(content).digest('hex');

test('digestFor parses each published checksum format', () => {
  const [one, two] = [digestOf('1'), digestOf('2')];
  assert.equal(digestFor('kubelet', one), one);
  assert.equal(digestFor('helm.tar.gz', `${one}  helm.tar.gz\n`), one);
  assert.equal(digestFor('etcd.tar.gz', `${one}  other.tar.gz\n${two} *etcd.tar.gz\n`), two);
  assert.equal(digestFor('etcd.tar.gz', `${one}  other.tar.gz\n`), undefined);
  assert.equal(digestFor('kubelet', '<html>not found</html>'), undefined);
});

describe('download', () => {
  const files = new Map<string, string | Buffer>();
  const server = createServer(({ url = '' }, response) => {
    const content = files.get(url);
    response.writeHead(content === undefined ? 404 : 200).end(content);
  });
  let mirror = '';
  before(async () => {
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    mirror = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  });
  const directory = mkdtempSync(join(tmpdir(), 'downloads-'));
  const into = join(directory, 'programs');
  const log: string[] = [];
  const fetched = (published: Published): Promise<boolean> =>
    download([published], into, (line) => log.push(line), mirror);
  const tool: Published = {
    url: 'https://example.org/v1/tool',
    sha256: 'https://example.org/v1/tool.sha256',
    holds: 'our-tool',
  };

  beforeEach(async () => {
    files.clear();
    log.length = 0;
    await rm(into, { recursive: true, force: true });
    await mkdir(into);
  });
  after(async () => {
    server.close();
    await rm(directory, { recursive: true });
  });

  test('stores a binary whose checksum matches', async () => {
    files.set('/example.org/v1/tool', 'program').set('/example.org/v1/tool.sha256', digestOf('program'));
    assert.equal(await fetched(tool), true);
    assert.equal(await readFile(join(into, 'our-tool'), 'utf8'), 'program');
    assert.equal((await stat(join(into, 'our-tool'))).mode & 0o777, 0o755);
  });

  test('finds a checksum that is listed under another name', async () => {
    files.set('/example.org/v1/tool', 'program').set('/example.org/v1/tool.sha256', `${digestOf('program')} tool.v1`);
    assert.equal(await fetched(tool), false);
    assert.equal(await fetched({ ...tool, listedAs: 'tool.v1' }), true);
  });

  test('extracts the named binaries from an archive', async () => {
    await mkdir(join(directory, 'pack'));
    await writeFile(join(directory, 'pack/tool'), 'packed');
    await writeFile(join(directory, 'pack/README'), 'words');
    await run(['tar', '-czf', join(directory, 'a.tgz'), '-C', directory, 'pack']);
    const archive = await readFile(join(directory, 'a.tgz'));
    files.set('/example.org/a.tgz', archive).set('/example.org/SUMS', `${digestOf(archive)}  a.tgz\n`);
    const published = { url: 'https://example.org/a.tgz', sha256: 'https://example.org/SUMS' };
    assert.equal(await fetched({ ...published, holds: { 'our-tool': 'pack/tool' } }), true);
    assert.deepEqual(await readdir(into), ['our-tool']);
    assert.equal(await readFile(join(into, 'our-tool'), 'utf8'), 'packed');
  });

  test('discards and reports a file whose checksum differs', async () => {
    files.set('/example.org/v1/tool', 'changed').set('/example.org/v1/tool.sha256', digestOf('program'));
    assert.equal(await fetched(tool), false);
    assert.deepEqual(await readdir(into), []);
    assert.match(log.join(), /not downloaded: .*tool has the SHA-256 .+ instead of the published .+/);
  });

  test('reports which file is missing', async () => {
    assert.equal(await fetched(tool), false);
    assert.match(log.join(), /example\.org\/v1\/tool\.sha256 returned 404/);
  });

  test('takes a pinned file from the first URL that has its content, or names every failure', async () => {
    const pinned = { urls: ['https://a.example/f', 'https://b.example/f'], sha256: digestOf('library') };
    files.set('/b.example/f', 'changed');
    await assert.rejects(
      downloadPinned(pinned, join(into, 'f'), mirror),
      /a\.example\/f returned 404; .* has the SHA-256/,
    );
    assert.deepEqual(await readdir(into), []);
    files.set('/b.example/f', 'library');
    await downloadPinned(pinned, join(into, 'f'), mirror);
    assert.equal(await readFile(join(into, 'f'), 'utf8'), 'library');
  });

  test('tries no other host after one was unreachable', async () => {
    const gone = 'http://127.0.0.1:1';
    assert.equal(await download([tool], into, (line) => log.push(line), gone), false);
    assert.match(log.join(), /127\.0\.0\.1:1 cannot be reached \(.+\)/);
    files.set('/example.org/v1/tool', 'program').set('/example.org/v1/tool.sha256', digestOf('program'));
    assert.equal(await fetched(tool), false);
    assert.equal(log.length, 1);
  });
});
