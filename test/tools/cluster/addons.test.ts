import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fillIn } from './manifests.ts';

test('a placeholder without a value is rejected, and so is an unused value', () => {
  assert.equal(fillIn('image: $(image)', { image: 'x:1' }), 'image: x:1');
  assert.throws(() => fillIn('image: $(image)', {}), /placeholder "image" has no value/);
  assert.throws(() => fillIn('image: x', { image: 'x:1' }), /has no placeholder for image/);
});

test('the Corefile forwards no queries, because the cluster cannot reach an external DNS server', () => {
  const text = readFileSync(join(import.meta.dirname, 'manifests/coredns.yaml'), 'utf8');
  assert.doesNotMatch(text, /\bforward\b/);
  assert.match(text, /rcode NXDOMAIN/);
});
