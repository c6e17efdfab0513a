import assert from 'node:assert/strict';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { cacheDirectory } from './cache.ts';

test('ETCD_OPERATOR_CACHE takes precedence', () => {
  assert.equal(cacheDirectory({ ETCD_OPERATOR_CACHE: '/keep', XDG_CACHE_HOME: '/xdg' }), '/keep/etcd-operator');
});

test('XDG_CACHE_HOME is the fallback, unless it is relative', () => {
  assert.equal(cacheDirectory({ XDG_CACHE_HOME: '/xdg' }), '/xdg/etcd-operator');
  assert.equal(cacheDirectory({ XDG_CACHE_HOME: 'xdg' }), join(homedir(), '.cache/etcd-operator'));
});

test('an empty variable is ignored, because scripts often pass empty variables', () => {
  assert.equal(cacheDirectory({ ETCD_OPERATOR_CACHE: '' }), join(homedir(), '.cache/etcd-operator'));
});
