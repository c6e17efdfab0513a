/**
 * Runs every kubectl command in the docs to catch wrong verbs, flags, kinds and `explain` fields. Most commands depend on the state that
 * their page describes and some delete nodes, so they run as a user without permissions, and a Forbidden response counts as success.
 */
import assert from 'node:assert/strict';
import { glob, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { CommandFailed } from '../../../scripts/lib/command.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { connected } from '../../e2e/support/namespace.ts';

const { cluster } = await connected();

/** Arguments of the commands in code blocks and inline code, up to the first shell operator. kubectl/pages.test.ts covers the plugin. */
const extractCommands = (text: string): string[][] =>
  [...text.replaceAll('\\\n', ' ').matchAll(/(?:^ *\$? *|`)kubectl (?!etcd\b|krew\b)([^`\n]+)/gm)].map(
    ([, line = '']) =>
      [...line.replace(/ [#<>|&].*/, '').matchAll(/(?:'[^']*'|"[^"]*"|\S)+/g)].map(([word]) =>
        word.replaceAll(/(['"])(.*?)\1/g, '$2'),
      ),
  );

const NEEDS_FILES_OR_PERMISSIONS = /(^| )(-f|-k|--from-file|--patch-file|apply|config|can-i)\b/;
const NEEDS_SHELL = /(^| )OBJECT\b|\$object\b|\$\(/;
const THIRD_PARTY_KINDS = /aenix\.io|database\.coreos|platform\.example\.org|argocd| tcp /;

/** These commands cannot run here, so only their flags are checked. */
const FLAGS_ONLY = [NEEDS_FILES_OR_PERMISSIONS, NEEDS_SHELL, THIRD_PARTY_KINDS];

const findUsageError = async (words: readonly string[]): Promise<string | undefined> => {
  const isFragment = words.filter((word) => !word.startsWith('-')).length === 1;
  const onlyFlags = isFragment || FLAGS_ONLY.some((pattern) => pattern.test(words.join(' ')));
  // The last `--as` wins, so drop any that the page passes.
  const args = words.filter((word) => !word.startsWith('--as'));
  // An inline command may end with `-f`, which would consume `--help` as its file name.
  const help = args.at(-1) === '-f' ? ['FILE', '--help'] : ['--help'];
  try {
    await cluster.kubectl(['--as=reader-without-permissions', ...args, ...(onlyFlags ? help : [])]);
    return undefined;
  } catch (error) {
    if (!(error instanceof CommandFailed)) throw error;
    return /forbidden/i.test(error.stderr) ? undefined : error.message;
  }
};

test('detects a wrong verb, flag, kind or field', async () => {
  for (const wrong of ['gett pods', 'apply -f a --sever-side', 'get etcdclustres', 'explain etcdcluster.spec.size']) {
    assert.ok(await findUsageError(wrong.split(' ')), wrong);
  }
});

test('kubectl accepts every command in the docs', async (t) => {
  const commands = new Map<string, { page: string; words: string[] }>();
  for await (const page of glob(['README.md', 'docs/**/*.md'], { cwd: root })) {
    for (const words of extractCommands(await readFile(join(root, page), 'utf8')))
      commands.set(words.join(' '), { page, words });
  }
  const wrong: string[] = [];
  for (const { page, words } of commands.values()) {
    const usageError = await findUsageError(words);
    if (usageError !== undefined) wrong.push(`${page}: ${usageError}`);
  }
  t.diagnostic(`${commands.size} commands`);
  assert.ok(commands.size > 80);
  assert.deepEqual(wrong, []);
});
