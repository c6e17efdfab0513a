import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { it } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { openBrowser } from './open-browser.ts';

const ADDRESS = 'http://127.0.0.1:1234/#secret';

it('passes the URL in a private file, because process arguments are visible to all users', {
  skip: process.platform !== 'linux',
}, async (t) => {
  const home = await mkdtemp(join(tmpdir(), 'open-browser-'));
  const { HOME, PATH, DISPLAY } = process.env;
  t.after(async () => {
    for (const [name, value] of Object.entries({ HOME, PATH, DISPLAY })) {
      if (value === undefined) delete process.env[name];
      else process.env[name] = value;
    }
    await rm(home, { recursive: true });
  });
  const argsFile = join(home, 'argsFile');
  await writeFile(
    join(home, 'xdg-open'),
    `#!/bin/sh\necho "$@" >${argsFile}.part && mv ${argsFile}.part ${argsFile}\n`,
    {
      mode: 0o700,
    },
  );
  Object.assign(process.env, { HOME: home, PATH: `${home}:${PATH}`, DISPLAY: ':0' });
  const shutdown = new AbortController();
  assert.ok(await openBrowser(ADDRESS, shutdown.signal));
  while (!existsSync(argsFile)) await pause(10);

  const file = (await readFile(argsFile, 'utf8')).trim();
  assert.doesNotMatch(file, /secret/);
  assert.match(await readFile(file, 'utf8'), new RegExp(ADDRESS));
  assert.equal((await stat(dirname(file))).mode & 0o077, 0, 'other users cannot read it');
  shutdown.abort();
  assert.ok(!existsSync(file), 'the file is removed on exit');
});
