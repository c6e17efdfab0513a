import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runProgram } from './program.ts';

const parse = async (...words: string[]) => {
  let [ran, error] = ['', ''];
  const code = await runProgram(
    words,
    async ({ name }, _, { options }) => {
      ran = `${name} ${Object.keys(options)}`;
      return 0;
    },
    {
      out: assert.fail,
      err: (text) => {
        error += text;
      },
    },
  );
  return { code, ran, error };
};

test("--version prints the plugin's version, without taking the flag from migrate", async () => {
  assert.equal((await parse('--version')).ran, 'version client');
  assert.match((await parse('migrate', 'db', '--version', '3.6.16')).ran, /^migrate .*version/);
});

test('a word that users mistake for a command leads to the right one', async () => {
  const [upgrade, backup] = [await parse('upgrade', 'demo'), await parse('backup', 'demo')];
  assert.deepEqual([upgrade.code, backup.code], [1, 1]);
  assert.match(upgrade.error, /spec\.version/);
  assert.doesNotMatch(upgrade.error, /migrate/);
  assert.match(backup.error, /snapshot take NAME.*https:/);
});
