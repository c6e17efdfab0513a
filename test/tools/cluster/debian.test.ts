import assert from 'node:assert/strict';
import { mkdtempDisposable, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { withEnv } from '../with-env.ts';
import { ensureProgram } from './debian.ts';

test('the service of a server is stopped if its package was installed for the tests, and only then', async () => {
  await using bin = await mkdtempDisposable(join(tmpdir(), 'debian-'));
  const log = join(bin.path, 'log');
  await writeFile(join(bin.path, 'apt-get'), '#!/bin/sh\n', { mode: 0o755 });
  await writeFile(join(bin.path, 'systemctl'), `#!/bin/sh\necho "$*" >>${log}\n`, { mode: 0o755 });
  await withEnv({ PATH: bin.path }, async () => {
    await ensureProgram('missing', 'docker-registry', () => {});
    await ensureProgram('missing', 'skopeo', () => {});
    await ensureProgram(log, 'prometheus', () => {});
  });
  assert.equal(await readFile(log, 'utf8'), 'disable --now docker-registry\n');
});
