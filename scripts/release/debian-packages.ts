/** The Debian packages with the libraries that Node.js loads. They are fetched without apt and dpkg, which macOS lacks. */
import { hash } from 'node:crypto';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../lib/command.ts';
import { downloadPinned, type Pinned } from '../lib/downloads.ts';
import { cachedDirectory } from './cached-directory.ts';

export const architectures = ['amd64', 'arm64'] as const;
export type Architecture = (typeof architectures)[number];

type DebianPackage = {
  readonly name: string;
  readonly version: string;
  readonly archive: 'debian' | 'debian-security';
  readonly directory: string;
  readonly sha256: Readonly<Record<Architecture, string>>;
};

/** A time at which Debian's archives had all the packages below. */
const PINNED_AT = '20261231T000000Z';

/** `apt-get download --print-uris NAME:ARCHITECTURE` prints these values. */
export const debianPackages: readonly DebianPackage[] = [
  {
    name: 'libatomic1',
    version: '12.2.0-14+deb12u1',
    archive: 'debian',
    directory: 'pool/main/g/gcc-12',
    sha256: {
      amd64: 'fbd4e154a6b444229ea002cc209df099209c0adc09102e5fd21239a3d2b55e2d',
      arm64: '1693aa13ce2b30d061a519fc28b77b9bab8c8e45804ced5969d99821e1bc2159',
    },
  },
  {
    name: 'libc6',
    version: '2.36-9+deb12u15',
    archive: 'debian-security',
    directory: 'pool/updates/main/g/glibc',
    sha256: {
      amd64: '292f3899f35d62b04d97a519d099ed474bcf8208b4c2a367a80ed577810c2064',
      arm64: 'dff0a62dbb82a2ddb37dfd8e5726e283aa69c8fae4863effb06256a3989d154d',
    },
  },
  {
    name: 'libgcc-s1',
    version: '12.2.0-14+deb12u1',
    archive: 'debian',
    directory: 'pool/main/g/gcc-12',
    sha256: {
      amd64: '3016e62cb4b7cd8038822870601f5ed131befe942774d0f745622cc77d8a88f7',
      arm64: '576926b283613db80168ddf76380a3bd877602778cf0d226caa7bfbfa71eacf3',
    },
  },
  {
    name: 'libstdc++6',
    version: '12.2.0-14+deb12u1',
    archive: 'debian',
    directory: 'pool/main/g/gcc-12',
    sha256: {
      amd64: '5cd3171216d4ab0fc911cfe9c35509bf2dd8f47761c43b7f6a4296701551a24d',
      arm64: '26e138c677a985775331373828a6c286c551ff397cb735d00e2383cb273d1cb2',
    },
  },
];

/** Debian's mirrors drop a version once it is replaced, after which only its snapshot service has the file. */
export function pinnedFile(pin: DebianPackage, architecture: Architecture): Pinned {
  const path = `${pin.directory}/${encodeURIComponent(`${pin.name}_${pin.version}_${architecture}.deb`)}`;
  return {
    urls: [
      `https://deb.debian.org/${pin.archive}/${path}`,
      `https://snapshot.debian.org/archive/${pin.archive}/${PINNED_AT}/${path}`,
    ],
    sha256: pin.sha256[architecture],
  };
}

/** Returns the cache directory with the unpacked packages, downloading them if it is missing. */
export function pinnedLibraries(architecture: Architecture): Promise<string> {
  const digest = hash('sha256', debianPackages.map(({ sha256 }) => sha256[architecture]).join()).slice(0, 12);
  return cachedDirectory(`debian-${architecture}-${digest}`, async (scratch) => {
    const unpacked = join(scratch, 'unpacked');
    for (const pin of debianPackages) {
      const path = join(scratch, `${pin.name}.deb`);
      await downloadPinned(pinnedFile(pin, architecture), path);
      await unpackPackage(await readFile(path), unpacked);
    }
    return unpacked;
  });
}

/** Adds the files of a package to the directory. */
export async function unpackPackage(content: Buffer, directory: string): Promise<void> {
  await mkdir(directory, { recursive: true });
  const data = join(directory, 'data.tar.xz');
  await writeFile(data, arMember(content, 'data.tar.xz'));
  await run(['tar', '-xJf', data, '-C', directory]);
  await rm(data);
}

/** A package is an `ar` archive: 8 bytes, then for each member a header of 60 bytes and content padded to an even size. */
function arMember(archive: Buffer, name: string): Buffer {
  for (let offset = 8; offset < archive.length;) {
    const start = offset + 60;
    const header = archive.toString('latin1', offset, start);
    const size = Number(header.slice(48, 58));
    if (header.startsWith(name)) return archive.subarray(start, start + size);
    offset = start + size + (size % 2);
  }
  throw new Error(`the Debian package has no ${name}`);
}
