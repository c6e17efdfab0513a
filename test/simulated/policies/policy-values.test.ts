/** A stall that a policy's value causes names that policy, with the controller and the functions together. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { parse } from 'yaml';
import { findCondition } from '../../../functions/composing/conditions.ts';
import { POLICY_CRD } from '../../../functions/policy/pipeline.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import type { JsonObject } from '../../tools/fakes/fake-kube-schema.ts';
import { createHarness } from '../support/harness.ts';

const CRDS = {
  group: 'apiextensions.k8s.io',
  version: 'v1',
  plural: 'customresourcedefinitions',
  kind: 'CustomResourceDefinition',
  namespaced: false,
};

const LOW_LIMIT = { resources: { limits: { memory: '8Mi' } } };
const HARMLESS = { defaults: { resources: { requests: { cpu: '100m' } } } };
const AN_EDIT = { progressDeadlineSeconds: 900 };
const patching = (path: string, value: JsonObject): JsonObject => ({
  patches: [{ target: 'EtcdMember', operations: [{ op: 'add', path, value }] }],
});
const SIDECAR = patching('/spec/template/spec/containers/-', { name: 'proxy', image: 'proxy' });

/** etcd runs out of memory with the low limit. */
const setup = (t: TestContext) => {
  const harness = createHarness();
  t.after(() => harness.close());
  harness.store.put(CRDS, POLICY_CRD);
  harness.kubelet.failPods(({ spec }) =>
    spec?.containers[0]?.resources?.limits?.memory === '8Mi'
      ? { exit: { exitCode: 137, reason: 'OOMKilled', terminationMessage: '' } }
      : undefined,
  );
  return {
    harness,
    putPolicy: (name: string, spec: JsonObject) =>
      harness.store.put(resources.etcdpolicies, { metadata: { name }, spec: { mode: 'Enforce', ...spec } }),
    stalled: async (reason: string): Promise<string> => {
      const stall = () => findCondition(harness.etcdCluster, 'Stalled');
      await harness.until(() => stall()?.status === 'True' && stall()?.reason === reason, reason);
      return stall()?.message ?? '';
    },
  };
};

for (const [what, policy, edit, ending] of [
  ['default', { defaults: LOW_LIMIT }, AN_EDIT, 'EtcdPolicy gold (default for spec.resources.limits.memory).'],
  [
    'patch',
    patching('/spec/template/spec/containers/0/resources/limits', { memory: '8Mi' }),
    AN_EDIT,
    'EtcdPolicy gold (patch of EtcdMember).',
  ],
  ['own field', {}, LOW_LIMIT, undefined],
] as const) {
  test(`a failed change names the policy only if the value is from it: ${what}`, async (t) => {
    const { harness, putPolicy, stalled } = setup(t);
    putPolicy('innocent', { ...HARMLESS, ...SIDECAR });
    harness.apply({});
    await harness.settled();
    putPolicy('gold', policy);
    harness.edit(edit);
    assert.equal((await stalled('RolloutFailed')).split('. Check ')[1], ending);
  });
}

test("a new cluster that cannot start with a policy's default names it", async (t) => {
  const { harness, putPolicy, stalled } = setup(t);
  putPolicy('gold', { defaults: LOW_LIMIT });
  harness.apply({});
  assert.match(await stalled('OutOfMemory'), /Check EtcdPolicy gold \(default for spec.resources.limits.memory\)\.$/);
});

for (const [version, runs] of [
  ['3.6.14', '3.6.16'],
  ['3.7.3', '3.7.3'],
]) {
  test(`the example policy makes a cluster that asks for etcd ${version} run ${runs}`, async (t) => {
    const { harness, putPolicy } = setup(t);
    const { spec } = parse(
      await readFile(join(import.meta.dirname, '../../../examples/policies/patch-version.yaml'), 'utf8'),
    );
    putPolicy('patch-version', spec);
    harness.apply({ version });
    await harness.settled();
    assert.equal(harness.etcdCluster?.status?.version, runs);
  });
}
