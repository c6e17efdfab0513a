import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { freePorts } from './free-ports.ts';

test('a port that is in use is skipped', async () => {
  const [last = 0] = await freePorts(1);
  const server = createServer().listen(last + 1, '127.0.0.1');
  await once(server, 'listening');
  assert.equal((await freePorts(3)).includes(last + 1), false);
  server.close();
});

test('no port is returned twice, even across processes', async () => {
  const ours = (await Promise.all([freePorts(60), freePorts(3)])).flat();
  const script = `import { freePorts } from '${join(import.meta.dirname, 'free-ports.ts')}';
    console.log(JSON.stringify(await freePorts(60)));`;
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', script]);
  const all = [...ours, ...(JSON.parse(stdout) as number[])];
  assert.equal(all.length, 123);
  assert.equal(new Set(all).size, all.length);
});
