import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { effectiveSpec, type PolicyContribution } from './effective.ts';
import { clusterSpec } from './policy.fixture.ts';

const contribution = (name: string, of: Omit<PolicyContribution, 'name' | 'order'>, order = 0): PolicyContribution => ({
  name,
  order,
  ...of,
});

describe('defaults', () => {
  test('are merged into maps key by key, and record which policy set each field', () => {
    const cluster = clusterSpec({ resources: { requests: { cpu: '1' } } });
    const { spec, origins } = effectiveSpec(cluster, [
      contribution('gold', {
        defaults: { resources: { requests: { cpu: '2', memory: '1Gi' } }, priorityClassName: 'data' },
      }),
    ]);
    assert.deepEqual(spec.resources, { requests: { cpu: '1', memory: '1Gi' } });
    assert.equal(spec.priorityClassName, 'data');
    assert.deepEqual(origins, { 'resources.requests.memory': 'gold', priorityClassName: 'gold' });
  });

  test("enable continuous backup to the user's destination, and keep the user's settings for it", () => {
    const own = { schedule: '0 * * * *', destination: { pvc: { claimName: 'mine' } } };
    const apply = (user: object, continuous: object) =>
      effectiveSpec(clusterSpec({ backup: { ...own, ...user } }), [
        contribution('bank', {
          defaults: { backup: { ...own, destination: { pvc: { claimName: 'theirs' } }, continuous } },
        }),
      ]);
    assert.deepEqual(apply({}, {}).spec.backup, { ...own, continuous: {} });
    assert.deepEqual(apply({}, {}).origins, { 'backup.continuous': 'bank' });
    const { spec } = apply({ continuous: { keepFor: '1d' } }, { keepFor: '30d', flushInterval: '5s' });
    assert.deepEqual(spec.backup?.continuous, { keepFor: '1d', flushInterval: '5s' });
  });

  test("never mix a policy's certificates with the user's", () => {
    const tls = { client: { serverSecretRef: { name: 'mine' } } };
    const { spec } = effectiveSpec(clusterSpec({ tls }), [
      contribution('bank', {
        defaults: {
          tls: {
            client: { certManager: { serverIssuerRef: { name: 'ca' } } },
            peer: { certManager: { issuerRef: { name: 'ca' } } },
          },
        },
      }),
    ]);
    assert.deepEqual(spec.tls, { ...tls, peer: { certManager: { issuerRef: { name: 'ca' } } } });
  });

  test('from the policy with the higher order win, and ties go to the later name', () => {
    const repository = (name: string) => ({ defaults: { image: { repository: name } } });
    const of = (...contributions: PolicyContribution[]) =>
      effectiveSpec(clusterSpec(), contributions).spec.image?.repository;
    assert.equal(of(contribution('a', repository('high'), 1), contribution('b', repository('low'))), 'high');
    assert.equal(of(contribution('b', repository('later')), contribution('a', repository('earlier'))), 'later');
  });

  test("never set a request above the user's limit or a limit below the user's request", () => {
    const resources = (cluster: object) =>
      effectiveSpec(clusterSpec({ resources: cluster }), [
        contribution('gold', { defaults: { resources: { requests: { memory: '1Gi' }, limits: { memory: '2Gi' } } } }),
      ]).spec.resources;
    assert.deepEqual(resources({ limits: { memory: '512Mi' } }), {
      requests: { memory: '512Mi' },
      limits: { memory: '512Mi' },
    });
    assert.deepEqual(resources({ requests: { memory: '3Gi' } }), {
      requests: { memory: '3Gi' },
      limits: { memory: '3Gi' },
    });
  });

  test('do not modify the input spec', () => {
    const cluster = clusterSpec();
    effectiveSpec(cluster, [contribution('a', { defaults: { nodeSelector: { disk: 'ssd' } } })]);
    assert.deepEqual(cluster, clusterSpec());
  });
});

describe('EtcdCluster patches', () => {
  const patch = (...operations: NonNullable<PolicyContribution['patches']>[number]['operations']) => ({
    patches: [{ target: 'EtcdCluster' as const, operations }],
  });
  const add = { op: 'add' as const, path: '/spec/nodeSelector/disk', value: 'nvme' };

  test('apply after the defaults, so that a default can create the parent', () => {
    const { spec, origins } = effectiveSpec(clusterSpec(), [
      contribution('a', { defaults: { nodeSelector: {} }, ...patch(add) }),
    ]);
    assert.deepEqual(spec.nodeSelector, { disk: 'nvme' });
    assert.equal(origins['nodeSelector.disk'], 'a');
  });

  test('apply atomically and report the operation that failed', () => {
    const { spec, problem } = effectiveSpec(clusterSpec(), [
      contribution('a', patch({ op: 'replace', path: '/spec/version', value: '3.6.17' }, add)),
    ]);
    assert.equal(spec.version, '3.6.16');
    assert.equal(
      problem,
      'EtcdPolicy a: the operation add /spec/nodeSelector/disk does not apply: its parent does not exist; correct the policy',
    );
  });

  test('are skipped if a test operation fails', () => {
    const test = { op: 'test' as const, path: '/spec/replicas', value: 5 };
    const { spec, problem } = effectiveSpec(clusterSpec({ nodeSelector: {} }), [contribution('a', patch(test, add))]);
    assert.deepEqual([spec.nodeSelector, problem], [{}, undefined]);
  });

  for (const [path, value] of [
    ['/spec/replicas', 5],
    ['/spec/storage/medium', 'Memory'],
    ['/spec/recovery', {}],
    ['/spec/takeover', {}],
    ['/spec/auth', { jwt: {} }],
    ['/spec/bootstrap', {}],
    ['/spec', {}],
  ] as const) {
    test(`may not change ${path}, which only the user controls`, () => {
      const { problem } = effectiveSpec(clusterSpec(), [contribution('a', patch({ op: 'add', path, value }))]);
      assert.match(problem ?? '', /a patch may not change spec\.[a-z.]+; correct the policy/);
    });
  }
});
