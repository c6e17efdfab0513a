/** Runs the commands from a page in docs/, in a shell that has kubectl and `kubectl etcd`. */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { run } from '../../../scripts/lib/command.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { bundlePlugin, pluginName } from '../../../scripts/release/plugin.ts';
import type { TestNamespace } from './namespace.ts';

export type DocsRunOptions = {
  /** Values for the uppercase placeholders, such as NAME. */
  readonly names?: Readonly<Record<string, string>>;
  /** The working directory. Defaults to the runner's temporary directory. */
  readonly cwd?: string;
};

export type DocsRunner = AsyncDisposable & {
  readonly directory: string;
  /** Returns the script's output. Throws at the first command that fails. */
  run(script: string, options?: DocsRunOptions): Promise<string>;
  /** Runs all `sh` blocks below a heading. */
  follow(page: string, heading: string, options?: DocsRunOptions): Promise<string>;
};

/** The `sh` blocks below a heading, including those nested in list items. */
export const readShellBlocks = async (page: string, heading: string): Promise<[string, ...string[]]> => {
  const sections = (await readFile(join(root, 'docs', page), 'utf8')).split(/^## /m);
  const section = sections.find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const [first, ...more] = [...section.matchAll(/^( *)```sh\n(.*?)^\1```/gms)].map(([, indent, script = '']) =>
    script.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
  );
  assert.ok(first, `docs/${page} has commands below "${heading}"`);
  return [first, ...more];
};

/**
 * A wrapper that confirms the plugin's prompts. Read-only commands fail only with exit code 1, since higher codes
 * describe the cluster.
 */
const pluginWrapper = (plugin: string): string => `#!/bin/sh
plugin() { '${process.execPath}' '${plugin}' "$@"; }
case "$*" in
  replace* | recover*) plugin "$@" --yes ;;
  status* | explain* | certs* | 'snapshot list'*) plugin "$@"; [ $? -ne 1 ] ;;
  *) plugin "$@" ;;
esac
`;

/** Longer than any wait in the docs. */
const TIMEOUT_MS = 660_000;

/** Creates a runner whose current namespace is the test's. */
export const createDocsRunner = async (ns: TestNamespace): Promise<DocsRunner> => {
  const directory = await mkdtemp(join(tmpdir(), 'reader-'));
  const kubeconfig = join(directory, 'kubeconfig');
  const config = JSON.parse(await ns.kubectl(['config', 'view', '--raw', '--flatten', '-o', 'json']));
  for (const { context } of config.contexts) context.namespace = ns.namespace;
  await writeFile(kubeconfig, JSON.stringify(config), { mode: 0o600 });
  await writeFile(join(directory, pluginName), pluginWrapper(await bundlePlugin(join(directory, 'plugin'))), {
    mode: 0o755,
  });
  const env = { ...ns.cluster.env, KUBECONFIG: kubeconfig, PATH: [directory, ns.cluster.env.PATH].join(delimiter) };
  const inShell: DocsRunner['run'] = (script, { names = {}, cwd = directory } = {}) => {
    const filled = script.replaceAll(/\b[A-Z]+\b/g, (word) => names[word] ?? word);
    // The error of a failed command includes only stderr, but the plugin explains refusals on stdout, so copy it there.
    const input = `{\n${filled}\n} < /dev/null | tee >(cat >&2)`;
    return run(['bash', '-eo', 'pipefail', '-c', input], { cwd, env, timeoutMs: TIMEOUT_MS });
  };
  return {
    directory,
    run: inShell,
    follow: async (page, heading, options) => inShell((await readShellBlocks(page, heading)).join(''), options),
    [Symbol.asyncDispose]: () => rm(directory, { recursive: true }),
  };
};
