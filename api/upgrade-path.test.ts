import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { needsDowngrade, validateVersionChange } from './upgrade-path.ts';

describe('upgrade path', () => {
  for (const [running, target] of [
    [undefined, '3.6.16'],
    ['3.6.16', '3.6.16'],
    ['3.6.8', '3.6.16'],
    ['3.6.16', '3.6.8'],
    ['3.5.32', '3.6.16'],
    ['3.6.11', '3.7.3'],
    ['3.5.24', '3.5.24'],
    ['3.5.35', '3.6.0'],
    ['3.6.16', '3.7.3'],
    ['3.5.24-3.6.16', '3.6.16'],
    ['3.6.8-3.6.16', '3.6.12'],
    ['3.6.16', '3.5.32'],
    ['3.7.3', '3.6.11'],
    ['3.5.35-3.6.16', '3.5.35'],
    // A change that is already in progress below the minimum patch versions can be finished or reverted.
    ['3.5.24-3.6.16', '3.5.24'],
    ['3.6.8-3.7.3', '3.7.3'],
    ['3.6.8-3.7.3', '3.6.11'],
  ] as const) {
    test(`allows ${running ?? 'a new cluster'} to move to ${target}`, () =>
      assert.equal(validateVersionChange(running, target), undefined));
  }

  for (const [running, target, why] of [
    ['3.5.31', '3.6.16', /requires 3\.5\.32 or later/],
    ['3.6.10', '3.7.3', /requires 3\.6\.11 or later/],
    ['3.6.10-3.6.16', '3.7.3', /requires 3\.6\.11 or later/],
    ['3.5.23-3.6.16', '3.6.16', /requires 3\.5\.32 or later/],
    ['3.5.35-3.6.16', '3.5.23', /can only be downgraded to 3\.5\.32 or later/],
    ['3.6.8-3.7.3', '3.6.8', /can only be downgraded to 3\.6\.11 or later/],
    ['3.5.10', '3.6.0', /requires 3\.5\.32 or later/],
    ['3.5.35', '3.7.3', /one at a time; set version to 3\.6\.x first/],
    ['3.5.35', '3.4.30', /cannot be downgraded to 3\.4; set version to 3\.5\.x/],
    ['3.7.3', '3.5.35', /downgraded one at a time; set version to 3\.6\.x/],
    ['3.6.16', '3.5.31', /can only be downgraded to 3\.5\.32 or later/],
    ['3.7.3', '3.6.10', /can only be downgraded to 3\.6\.11 or later/],
    ['3.5.35-3.6.16', '3.4.30', /downgraded one at a time/],
    ['3.5.35-3.6.16', '3.7.3', /one at a time; set version to 3\.6\.x first/],
    ['3.5.20-3.5.35', '3.6.16', /requires 3\.5\.32 or later/],
    ['3.6.16', '4.0.0', /cannot change its major version/],
  ] as const) {
    test(`rejects ${running} to ${target} and explains what to do`, () =>
      assert.match(validateVersionChange(running, target) ?? '', why));
  }
});

describe('a storage downgrade', () => {
  test('is needed when every member runs a higher minor version', () =>
    assert.ok(needsDowngrade('3.6.8-3.6.16', '3.5.35')));

  test('is not needed when a member already runs the target minor version, since it could not start otherwise', () =>
    assert.ok(!needsDowngrade('3.5.35-3.6.16', '3.5.35')));

  test('is not needed for a patch change, a minor upgrade or a new cluster', () => {
    assert.ok(!needsDowngrade('3.6.16', '3.6.8'));
    assert.ok(!needsDowngrade('3.5.35', '3.6.16'));
    assert.ok(!needsDowngrade(undefined, '3.5.35'));
  });
});
