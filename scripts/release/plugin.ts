/** Bundles `kubectl etcd` into files that need nothing but Node.js. `npm run plugin` installs them together with Node.js. */

import { chmod, copyFile, mkdir, mkdtempDisposable, readdir, rename, rm, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { Command } from 'commander';
import { type BuildOptions, build, type Plugin } from 'esbuild';
import { DEFINITIONS } from '../../kubectl/validate/definitions.ts';
import { root, withoutUnusedClients } from './bundle.ts';

/** The executable that kubectl runs for `kubectl etcd`. */
export const pluginName = 'kubectl-etcd';

/** Code that only some commands load, mainly the operator's rules, which are as large as the rest of the plugin. */
export const rulesName = 'kubectl-etcd-rules.cjs';

/** client-node's `KubeConfig`, which only the commands that contact a cluster load. */
const kubeconfigName = 'kubectl-etcd-kubeconfig.cjs';

/** The page of `kubectl etcd ui`. Only that command reads it. */
export const pageName = 'kubectl-etcd-page.cjs';

/** The executable that kubectl runs for shell completion, installed next to the plugin. */
export const completerName = 'kubectl_complete-etcd';
const completer = `#!/bin/sh
exec "$(dirname "$0")/${pluginName}" __complete "$@" 2>/dev/null
`;

/** `kubectl etcd migrate` under the name of cozystack/etcd-operator's tool, which also has a `version` command. */
export const migratorName = 'etcd-migrate';
const migrator = `#!/bin/sh
plugin="$(dirname "$(readlink -f "$0")")/${pluginName}"
[ "$*" = version ] && exec "$plugin" version --client
exec "$plugin" migrate "$@"
`;

/** Without the check, an older Node.js would fail later with an obscure error. */
const banner = `#!/usr/bin/env node
if (parseInt(process.versions.node, 10) < 26) {
  console.error('${pluginName} needs Node.js 26 or later, and this is ' + process.version);
  process.exit(1);
}`;

/** The build options shared by all files of the plugin. */
export const bundled = {
  absWorkingDir: root,
  bundle: true,
  platform: 'node',
  target: 'node18',
  // Node.js treats a file without an extension as CommonJS.
  format: 'cjs',
  // Node.js reads the whole file at each start.
  minify: true,
  legalComments: 'eof',
  logLevel: 'warning',
} satisfies BuildOptions;

/** The Node.js versions that the banner accepts. */
export const pluginEngines = { node: '>=26' };

/** The plugin loads these files from its own directory, and only for the commands that need them. */
const apart: Plugin = {
  name: 'apart',
  setup: ({ onResolve }) => {
    onResolve({ filter: /\/lazy\.ts$/ }, () => ({ path: `./${rulesName}`, external: true }));
    onResolve({ filter: /client-node\/dist\/config\.js$/ }, () => ({ path: `./${kubeconfigName}`, external: true }));
    onResolve({ filter: /\/assets\.ts$/ }, () => ({ path: `./${pageName}`, external: true }));
  },
};

/** The plugin runs outside a checkout. */
const withDefinitions: Plugin = {
  name: 'with-definitions',
  setup: ({ onLoad }) =>
    onLoad({ filter: /validate\/definitions\.ts$/ }, () => ({
      contents: `export const DEFINITIONS = ${JSON.stringify(DEFINITIONS)};`,
    })),
};

/** Bundles one file of the page with everything that it imports. */
const forBrowser = async (entryPoint: string): Promise<string> => {
  const { outputFiles } = await build({
    ...{ absWorkingDir: root, entryPoints: [entryPoint], write: false, logLevel: 'warning' },
    ...{ bundle: true, minify: true, format: 'esm', target: 'es2023' },
  });
  return outputFiles.map(({ text }) => text).join('');
};

/**
 * Writes the plugin into a directory, replacing the file atomically so that a running `--watch` is unaffected.
 * @returns the path of the file
 */
export async function bundlePlugin(directory: string): Promise<string> {
  const file = join(directory, pluginName);
  const scratch = `${file}.${process.pid}.part`;
  await mkdir(directory, { recursive: true });
  try {
    await build({ ...bundled, entryPoints: ['kubectl/lazy.ts'], outfile: scratch, plugins: [withDefinitions] });
    await rename(scratch, join(directory, rulesName));
    const entryPoints = ['@kubernetes/client-node/dist/config.js'];
    await build({ ...bundled, entryPoints, outfile: scratch, plugins: [withoutUnusedClients] });
    await rename(scratch, join(directory, kubeconfigName));
    const [script, style] = await Promise.all(
      ['kubectl/commands/ui/browser/main.ts', 'kubectl/commands/ui/browser/page.css'].map(forBrowser),
    );
    const define = { PAGE_SCRIPT: JSON.stringify(script), PAGE_STYLE: JSON.stringify(style) };
    await build({ ...bundled, entryPoints: ['kubectl/commands/ui/assets.ts'], outfile: scratch, define });
    await rename(scratch, join(directory, pageName));
    await build({
      ...bundled,
      entryPoints: ['kubectl/main.ts'],
      outfile: scratch,
      plugins: [apart],
      banner: { js: banner },
    });
    await chmod(scratch, 0o755);
    await rename(scratch, file);
    await writeFile(join(directory, completerName), completer, { mode: 0o755 });
    await writeFile(join(directory, migratorName), migrator, { mode: 0o755 });
  } finally {
    await rm(scratch, { force: true });
  }
  return file;
}

/**
 * Returns a script that runs the plugin with the named Node.js binary next to it. krew and Homebrew call it through a
 * symlink.
 */
export const launcher = (node: string): string => `#!/bin/sh
folder=$(dirname "$(readlink -f "$0")")
exec "$folder/${node}" "$folder/${pluginName}.cjs" "$@"
`;

/**
 * Installs the plugin with a copy of the Node.js that runs this script, because the one in the user's PATH may be too
 * old.
 * @returns the path of the plugin
 */
async function installPlugin(directory: string): Promise<string> {
  // The name `node` would shadow the user's own, and kubectl would treat a `kubectl-` prefix as a plugin.
  const node = `node-for-${pluginName}`;
  await mkdir(directory, { recursive: true });
  await using scratch = await mkdtempDisposable(join(directory, `.${pluginName}-`));
  const program = await bundlePlugin(scratch.path);
  await rename(program, `${program}.cjs`);
  await chmod(`${program}.cjs`, 0o644);
  await copyFile(process.execPath, join(scratch.path, node));
  const dependencies = await readdir(scratch.path);
  await writeFile(program, launcher(node), { mode: 0o755 });
  // Unlike a write, a rename can replace a running binary.
  for (const name of [...dependencies, pluginName]) await rename(join(scratch.path, name), join(directory, name));
  return join(directory, pluginName);
}

if (import.meta.main) {
  const { to } = new Command('plugin')
    .description('Bundles "kubectl etcd" and installs it.')
    .option('--to <directory>', 'installation directory, which should be in your PATH', join(homedir(), '.local/bin'))
    .parse()
    .opts<{ to: string }>();
  const file = await installPlugin(resolve(to));
  const isInPath = (process.env.PATH ?? '').split(delimiter).includes(resolve(to));
  console.log(
    `${file}\n${isInPath ? 'Try it: kubectl etcd status -A' : `Add ${resolve(to)} to your PATH. Then: kubectl etcd status -A`}`,
  );
}
