/** Pastes the commands that the plugin prints into bash, and parses the arguments that bash passes on. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';
import type { KeyResult, KeySelection } from '../api/backup/keys.ts';
import { hasControls } from '../api/util/plain-text.ts';
import { createSelector } from '../runtime/core/key-restore/selection.ts';
import { fc } from '../test/tools/property.ts';
import { kubectlFor } from './access/run-kubectl.ts';
import { taskProgressText } from './advice/progress-text.ts';
import type { CommandArgs } from './cli/command.ts';
import { historyCommandLine } from './commands/history/model.ts';
import { describeProgress, parseSelection } from './commands/restore/keys-model.ts';
import { type Flags, runProgram } from './program.ts';
import { sanitize } from './util/terminal.ts';

const PIECES = [
  ...['/app', 'a', 'f', '0', 'é', '東', '😀', ' ', '  ', '\t', '\n', '\r', '\u00a0', '\u3000', '\u2028', '\ufeff'],
  ...[
    '\u0001',
    '\u001b',
    '\u007f',
    '\u009b',
    '\u202e',
    '\u{e0041}',
    '-',
    '--',
    '-n',
    '--yes',
    '\\x41',
    '$(id)',
    '$HOME',
  ],
  ...'\'"`\\$!*?~#;&|<>(){},[]=%',
];
const text = fc.array(fc.constantFrom(...PIECES), { minLength: 1, maxLength: 6 }).map((pieces) => pieces.join(''));
const KEYS = await fc.sample(text, { numRuns: 400 });

const kubectl = kubectlFor({}, 'team-a');

/** The arguments after `kubectl etcd` in each line, decoded as Node.js decodes those of a process. */
const runInBash = (lines: readonly string[]): string[][] => {
  const input = ['set -o history -H', String.raw`kubectl() { shift; printf '%s\0' "$@" END; }`, ...lines].join('\n');
  const output = execFileSync('bash', [], { input, encoding: 'utf8', env: { PATH: process.env.PATH } });
  const calls = output.split('\0END\0').slice(0, -1);
  assert.equal(calls.length, lines.length);
  return calls.map((call) => call.split('\0'));
};

const parse = async (words: readonly string[] = []): Promise<CommandArgs & { readonly flags: Flags }> => {
  const parsed: (CommandArgs & { flags: Flags })[] = [];
  let error = '';
  await runProgram(words, async (_, flags, args) => parsed.push({ ...args, flags }), {
    out: () => undefined,
    err: (line) => {
      error += line;
    },
  });
  return parsed[0] ?? assert.fail(error);
};

/** The line that `restore` prints after it has written these keys, if any. */
const undoLine = (keys: KeySelection): string | undefined => {
  const status = { phase: 'Complete', keyChanges: { revision: '50', created: 1 } as KeyResult } as const;
  const restore = { metadata: {}, spec: { clusterRef: { name: 'demo' }, source: {}, keys }, status };
  const progress = sanitize(describeProgress(restore as Parameters<typeof describeProgress>[0], true, kubectl));
  const lines = taskProgressText({ width: 80, colours: false }, progress).split('\n');
  return lines.find((line) => line.trim().startsWith('kubectl '));
};

const undoArguments = (selections: readonly KeySelection[]): string[][] =>
  runInBash(selections.map((keys) => undoLine(keys) ?? assert.fail('no undo is printed')));

describe('the undo of a restore of keys', () => {
  it('selects the same keys', async () => {
    const selections = await fc.sample(
      fc.record({
        prefixes: fc.array(text, { minLength: 1 }),
        names: fc.array(text, { minLength: 1 }),
        containing: text,
      }),
      { numRuns: 150 },
    );
    assert.ok(selections.every((keys) => !hasControls(undoLine(keys) ?? '')));
    for (const [at, words] of undoArguments(selections).entries())
      assert.deepEqual(parseSelection((await parse(words)).options), { ...selections[at], mode: 'Exact' });
  });

  it('is complete however long it is', async () => {
    const names = Array.from({ length: 30 }, (_, at) => `/${at}/${'x'.repeat(200)}`);
    const { options, flags } = await parse(undoArguments([{ names }])[0]);
    assert.deepEqual([options.key, flags.namespace], [names, 'team-a']);
  });

  it('selects no other keys under a target prefix, or else is not printed', async () => {
    const word = fc.string({ unit: fc.constantFrom('a', 'b'), minLength: 1, maxLength: 3 });
    const all = await fc.sample(fc.record({ prefixes: fc.tuple(word), containing: word, targetPrefix: word }), {
      numRuns: 150,
    });
    const selections = all.filter((keys) => undoLine(keys) !== undefined);
    assert.ok(selections.length > 50);
    for (const [at, words] of undoArguments(selections).entries()) {
      const written = selections[at] ?? assert.fail();
      const undone = parseSelection((await parse(words)).options) ?? assert.fail();
      for (const end of ['', 'a', 'b', 'aa', 'ab', 'ba', 'bb', written.containing]) {
        const key = Buffer.from(`${written.targetPrefix}${written.prefixes[0]}${end}`);
        const selects = (keys: KeySelection): boolean => createSelector(keys).inCluster(key, 0, key.length);
        assert.equal(selects(undone), selects(written), `${key} after ${JSON.stringify(written)}`);
      }
    }
  });
});

it('a history command has the same prefix, even if that looks like a flag', async () => {
  const lines = KEYS.map((prefix) => sanitize({ command: historyCommandLine('demo', prefix, 'c0', kubectl) }).command);
  for (const [at, words] of runInBash(lines).entries()) {
    const { name, rest, options, flags } = await parse(words);
    assert.deepEqual([name, rest, options.clusterId, flags.namespace], ['demo', [KEYS[at]], 'c0', 'team-a']);
  }
});

it('a command goes to the same Kubernetes cluster, as the same user', async () => {
  const given = {
    kubeconfig: '/my  files/k',
    context: "it's",
    cluster: 'b',
    user: 'c',
    server: 'https://d',
    as: 'e f',
  };
  const { flags } = await parse(runInBash([sanitize(kubectlFor(given, 'team-a')('etcd status'))])[0]);
  assert.deepEqual(flags, { ...given, namespace: 'team-a', output: 'text' });
});

it('a key that cannot be an argument is refused, rather than taken for another key', async () => {
  const typed = ['restore demo --at 5 --prefix', 'history demo', 'ctl demo --write -- del'].map(
    (command) => String.raw`kubectl etcd ${command} $'/a\xff'`,
  );
  const printed = undoArguments([{ prefixes: ['/a\0b'] }, { names: ['/a\udcff'] }]);
  for (const words of [...runInBash(typed), ...printed]) await assert.rejects(parse(words), /is not valid UTF-8/);
});
