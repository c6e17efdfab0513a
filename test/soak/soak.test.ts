import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { runSoaks, type Soak, type Soaks } from './soak.ts';
import { soaks } from './soaks.ts';

const run = async (these: Soaks, ...args: readonly string[]) => {
  const lines: string[] = [];
  const code = await runSoaks(these, args, (line) => lines.push(line));
  return { code, output: lines.join('\n') };
};

/** Fails every case whose number is divisible by seven. */
const sevens: Soak = {
  what: 'an example',
  *cases(seed) {
    for (let at = seed; at < seed + 10; at += 1) yield `it's ${at}`;
  },
  run: async (name) => assert.notEqual(Number(name.split(' ')[1]) % 7, 0, `${name} is bad\nfor this reason`),
};

describe('a soak', () => {
  test('exits with 1 and prints the command that reruns a failed case', async () => {
    const { code, output } = await run({ sevens }, '--seed', '10');
    assert.equal(code, 1);
    assert.match(output, /for this reason/);
    const [, summary] = output.split('\n\n');
    assert.equal(
      summary,
      [
        'sevens     10 cases, 1 failed',
        "✖ sevens: it's 14 is bad",
        "  npm run soak -- sevens --case 'it'\\''s 14'",
      ].join('\n'),
    );
    const again = await run({ sevens }, 'sevens', '--case', "it's 14");
    assert.equal(again.code, 1);
    assert.match(again.output, /^sevens {5}1 cases, 1 failed$/m);
  });

  test('exits with 0 if no case failed, and runs a soak that needs a cluster only if it is named', async () => {
    const optIn: Soak = { ...sevens, optIn: true };
    const { code, output } = await run({ sevens, optIn }, '--seed', '15', '--minutes', '0');
    assert.equal(code, 0);
    assert.doesNotMatch(output, /optIn/);
    assert.match((await run({ sevens, optIn }, 'optIn', '--seed', '15')).output, /== optIn/);
  });

  test('passes its length to a soak that consists of one long case', async () => {
    const chaos = { ...(soaks.chaos as Soak), run: async () => assert.fail('bad') };
    const { output } = await run({ chaos }, 'chaos', '--seed', '4', '--minutes', '30');
    assert.match(output, /chaos --case 'seed 4 \/ 30 minutes'/);
  });

  for (const [name, soak] of Object.entries(soaks)) {
    if (soak.optIn) continue;
    test(`${name} runs a case by name, and starts with the same case for the same seed`, async () => {
      const first = async (): Promise<string | undefined> => {
        for await (const name of soak.cases(3, 1)) return name;
        return undefined;
      };
      const one = await first();
      assert.ok(one);
      assert.equal(await first(), one);
      await soak.run(one);
      await assert.rejects(soak.run('nonsense'), /no such case/);
    });
  }
});
