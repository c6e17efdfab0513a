import assert from 'node:assert/strict';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { streamKubectl } from './run-kubectl.ts';

test('a download from a kubectl that has gone silent ends with an error', async (t) => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'silent-kubectl-'));
  await writeFile(join(directory.path, 'kubectl'), '#!/bin/sh\nexec sleep 600\n', { mode: 0o755 });
  const { PATH } = process.env;
  t.after(() => Object.assign(process.env, { PATH }));
  process.env.PATH = `${directory.path}:${PATH}`;
  const chunks = streamKubectl(['exec'], new AbortController().signal, 50);
  await assert.rejects(chunks.next(), /stopped sending data/);
});
