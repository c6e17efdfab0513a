import assert from 'node:assert/strict';
import { test } from 'node:test';
import { INPUT_API_VERSION } from '../composing/step-input.ts';
import { compose } from '../steps.ts';

test("the status of a platform's own resource applies only to the version that it was computed for", () => {
  const type = { apiVersion: 'platform.example.org/v1alpha1', kind: 'App' };
  const resources = { cluster: { resource: { kind: 'EtcdCluster' }, ready: 'True' as const } };
  const { desired } = compose({
    input: { apiVersion: INPUT_API_VERSION, kind: 'CurrentStatus' },
    observed: { composite: { resource: { ...type, metadata: { name: 'orders', resourceVersion: '7' } } } },
    desired: { composite: { resource: { status: { url: 'a' } } }, resources },
  });
  assert.deepEqual(desired, {
    composite: { resource: { ...type, metadata: { resourceVersion: '7' }, status: { url: 'a' } } },
    resources,
  });
});
