import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compile, formatProgress } from './compiling.ts';

test('the remaining time is estimated once a tenth of the packages is compiled', () => {
  assert.equal(formatProgress(12, 1_771, 20_000), '12 of 1771 packages compiled');
  assert.equal(formatProgress(500, 2_000, 120_000), '500 of 2000 packages compiled, about 6 min left');
  assert.equal(formatProgress(1_900, 2_000, 600_000), '1900 of 2000 packages compiled, less than a minute left');
  assert.equal(formatProgress(2_000, 2_000, 600_000), 'all packages compiled, linking');
});

test('compile counts the packages to compile and reports progress', async (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] });
  const log: string[] = [];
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
    (line) => log.push(line.trim()),
  );
  t.mock.timers.tick(60_000);
  assert.deepEqual(asked, ['build -n ./program', 'build -v ./program']);
  assert.equal(log.length, 2, 'nothing is reported after completion');
  assert.match(log[0] ?? '', /^1 of 2 packages compiled/);
  assert.equal(log[1], 'all packages compiled, linking');
});
