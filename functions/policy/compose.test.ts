/** Checks that policies fail closed, by running the whole pipeline with Crossplane's repeated calls to each step. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdCluster, EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdPolicy, EtcdPolicyPatchTarget } from '../../api/generated/etcdpolicy.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { EFFECTIVE_SPEC_KEY } from '../composing/cluster.ts';
import type { Compose, Resource } from '../composing/protocol.ts';
import type { PipelineResult } from '../run-pipeline.ts';
import { compose, stepOf } from '../steps.ts';
import { POLICY_CRD } from './pipeline.ts';
import { clusterSpec, namespaceWith, policy, reconcile } from './policy.fixture.ts';

type Resources = Record<string, Resource>;

const keys = ({ desired }: PipelineResult): string[] => Object.keys(desired.resources ?? {}).sort();
const condition = ({ conditions }: PipelineResult, type = 'Accepted'): string => {
  const found = conditions.find((reported) => reported.type === type);
  return `${found?.status} ${found?.reason}`;
};
const memberSpec = (resources: Resources | undefined, ordinal = 0): EtcdMember['spec'] | undefined =>
  (resources?.[`member-${ordinal}`]?.resource as EtcdMember | undefined)?.spec;
const quorumIn = (resources: Resources | undefined): EtcdQuorum => resources?.quorum?.resource as EtcdQuorum;
const without = (resources: Resources, pattern: RegExp): Resources =>
  Object.fromEntries(Object.entries(resources).filter(([key]) => !pattern.test(key)));

const RUNNING = { phase: 'Running', clusterID: 'c1' };

/** The objects of a cluster that was created under these policies. */
const created = (cluster: EtcdClusterSpec, policies: EtcdPolicy[], status: object = RUNNING): Resources => {
  const { resources } = reconcile({ claim: cluster, policies }).desired;
  return { ...resources, quorum: { resource: { ...quorumIn(resources), status } } };
};

const needsTls = policy('bank', { limits: { required: ['tls.client'] } });
const tls = { client: { serverSecretRef: { name: 'server' } } };
const store = { s3: { endpoint: 'https://s3.example.org', bucket: 'b', key: 'k' } };
const backup = { schedule: '0 * * * *', destination: store };
const memory = { defaults: { resources: { limits: { memory: '777Mi' } } } };
const brokenPatch = (target: EtcdPolicyPatchTarget, more: Partial<EtcdPolicy['spec']> = {}) =>
  policy('house', { patches: [{ target, operations: [{ op: 'remove', path: '/spec/nothing' }] }], ...more });

/** Uses every step that creates objects. */
const full = clusterSpec({
  backup,
  networkPolicy: {},
  defragmentation: { schedule: '0 3 * * *' },
  tls: { peer: { certManager: { issuerRef: { name: 'ca' } } } },
});

describe('a new cluster', () => {
  const refusals: readonly (readonly [string, EtcdPolicy, string])[] = [
    ['a limit', policy('free', { limits: { replicas: [1] } }), 'PolicyRefused'],
    ['a required field', needsTls, 'PolicyRefused'],
    ...(['EtcdCluster', 'EtcdMember', 'Service', 'EtcdSnapshotSchedule'] as const).map(
      (target) => [`a broken patch of ${target}`, brokenPatch(target), 'PolicyBroken'] as const,
    ),
  ];
  const specs = [
    full,
    { ...full, bootstrap: { restore: { source: store } } },
    { ...full, takeover: { service: 'old' } },
  ] as EtcdClusterSpec[];
  for (const [cause, refusing, reason] of refusals) {
    test(`gets no objects because of ${cause}, even for a restore or takeover`, () => {
      for (const cluster of specs) {
        const first = reconcile({ claim: cluster, policies: [refusing] });
        for (const result of [first, reconcile({ claim: cluster, policies: [refusing], after: first })]) {
          assert.deepEqual(keys(result), []);
          assert.deepEqual([condition(result), condition(result, 'Stalled')], [`False ${reason}`, `True ${reason}`]);
        }
      }
    });
  }

  test('is re-evaluated after a minute while it is rejected, and starts once the spec or the policy is fixed', () => {
    const after = reconcile({ claim: clusterSpec(), policies: [needsTls] });
    assert.equal(after.ttlSeconds, 60);
    for (const result of [
      reconcile({ claim: clusterSpec({ tls }), policies: [needsTls], after }),
      reconcile({ claim: clusterSpec(), policies: [policy('bank', { ...needsTls.spec, defaults: { tls } })], after }),
    ]) {
      assert.equal(condition(result), 'True Accepted');
      assert.equal(memberSpec(result.desired.resources)?.tls?.client?.secretName, 'server');
    }
  });

  test('has the defaults in its first EtcdMember, and records them in its first EtcdQuorum', () => {
    const { resources } = reconcile({ claim: clusterSpec(), policies: [policy('gold', memory)] }).desired;
    assert.equal(memberSpec(resources)?.template.spec.containers[0]?.resources?.limits?.memory, '777Mi');
    assert.equal(quorumIn(resources).spec.policy?.given?.[0]?.name, 'gold');
  });

  test('starts if the installation has no policy, or no EtcdPolicy CRD', () => {
    for (const others of [[POLICY_CRD, namespaceWith()], []]) {
      const result = reconcile({ claim: clusterSpec(), policies: [], others });
      assert.ok(keys(result).includes('member-0'));
      assert.equal(condition(result, 'PolicyCompliant'), 'Unknown PolicyMissing');
    }
  });

  test('stays rejected when a custom function replaces the effective spec and adds an object', () => {
    const custom: Compose = (request) =>
      compose(
        stepOf(request) === 'Members'
          ? {
              ...request,
              context: { ...request.context, [EFFECTIVE_SPEC_KEY]: { spec: clusterSpec() } },
              desired: { ...request.desired, resources: { custom: { resource: { kind: 'ConfigMap' } } } },
            }
          : request,
      );
    const result = reconcile({ claim: clusterSpec(), policies: [needsTls] }, custom);
    assert.deepEqual([keys(result), condition(result)], [[], 'False PolicyRefused']);
  });

  test('stays rejected despite an EtcdQuorum that has neither spec.policy nor members', () => {
    const observed = without(created(clusterSpec(), [], { phase: 'Pending' }), /^member/);
    const result = reconcile({ claim: clusterSpec(), policies: [needsTls], observed });
    assert.deepEqual([keys(result), condition(result)], [[], 'False PolicyRefused']);
  });

  const old = quorumIn(created(clusterSpec(), [policy('any')]));
  const leftovers = {
    'is being deleted': { deletionTimestamp: '2030-01-01T00:00:00Z' },
    'awaits garbage collection': { ownerReferences: [{ uid: 'deleted', controller: true }] },
  };
  for (const [state, metadata] of Object.entries(leftovers)) {
    test(`stays rejected despite a deleted cluster's EtcdQuorum that ${state}`, () => {
      const others = [POLICY_CRD, namespaceWith(), { ...old, metadata: { ...old.metadata, ...metadata } }];
      const result = reconcile({ claim: clusterSpec(), policies: [needsTls], others });
      assert.deepEqual([keys(result), condition(result)], [[], 'False PolicyRefused']);
    });
  }

  test('gets no EtcdMember when it resumes from retained volumes while a patch is broken', () => {
    const returning = { clusterID: 'c1', phase: 'Resuming', returning: { members: ['demo-0'] } };
    const observed = without(created(clusterSpec(), [policy('any')], returning), /^member/);
    const policies = [brokenPatch('EtcdMember', { existing: 'Change' })];
    assert.deepEqual(keys(reconcile({ claim: clusterSpec(), policies, observed })), Object.keys(observed).sort());
  });
});

describe('nothing is created or deleted', () => {
  for (const name of ['policy-definition', 'policies', 'namespace', 'quorum']) {
    test(`if the requirement ${name} is never delivered`, () => {
      const withholding: Compose = (request) => {
        const { [name]: _, ...requiredResources } = request.requiredResources ?? {};
        return compose({ ...request, requiredResources });
      };
      const { fatal } = reconcile({ claim: clusterSpec(), policies: [policy('any')] }, withholding);
      assert.match(fatal ?? '', /has not been evaluated against the EtcdPolicies/);
    });
  }

  test('while the Namespace is not found and a policy selects namespaces by label', () => {
    const match = { namespaces: { matchLabels: { plan: 'bank' } } };
    const run = { claim: clusterSpec(), others: [POLICY_CRD] };
    const { fatal } = reconcile({ ...run, policies: [policy('bank', { ...needsTls.spec, match })] });
    assert.match(fatal ?? '', /Namespace "shop" was not found/);
    assert.equal(condition(reconcile({ ...run, policies: [policy('any')] })), 'True Accepted');
  });

  test('if a rejected cluster has members but no EtcdQuorum and no known cluster ID', () => {
    const observed = without(created(clusterSpec(), []), /^quorum/);
    const result = reconcile({ claim: clusterSpec(), policies: [needsTls], observed });
    assert.match(result.fatal ?? '', /spec\.tls\.client missing/);
    assert.equal(condition(result), 'False PolicyRefused');
  });
});

describe('a running cluster that a policy would reject keeps its objects', () => {
  const policies = [needsTls, policy('gold', memory)];
  const unrecorded = created(clusterSpec(), []);
  const recorded = created(clusterSpec(), [policy('any')]);
  const member = unrecorded['member-0']?.resource;
  const cases: Record<string, Partial<Parameters<typeof reconcile>[0]>> = {
    'if its EtcdQuorum has no spec.policy': { observed: unrecorded },
    'if its EtcdQuorum records the violating spec': { observed: recorded },
    'if its EtcdQuorum has lost its status': { observed: created(clusterSpec(), [], {}) },
    'if it was orphaned and reapplied': { others: [POLICY_CRD, namespaceWith(), quorumIn(unrecorded)] },
    'if its EtcdQuorum is lost': { observed: without(recorded, /^quorum/), status: RUNNING, policies: [needsTls] },
    'if only a member records the cluster ID': {
      observed: { ...without(recorded, /^quorum/), 'member-0': { resource: { ...member, status: RUNNING } } },
      policies: [needsTls],
    },
  };
  for (const [when, run] of Object.entries(cases)) {
    test(when, () => {
      const result = reconcile({ claim: clusterSpec(), policies, ...run });
      assert.deepEqual(keys(result), Object.keys(unrecorded).sort());
      assert.deepEqual(memberSpec(result.desired.resources), memberSpec(unrecorded));
      assert.equal(condition(result, 'PolicyCompliant'), 'False PolicyViolated');
    });
  }
});

test('a running cluster keeps a required default that a policy with existing: Change no longer provides', () => {
  const observed = created(clusterSpec(), [needsTls, policy('gold', { defaults: { backup, tls } })]);
  const policies = [policy('bank', { limits: { required: ['backup'] } }), policy('gold', { existing: 'Change' })];
  const result = reconcile({ claim: clusterSpec(), policies, observed });
  assert.deepEqual([keys(result), condition(result)], [Object.keys(observed).sort(), 'False PolicyRefused']);
});

describe('while a patch is broken, a running cluster', () => {
  const sandbox = { op: 'add', path: '/spec/template/spec/runtimeClassName', value: 'gvisor' } as const;
  const working = policy('sandbox', { patches: [{ target: 'EtcdMember', operations: [sandbox] }] });
  const observed = created(clusterSpec(), [working]);

  test('copies the spec of its other members to replacements and new members', () => {
    const policies = [working, brokenPatch('EtcdMember', { existing: 'Change' })];
    const cluster = clusterSpec({ replicas: 5 });
    const { resources } = reconcile({ claim: cluster, policies, observed: without(observed, /member-0/) }).desired;
    const expected = created(cluster, [working]);
    for (const ordinal of [0, 1, 4]) assert.deepEqual(memberSpec(resources, ordinal), memberSpec(expected, ordinal));
  });

  test('gets no unpatched backup schedule', () => {
    const policies = [working, brokenPatch('EtcdSnapshotSchedule')];
    const result = reconcile({ claim: clusterSpec({ backup }), policies, observed });
    assert.deepEqual([keys(result), condition(result)], [Object.keys(observed).sort(), 'False PolicyBroken']);
  });

  test('recreates a deleted Service, because it cannot serve without it', () => {
    const policies = [working, brokenPatch('Service', { existing: 'Change' })];
    const result = reconcile({ claim: clusterSpec(), policies, observed: without(observed, /peer-service/) });
    assert.deepEqual(keys(result), Object.keys(observed).sort());
  });
});

describe('a running cluster whose members are all ready', () => {
  const conditions = (stalled: string): object[] => [
    { type: 'Ready', status: 'True', reason: 'Settled' },
    { type: 'Stalled', status: stalled, reason: stalled === 'True' ? 'RolloutHeld' : 'Settled' },
  ];
  const healthy = (stalled = 'False'): Resources =>
    created(clusterSpec({ tls }), [], { ...RUNNING, version: '3.6.16', conditions: conditions(stalled) });
  const unrelated = { kind: 'EtcdDefragPolicy', metadata: { name: 'demo-of-claim', namespace: 'shop' } };
  const run = (change: Partial<Parameters<typeof reconcile>[0]>): PipelineResult =>
    reconcile({ claim: clusterSpec({ tls }), policies: [], observed: healthy(), ...change });
  const outcome = (result: PipelineResult) => [condition(result, 'Stalled'), result.desired.composite?.ready];
  const broken = [brokenPatch('Service', { existing: 'Change' })];

  test('is ready', () => assert.deepEqual(outcome(run({})), ['False Settled', 'True']));

  for (const [reason, change] of Object.entries({
    RolloutHeld: { observed: healthy('True') },
    UpgradeRefused: { claim: clusterSpec({ tls, version: '3.4.0' }) },
    TlsRemovalRefused: { claim: clusterSpec() },
    PolicyRefused: {
      claim: clusterSpec({ tls, replicas: 5 }),
      policies: [policy('free', { limits: { replicas: [3] } })],
      observed: {
        ...healthy(),
        quorum: created(clusterSpec({ tls }), [policy('free')], quorumIn(healthy()).status).quorum ?? {},
      },
    },
    NameTaken: { claim: clusterSpec({ tls, defragmentation: {} }), others: [POLICY_CRD, namespaceWith(), unrelated] },
    PolicyBroken: { policies: broken },
  })) {
    test(`is not ready while it is stalled with ${reason}`, () =>
      assert.deepEqual(outcome(run(change)), [`True ${reason}`, 'False']));
  }

  test('reports a broken patch for its current generation, so that Argo CD and Flux stop waiting', () => {
    const observedGeneration = (stored: readonly object[]): unknown => {
      const status = { observedGeneration: 1, conditions: stored };
      const edited: Compose = (request) => {
        const resource = request.observed?.composite?.resource as EtcdCluster;
        const composite = { resource: { ...resource, metadata: { ...resource.metadata, generation: 2 } } };
        return compose({ ...request, observed: { ...request.observed, composite } });
      };
      const { desired } = reconcile(
        { claim: clusterSpec({ tls }), policies: broken, observed: healthy(), status },
        edited,
      );
      return (desired.composite?.resource as EtcdCluster | undefined)?.status?.observedGeneration;
    };
    assert.equal(observedGeneration(run({}).conditions), 1);
    assert.equal(observedGeneration(run({ policies: broken }).conditions), 2);
  });
});
