/** Bundles each program from TypeScript into one folder for an image, which then needs no node_modules. */
import { createHash } from 'node:crypto';
import { cp, mkdir, readdir, readFile, rename, rm } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { dirname, join, relative } from 'node:path';
import { type BuildOptions, build } from 'esbuild';

export const root = join(import.meta.dirname, '../..');

/** A program of the project. `entry` is relative to the repository, `data` copies folders that are read at run time. */
export type Program = {
  readonly name: string;
  readonly entry: string;
  /** More entries in the same folder, by the name of their file. They share the bundled code. */
  readonly others?: Readonly<Record<string, string>>;
  readonly data: readonly { readonly from: string; readonly to: string }[];
  /** Options of Node.js in the image. Use them as well when you measure. */
  readonly flags: readonly string[];
};

/**
 * V8 sizes its heap by the memory of the machine. This option sizes it by the container's memory limit, and leaves room for
 * buffers and code. Without it the kernel would kill a process with a full heap. With it V8 collects garbage earlier.
 */
const heapByLimit = '--max-old-space-size-percentage=65';

const packageFolder = (name: string): string =>
  dirname(createRequire(import.meta.url).resolve(`${name}/package.json`, { paths: [root] }));

export const programs = {
  runtime: {
    name: 'runtime',
    entry: 'runtime/main.ts',
    // core/seeding.ts names its path in the image.
    others: { agent: 'runtime/agent/main.ts' },
    // etcd3 parses its .proto files when it is loaded, from "../proto" beside its code: the bundle lies in lib/ for that.
    data: [{ from: join(packageFolder('etcd3'), 'proto'), to: 'proto' }],
    flags: [heapByLimit],
  },
  function: { name: 'function', entry: 'functions/server/main.ts', data: [], flags: [heapByLimit] },
} as const satisfies Record<string, Program>;

/** The file with which a program starts, relative to its folder. */
export const bundleEntry = 'lib/main.mjs';

// CommonJS packages need these three names, which an ES module does not have.
const banner = [
  "import { createRequire as bundleRequire } from 'node:module';",
  'const require = bundleRequire(import.meta.url);',
  'const __filename = import.meta.filename;',
  'const __dirname = import.meta.dirname;',
].join('\n');

const optionsFor = (program: Program, outdir: string) =>
  ({
    absWorkingDir: root,
    entryPoints: Object.entries({ main: program.entry, ...program.others }).map(([out, entry]) => ({ in: entry, out })),
    outdir,
    bundle: true,
    splitting: true,
    platform: 'node',
    target: 'node24',
    format: 'esm',
    outExtension: { '.js': '.mjs' },
    chunkNames: '[name]-[hash]',
    banner: { js: banner },
    legalComments: 'eof',
    logLevel: 'warning',
  }) satisfies BuildOptions;

/** The folders of the npm packages whose code is in the bundle of a program. */
export async function bundledPackages(program: Program): Promise<string[]> {
  const { metafile } = await build({ ...optionsFor(program, root), write: false, metafile: true });
  const used = Object.values(metafile.outputs).flatMap(({ inputs }) =>
    Object.entries(inputs).flatMap(([path, { bytesInOutput }]) => (bytesInOutput > 0 ? [path] : [])),
  );
  const folders = used.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []);
  return [...new Set(folders)].map((folder) => join(root, folder));
}

/**
 * Bundles a program into `<out>/<name>` and replaces that folder.
 *
 * The code keeps its names and lines, so that the stack in a bug report can be read. Source maps would do that as well, but
 * each start would load them into memory. Modules that are imported only on demand become files of their own. So a Pod does
 * not load the kubeconfig reader with its HTTP client, which it does not need.
 * @returns the folder
 * @throws when the sources do not bundle
 */
export async function bundle(program: Program, out = join(root, 'build')): Promise<string> {
  const folder = join(out, program.name);
  const scratch = `${folder}.${process.pid}.part`;
  await mkdir(join(scratch, 'lib'), { recursive: true });
  try {
    await build(optionsFor(program, join(scratch, 'lib')));
    for (const { from, to } of program.data) await cp(from, join(scratch, to), { recursive: true });
    await rm(folder, { recursive: true, force: true });
    await rename(scratch, folder);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
  return folder;
}

/** Hex digest of names and contents of everything below a folder. */
export async function folderDigest(folder: string): Promise<string> {
  const hash = createHash('sha256');
  const entries = await readdir(folder, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
  for (const file of files.sort()) {
    const content = await readFile(file);
    hash.update(`${relative(folder, file)}\n${content.length}\n`).update(content);
  }
  return hash.digest('hex');
}
