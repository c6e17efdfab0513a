/** The release files of `kubectl etcd`: an npm package, an archive per platform, and a krew manifest. */
import { createHash } from 'node:crypto';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { stringify } from 'yaml';
import manifest from '../../package.json' with { type: 'json' };
import { run } from '../lib/command.ts';
import { type ArchivedFile, type ArchivedFiles, filesBelow, tarGz } from './archive.ts';
import { root } from './bundle.ts';
import { project, release } from './names.ts';
import { nodeBinary, nodeLicense, nodePackages, type System } from './node-binaries.ts';
import { bundled, bundlePlugin, completerName, launcher, migratorName, pluginEngines, pluginName } from './plugin.ts';

const description = 'Explains the state of etcd clusters and helps to repair them';

async function inScratch<T>(work: (directory: string) => Promise<T>): Promise<T> {
  const directory = await mkdtemp(join(tmpdir(), 'kubectl-etcd-'));
  try {
    return await work(directory);
  } finally {
    await rm(directory, { recursive: true });
  }
}

/** The bundled plugin and its companion files, without Node.js. */
const scripts = (): Promise<ArchivedFiles> =>
  inScratch(async (directory) => {
    await bundlePlugin(directory);
    const isProgram = (name: string): boolean => [pluginName, completerName, migratorName].includes(name);
    return Object.fromEntries(
      [...(await filesBelow(directory))].map(([name, content]) => [name, { content, isProgram: isProgram(name) }]),
    );
  });

/** The package for `npm install --global`, in the format of `npm pack`. */
export async function npmPackage(): Promise<Buffer> {
  const about = {
    name: pluginName,
    version: manifest.version,
    description,
    keywords: ['etcd', 'kubernetes', 'kubectl-plugin'],
    homepage: project,
    repository: `git+${project}.git`,
    license: manifest.license,
    engines: pluginEngines,
    bin: { [pluginName]: pluginName, [completerName]: completerName, [migratorName]: migratorName },
  };
  const files: ArchivedFiles = {
    'package.json': { content: `${JSON.stringify(about, undefined, 2)}\n` },
    'README.md': { content: await readFile(join(root, 'kubectl/README.md')) },
    LICENSE: { content: await readFile(join(root, 'LICENSE')) },
    ...(await scripts()),
  };
  return tarGz(Object.fromEntries(Object.entries(files).map(([name, file]) => [`package/${name}`, file])));
}

/**
 * Returns a Node.js binary with the plugin and its lazily loaded files embedded. For reproducibility, all paths are
 * relative because they are embedded, and there is no code cache because V8's output varies between runs.
 */
export const singleExecutable = (node: Buffer): Promise<Buffer> =>
  inScratch(async (directory) => {
    const program = await readFile(await bundlePlugin(directory), 'utf8');
    await build({
      ...bundled,
      absWorkingDir: directory,
      // A shebang line is valid only in a file on disk.
      stdin: { contents: program.replace(/^#!.*\n/, ''), resolveDir: directory },
      target: 'node26',
      outfile: 'main.cjs',
    });
    await writeFile(join(directory, 'node'), node, { mode: 0o755 });
    const config = { main: 'main.cjs', executable: 'node', output: 'program', disableExperimentalSEAWarning: true };
    await writeFile(join(directory, 'config.json'), JSON.stringify(config));
    await run([process.execPath, '--build-sea', 'config.json'], { cwd: directory, timeoutMs: 600_000 });
    return readFile(join(directory, 'program'));
  });

/**
 * Strips the signature from the end of a Windows executable. Embedding invalidates the Node.js signature, and Windows
 * treats an invalid signature as worse than none.
 */
export function withoutSignature(program: Buffer): Buffer {
  const header = program.readUInt32LE(0x3c);
  if (program.toString('latin1', header, header + 4) !== 'PE\0\0' || program.readUInt16LE(header + 24) !== 0x20b) {
    throw new Error('not a 64-bit Windows executable');
  }
  const entry = header + 24 + 112 + 4 * 8;
  const [start, size] = [program.readUInt32LE(entry), program.readUInt32LE(entry + 4)];
  if (size === 0) return program;
  if (start + size !== program.length) throw new Error('the signature is not at the end of the executable');
  const rest = Buffer.from(program.subarray(0, start));
  rest.fill(0, entry, entry + 8);
  return rest;
}

/**
 * The macOS archive contains the unmodified, signed Node.js binary, because Apple silicon does not run a modified
 * binary until it is signed again.
 */
async function filesFor(system: System): Promise<ArchivedFiles> {
  const program = (content: string | Buffer): ArchivedFile => ({ content, isProgram: true });
  const licenses = {
    LICENSE: { content: await readFile(join(root, 'LICENSE')) },
    'LICENSE.node': { content: await nodeLicense() },
  };
  const node = await readFile(await nodeBinary(system));
  if (system.startsWith('windows/')) {
    return {
      [`${pluginName}.exe`]: program(await singleExecutable(withoutSignature(node))),
      [`${migratorName}.cmd`]: program(`@"%~dp0${pluginName}.exe" migrate %*\r\n`),
      ...licenses,
    };
  }
  const { [pluginName]: script, [completerName]: completer, [migratorName]: migrator, ...others } = await scripts();
  if (script === undefined || completer === undefined || migrator === undefined)
    throw new Error('the bundle lacks an executable');
  if (!system.startsWith('darwin/')) {
    return {
      [pluginName]: program(await singleExecutable(node)),
      [completerName]: completer,
      [migratorName]: migrator,
      ...licenses,
    };
  }
  return {
    [pluginName]: program(launcher('node')),
    [completerName]: completer,
    [migratorName]: migrator,
    [`${pluginName}.cjs`]: { content: script.content },
    ...others,
    node: program(node),
    ...licenses,
  };
}

/** Returns the archive for a platform, with the name used in the krew manifest. */
export const archiveName = (system: System): string => `${pluginName}-${release}-${system.replace('/', '-')}.tar.gz`;

export const archiveFor = async (system: System): Promise<Buffer> => tarGz(await filesFor(system));

/**
 * Returns the krew manifest, with the URL and checksum of each archive.
 * @param archives by system
 * @param downloads the base URL of the archives
 */
export function krewManifest(archives: ReadonlyMap<System, Buffer>, downloads: string): string {
  const platforms = [...archives].map(([system, archive]) => {
    const [os, arch] = system.split('/');
    return {
      selector: { matchLabels: { os, arch } },
      uri: `${downloads}/${archiveName(system)}`,
      sha256: createHash('sha256').update(archive).digest('hex'),
      bin: os === 'windows' ? `${pluginName}.exe` : pluginName,
    };
  });
  return stringify({
    apiVersion: 'krew.googlecontainertools.github.com/v1alpha2',
    kind: 'Plugin',
    metadata: { name: 'etcd' },
    spec: {
      version: release,
      homepage: project,
      shortDescription: description,
      description: 'Shows the state of clusters managed by the etcd operator, explains problems and suggests fixes.',
      platforms,
    },
  });
}

export const systems = Object.keys(nodePackages) as System[];
