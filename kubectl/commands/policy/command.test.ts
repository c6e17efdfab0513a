import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { KubeError, resources } from '../../../runtime/ports/kube.ts';
import { createFakeApi, type FakeApi, NAMESPACE, runAs } from '../user.fixture.ts';
import { policy } from './command.ts';

const compliant = (status: string, reason: string) => [{ type: 'PolicyCompliant', status, reason, message: '' }];

const userSpec = {
  version: '3.6.16',
  replicas: 1,
  storage: { medium: '' },
  additionalMetadata: { annotations: { 'my-password': 'hunter2' } },
  resources: { limits: { memory: '1Gi' } },
};

/** The spec sets the memory limit. Two policies default the storage size, and one of them also the CPU request. */
const withPolicies = (status: object = {}, conditions: object[] = compliant('True', 'PolicyKept')): FakeApi => {
  const api = createFakeApi();
  const { store } = api;
  const metadata = { name: 'demo', namespace: NAMESPACE };
  const free = { storage: { size: '8Gi' }, resources: { requests: { cpu: '100m' }, limits: { memory: '512Mi' } } };
  const all = { storage: { size: '4Gi' } };
  const asJson = (value: object) => JSON.parse(JSON.stringify(value));
  store.put(resources.etcdclusters, {
    metadata,
    spec: { ...userSpec, crossplane: { compositionRef: { name: 'etcd-operator' } } },
    status: asJson({ policy: { matched: ['all', 'plan-free', 'watching'], ...status }, conditions }),
  });
  const given = [
    { name: 'all', order: 0, defaults: all },
    { name: 'plan-free', order: 10, defaults: free },
  ];
  store.put(resources.etcdquorums, { metadata, spec: asJson({ policy: { claim: userSpec, given } }) });
  const put = (name: string, spec: object) =>
    store.put(resources.etcdpolicies, { metadata: { name }, spec: asJson(spec) });
  put('all', { mode: 'Enforce', defaults: all });
  put('plan-free', { mode: 'Enforce', order: 10, defaults: free, limits: { replicas: [0, 1], storageSize: '8Gi' } });
  put('watching', { mode: 'Audit', limits: { priorityClasses: [], versions: { below: '3.7.0', from: '3.6.0' } } });
  return api;
};

/** The lines of a text without repeated spaces. */
const lines = (printed: string): string[] => printed.split('\n').map((line) => line.replaceAll(/ +/g, ' ').trim());

describe('kubectl etcd policy', () => {
  it('shows the source of each field and which policy takes precedence', async () => {
    const { code, output: printed } = await runAs(withPolicies(), policy, { name: 'demo' });
    assert.equal(code, 0, printed);
    const found = lines(printed);
    for (const line of [
      'demo gets 2 fields from policies and complies with all limits.',
      'plan-free 10 Enforce: applies defaults, rejects violations 2 fields',
      'version spec 3.6.16',
      'storage.size plan-free 8Gi, instead of 4Gi from all',
      'resources.limits.memory spec 1Gi, instead of 512Mi from plan-free',
      'resources.requests.cpu plan-free 100m',
      'replicas plan-free 0, 1',
      'storageSize plan-free at most 8Gi',
      'priorityClasses watching none',
      'versions watching from 3.6.0, below 3.7.0',
    ]) {
      assert.ok(found.includes(line), `${line}\n${printed}`);
    }
    assert.doesNotMatch(printed, /crossplane|medium|hunter2/);
    assert.ok(
      found.findIndex((line) => line.startsWith('plan-free')) < found.findIndex((line) => line.startsWith('all')),
    );
  });

  it('reports violations, rejections and pending defaults, and exits with 2', async () => {
    const violated = withPolicies(
      { violations: { 'plan-free': 'spec.replicas 3 (allowed: 0, 1)' }, waiting: { all: 'storage.size' } },
      compliant('False', 'PolicyViolated'),
    );
    const first = await runAs(violated, policy, { name: 'demo' });
    assert.equal(first.code, 2);
    assert.match(first.output, /Not allowed by plan-free: spec\.replicas 3 \(allowed: 0, 1\)/);
    assert.match(first.output, /Next edit +applies from all: storage\.size/);
    const refusal = { type: 'Accepted', status: 'False', reason: 'PolicyRefused', message: 'EtcdPolicy bank does not' };
    const refused = withPolicies({}, [...compliant('False', 'PolicyViolated'), refusal]);
    const second = await runAs(refused, policy, { name: 'demo' });
    assert.equal(second.code, 2);
    assert.match(
      second.output,
      /^A policy rejects the current spec of demo[\s\S]*PolicyRefused.*EtcdPolicy bank does not/,
    );
  });

  it('shows partial output without permission to list policies, and names that permission', async () => {
    const { server } = withPolicies();
    const { kube } = server;
    const forbidden: typeof kube.list = (resource, options) =>
      resource.plural === 'etcdpolicies'
        ? Promise.reject(new KubeError('Forbidden', 'no'))
        : kube.list(resource, options);
    const { code, output: printed } = await runAs(
      { server: { ...server, kube: { ...kube, list: forbidden } } },
      policy,
      {
        name: 'demo',
      },
    );
    assert.equal(code, 0);
    assert.match(printed, /storage\.size +plan-free +8Gi/);
    assert.match(printed, /Not shown +modes and limits of the policies: you lack permission to list etcdpolicies/);
  });

  it('reports that no policy applies, and Unknown until the operator has evaluated the policies', async () => {
    const api = createFakeApi();
    const metadata = { name: 'demo', namespace: NAMESPACE };
    const put = (conditions: object[]) =>
      api.store.put(resources.etcdclusters, {
        metadata,
        spec: userSpec,
        status: JSON.parse(JSON.stringify({ conditions })),
      });
    put(compliant('True', 'PolicyKept'));
    const none = await runAs(api, policy, { name: 'demo' });
    assert.equal(none.code, 0);
    assert.match(none.output, /^No policy applies to demo: its spec is used as written, without limits\./);
    put(compliant('Unknown', 'PolicyMissing'));
    assert.match((await runAs(api, policy, { name: 'demo' })).output, /^This Kubernetes cluster has no EtcdPolicy/);
    put([]);
    const early = await runAs(api, policy, { name: 'demo' }, { output: 'json' });
    assert.deepEqual([early.code, JSON.parse(early.output).state], [1, 'Unknown']);
  });
});
