/** Tests rejection by an EtcdPolicy, with the fake Crossplane and the controller together. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { conditionOf } from '../../functions/composing/conditions.ts';
import { POLICY_CRD } from '../../functions/policy/pipeline.ts';
import { resources } from '../../runtime/ports/kube.ts';
import type { JsonObject } from '../fakes/fake-kube-schema.ts';
import { CLUSTER, openStage } from './stage.ts';

const crds = {
  group: 'apiextensions.k8s.io',
  version: 'v1',
  plural: 'customresourcedefinitions',
  kind: 'CustomResourceDefinition',
  namespaced: false,
};

test('a deleted cluster does not resume while a policy rejects it, and resumes with its data once the policy is relaxed', async (t) => {
  const stage = openStage();
  t.after(() => stage.close());
  const putPolicy = (spec: JsonObject) =>
    stage.store.put(resources.etcdpolicies, { metadata: { name: 'bank' }, spec: { mode: 'Enforce', ...spec } });
  stage.store.put(crds, POLICY_CRD);
  stage.apply({});
  await stage.settled();
  const clusterID = stage.etcdCluster?.status?.clusterID;
  const pods = stage.pods.map(({ metadata }) => metadata.uid);

  putPolicy({ limits: { required: ['nodeSelector'] } });
  await stage.settled();
  assert.equal(conditionOf(stage.etcdCluster, 'PolicyCompliant')?.reason, 'PolicyViolated');
  assert.deepEqual(
    stage.pods.map(({ metadata }) => metadata.uid),
    pods,
  );

  stage.remove(resources.etcdclusters, CLUSTER);
  await stage.until(({ members, pods }) => members.length + pods.length === 0, 'the members are gone');
  stage.apply({});
  await stage.pass(120_000);
  assert.equal(conditionOf(stage.etcdCluster, 'Accepted')?.reason, 'PolicyRefused');
  assert.deepEqual([stage.quorum, stage.members, stage.pods], [undefined, [], []]);

  putPolicy({});
  await stage.settled();
  assert.equal(stage.etcdCluster?.status?.clusterID, clusterID);
});
