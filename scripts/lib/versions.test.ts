import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MIN_VERSIONS, minorOf } from '../../kubectl/commands/version/model.ts';
import {
  kubernetesVersions,
  oldestKubernetes,
  requestedKubernetes,
  resolveKubernetes,
  testedCrossplane,
  versions,
} from './versions.ts';

test('a minor version of Kubernetes resolves to the tested patch release, and a full version to itself', () => {
  assert.deepEqual(['1.30', 'v1.30', '1.30.14', 'v1.36.0'].map(resolveKubernetes), [
    '1.30.3',
    '1.30.3',
    '1.30.14',
    '1.36.0',
  ]);
  for (const text of ['1.3', '1', '1.29', 'latest', '1.30.3/..']) {
    assert.throws(() => resolveKubernetes(text), /is not a known Kubernetes version/);
  }
});

test('an unset or empty ETCD_OPERATOR_KUBERNETES requests no version', () => {
  assert.equal(requestedKubernetes({}), undefined);
  assert.equal(requestedKubernetes({ ETCD_OPERATOR_KUBERNETES: '' }), undefined);
  assert.equal(requestedKubernetes({ ETCD_OPERATOR_KUBERNETES: '1.30' }), oldestKubernetes);
});

test('ETCD_OPERATOR_CROSSPLANE names a full version, or leaves the default', () => {
  const tested = (text: string): string => testedCrossplane({ ETCD_OPERATOR_CROSSPLANE: text });
  assert.deepEqual(['', '2.4.3', 'v2.4.3'].map(tested), [versions.crossplane, '2.4.3', '2.4.3']);
  assert.throws(() => tested('2.4'), /is not a Crossplane version/);
});

test('tests run every minor version of Kubernetes from the oldest supported one on', () => {
  const minors = kubernetesVersions.map((version) => Number(version.split('.')[1]));
  assert.equal(minorOf(oldestKubernetes), MIN_VERSIONS.kubernetes);
  assert.deepEqual(
    minors,
    minors.map((_, index) => Number(minors[0]) + index),
  );
});
