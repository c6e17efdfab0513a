import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { needsDowngrade, upgradeRefusal } from './upgrade-path.ts';

describe('upgrade path', () => {
  for (const [running, wanted] of [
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
    // A change that is under way below the floors can be finished or undone.
    ['3.5.24-3.6.16', '3.5.24'],
    ['3.6.8-3.7.3', '3.7.3'],
    ['3.6.8-3.7.3', '3.6.11'],
  ] as const) {
    test(`goes from ${running ?? 'nothing'} to ${wanted}`, () =>
      assert.equal(upgradeRefusal(running, wanted), undefined));
  }

  for (const [running, wanted, why] of [
    ['3.5.31', '3.6.16', /can only follow 3\.5\.32 or later/],
    ['3.6.10', '3.7.3', /can only follow 3\.6\.11 or later/],
    ['3.6.10-3.6.16', '3.7.3', /can only follow 3\.6\.11 or later/],
    ['3.5.23-3.6.16', '3.6.16', /can only follow 3\.5\.32 or later/],
    ['3.5.35-3.6.16', '3.5.23', /can only go back to 3\.5\.32 or later/],
    ['3.6.8-3.7.3', '3.6.8', /can only go back to 3\.6\.11 or later/],
    ['3.5.10', '3.6.0', /can only follow 3\.5\.32 or later/],
    ['3.5.35', '3.7.3', /one at a time; set version to 3\.6\.x first/],
    ['3.5.35', '3.4.30', /cannot rewrite its data for 3\.4; set version to 3\.5\.x/],
    ['3.7.3', '3.5.35', /go down one at a time; set version to 3\.6\.x/],
    ['3.6.16', '3.5.31', /can only go back to 3\.5\.32 or later/],
    ['3.7.3', '3.6.10', /can only go back to 3\.6\.11 or later/],
    ['3.5.35-3.6.16', '3.4.30', /go down one at a time/],
    ['3.5.35-3.6.16', '3.7.3', /one at a time; set version to 3\.6\.x first/],
    ['3.5.20-3.5.35', '3.6.16', /can only follow 3\.5\.32 or later/],
    ['3.6.16', '4.0.0', /cannot change its major version/],
  ] as const) {
    test(`refuses ${running} to ${wanted} and says what to do`, () =>
      assert.match(upgradeRefusal(running, wanted) ?? '', why));
  }
});

describe('the data has to be rewritten', () => {
  test('when every member runs a higher minor', () => assert.ok(needsDowngrade('3.6.8-3.6.16', '3.5.35')));

  test('not when one member runs the wanted minor already, since it could not start on other data', () =>
    assert.ok(!needsDowngrade('3.5.35-3.6.16', '3.5.35')));

  test('not for a patch, a minor upwards, or before anything runs', () => {
    assert.ok(!needsDowngrade('3.6.16', '3.6.8'));
    assert.ok(!needsDowngrade('3.5.35', '3.6.16'));
    assert.ok(!needsDowngrade(undefined, '3.5.35'));
  });
});
