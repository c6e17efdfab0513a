import assert from 'node:assert/strict';
import { test } from 'node:test';
import { billOfMaterials } from './bill-of-materials.ts';

test('the SBOM lists only what the images contain, and is reproducible', async () => {
  const [text, again] = [await billOfMaterials(), await billOfMaterials()];
  assert.equal(text, again);
  const { components } = JSON.parse(text) as { components: { name: string; purl: string }[] };
  const names = new Set(components.map(({ name }) => name));
  for (const name of ['node', 'libc6', 'etcd3', '@grpc/grpc-js', 'pino']) assert.ok(names.has(name), name);
  // These are build tools.
  for (const name of ['esbuild', 'typescript']) assert.ok(!names.has(name), name);
});
