/** Runs the commands of a page of docs/ as a reader would: in a shell that has kubectl and `kubectl etcd`. */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { run } from '../../scripts/lib/command.ts';
import { root } from '../../scripts/release/bundle.ts';
import { bundlePlugin, pluginName } from '../../scripts/release/plugin.ts';
import type { Place } from './place.ts';

export type Following = {
  /** What the reader writes for the words in capitals, such as NAME. */
  readonly names?: Readonly<Record<string, string>>;
  /** Where the reader is. The default is `folder`. */
  readonly cwd?: string;
};

export type Reader = AsyncDisposable & {
  readonly folder: string;
  /** Returns what the script printed. Throws at the first command that fails. */
  run(script: string, how?: Following): Promise<string>;
  /** Runs all `sh` blocks below a heading. */
  follow(page: string, heading: string, how?: Following): Promise<string>;
};

/** The `sh` blocks below a heading, also those in the items of a list. */
export const stepsOf = async (page: string, heading: string): Promise<[string, ...string[]]> => {
  const sections = (await readFile(join(root, 'docs', page), 'utf8')).split(/^## /m);
  const section = sections.find((text) => text.startsWith(`${heading}\n`)) ?? '';
  const [first, ...more] = [...section.matchAll(/^( *)```sh\n(.*?)^\1```/gms)].map(([, indent, script = '']) =>
    script.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
  );
  assert.ok(first, `docs/${page} has commands below "${heading}"`);
  return [first, ...more];
};

/** The reader agrees when the plugin asks. Commands that only read fail with code 1: higher codes describe the cluster. */
const asReader = (plugin: string): string => `#!/bin/sh
plugin() { '${process.execPath}' '${plugin}' "$@"; }
case "$*" in
  replace* | recover*) plugin "$@" --yes ;;
  status* | explain* | certs* | 'snapshot list'*) plugin "$@"; [ $? -ne 1 ] ;;
  *) plugin "$@" ;;
esac
`;

/** Longer than any wait that a page asks for. */
const TIMEOUT_MS = 660_000;

/** A reader whose present namespace is that of `place`. */
export const readerIn = async (place: Place): Promise<Reader> => {
  const folder = await mkdtemp(join(tmpdir(), 'reader-'));
  const kubeconfig = join(folder, 'kubeconfig');
  const config = JSON.parse(await place.kubectl(['config', 'view', '--raw', '--flatten', '-o', 'json']));
  for (const { context } of config.contexts) context.namespace = place.namespace;
  await writeFile(kubeconfig, JSON.stringify(config), { mode: 0o600 });
  await writeFile(join(folder, pluginName), asReader(await bundlePlugin(join(folder, 'plugin'))), { mode: 0o755 });
  const env = { ...place.cluster.env, KUBECONFIG: kubeconfig, PATH: [folder, place.cluster.env.PATH].join(delimiter) };
  const inShell: Reader['run'] = (script, { names = {}, cwd = folder } = {}) => {
    const filled = script.replaceAll(/\b[A-Z]+\b/g, (word) => names[word] ?? word);
    // The error of a failed command has only the error output, and the plugin explains a refusal on the other one.
    const input = `{\n${filled}\n} < /dev/null | tee >(cat >&2)`;
    return run(['bash', '-eo', 'pipefail', '-c', input], { cwd, env, timeoutMs: TIMEOUT_MS });
  };
  return {
    folder,
    run: inShell,
    follow: async (page, heading, how) => inShell((await stepsOf(page, heading)).join(''), how),
    [Symbol.asyncDispose]: () => rm(folder, { recursive: true }),
  };
};
