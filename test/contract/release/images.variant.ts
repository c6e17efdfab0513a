/** Inspects the contents of the release images, since those for other architectures cannot run here. */
import assert from 'node:assert/strict';
import { mkdir, mkdtemp, open, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { after, before, test } from 'node:test';
import { binaryPath, builds, ensureBuilds } from '../../../scripts/lib/builds.ts';
import { run } from '../../../scripts/lib/command.ts';
import { buildFunctionPackage } from '../../../scripts/release/build.ts';
import {
  type Architecture,
  architectures,
  debianPackages,
  unpackPackage,
} from '../../../scripts/release/debian-packages.ts';
import { architecture as ownArchitecture } from '../../../scripts/release/image-archive.ts';
import { imageIndex } from '../../../scripts/release/image-index.ts';
import { libraryPaths, pinnedNodeSystem } from '../../../scripts/release/pinned-node-files.ts';
import { downloadPackages } from '../../tools/cluster/debian.ts';

type Descriptor = {
  readonly digest: string;
  readonly platform?: { readonly architecture: string };
  readonly annotations?: Readonly<Record<string, string>>;
};

let directory: string;
let images: readonly Descriptor[];

const blob = (digest: string): string => join(directory, 'blobs', digest.replace(':', '/'));
const json = async <T>(path: string): Promise<T> => JSON.parse(await readFile(path, 'utf8')) as T;

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'images-'));
  await ensureBuilds([builds.crossplaneCli]);
  const crossplane = (args: readonly string[]): Promise<string> =>
    run([binaryPath(builds.crossplaneCli, 'crossplane'), ...args]);
  const archives: string[] = [];
  for (const architecture of architectures) {
    // Without their versions, so that the test keeps passing when Debian updates a package.
    const names = debianPackages.map(({ name }) => name);
    const libraries = join(directory, `libraries-${architecture}`);
    for (const content of await downloadPackages(architecture, names)) await unpackPackage(content, libraries);
    const system = await pinnedNodeSystem(architecture, libraries);
    const how = { system, out: join(directory, architecture), tag: 'v1.2.3' };
    archives.push((await buildFunctionPackage(crossplane, how)).archive);
  }
  const { archive, digest } = await imageIndex(archives, 'v1.2.3');
  await writeFile(join(directory, 'index.tar'), archive);
  await run(['tar', '-xf', 'index.tar'], { cwd: directory });
  images = (await json<{ manifests: Descriptor[] }>(blob(digest))).manifests;
  assert.deepEqual(
    images.map(({ platform }) => platform?.architecture),
    architectures,
  );
  for (const { digest, platform } of images) {
    const root = join(directory, `root-${platform?.architecture}`);
    await mkdir(root);
    const { layers } = await json<{ layers: Descriptor[] }>(blob(digest));
    for (const layer of layers) await run(['tar', '-xzf', blob(layer.digest), '-C', root]);
  }
});
after(() => rm(directory, { recursive: true }));

/** The `e_machine` value in the ELF header for each architecture. */
const machines: Readonly<Record<Architecture, number>> = { amd64: 62, arm64: 183 };

for (const architecture of architectures) {
  test(`all binaries and libraries in the ${architecture} image are built for that architecture`, async () => {
    const root = join(directory, `root-${architecture}`);
    const found: string[] = [];
    for (const entry of await readdir(root, { recursive: true, withFileTypes: true })) {
      if (!entry.isFile()) continue;
      const path = join(entry.parentPath, entry.name);
      const file = await open(path);
      const { buffer } = await file.read(Buffer.alloc(20), 0, 20, 0);
      await file.close();
      if (buffer.toString('latin1', 1, 4) !== 'ELF') continue;
      assert.equal(buffer.readUInt16LE(18), machines[architecture], path);
      found.push(entry.name);
    }
    const { directory: libraryDirectory, loader } = libraryPaths[architecture];
    const libraries = [
      'libatomic.so.1',
      'libc.so.6',
      'libdl.so.2',
      'libgcc_s.so.1',
      'libm.so.6',
      'libpthread.so.0',
      'libstdc++.so.6',
    ];
    assert.deepEqual(found.sort(), [basename(loader), ...libraries, 'node'].sort());
    const versions = [loader, `/lib/${libraryDirectory}/libc.so.6`].map(
      async (file) => /Debian GLIBC [\w.+-]+/.exec(await readFile(join(root, file), 'latin1'))?.[0],
    );
    const [ofLoader, ofLibrary] = await Promise.all(versions);
    assert.ok(ofLoader);
    assert.equal(ofLoader, ofLibrary, 'the C library works only with its own loader');
  });
}

test('the function starts with only the files in the image', async () => {
  const node = ['/usr/local/bin/node', '/opt/etcd-operator/lib/main.mjs', '--help'];
  assert.match(await run(['chroot', join(directory, `root-${ownArchitecture}`), ...node]), /--metrics-address/);
});

test('the package metadata layer has the annotation that Crossplane looks for', async () => {
  for (const { digest } of images) {
    const { layers } = await json<{ layers: Descriptor[] }>(blob(digest));
    const marked = layers.filter(({ annotations }) => annotations?.['io.crossplane.xpkg'] === 'base');
    assert.equal(marked.length, 1);
    const names = await run(['tar', '-tzf', blob(marked[0]?.digest ?? '')]);
    assert.equal(names, 'package.yaml\n');
  }
});
