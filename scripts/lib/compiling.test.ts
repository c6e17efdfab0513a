import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compile, howFar } from './compiling.ts';

test('howFar guesses the time that is left once a tenth of the packages is compiled', () => {
  assert.equal(howFar(12, 1_771, 20_000), '12 of 1771 packages compiled');
  assert.equal(howFar(500, 2_000, 120_000), '500 of 2000 packages compiled, about 6 min left');
  assert.equal(howFar(1_900, 2_000, 600_000), '1900 of 2000 packages compiled, less than a minute left');
  assert.equal(howFar(2_000, 2_000, 600_000), 'all packages compiled, linking the programs');
});

test('compile counts what Go would compile, and reports how far it is', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const said: string[] = [];
  const asked: string[] = [];
  await compile(
    async (args, _timeoutMs, onErrorLine) => {
      asked.push(args.join(' '));
      if (args.includes('-n')) for (const name of ['a', 'b']) onErrorLine?.(`/go/tool/compile -o ${name}.a`);
      else {
        onErrorLine?.('example.org/a');
        t.mock.timers.tick(20_000);
        onErrorLine?.('example.org/b');
        t.mock.timers.tick(20_000);
      }
      return '';
    },
    ['./program'],
    1_000,
    (line) => said.push(line.trim()),
  );
  t.mock.timers.tick(60_000);
  assert.deepEqual(asked, ['build -n ./program', 'build -v ./program']);
  assert.equal(said.length, 2, 'nothing is said after the end');
  assert.match(said[0] ?? '', /^1 of 2 packages compiled/);
  assert.equal(said[1], 'all packages compiled, linking the programs');
});
