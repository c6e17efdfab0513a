/** Tests rejection by an EtcdPolicy, with the fake Crossplane and the controller together. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findCondition } from '../../../functions/composing/conditions.ts';
import { POLICY_CRD } from '../../../functions/policy/pipeline.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import type { JsonObject } from '../../tools/fakes/fake-kube-schema.ts';
import { CLUSTER, createHarness } from '../support/harness.ts';

const crds = {
  group: 'apiextensions.k8s.io',
  version: 'v1',
  plural: 'customresourcedefinitions',
  kind: 'CustomResourceDefinition',
  namespaced: false,
};

test('a deleted cluster does not resume while a policy rejects it, and resumes with its data once the policy is relaxed', async (t) => {
  const harness = createHarness();
  t.after(() => harness.close());
  const putPolicy = (spec: JsonObject) =>
    harness.store.put(resources.etcdpolicies, { metadata: { name: 'bank' }, spec: { mode: 'Enforce', ...spec } });
  harness.store.put(crds, POLICY_CRD);
  harness.apply({});
  await harness.settled();
  const clusterID = harness.etcdCluster?.status?.clusterID;
  const pods = harness.pods.map(({ metadata }) => metadata.uid);

  putPolicy({ limits: { required: ['nodeSelector'] } });
  await harness.settled();
  assert.equal(findCondition(harness.etcdCluster, 'PolicyCompliant')?.reason, 'PolicyViolated');
  assert.deepEqual(
    harness.pods.map(({ metadata }) => metadata.uid),
    pods,
  );

  harness.remove(resources.etcdclusters, CLUSTER);
  await harness.until(({ members, pods }) => members.length + pods.length === 0, 'the members are gone');
  harness.apply({});
  await harness.advance(120_000);
  assert.equal(findCondition(harness.etcdCluster, 'Accepted')?.reason, 'PolicyRefused');
  assert.deepEqual([harness.quorum, harness.members, harness.pods], [undefined, [], []]);

  putPolicy({});
  await harness.settled();
  assert.equal(harness.etcdCluster?.status?.clusterID, clusterID);
});
