import assert from 'node:assert/strict';
import { test } from 'node:test';
import { dependencyName } from './configuration.ts';

test('a dependency has the name that Crossplane derives from its path, which Compositions refer to', () => {
  assert.equal(dependencyName('ghcr.io/etcd-operator', 'function-etcd'), 'etcd-operator-function-etcd');
  assert.equal(dependencyName('10.0.0.1:5000', 'function-etcd'), 'function-etcd');
  assert.equal(dependencyName('a.b/ghcr.io/my_team', 'function-etcd'), 'ghcr-io-myteam-function-etcd');
  assert.throws(() => dependencyName(`a.b/${'c'.repeat(50)}`, 'function-etcd'), /choose a shorter --prefix/);
});
