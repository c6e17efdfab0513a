import assert from 'node:assert/strict';
import { test } from 'node:test';
import { supportsAllowedHostnames } from './allowed-names.ts';

test('members verify peer hostnames from 3.5.15 on, because 3.5.14 fails to start with a list of names', () => {
  const versions = ['3.5.9', '3.5.14', '3.5.15', '3.5.35', '3.6.0', '3.10.1'];
  assert.deepEqual(versions.filter(supportsAllowedHostnames), ['3.5.15', '3.5.35', '3.6.0', '3.10.1']);
});
