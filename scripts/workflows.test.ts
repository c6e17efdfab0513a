import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { minimumGo } from './lib/modules.ts';
import { versions } from './lib/versions.ts';

const valuesOf = async (file: string, key: string): Promise<string[]> => {
  const text = await readFile(join(import.meta.dirname, '../.github', file), 'utf8');
  return [...text.matchAll(new RegExp(`^ +${key}: '?([^'\\n]+)`, 'gm'))].map(([, value = '']) => value);
};

test('the workflows install the Go that the builds demand, and the cosign that the tests run', async () => {
  for (const file of ['actions/setup/action.yaml', 'workflows/checks.yaml'])
    assert.deepEqual(await valuesOf(file, 'go-version'), [`${minimumGo.major}.${minimumGo.minor}`], file);
  assert.deepEqual(await valuesOf('workflows/checks.yaml', 'cosign-release'), [`v${versions.cosign}`]);
});
