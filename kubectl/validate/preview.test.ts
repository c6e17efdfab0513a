import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy, EtcdPolicyPatchOperation } from '../../api/generated/etcdpolicy.gen.ts';
import { INPUT_API_VERSION } from '../../functions/composing/step-input.ts';
import { clusterSpec, policy } from '../../functions/policy/policy.fixture.ts';
import { previewCluster, previewObject, previewRollout } from './preview.ts';

const steps = ['Policy', 'Members', 'Network', 'Tls', 'Backup', 'Status', 'Overrides'].map((kind) => ({
  apiVersion: INPUT_API_VERSION,
  kind,
}));
const clusterWith = (spec: Partial<EtcdClusterSpec> = {}) => ({
  name: 'demo',
  namespace: 'shop',
  namespaceLabels: { plan: 'free' },
  spec: clusterSpec(spec),
});

const memory = (amount: string, more: Partial<EtcdPolicy['spec']> = {}) =>
  policy('gold', { defaults: { resources: { limits: { memory: amount } } }, ...more });
const patching = (operation: EtcdPolicyPatchOperation, more: Partial<EtcdPolicy['spec']> = {}) =>
  policy('house', { patches: [{ target: 'EtcdMember', operations: [operation] }], ...more });
const impossible = { op: 'remove', path: '/spec/template/spec/nothing' } as const;

describe('a new cluster', () => {
  test('shows its defaults and violations, even if it would not be created', () => {
    const free = policy('free', { limits: { replicas: [0, 1] } });
    assert.deepEqual(previewCluster(steps, clusterWith(), [memory('1Gi'), free]), {
      given: { 'resources.limits.memory': 'gold' },
      refused: { free: 'spec.replicas 3 (allowed: 0, 1)' },
      audited: { refused: {}, given: {} },
      broken: [],
    });
  });

  test('shows separately what Audit policies would do', () => {
    const audit = memory('1Gi', { mode: 'Audit', limits: { replicas: [1] } });
    const { given, refused, audited } = previewCluster(steps, clusterWith(), [audit]);
    assert.deepEqual([given, refused], [{}, {}]);
    assert.deepEqual(audited, {
      refused: { gold: 'spec.replicas 3 (allowed: 1)' },
      given: { gold: 'resources.limits.memory' },
    });
  });

  for (const mode of ['Enforce', 'Audit'] as const) {
    test(`shows broken patches of ${mode} policies, even if a limit rejects the spec`, () => {
      const broken = patching(impossible, { mode, limits: { replicas: [1] } });
      const [problem, ...others] = previewCluster(steps, clusterWith(), [broken]).broken;
      assert.match(problem ?? '', /EtcdPolicy house, patch of EtcdMember: .* the path does not exist/);
      assert.deepEqual(others, []);
    });
    test(`shows a broken EtcdCluster patch only once in ${mode} mode`, () => {
      const patches = [
        { target: 'EtcdCluster' as const, operations: [{ op: 'remove' as const, path: '/spec/nothing' }] },
      ];
      const { broken, audited } = previewCluster(steps, clusterWith(), [policy('house', { mode, patches })]);
      assert.equal(broken.length, 1);
      assert.match(broken[0] ?? '', /EtcdPolicy house: the operation remove \/spec\/nothing does not apply/);
      assert.deepEqual(audited.given, {});
    });
  }
});

test('snapshots are checked against the limits of the policies that match their namespace', () => {
  const stores = { limits: { storeIdentities: ['Secret'] } };
  const policies = [
    policy('free', stores),
    policy('try', { ...stores, mode: 'Audit' }),
    policy('paid', { ...stores, match: { namespaces: { matchLabels: { plan: 'paid' } } } }),
  ];
  const spec = { clusterRef: { name: 'demo' }, destination: { s3: { endpoint: 'https://s3.example', bucket: 'b' } } };
  const { refused, audited } = previewObject('EtcdSnapshot', { ...clusterWith(), spec }, policies);
  const violation = 'store identity Node (allowed: Secret)';
  assert.deepEqual([refused, audited.refused], [{ free: violation }, { try: violation }]);
});

describe('a running cluster', () => {
  const rollout = (was: EtcdPolicy[], policies: EtcdPolicy[], spec: Partial<EtcdClusterSpec> = {}) =>
    previewRollout(steps, clusterWith(spec), was, policies);
  const change = { fields: ['resources.limits.memory'], restarts: 3 };

  test('gets a changed default with its next edit', () => {
    assert.deepEqual(rollout([memory('1Gi')], [memory('2Gi')]), { atOnce: undefined, nextEdit: change });
  });

  test('gets it in waves with existing: Change', () => {
    const next = memory('2Gi', { existing: 'Change' });
    assert.deepEqual(rollout([memory('1Gi')], [next]), { atOnce: change, nextEdit: undefined });
  });

  test('loses the defaults of a removed policy with its next edit', () => {
    assert.deepEqual(rollout([memory('1Gi')], [policy('other')]), { atOnce: undefined, nextEdit: change });
  });

  test('does not restart for an equivalent quantity or for a label', () => {
    const next = memory('1024Mi', {
      existing: 'Change',
      defaults: { resources: { limits: { memory: '1024Mi' } }, additionalMetadata: { labels: { team: 'a' } } },
    });
    assert.equal(rollout([memory('1Gi')], [next]).atOnce?.restarts, 0);
  });

  test('lists a field once if the policy sets the whole field', () => {
    const peer = { certManager: { issuerRef: { name: 'etcd', kind: 'Issuer' as const } } };
    const { atOnce } = rollout([policy('any')], [policy('tls', { existing: 'Change', defaults: { tls: { peer } } })]);
    assert.deepEqual(atOnce, { fields: ['tls.peer'], restarts: 3 });
  });

  test('restarts for an EtcdMember patch', () => {
    const runtimeClass = { op: 'add', path: '/spec/template/spec/runtimeClassName', value: 'gvisor' } as const;
    const { atOnce } = rollout([policy('any')], [patching(runtimeClass, { existing: 'Change' })]);
    assert.deepEqual(atOnce, { fields: ['patches'], restarts: 3 });
  });

  test('is not changed by a limit, by unchanged policies, or by a default for a field that the user has set', () => {
    const unchanged = { atOnce: undefined, nextEdit: undefined };
    const strict = memory('1Gi', { limits: { replicas: [1] } });
    assert.deepEqual(rollout([strict], [strict]), unchanged);
    assert.deepEqual(rollout([], [policy('free', { limits: { replicas: [1] } })]), unchanged);
    const own = { resources: { limits: { memory: '4Gi' } } };
    assert.deepEqual(rollout([memory('1Gi')], [memory('2Gi', { existing: 'Change' })], own), unchanged);
  });

  test('has no preview if the previous policies are broken, since its current state is unknown', () => {
    const patches = [
      { target: 'EtcdCluster' as const, operations: [{ op: 'remove' as const, path: '/spec/nothing' }] },
    ];
    const { atOnce } = rollout([policy('house', { patches })], [memory('2Gi', { existing: 'Change' })]);
    assert.equal(atOnce, undefined);
  });
});
