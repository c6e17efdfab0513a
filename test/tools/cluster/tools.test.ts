import assert from 'node:assert/strict';
import { test } from 'node:test';
import { kubernetesBuild } from '../../../scripts/lib/builds.ts';
import { versions } from '../../../scripts/lib/versions.ts';
import { neededBuilds } from './lifecycle.ts';
import { pinnedTools, selectVersion } from './tools.ts';

const found = { ...pinnedTools, kubernetes: kubernetesBuild('1.34.3') };
const substitute = { kubernetes: '1.34.3', isSubstitute: true };

test('the demo runs the Kubernetes that it found, and needs no other', () => {
  assert.deepEqual(selectVersion(undefined, undefined, found, true), substitute);
  const needed = neededBuilds([], [], substitute.kubernetes, found).filter(({ name }) => name === 'kubernetes');
  assert.deepEqual(needed, [found.kubernetes]);
});

test("tests replace the demo's substitute with the pinned version, and the demo keeps it", () => {
  const pinned = { kubernetes: versions.kubernetes, isSubstitute: false };
  assert.deepEqual(selectVersion(undefined, substitute, pinnedTools, false), pinned);
  assert.deepEqual(selectVersion(undefined, substitute, pinnedTools, true), substitute);
});

test('a requested version is used, and kept afterwards, by tests and by the demo', () => {
  const requested = { kubernetes: '1.30.3', isSubstitute: false };
  for (const acceptsAny of [false, true]) {
    assert.deepEqual(selectVersion('1.30.3', substitute, found, acceptsAny), requested);
    assert.deepEqual(selectVersion(undefined, requested, found, acceptsAny), requested);
  }
});
