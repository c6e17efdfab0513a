/**
 * Gives each kubectl command of every page to the real kubectl, which finds wrong verbs, flags, kinds and explained fields. Most need a
 * state that their page describes, and some delete nodes. So they run as a user without rights, and may end at the server's refusal.
 */
import assert from 'node:assert/strict';
import { glob, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { CommandFailed } from '../../scripts/lib/command.ts';
import { root } from '../../scripts/release/bundle.ts';
import { connected } from '../e2e/place.ts';

const { cluster } = await connected();

/** The arguments of the commands in examples and sentences, up to what a shell does with them. kubectl/pages.test.ts has the plugin. */
const commandsIn = (text: string): string[][] =>
  [...text.replaceAll('\\\n', ' ').matchAll(/(?:^ *\$? *|`)kubectl (?!etcd\b|krew\b)([^`\n]+)/gm)].map(
    ([, line = '']) =>
      [...line.replace(/ [#<>|&].*/, '').matchAll(/(?:'[^']*'|"[^"]*"|\S)+/g)].map(([word]) =>
        word.replaceAll(/(['"])(.*?)\1/g, '$2'),
      ),
  );

/** These need files of the reader, or kinds of other programs. So kubectl only reads their flags. */
const NEEDS_MORE = /(^| )(-f|-k|--from-file|--patch-file|apply|config)\b|aenix\.io|argocd/;

const complaintAbout = async (words: readonly string[]): Promise<string | undefined> => {
  const isFragment = words.filter((word) => !word.startsWith('-')).length === 1;
  const onlyFlags = isFragment || NEEDS_MORE.test(words.join(' '));
  // The last `--as` counts, so a page must not name another user.
  const args = words.filter((word) => !word.startsWith('--as'));
  // A sentence may end a command at `-f`, which would take `--help` for its file.
  const help = args.at(-1) === '-f' ? ['FILE', '--help'] : ['--help'];
  try {
    await cluster.kubectl(['--as=reader-without-rights', ...args, ...(onlyFlags ? help : [])]);
    return undefined;
  } catch (error) {
    if (!(error instanceof CommandFailed)) throw error;
    return /forbidden/i.test(error.stderr) ? undefined : error.message;
  }
};

test('a wrong verb, flag, kind or field is found', async () => {
  for (const wrong of ['gett pods', 'apply -f a --sever-side', 'get etcdclustres', 'explain etcdcluster.spec.size']) {
    assert.ok(await complaintAbout(wrong.split(' ')), wrong);
  }
});

test('kubectl understands each of its commands in the pages', async (t) => {
  const commands = new Map<string, { page: string; words: string[] }>();
  for await (const page of glob(['README.md', 'docs/**/*.md'], { cwd: root, exclude: ['docs/decisions/**'] })) {
    for (const words of commandsIn(await readFile(join(root, page), 'utf8')))
      commands.set(words.join(' '), { page, words });
  }
  const wrong: string[] = [];
  for (const { page, words } of commands.values()) {
    const complaint = await complaintAbout(words);
    if (complaint !== undefined) wrong.push(`${page}: ${complaint}`);
  }
  t.diagnostic(`${commands.size} commands`);
  assert.ok(commands.size > 80);
  assert.deepEqual(wrong, []);
});
