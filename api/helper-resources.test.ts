import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HelperSource } from './helper-pod.ts';
import { foldResources } from './helper-resources.ts';

const member = (limits: Record<string, string>): HelperSource => ({
  template: { metadata: {}, spec: { containers: [{ name: 'etcd', resources: { limits } }] } },
});

test("a fold gets the larger of the members' and the helper Pods' memory limits", () => {
  const limits = (source: HelperSource | undefined) => foldResources(source, 'fetch').limits;
  const helperPods = { resources: { limits: { memory: '8Gi' } } };
  assert.deepEqual(limits(member({ cpu: '2', memory: '4Gi' })), { cpu: '500m', memory: '4Gi' });
  assert.deepEqual(limits(member({ memory: '128Mi' })), { memory: '256Mi' });
  assert.deepEqual(limits({ ...member({ memory: '4Gi' }), helperPods }), { memory: '8Gi' });
  assert.equal(limits(member({})), undefined);
  assert.deepEqual(limits(undefined), { memory: '512Mi' });
});
