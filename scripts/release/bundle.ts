/** Bundles each executable into one directory, so that its image needs no node_modules. */
import { createHash } from 'node:crypto';
import { cp, mkdir, readdir, readFile, rename, rm } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { dirname, join, relative } from 'node:path';
import { type BuildOptions, build, type Plugin } from 'esbuild';

export const root = join(import.meta.dirname, '../..');

/**
 * An executable of the project. `entry` is relative to the repository, and `data` lists directories read at run time.
 */
export type Program = {
  readonly name: string;
  readonly entry: string;
  /** Additional entry points by file name, which share the bundled code. */
  readonly others?: Readonly<Record<string, string>>;
  readonly data: readonly { readonly from: string; readonly to: string }[];
  /** The Node.js options of the image. Benchmarks must use them too. */
  readonly flags: readonly string[];
};

/**
 * V8 sizes its heap from the machine's memory. This option sizes it from the container's memory limit, leaving room for
 * buffers and code, so that V8 collects garbage before the process is OOM-killed.
 */
const heapByLimit = '--max-old-space-size-percentage=65';

const packageDir = (name: string): string =>
  dirname(createRequire(import.meta.url).resolve(`${name}/package.json`, { paths: [root] }));

export const programs = {
  runtime: {
    name: 'runtime',
    entry: 'runtime/main.ts',
    // runtime/core/restore/seeding.ts refers to this path in the image.
    others: { agent: 'runtime/agent/main.ts' },
    // etcd3 loads its .proto files from "../proto" relative to its code, which is why the bundle is in lib/.
    data: [{ from: join(packageDir('etcd3'), 'proto'), to: 'proto' }],
    flags: [heapByLimit],
  },
  function: { name: 'function', entry: 'functions/server/main.ts', data: [], flags: [heapByLimit] },
} as const satisfies Record<string, Program>;

/** The entry point of a bundle, relative to its directory. */
export const bundleEntry = 'lib/main.mjs';

// CommonJS packages need these three names, which an ES module does not have.
const banner = [
  "import { createRequire as bundleRequire } from 'node:module';",
  'const require = bundleRequire(import.meta.url);',
  'const __filename = import.meta.filename;',
  'const __dirname = import.meta.dirname;',
].join('\n');

/**
 * client-node's `KubeConfig` imports the generated clients and models of every Kubernetes API, which we
 * never use. The package does not declare that they have no side effects, so esbuild would keep them all.
 */
export const withoutUnusedClients: Plugin = {
  name: 'without-unused-clients',
  setup: ({ onResolve }) =>
    onResolve({ filter: /^\.\/(models\/all|types\/ObjectParamAPI)\.js$/ }, ({ resolveDir, path }) => ({
      path: join(resolveDir, path),
      sideEffects: false,
    })),
};

const optionsFor = (program: Program, outdir: string) =>
  ({
    absWorkingDir: root,
    entryPoints: Object.entries({ main: program.entry, ...program.others }).map(([out, entry]) => ({ in: entry, out })),
    outdir,
    bundle: true,
    splitting: true,
    platform: 'node',
    target: 'node26',
    format: 'esm',
    outExtension: { '.js': '.mjs' },
    chunkNames: '[name]-[hash]',
    banner: { js: banner },
    plugins: [withoutUnusedClients],
    // Azure's SDK loads this only for a listing format that the agent never requests.
    external: ['apache-arrow'],
    legalComments: 'eof',
    logLevel: 'warning',
  }) satisfies BuildOptions;

/** Returns the directories of the npm packages whose code is in a bundle. */
export async function bundledPackages(program: Program): Promise<string[]> {
  const { metafile } = await build({ ...optionsFor(program, root), write: false, metafile: true });
  const used = Object.values(metafile.outputs).flatMap(({ inputs }) =>
    Object.entries(inputs).flatMap(([path, { bytesInOutput }]) => (bytesInOutput > 0 ? [path] : [])),
  );
  const directories = used.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path)?.[0] ?? []);
  return [...new Set(directories)].map((directory) => join(root, directory));
}

/**
 * Bundles an executable into `<out>/<name>`, replacing that directory.
 *
 * Names and lines are preserved to keep stack traces readable without source maps, which every start would load into
 * memory. Dynamically imported modules become separate files, so a Pod loads only the store clients that it uses.
 * @returns the directory
 * @throws when the sources do not bundle
 */
export async function bundle(program: Program, out = join(root, 'build')): Promise<string> {
  const directory = join(out, program.name);
  const scratch = `${directory}.${process.pid}.part`;
  await mkdir(join(scratch, 'lib'), { recursive: true });
  try {
    await build(optionsFor(program, join(scratch, 'lib')));
    for (const { from, to } of program.data) await cp(from, join(scratch, to), { recursive: true });
    await rm(directory, { recursive: true, force: true });
    await rename(scratch, directory);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
  return directory;
}

/** Returns a hex digest of the names and contents of all files below a directory. */
export async function directoryDigest(directory: string): Promise<string> {
  const hash = createHash('sha256');
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
  for (const file of files.sort()) {
    const content = await readFile(file);
    hash.update(`${relative(directory, file)}\n${content.length}\n`).update(content);
  }
  return hash.digest('hex');
}
