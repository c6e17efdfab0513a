import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { createReadStream, createWriteStream } from 'node:fs';
import { mkdir, readdir, readlink, realpath, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, join, posix } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { type Header, type Pack, pack } from 'tar-stream';

/** File content, either inline or from a local file. */
type FileSource = {
  /** Permission bits. Defaults to 0o755 for an executable source file and 0o644 otherwise. */
  readonly mode?: number;
} & ({ readonly from: string } | { readonly content: string | Uint8Array });

/** One regular file of an image, with its absolute path there. */
export type ImageFile = FileSource & { readonly path: string };

/** A symbolic link of an image. */
export type ImageLink = { readonly path: string; readonly target: string };

/** An empty directory in an image. Parent directories of files are created automatically, with mode 0o755. */
export type ImageDirectory = { readonly path: string; readonly mode?: number };

export type ImageLayer = {
  readonly files?: readonly ImageFile[];
  readonly links?: readonly ImageLink[];
  readonly folders?: readonly ImageDirectory[];
};

export type ImageContent = ImageLayer & {
  /** Full names with tag, such as `quay.io/coreos/etcd:v3.6.16`. */
  readonly names: readonly string[];
  /**
   * Layers below the one built from `files`, `links` and `folders`. Use them for content that rarely changes, which
   * nodes and registries then store only once.
   */
  readonly below?: readonly ImageLayer[];
  readonly entrypoint?: readonly string[];
  readonly cmd?: readonly string[];
  /** Environment variables. Defaults to a standard `PATH`. */
  readonly env?: Readonly<Record<string, string>>;
  /** `uid` or `uid:gid`. Defaults to root. */
  readonly user?: string;
  readonly workdir?: string;
  readonly labels?: Readonly<Record<string, string>>;
  /** The CPU architecture, as a GOARCH value. Defaults to this machine's. */
  readonly architecture?: string;
};

/**
 * Writes an image as a docker-archive tar, which `docker load`, `ctr images import`, `kind load image-archive` and
 * `crossplane xpkg build --embed-runtime-image-tarball` read. No daemon is needed.
 *
 * The output is reproducible: entries are sorted, owned by root and have zero timestamps. `outPath` is written
 * atomically.
 * @throws if two entries have the same path, a path is not absolute, or a source file is missing or changes while it is
 * read
 */
export async function writeImageArchive(outPath: string, image: ImageContent): Promise<void> {
  if (image.names.length === 0) throw new Error(`image ${outPath} needs at least one name`);
  await mkdir(dirname(outPath), { recursive: true });
  const scratch = `${outPath}.${process.pid}.part`;
  const contents = [...(image.below ?? []), image];
  const layerPaths = contents.map((_, index) => `${scratch}.layer${index}`);
  try {
    const layers: { readonly path: string; readonly digest: string }[] = [];
    for (const [index, path] of layerPaths.entries()) {
      layers.push({ path, digest: await writeLayer(path, contents[index] ?? {}) });
    }
    const config = JSON.stringify(imageConfig(image, layers));
    const configName = `${sha256(config)}.json`;
    // Identical layers are stored once and listed twice in the manifest.
    const distinct = [...new Map(layers.map((layer) => [layer.digest, layer])).values()];
    const manifest = [
      {
        Config: configName,
        RepoTags: image.names,
        Layers: layers.map((layer) => `${layer.digest}/layer.tar`),
      },
    ];
    await writeTar(scratch, async (tar) => {
      await addFile(tar, configName, { content: config });
      for (const { digest, path } of distinct) await addFile(tar, `${digest}/layer.tar`, { from: path, mode: 0o644 });
      await addFile(tar, 'manifest.json', { content: JSON.stringify(manifest) });
    });
    await rename(scratch, outPath);
  } finally {
    await Promise.all([scratch, ...layerPaths].map((path) => rm(path, { force: true })));
  }
}

function imageConfig(image: ImageContent, layers: readonly { readonly digest: string }[]): unknown {
  const env = { PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', ...image.env };
  const epoch = '1970-01-01T00:00:00Z';
  return {
    architecture: image.architecture ?? architecture,
    os: 'linux',
    created: epoch,
    config: {
      Entrypoint: image.entrypoint ?? [],
      Cmd: image.cmd ?? [],
      Env: Object.entries(env)
        .map(([name, value]) => `${name}=${value}`)
        .sort(),
      User: image.user ?? '',
      WorkingDir: image.workdir ?? '/',
      ...(image.labels === undefined ? {} : { Labels: Object.fromEntries(Object.entries(image.labels).sort()) }),
    },
    rootfs: { type: 'layers', diff_ids: layers.map((layer) => `sha256:${layer.digest}`) },
    history: layers.map(() => ({ created: epoch })),
  };
}

/** This machine's CPU architecture as a GOARCH value, which images and release downloads are named by. */
export const architecture = process.arch === 'x64' ? 'amd64' : process.arch;

type Entry =
  | { readonly kind: 'directory'; readonly mode: number }
  | { readonly kind: 'link'; readonly target: string }
  | { readonly kind: 'file'; readonly file: ImageFile };

/** Returns the entries of a layer, including parent directories, by path without the leading slash. */
function layerEntries(layer: ImageLayer): Map<string, Entry> {
  // /tmp must be world-writable.
  const entries = new Map<string, Entry>([['tmp', { kind: 'directory', mode: 0o1777 }]]);
  const add = (path: string, entry: Entry): void => {
    const name = archiveName(path);
    const before = entries.get(name);
    if (before !== undefined && !(before.kind === 'directory' && entry.kind === 'directory')) {
      throw new Error(`two entries of the image have the path ${path}`);
    }
    entries.set(name, entry);
  };
  for (const directory of layer.folders ?? [])
    add(directory.path, { kind: 'directory', mode: directory.mode ?? 0o755 });
  for (const link of layer.links ?? []) add(link.path, { kind: 'link', target: link.target });
  for (const file of layer.files ?? []) add(file.path, { kind: 'file', file });
  for (const name of [...entries.keys()]) {
    for (let above = posix.dirname(name); above !== '.'; above = posix.dirname(above)) {
      const there = entries.get(above);
      if (there === undefined) entries.set(above, { kind: 'directory', mode: 0o755 });
      else if (there.kind !== 'directory') throw new Error(`/${name} is below /${above}, which is not a directory`);
    }
  }
  return entries;
}

function archiveName(path: string): string {
  const normal = posix.normalize(path);
  if (!posix.isAbsolute(path) || normal === '/') throw new Error(`image path "${path}" must be absolute`);
  return normal.slice(1).replace(/\/$/, '');
}

/** @returns the layer's SHA-256 */
function writeLayer(path: string, layer: ImageLayer): Promise<string> {
  // Sorting by code unit puts a directory before its content and is independent of the locale.
  const entries = [...layerEntries(layer)].sort(([a], [b]) => (a < b ? -1 : 1));
  return writeTar(path, async (tar) => {
    for (const [name, entry] of entries) {
      if (entry.kind === 'directory') await add(tar, { name: `${name}/`, type: 'directory', mode: entry.mode });
      else if (entry.kind === 'link') await add(tar, { name, type: 'symlink', mode: 0o777, linkname: entry.target });
      else await addFile(tar, name, entry.file);
    }
  });
}

/**
 * Writes a tar of what `fill` adds to it.
 * @returns its SHA-256
 */
async function writeTar(path: string, fill: (tar: Pack) => Promise<void>): Promise<string> {
  const tar = pack();
  const hash = createHash('sha256');
  const hashed = async function* (chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
    for await (const chunk of chunks) {
      hash.update(chunk);
      yield chunk;
    }
  };
  const written = pipeline(tar as AsyncIterable<Buffer>, hashed, createWriteStream(path));
  const filled = fill(tar).then(
    () => tar.finalize(),
    // Otherwise the pipeline would wait for more data forever.
    (error: Error) => tar.destroy(error),
  );
  await Promise.all([written, filled]);
  return hash.digest('hex');
}

/** Adds an entry owned by root and without a timestamp, for reproducibility. */
function add(tar: Pack, header: Partial<Header> & { name: string }, body = Readable.from([])): Promise<void> {
  return pipeline(body, tar.entry({ ...header, mtime: new Date(0) }));
}

async function addFile(tar: Pack, name: string, file: FileSource): Promise<void> {
  if ('content' in file) {
    const content = Buffer.from(file.content);
    return add(tar, { name, mode: file.mode ?? 0o644, size: content.length }, Readable.from([content]));
  }
  const { mode, size } = await stat(file.from);
  // Keep only the executable bit. The other bits depend on the build machine's umask and would change the image digest.
  const header = { name, mode: file.mode ?? ((mode & 0o111) === 0 ? 0o644 : 0o755), size };
  await add(tar, header, Readable.from(exactly(size, file.from)));
}

/** Reads a file and checks its size. tar-stream would also reject a size mismatch, but without naming the file. */
async function* exactly(size: number, path: string): AsyncGenerator<Buffer> {
  let read = 0;
  for await (const chunk of createReadStream(path, { highWaterMark: 1 << 20 })) {
    read += (chunk as Buffer).length;
    yield chunk as Buffer;
  }
  if (read !== size) throw new Error(`${path} changed while it was read: ${size} bytes before, ${read} now`);
}

function sha256(data: string): string {
  return createHash('sha256').update(data).digest('hex');
}

/** Returns the files and links below a local directory, mapped to `path` in an image. */
export async function directoryContent(
  path: string,
  from: string,
): Promise<{ files: ImageFile[]; links: ImageLink[] }> {
  const files: ImageFile[] = [];
  const links: ImageLink[] = [];
  for (const entry of await readdir(from, { recursive: true, withFileTypes: true })) {
    const source = join(entry.parentPath, entry.name);
    const target = posix.join(path, source.slice(from.length).replaceAll('\\', '/'));
    if (entry.isSymbolicLink()) links.push({ path: target, target: await readlink(source) });
    else if (entry.isFile()) files.push({ path: target, from: source });
  }
  return { files, links };
}

/**
 * Returns what Node.js needs in an otherwise empty image: the binary as /usr/local/bin/node, its shared libraries at
 * the loader's paths, a CA bundle at OpenSSL's path, and a user database.
 * @param nodeBinary such as `process.execPath`
 */
export async function nodeRuntimeFiles(nodeBinary: string): Promise<ImageFile[]> {
  const listed = await promisify(execFile)('ldd', [nodeBinary], { timeout: 10_000 });
  const libraries = sharedLibraries(listed.stdout);
  const libc = libraries.find((path) => basename(path).startsWith('libc.'));
  if (libc === undefined) throw new Error(`ldd lists no C library of ${nodeBinary}; is it a Node binary?`);
  // The image has no ld.so.cache, so its loader would not find a library that this machine keeps in another directory.
  const inImage = (path: string): string =>
    basename(path).startsWith('ld-') ? path : join(dirname(libc), basename(path));
  return nodeFiles(
    await realpath(nodeBinary),
    await Promise.all(
      libraries.map(async (path) => ({ path: inImage(path), from: await realpath(path), mode: 0o755 })),
    ),
    { from: '/etc/ssl/certs/ca-certificates.crt' },
  );
}

/** Like {@link nodeRuntimeFiles}, but from explicitly listed files, which may be for another architecture. */
export function nodeFiles(
  node: string,
  libraries: readonly ImageFile[],
  certificates: { readonly from: string } | { readonly content: string },
): ImageFile[] {
  return [
    { path: '/usr/local/bin/node', from: node, mode: 0o755 },
    ...libraries,
    { path: '/etc/ssl/certs/ca-certificates.crt', ...certificates, mode: 0o644 },
    // os.userInfo() throws for a user without an entry.
    {
      path: '/etc/passwd',
      content: 'root:x:0:0:root:/root:/sbin/nologin\nnonroot:x:65532:65532:nonroot:/home/nonroot:/sbin/nologin\n',
    },
    { path: '/etc/group', content: 'root:x:0:\nnonroot:x:65532:\n' },
  ];
}

/** Returns the library paths in the output of `ldd`. The vDSO has no path and is skipped. */
export function sharedLibraries(lddOutput: string): string[] {
  const paths: string[] = [];
  for (const line of lddOutput.split('\n')) {
    const [, path] = /(?:=>\s+|^\s*)(\/\S+)\s+\(0x[0-9a-f]+\)/.exec(line) ?? [];
    if (path !== undefined) paths.push(path);
    else if (line.includes('not found')) throw new Error(`a shared library is missing on this machine: ${line.trim()}`);
  }
  return [...new Set(paths)].sort();
}
