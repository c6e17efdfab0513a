/** Validates the `kubectl etcd` commands in the docs, which users copy verbatim during incidents. */
import assert from 'node:assert/strict';
import { glob, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { runProgram } from './program.ts';
import { parseEtcdctlCall } from './util/etcdctl.ts';

const root = join(import.meta.dirname, '..');
const pages = ['README.md'];
for await (const page of glob(['docs/**/*.md', 'test/acceptance/kubectl/transcripts/*.txt'], { cwd: root }))
  pages.push(page);

/** Extracts the arguments after `kubectl etcd` from code blocks and inline code, without redirections and comments. */
const commandsIn = (text: string): string[][] =>
  [...text.replaceAll('\\\n', '').matchAll(/(?:^ *\$? *|`|\()kubectl etcd ([^`|\n)]+)/gm)].map(([, words = '']) =>
    words
      .replace(/ [#<>].*/, '')
      .trim()
      .split(/\s+/),
  );

test('every kubectl etcd command and flag in the docs exists', async () => {
  const wrong: string[] = [];
  let count = 0;
  for (const page of pages) {
    for (const words of commandsIn(await readFile(join(root, page), 'utf8'))) {
      count += 1;
      await runProgram(words, async () => 0, {
        out: () => {},
        err: (text) => {
          // Prose may mention a command without its arguments.
          if (!text.includes('missing required argument')) wrong.push(`${page}: ${words.join(' ')}: ${text}`);
        },
      });
    }
  }
  assert.deepEqual(wrong, []);
  assert.ok(count > 40, `${count} commands`);
});

test('the etcdctl commands in the full-database runbook are allowed', async () => {
  const calls = commandsIn(await readFile(join(root, 'docs/runbooks/database-full.md'), 'utf8'))
    .filter(([name]) => name === 'ctl')
    .map((words) => parseEtcdctlCall(words.slice(words.indexOf('--') + 1), words.includes('--write'), 'demo'));
  assert.equal(calls.length, 4);
  for (const call of calls) assert.ok(!('refused' in call), JSON.stringify(call));
});
