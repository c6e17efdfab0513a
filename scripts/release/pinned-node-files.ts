/**
 * Node.js, its libraries and the CA certificates for release images. Their versions are pinned here and in
 * node-binaries.ts, so an image does not depend on the build machine and can target another architecture.
 */
import { createHash } from 'node:crypto';
import { mkdir, realpath, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { CommandFailed, run } from '../lib/command.ts';
import { cachedDirectory } from './cached-directory.ts';
import { type ImageFile, nodeFiles } from './image-archive.ts';
import { nodeBinary } from './node-binaries.ts';

export const architectures = ['amd64', 'arm64'] as const;
export type Architecture = (typeof architectures)[number];

/** Debian's packages with the libraries that Node.js loads. Debian keeps only the newest version of a package. */
export const debianPackages = {
  libc6: '2.36-9+deb12u15',
  'libgcc-s1': '12.2.0-14+deb12u1',
  'libstdc++6': '12.2.0-14+deb12u1',
};

/** Debian's multiarch directory and the loader's path, per architecture. */
export const libraryPaths: Readonly<Record<Architecture, { readonly directory: string; readonly loader: string }>> = {
  amd64: { directory: 'x86_64-linux-gnu', loader: '/lib64/ld-linux-x86-64.so.2' },
  arm64: { directory: 'aarch64-linux-gnu', loader: '/lib/ld-linux-aarch64.so.1' },
};

const libraries = ['libc.so.6', 'libdl.so.2', 'libgcc_s.so.1', 'libm.so.6', 'libpthread.so.0'];

/** The third-party part of an image. */
export type NodeSystem = { readonly architecture: Architecture; readonly files: readonly ImageFile[] };

/**
 * @param packages for apt. Tests omit the versions, so that they keep passing when Debian updates a package
 */
export async function pinnedNodeSystem(
  architecture: Architecture,
  packages = Object.entries(debianPackages).map(([name, version]) => `${name}=${version}`),
): Promise<NodeSystem> {
  const unpacked = await unpackedPackages(architecture, packages);
  const { directory, loader } = libraryPaths[architecture];
  const file = async (from: string, path = from): Promise<ImageFile> => ({
    path,
    from: await realpath(join(unpacked, from)),
    mode: 0o755,
  });
  const found = await Promise.all([
    // In the package, the standard path is a symlink that would resolve to this machine's loader.
    file(`/lib/${directory}/${basename(loader)}`, loader),
    ...libraries.map((name) => file(`/lib/${directory}/${name}`)),
    file(`/usr/lib/${directory}/libstdc++.so.6`),
  ]);
  const certificates = { content: `${rootCertificates.join('\n')}\n` };
  const files = nodeFiles(await nodeBinary(`linux/${architecture}`), found, certificates);
  return { architecture, files };
}

/** Downloads the packages with apt, which verifies Debian's signature, and unpacks them into the cache. */
function unpackedPackages(architecture: Architecture, packages: readonly string[]): Promise<string> {
  const digest = createHash('sha256').update(packages.join()).digest('hex').slice(0, 12);
  return cachedDirectory(`debian-${architecture}-${digest}`, async (scratch) => {
    const apt = await aptIn(scratch, architecture);
    await apt('update');
    await apt('download', ...packages).catch((error: unknown) => {
      if (!(error instanceof CommandFailed) || !error.stderr.includes('was not found')) throw error;
      throw new Error(
        'Debian has newer versions of these packages: update them in scripts/release/pinned-node-files.ts',
        {
          cause: error,
        },
      );
    });
    await run(['sh', '-ec', 'for file in *.deb; do dpkg-deb --extract "$file" unpacked; done'], { cwd: scratch });
    return join(scratch, 'unpacked');
  });
}

/** Runs apt with private lists and settings, leaving the system's unchanged. */
async function aptIn(directory: string, architecture: Architecture): Promise<(...args: string[]) => Promise<string>> {
  for (const path of ['lists/partial', 'archives/partial']) await mkdir(join(directory, path), { recursive: true });
  const source = 'deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org';
  const sources = `${source}/debian bookworm main\n${source}/debian-security bookworm-security main\n`;
  await writeFile(join(directory, 'sources.list'), sources);
  const settings = [
    `APT::Architecture=${architecture}`,
    `APT::Architectures=${architecture}`,
    // Otherwise apt switches to a user that cannot write to this directory.
    'APT::Sandbox::User=',
    'Acquire::Languages=none',
    'Dir::State::status=/dev/null',
    `Dir::State::Lists=${join(directory, 'lists')}`,
    `Dir::Cache=${directory}`,
    `Dir::Etc::SourceList=${join(directory, 'sources.list')}`,
    'Dir::Etc::SourceParts=/dev/null',
  ].flatMap((setting) => ['-o', setting]);
  return (...args) => run(['apt-get', ...settings, ...args], { cwd: directory, timeoutMs: 300_000 });
}
