import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import { type Accepted, evaluatePolicies, type PolicyInput } from './decide.ts';
import { clusterSpec, policy } from './policy.fixture.ts';

const input = (overrides: Partial<PolicyInput>): PolicyInput => ({
  claim: clusterSpec(),
  namespace: 'shop',
  namespaceLabels: { plan: 'free' },
  policies: [],
  accepted: undefined,
  exists: false,
  ...overrides,
});

/** A cluster that was accepted under these policies. */
const running = (cluster = clusterSpec(), ...policies: EtcdPolicy[]): Accepted => {
  const { accepted } = evaluatePolicies(input({ claim: cluster, policies: [policy('any'), ...policies] }));
  assert.ok(accepted);
  return accepted;
};

const memory = (amount: string, more: Partial<EtcdPolicy['spec']> = {}) =>
  policy('gold', { defaults: { resources: { limits: { memory: amount } } }, ...more });

describe('a new cluster', () => {
  test('gets the defaults of the policies that match its namespace', () => {
    const others = { match: { namespaces: { matchLabels: { plan: 'paid' } } } };
    const { spec, status } = evaluatePolicies(
      input({ policies: [memory('1Gi'), policy('paid', { ...others, defaults: { priorityClassName: 'data' } })] }),
    );
    assert.deepEqual(spec, { ...clusterSpec(), resources: { limits: { memory: '1Gi' } } });
    assert.deepEqual(status, { matched: ['gold'], given: { 'resources.limits.memory': 'gold' } });
  });

  test('cannot use podMetadata for a key that the policy forbids', () => {
    const claim = clusterSpec({ podMetadata: { labels: { team: 'a', app: 'vault' }, annotations: { note: 'x' } } });
    const { refusal } = evaluatePolicies(
      input({ claim, policies: [policy('free', { limits: { metadata: ['team'] } })] }),
    );
    assert.match(refusal?.message ?? '', /spec\.podMetadata .* key app \(allowed: team\).* key note /);
  });

  test('is not created if it violates a limit, and the message names the field, value, policy and allowed values', () => {
    const { spec, refusal } = evaluatePolicies(input({ policies: [policy('free', { limits: { replicas: [0, 1] } })] }));
    assert.equal(spec, undefined);
    assert.deepEqual(refusal, {
      reason: 'PolicyRefused',
      message: 'EtcdPolicy free does not allow: spec.replicas 3 (allowed: 0, 1).',
    });
  });

  test('is not rejected because of a policy default, since limits only apply to user values', () => {
    const { spec } = evaluatePolicies(
      input({
        policies: [
          policy('mirror', { defaults: { image: { repository: 'registry.example/etcd' } } }),
          policy('strict', { limits: { imageRepositories: ['quay.io/coreos/etcd'] } }),
        ],
      }),
    );
    assert.equal(spec?.image?.repository, 'registry.example/etcd');
  });

  test('must get a required field from either the user or a policy', () => {
    const bank = policy('bank', { limits: { required: ['tls.peer'] } });
    assert.match(evaluatePolicies(input({ policies: [bank] })).refusal?.message ?? '', /spec\.tls\.peer missing/);
    const peer = policy('peer', { defaults: { tls: { peer: { secretRef: { name: 'peer' } } } } });
    assert.equal(evaluatePolicies(input({ policies: [bank, peer] })).refusal, undefined);
  });
});

describe('an existing cluster', () => {
  test('keeps its effective spec when a default changes, and its status lists what the next edit will change', () => {
    const accepted = running(clusterSpec(), memory('1Gi'));
    const { spec, status } = evaluatePolicies(input({ accepted, policies: [memory('2Gi')] }));
    assert.equal(spec?.resources?.limits?.memory, '1Gi');
    assert.deepEqual(status.waiting, { gold: 'resources.limits.memory' });
  });

  test('gets the new default when its user edits it, but not when it is scaled', () => {
    const accepted = running(clusterSpec(), memory('1Gi'));
    const after = (cluster: PolicyInput['claim']) =>
      evaluatePolicies(input({ accepted, policies: [memory('2Gi')], claim: cluster }));
    assert.equal(after(clusterSpec({ replicas: 5 })).spec?.resources?.limits?.memory, '1Gi');
    assert.equal(after(clusterSpec({ replicas: 5 })).spec?.replicas, 5);
    assert.equal(after(clusterSpec({ options: {} })).spec?.resources?.limits?.memory, '2Gi');
  });

  test("gets the new default with existing: Change once it is in that policy's wave", () => {
    const accepted = running(clusterSpec(), memory('1Gi'));
    const policies = [memory('2Gi', { existing: 'Change' })];
    const inWave = (name: string) => {
      const { spec, status } = evaluatePolicies(input({ accepted, policies, waves: new Map([[name, 'Healthy']]) }));
      return [spec?.resources?.limits?.memory, status.waiting];
    };
    assert.deepEqual(inWave('silver'), ['1Gi', { gold: 'resources.limits.memory' }]);
    assert.deepEqual(inWave('gold'), ['2Gi', undefined]);
  });

  test('waits for a wave if two policy changes have an effect only together', () => {
    const silver = { ...memory('1Gi'), metadata: { name: 'silver' } };
    const accepted = running(clusterSpec(), memory('1Gi'), silver);
    const policies = ['gold', 'silver'].map((name) => policy(name, { existing: 'Change' }));
    const { spec, status } = evaluatePolicies(input({ accepted, policies }));
    assert.deepEqual([spec?.resources?.limits?.memory, Object.keys(status.waiting ?? {})], ['1Gi', ['silver']]);
  });

  test('waits for a wave before another default class replaces its volumes', () => {
    const claim = clusterSpec({ storage: { medium: '', replaceVolumes: true } });
    const disk = (storageClassName: string) =>
      policy('disk', { existing: 'Change', defaults: { storage: { storageClassName } } });
    const before = running(claim, disk('slow'));
    const { accepted, status } = evaluatePolicies(input({ claim, accepted: before, policies: [disk('fast')] }));
    assert.deepEqual([accepted, status.waiting], [before, { disk: 'storage.storageClassName' }]);
  });

  test('keeps the last accepted spec when an edit is rejected, and can only be scaled within the limits', () => {
    const free = policy('free', { limits: { replicas: [0, 1], priorityClasses: [] } });
    const accepted = running(clusterSpec({ replicas: 1 }), free);
    const {
      spec,
      refusal,
      accepted: next,
    } = evaluatePolicies(input({ accepted, policies: [free], claim: clusterSpec({ replicas: 5 }) }));
    assert.equal(spec?.replicas, 1);
    assert.match(refusal?.message ?? '', /spec\.replicas 5 \(allowed: 0, 1\)\. The cluster keeps/);
    assert.deepEqual(next, accepted);
  });

  test('can keep values that predate a limit while its other fields are edited', () => {
    const accepted = running(clusterSpec({ priorityClassName: 'high' }));
    const strict = policy('strict', { limits: { priorityClasses: [] } });
    const cluster = clusterSpec({ priorityClassName: 'high', options: {} });
    const { refusal, compliance } = evaluatePolicies(input({ accepted, policies: [strict], claim: cluster }));
    assert.equal(refusal, undefined);
    assert.deepEqual(compliance, {
      status: 'False',
      reason: 'PolicyViolated',
      message: 'EtcdPolicy strict does not allow: spec.priorityClassName high (allowed: none).',
    });
  });

  test('gets a size that the user has lowered at once, so that a preview of a reverted expansion is right', () => {
    const accepted = running(clusterSpec({ storage: { size: '2Gi' } }), memory('1Gi'));
    const claim = clusterSpec({ storage: { size: '1Gi' } });
    assert.equal(evaluatePolicies(input({ policies: [memory('1Gi')], claim, accepted })).spec?.storage?.size, '1Gi');
  });

  test('is not told that a policy in mode Audit forbids what it only reports', () => {
    const audit = policy('strict', { mode: 'Audit', limits: { priorityClasses: [] } });
    const { compliance } = evaluatePolicies(
      input({ policies: [audit], claim: clusterSpec({ priorityClassName: 'high' }) }),
    );
    assert.equal(
      compliance.message,
      'EtcdPolicy strict would not allow in mode Enforce: spec.priorityClassName high (allowed: none).',
    );
  });

  test('keeps its policy values when every policy is deleted, even after an edit', () => {
    const accepted = running(clusterSpec(), memory('1Gi'));
    const cluster = clusterSpec({ options: {} });
    const { spec, compliance, accepted: next } = evaluatePolicies(input({ accepted, policies: [], claim: cluster }));
    assert.equal(spec?.resources?.limits?.memory, '1Gi');
    assert.equal(compliance.status, 'Unknown');
    assert.match(compliance.message ?? '', /keeps the values that it received from these policies: gold/);
    assert.deepEqual(next, { claim: cluster, given: accepted.given });
  });

  test('keeps its effective spec when a patch is broken', () => {
    const accepted = running(clusterSpec(), memory('1Gi'));
    const patches = [
      { target: 'EtcdCluster' as const, operations: [{ op: 'remove' as const, path: '/spec/nothing' }] },
    ];
    const { spec, refusal } = evaluatePolicies(
      input({
        accepted,
        policies: [memory('2Gi', { existing: 'Change', patches })],
        claim: clusterSpec({ options: {} }),
      }),
    );
    assert.equal(spec?.resources?.limits?.memory, '1Gi');
    assert.equal(refusal?.reason, 'PolicyBroken');
  });

  test('keeps its storage class and never gets smaller volumes', () => {
    const storage = (storageClassName: string, size: string) =>
      policy('disk', { defaults: { storage: { storageClassName, size } } });
    const accepted = running(clusterSpec(), storage('slow', '10Gi'));
    const { spec } = evaluatePolicies(
      input({ accepted, policies: [storage('fast', '5Gi')], claim: clusterSpec({ options: {} }) }),
    );
    assert.deepEqual(spec?.storage, { medium: '', storageClassName: 'slow', size: '10Gi' });
  });

  test('gets a corrected default, even for its volumes, until it is bootstrapped', () => {
    const storage = (storageClassName: string) => policy('disk', { defaults: { storage: { storageClassName } } });
    const accepted = running(clusterSpec(), storage('fsat'));
    const classIf = (unbootstrapped: boolean) =>
      evaluatePolicies(input({ accepted, unbootstrapped, policies: [storage('fast')] })).spec?.storage
        ?.storageClassName;
    assert.deepEqual([classIf(true), classIf(false)], ['fast', 'fsat']);
  });

  test('keeps its default 1Gi volumes when a policy sets a smaller size', () => {
    const small = policy('disk', { defaults: { storage: { size: '500Mi' } }, existing: 'Change' });
    assert.equal(
      evaluatePolicies(input({ accepted: running(), policies: [small], waves: new Map([['disk', 'Healthy']]) })).spec
        ?.storage?.size,
      '1Gi',
    );
  });

  test('is still rendered if its EtcdQuorum is lost, even if it violates a limit', () => {
    const free = policy('free', { limits: { replicas: [0, 1] } });
    const { spec, refusal } = evaluatePolicies(input({ exists: true, policies: [free] }));
    assert.equal(spec?.replicas, 3);
    assert.equal(refusal?.reason, 'PolicyRefused');
  });
});

test('Audit mode rejects and changes nothing, but reports what it would do', () => {
  const audit = memory('1Gi', { mode: 'Audit', limits: { replicas: [1] } });
  const { spec, refusal, compliance, status } = evaluatePolicies(input({ policies: [audit] }));
  assert.deepEqual([spec, refusal, compliance.status], [clusterSpec(), undefined, 'False']);
  assert.deepEqual(status, {
    matched: ['gold'],
    violations: { gold: 'spec.replicas 3 (allowed: 1)' },
    audited: { gold: 'resources.limits.memory' },
  });
});
