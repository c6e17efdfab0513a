/** `kubectl etcd` for people who have no checkout: an npm package, an archive for each system, and a manifest for krew. */
import { createHash } from 'node:crypto';
import { copyFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { build } from 'esbuild';
import { stringify } from 'yaml';
import manifest from '../../package.json' with { type: 'json' };
import { run } from '../lib/command.ts';
import { type ArchivedFile, type ArchivedFiles, filesBelow, tarGz } from './archive.ts';
import { root } from './bundle.ts';
import { project, release } from './names.ts';
import { nodeBinary, nodeLicense, nodePackages, type System } from './node-binaries.ts';
import { bundled, bundlePlugin, completerName, launcher, pluginEngines, pluginName } from './plugin.ts';

const description = 'Explains the state of etcd clusters and helps to repair them';

async function inScratch<T>(work: (folder: string) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), 'kubectl-etcd-'));
  try {
    return await work(folder);
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** The program with the files beside it. It needs Node.js. */
const scripts = (): Promise<ArchivedFiles> =>
  inScratch(async (folder) => {
    await bundlePlugin(folder);
    const isProgram = (name: string): boolean => name === pluginName || name === completerName;
    return Object.fromEntries(
      [...(await filesBelow(folder))].map(([name, content]) => [name, { content, isProgram: isProgram(name) }]),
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
    bin: { [pluginName]: pluginName, [completerName]: completerName },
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
 * The program and the files that it reads on demand, in the form in which Node.js finds them in its own binary. All paths are relative,
 * since they become a part of it. The code is not compiled in advance: V8 compiles the same source to other bytes each time.
 */
export const embedded = (): Promise<Buffer> =>
  inScratch(async (folder) => {
    const program = await readFile(await bundlePlugin(folder), 'utf8');
    await build({
      ...bundled,
      absWorkingDir: folder,
      // Only a file on a disk may begin with the line for the shell.
      stdin: { contents: program.replace(/^#!.*\n/, ''), resolveDir: folder },
      target: 'node24',
      outfile: 'main.cjs',
    });
    const config = { main: 'main.cjs', output: 'embedded', disableExperimentalSEAWarning: true };
    await writeFile(join(folder, 'config.json'), JSON.stringify(config));
    await run([process.execPath, '--experimental-sea-config', 'config.json'], { cwd: folder });
    return readFile(join(folder, 'embedded'));
  });

/** Node.js for a system, with the program in it. */
export const singleExecutable = (system: System): Promise<Buffer> =>
  inScratch(async (folder) => {
    const [program, resource] = [join(folder, 'program'), join(folder, 'embedded')];
    await writeFile(resource, await embedded());
    const node = await nodeBinary(system);
    if (system.startsWith('windows/')) await writeFile(program, withoutSignature(await readFile(node)));
    else await copyFile(node, program);
    const postject = join(dirname(createRequire(import.meta.url).resolve('postject')), 'cli.js');
    // Node.js looks for this fuse in its own binary, to know whether it has a program in it.
    const fuse = 'NODE_SEA_FUSE_fce680ab2cc467b6e072b8b5df1996b2';
    await run([process.execPath, postject, program, 'NODE_SEA_BLOB', resource, '--sentinel-fuse', fuse], {
      timeoutMs: 600_000,
    });
    return readFile(program);
  });

/**
 * A program for Windows without its signature, which the end of the file holds. The signature of Node.js is wrong for a changed file,
 * and Windows distrusts a wrong one more than none.
 */
export function withoutSignature(program: Buffer): Buffer {
  const header = program.readUInt32LE(0x3c);
  if (program.toString('latin1', header, header + 4) !== 'PE\0\0' || program.readUInt16LE(header + 24) !== 0x20b) {
    throw new Error('this is no 64-bit program for Windows');
  }
  const entry = header + 24 + 112 + 4 * 8;
  const [start, size] = [program.readUInt32LE(entry), program.readUInt32LE(entry + 4)];
  if (size === 0) return program;
  if (start + size !== program.length) throw new Error('the signature is not at the end of the program');
  const rest = Buffer.from(program.subarray(0, start));
  rest.fill(0, entry, entry + 8);
  return rest;
}

/**
 * For macOS, the archive has Node.js unchanged, with its signature. On Apple's processors, macOS does not run a
 * changed program until it is signed again.
 */
async function filesFor(system: System): Promise<ArchivedFiles> {
  const program = (content: string | Buffer): ArchivedFile => ({ content, isProgram: true });
  const licenses = {
    LICENSE: { content: await readFile(join(root, 'LICENSE')) },
    'LICENSE.node': { content: await nodeLicense() },
  };
  if (system.startsWith('windows/')) {
    return { [`${pluginName}.exe`]: program(await singleExecutable(system)), ...licenses };
  }
  const { [pluginName]: script, [completerName]: completer, ...others } = await scripts();
  if (script === undefined || completer === undefined) throw new Error('the bundle lacks a program');
  if (!system.startsWith('darwin/')) {
    return { [pluginName]: program(await singleExecutable(system)), [completerName]: completer, ...licenses };
  }
  return {
    [pluginName]: program(launcher('node')),
    [completerName]: completer,
    [`${pluginName}.cjs`]: { content: script.content },
    ...others,
    node: program(await readFile(await nodeBinary(system))),
    ...licenses,
  };
}

/** The archive for a system, with the name by which krew's manifest knows it. */
export const archiveName = (system: System): string => `${pluginName}-${release}-${system.replace('/', '-')}.tar.gz`;

export const archiveFor = async (system: System): Promise<Buffer> => tarGz(await filesFor(system));

/**
 * The manifest by which krew finds and checks the archives.
 * @param archives by system
 * @param downloads the address of the folder with the archives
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
      description: 'Shows how etcd clusters of the etcd operator are, why, and what you can do.',
      platforms,
    },
  });
}

export const systems = Object.keys(nodePackages) as System[];
