/**
 * Node.js, its libraries and the CA certificates for release images. Their versions are pinned in debian-packages.ts and
 * node-packages.json, so an image does not depend on the build machine and can target another architecture.
 */
import { realpath } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { rootCertificates } from 'node:tls';
import { type Architecture, pinnedLibraries } from './debian-packages.ts';
import { type ImageFile, nodeFiles } from './image-archive.ts';
import { nodeBinary, nodePackages } from './node-binaries.ts';

/** Debian's multiarch directory and the loader's path, per architecture. */
export const libraryPaths: Readonly<Record<Architecture, { readonly directory: string; readonly loader: string }>> = {
  amd64: { directory: 'x86_64-linux-gnu', loader: '/lib64/ld-linux-x86-64.so.2' },
  arm64: { directory: 'aarch64-linux-gnu', loader: '/lib/ld-linux-aarch64.so.1' },
};

const libraries = ['libc.so.6', 'libdl.so.2', 'libgcc_s.so.1', 'libm.so.6', 'libpthread.so.0'];

/** The third-party part of an image. */
export type NodeSystem = {
  readonly architecture: string;
  readonly nodeVersion: string;
  readonly files: readonly ImageFile[];
};

/** @param libraryRoot a directory with unpacked Debian packages, to use instead of the pinned ones */
export async function pinnedNodeSystem(architecture: Architecture, libraryRoot?: string): Promise<NodeSystem> {
  const unpacked = libraryRoot ?? (await pinnedLibraries(architecture));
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
    ...['libatomic.so.1', 'libstdc++.so.6'].map((name) => file(`/usr/lib/${directory}/${name}`)),
  ]);
  const certificates = { content: `${rootCertificates.join('\n')}\n` };
  const files = nodeFiles(await nodeBinary(`linux/${architecture}`), found, certificates);
  return { architecture, nodeVersion: `v${nodePackages[`linux/${architecture}`].version}`, files };
}
