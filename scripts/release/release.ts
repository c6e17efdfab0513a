/**
 * `npm run release` writes all release files into one directory: images, Helm chart, manifests, `kubectl etcd`, SBOM,
 * release notes and checksums. The output is reproducible.
 */
import { spawnSync } from 'node:child_process';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Command } from 'commander';
import { checksumLine } from './archive.ts';
import { billOfMaterials } from './bill-of-materials.ts';
import { root } from './bundle.ts';
import { architectures } from './debian-packages.ts';
import { imagePrefix, project, release } from './names.ts';
import type { System } from './node-binaries.ts';
import { operatorFiles, pushImages } from './operator-files.ts';
import { pinnedNodeSystem } from './pinned-node-files.ts';
import { archiveFor, archiveName, krewManifest, npmPackage, systems } from './plugin-files.ts';
import { releaseNotes } from './release-notes.ts';
import { schemaArchive, schemaArchiveName } from './schema-archive.ts';
import { PROVENANCE_FILE, provenance, signRelease } from './sign.ts';

const version = release.slice(1);
const directory = join(root, 'dist');
const scratch = join(root, 'build/images-of-release');
const sums: string[] = [];

async function write(name: string, content: Buffer | string): Promise<void> {
  const bytes = Buffer.from(content);
  await writeFile(join(directory, name), bytes);
  sums.push(checksumLine(name, bytes));
  console.log(`dist/${name}  ${(bytes.length / 1024).toFixed(0)} KB`);
}

async function writePlugin(downloads: string): Promise<void> {
  await write(`kubectl-etcd-${version}.tgz`, await npmPackage());
  const archives = new Map<System, Buffer>();
  for (const system of systems) {
    const archive = await archiveFor(system);
    archives.set(system, archive);
    await write(archiveName(system), archive);
  }
  await write('kubectl-etcd-krew.yaml', krewManifest(archives, downloads));
}

const { prefix, downloads, push, sign, tag, unverified } = new Command('release')
  .description('Writes all files of a release into dist/.')
  .option('--prefix <registry/path>', 'registry and path from which clusters pull the images', imagePrefix)
  .option(
    '--downloads <url>',
    'base URL from which the files will be downloaded',
    `${project}/releases/download/${release}`,
  )
  .option('--tag <tag>', 'the Git tag of this commit, which must match the version in package.json')
  .option('--push', 'push the images and the chart to --prefix with skopeo, which must be installed and logged in')
  .option('--sign [key]', 'with --push: sign with cosign, using this key or else the identity of the CI job')
  .option('--unverified', 'build even though npm run verify has not passed on this commit')
  .parse()
  .opts<{ prefix: string; downloads: string; push?: true; sign?: string | true; tag?: string; unverified?: true }>();

if (tag !== undefined && tag !== release) {
  throw new Error(`the tag is ${tag}, and package.json has version ${version}: correct one of them`);
}
if (sign !== undefined && !push) throw new Error('--sign needs --push, because signatures are stored in the registry');
if (!unverified) {
  const { status } = spawnSync(process.execPath, [join(root, 'test/tools/verify/cli.ts'), '--status'], {
    stdio: 'inherit',
  });
  if (status !== 0) {
    console.error('This commit is not verified. Run npm run verify, or add --unverified to build it anyway.');
    process.exit(1);
  }
}
// Leftover images from an earlier run would mask differences in this one.
for (const path of [directory, scratch]) await rm(path, { recursive: true, force: true });
await mkdir(directory);
const nodes = [];
for (const architecture of architectures) nodes.push(await pinnedNodeSystem(architecture));
console.log(`building the images for ${architectures.join(' and ')}`);
for (const [name, content] of await operatorFiles(prefix, nodes, scratch)) await write(name, content);
await rm(scratch, { recursive: true });
await writePlugin(downloads);
await write(schemaArchiveName, await schemaArchive());
await write(`etcd-operator-${version}.cdx.json`, await billOfMaterials());
await write('RELEASE_NOTES.md', releaseNotes(await readFile(join(root, 'CHANGELOG.md'), 'utf8')));
await write(PROVENANCE_FILE, await provenance(prefix));
await writeFile(join(directory, 'SHA256SUMS'), sums.join(''));

if (push) {
  const references = await pushImages(directory, prefix);
  console.log(`pushed the images and the chart to ${prefix}`);
  if (sign !== undefined) {
    await signRelease(directory, references, sign === true ? undefined : sign);
    console.log('signed them, and dist/SHA256SUMS');
  }
}
