import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { directoryContent, type ImageContent, sharedLibraries, writeImageArchive } from './image-archive.ts';

const scratchDirs: string[] = [];

after(() => {
  for (const directory of scratchDirs) rmSync(directory, { recursive: true, force: true });
});

function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), 'image-archive-'));
  scratchDirs.push(directory);
  return directory;
}

const small: ImageContent = {
  names: ['example.org/team/thing:v1', 'example.org/team/thing:latest'],
  files: [
    { path: '/usr/bin/thing', content: 'program', mode: 0o755 },
    { path: '/etc/thing.conf', content: 'a = 1\n' },
  ],
  links: [{ path: '/bin/thing', target: '/usr/bin/thing' }],
  folders: [{ path: '/data', mode: 0o700 }],
  entrypoint: ['/usr/bin/thing'],
  cmd: ['serve'],
  env: { MODE: 'x' },
  user: '65532',
  workdir: '/data',
};

/** Unpacks the archive with the system's tar, as an independent check of the writer. */
function unpack(archive: string): {
  manifest: unknown;
  config: Record<string, unknown>;
  layers: string[];
  folder: string;
} {
  const directory = scratch();
  execFileSync('tar', ['-xf', archive, '-C', directory]);
  const manifest = JSON.parse(readFileSync(join(directory, 'manifest.json'), 'utf8')) as [
    { Config: string; RepoTags: string[]; Layers: string[] },
  ];
  return {
    folder: directory,
    manifest,
    config: JSON.parse(readFileSync(join(directory, manifest[0].Config), 'utf8')) as Record<string, unknown>,
    layers: manifest[0].Layers,
  };
}

test('an archive contains the given files, links, directories and settings', async () => {
  const out = join(scratch(), 'image.tar');
  await writeImageArchive(out, small);
  const { manifest, config, layers, folder: directory } = unpack(out);
  const [only] = manifest as [{ RepoTags: string[] }];
  assert.deepEqual(only.RepoTags, small.names);
  const [layer] = layers;
  assert.ok(layer);
  const listing = execFileSync('tar', ['-tvf', join(directory, layer), '--numeric-owner'], { encoding: 'utf8' });
  const shown = listing
    .trim()
    .split('\n')
    .map((line) => line.replace(/\s+/g, ' ').replace(/ \d{4}-\d\d-\d\d \d\d:\d\d /, ' '));
  assert.deepEqual(shown, [
    'drwxr-xr-x 0/0 0 bin/',
    'lrwxrwxrwx 0/0 0 bin/thing -> /usr/bin/thing',
    'drwx------ 0/0 0 data/',
    'drwxr-xr-x 0/0 0 etc/',
    '-rw-r--r-- 0/0 6 etc/thing.conf',
    'drwxrwxrwt 0/0 0 tmp/',
    'drwxr-xr-x 0/0 0 usr/',
    'drwxr-xr-x 0/0 0 usr/bin/',
    '-rwxr-xr-x 0/0 7 usr/bin/thing',
  ]);
  assert.deepEqual(config.config, {
    Entrypoint: ['/usr/bin/thing'],
    Cmd: ['serve'],
    Env: ['MODE=x', 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'],
    User: '65532',
    WorkingDir: '/data',
  });
});

test('the layer digest in the configuration is the SHA-256 of the layer, because image stores verify it', async () => {
  const out = join(scratch(), 'image.tar');
  await writeImageArchive(out, { ...small, below: [{ files: [{ path: '/lib/base', content: 'base' }] }] });
  const { config, layers, folder: directory } = unpack(out);
  const digests = layers.map(
    (layer) =>
      `sha256:${createHash('sha256')
        .update(readFileSync(join(directory, layer)))
        .digest('hex')}`,
  );
  assert.equal(digests.length, 2);
  assert.deepEqual((config.rootfs as { diff_ids: string[] }).diff_ids, digests);
});

test('an archive does not depend on the order, timestamps or permissions of its sources', async () => {
  const directory = scratch();
  const source = join(directory, 'source');
  writeFileSync(source, 'same');
  const first = join(directory, 'first.tar');
  const second = join(directory, 'second.tar');
  const files = [
    { path: '/b', from: source },
    { path: '/a', content: 'a' },
  ];
  await writeImageArchive(first, { names: ['x:1'], files });
  utimesSync(source, 1, 1);
  chmodSync(source, 0o600);
  await writeImageArchive(second, { names: ['x:1'], files: files.toReversed() });
  assert.deepEqual(readFileSync(second), readFileSync(first));
});

test('changing one byte changes the archive', async () => {
  const directory = scratch();
  const [first, second] = [join(directory, 'first.tar'), join(directory, 'second.tar')] as const;
  await writeImageArchive(first, { names: ['x:1'], files: [{ path: '/a', content: 'a' }] });
  await writeImageArchive(second, { names: ['x:1'], files: [{ path: '/a', content: 'b' }] });
  assert.notDeepEqual(readFileSync(second), readFileSync(first));
});

test('names and link targets longer than a tar header are preserved', async () => {
  const out = join(scratch(), 'image.tar');
  const split = `/${'folder/'.repeat(20)}file`;
  const long = `/${'n'.repeat(180)}`;
  const target = `/${'t'.repeat(150)}`;
  await writeImageArchive(out, {
    names: ['x:1'],
    files: [
      { path: split, content: 'split' },
      { path: long, content: 'long' },
    ],
    links: [{ path: '/link', target }],
  });
  const { layers, folder: directory } = unpack(out);
  const listing = execFileSync('tar', ['-tvf', join(directory, layers[0] ?? '')], { encoding: 'utf8' });
  assert.match(listing, new RegExp(` ${split.slice(1)}\n`));
  assert.match(listing, new RegExp(` ${long.slice(1)}\n`));
  assert.match(listing, new RegExp(` link -> ${target}\n`));
});

test('two entries with the same path are rejected', async () => {
  const out = join(scratch(), 'image.tar');
  const files = [
    { path: '/a', content: '1' },
    { path: '/x/../a', content: '2' },
  ];
  await assert.rejects(writeImageArchive(out, { names: ['x:1'], files }), /two entries of the image have the path/);
  await assert.rejects(
    writeImageArchive(out, {
      names: ['x:1'],
      files: [
        { path: '/a', content: '' },
        { path: '/a/b', content: '' },
      ],
    }),
    /\/a\/b is below \/a, which is not a directory/,
  );
});

test('a failed write leaves no file, so an incomplete image is never loaded', async () => {
  const directory = scratch();
  await assert.rejects(
    writeImageArchive(join(directory, 'image.tar'), {
      names: ['x:1'],
      files: [{ path: '/a', from: join(directory, 'absent') }],
    }),
    /ENOENT/,
  );
  assert.deepEqual(readdirSync(directory), []);
});

test('a file that changes while it is read is rejected by name', async () => {
  // The kernel reports a size of 0 for this file.
  const files = [{ path: '/status', from: '/proc/self/status' }];
  await assert.rejects(
    writeImageArchive(join(scratch(), 'image.tar'), { names: ['x:1'], files }),
    /\/proc\/self\/status changed while it was read: 0 bytes before/,
  );
});

test('folderContent maps a directory to files and links below a path in the image', async () => {
  const directory = scratch();
  mkdirSync(join(directory, 'sub'));
  writeFileSync(join(directory, 'sub', 'file'), 'x');
  symlinkSync('file', join(directory, 'sub', 'link'));
  assert.deepEqual(await directoryContent('/crds', directory), {
    files: [{ path: '/crds/sub/file', from: join(directory, 'sub', 'file') }],
    links: [{ path: '/crds/sub/link', target: 'file' }],
  });
});

test('sharedLibraries returns the paths in the output of ldd and skips the vDSO', () => {
  const printed = [
    '\tlinux-vdso.so.1 (0x00007ffc5e9f4000)',
    '\tlibdl.so.2 => /lib/x86_64-linux-gnu/libdl.so.2 (0x00007f2b8a1f0000)',
    '\t/lib64/ld-linux-x86-64.so.2 (0x00007f2b8a200000)',
  ].join('\n');
  assert.deepEqual(sharedLibraries(printed), ['/lib/x86_64-linux-gnu/libdl.so.2', '/lib64/ld-linux-x86-64.so.2']);
  assert.throws(() => sharedLibraries('\tlibz.so.1 => not found'), /libz\.so\.1 => not found/);
});
