import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import { root } from '../scripts/release/bundle.ts';

test('the patch in docs/guides/tracing.md applies to the Deployment', async () => {
  const text = await readFile(join(root, 'docs/guides/tracing.md'), 'utf8');
  const [, yaml = ''] = /```yaml\n(patches:[\s\S]*?)```/.exec(text) ?? [];
  const [patch] = (parse(yaml) as { patches: { target: { kind: string; name: string }; patch: string }[] }).patches;
  assert.ok(patch);
  const [{ op, path, value }] = parse(patch.patch) as [
    { op: string; path: string; value: { name: string; value: string } },
  ];
  const documents = parseAllDocuments(await readFile(join(root, 'deploy/runtime/deployment.yaml'), 'utf8'));
  const target = documents
    .map((document) => document.toJS() as { kind: string; metadata: { name: string } })
    .find(({ kind, metadata }) => kind === patch.target.kind && metadata.name === patch.target.name);
  assert.equal(op, 'add');
  const steps = path.split('/').slice(1);
  assert.equal(steps.pop(), '-');
  const list = steps.reduce<unknown>((part, step) => (part as Record<string, unknown>)[step], target);
  assert.ok(Array.isArray(list), `${path} points to a list in the Deployment`);
  assert.equal(value.name, 'OTEL_EXPORTER_OTLP_ENDPOINT');
});
