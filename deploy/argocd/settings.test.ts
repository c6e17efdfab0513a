/** Checks the Argo CD settings that docs/guides/gitops.md installs. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { GROUP } from '../../api/names.ts';
import { root } from '../../scripts/release/bundle.ts';
import { healthChecks, readYaml } from './health.fixture.ts';

const page = await readFile(join(root, 'docs/guides/gitops.md'), 'utf8');

test('the file that docs/guides/gitops.md installs has each health check under the key that Argo CD expects', async () => {
  const [, file = ''] = /--type merge --patch-file (\S+)/.exec(page) ?? [];
  const settings = await readYaml<{ kind: string; metadata: object; data: Record<string, string> }>(root, file);
  assert.deepEqual([settings.kind, settings.metadata], ['ConfigMap', { name: 'argocd-cm' }]);
  // Argo CD parses the part after the third dot as group and kind, separated by one underscore.
  const found = Object.entries(settings.data).map(([key, script]) => {
    const [, group, kind, ...rest] = /^resource\.customizations\.health\.([^_]+)_([^_]+)$/.exec(key) ?? [];
    assert.deepEqual([group, rest], [GROUP, []], key);
    return [kind, script];
  });
  assert.deepEqual(found, [...healthChecks]);
});
