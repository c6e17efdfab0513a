import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { describe, test } from 'node:test';
import { parse } from 'yaml';
import type { EtcdClusterSpec } from '../api/generated/etcdcluster.gen.ts';
import type { EtcdMember } from '../api/generated/etcdmember.gen.ts';
import { ANNOTATIONS, API_VERSION, memberName } from '../api/names.ts';
import { omitUndefined } from '../api/util/omit-undefined.ts';
import { fc } from '../test/tools/property.ts';
import { asRecord, EFFECTIVE_SPEC_KEY } from './composing/cluster.ts';
import type { Resource, RunFunctionRequest, RunFunctionResponse } from './composing/protocol.ts';
import { INPUT_API_VERSION } from './composing/step-input.ts';
import { encodeResponse } from './server/run-function.ts';
import { compose, type StepName, stepNames } from './steps.ts';

const UID = '7d2f1c52-0001-4000-8000-000000000001';
const root = join(import.meta.dirname, '..');

type Environment = {
  spec?: object;
  status?: object;
  metadata?: object;
  observed?: Record<string, object>;
  required?: object[];
  context?: Record<string, unknown>;
  desired?: RunFunctionRequest['desired'];
  input?: object;
};

const request = (step: StepName, environment: Environment = {}): RunFunctionRequest => ({
  tag: 'opaque',
  input: { apiVersion: INPUT_API_VERSION, kind: step, ...environment.input },
  observed: {
    composite: {
      resource: {
        apiVersion: API_VERSION,
        kind: 'EtcdCluster',
        metadata: { name: 'demo', namespace: 'team-a', uid: UID, generation: 4, ...environment.metadata },
        spec: { version: '3.6.16', ...environment.spec },
        ...omitUndefined({ status: environment.status }),
      },
    },
    resources: Object.fromEntries(
      Object.entries(environment.observed ?? {}).map(([key, resource]) => [key, { resource }]),
    ),
  },
  ...(environment.required === undefined
    ? {}
    : { requiredResources: { members: environment.required.map((resource) => ({ resource })) } }),
  ...omitUndefined({ context: environment.context, desired: environment.desired }),
});

const existing = (ordinal: number, phase?: string, more: { metadata?: object; status?: object } = {}): object => ({
  apiVersion: API_VERSION,
  kind: 'EtcdMember',
  metadata: {
    labels: { 'etcd-operator.cozystack.io/member': `demo-${ordinal}` },
    name: memberName('demo', ordinal),
    namespace: 'team-a',
    ...more.metadata,
  },
  spec: { clusterName: 'demo' },
  ...(phase === undefined
    ? {}
    : { status: { phase, clusterUID: UID, conditions: [ready(phase === 'Voter')], ...more.status } }),
});
const ready = (is: boolean) => ({ type: 'Ready', status: is ? 'True' : 'False', reason: 'Serving', message: '' });

const quorumWith = (
  conditions: Record<string, string>,
  more: { spec?: object; status?: object; generation?: number } = {},
) => ({
  apiVersion: API_VERSION,
  kind: 'EtcdQuorum',
  metadata: { name: 'demo', generation: more.generation ?? 1 },
  spec: { replicas: 3, version: '3.6.16', medium: '', ...more.spec },
  status: {
    phase: 'Running',
    clusterID: 'ef37ad9dc622a7c4',
    version: '3.6.16',
    observedGeneration: 1,
    conditions: Object.entries(conditions).map(([type, status]) => ({ type, status, reason: 'Settled', message: 'x' })),
    ...more.status,
  },
});
const SETTLED = { Ready: 'True', Available: 'True', Progressing: 'False', Degraded: 'False', Stalled: 'False' };

const settled: Environment = {
  observed: {
    quorum: quorumWith(SETTLED),
    'member-0': existing(0, 'Voter'),
    'member-1': existing(1, 'Voter'),
    'member-2': existing(2, 'Voter'),
  },
};

const keys = (response: RunFunctionResponse): string[] => Object.keys(response.desired?.resources ?? {}).sort();
const memberKeys = (response: RunFunctionResponse): string[] =>
  keys(response).filter((key) => key.startsWith('member-'));
const resource = <T = Record<string, never>>(response: RunFunctionResponse, key: string): T =>
  response.desired?.resources?.[key]?.resource as T;
const pod = (response: RunFunctionResponse, key = 'member-0'): EtcdMember['spec']['template']['spec'] =>
  resource<EtcdMember>(response, key).spec.template.spec;
const statusOf = (response: RunFunctionResponse): { readonly [key: string]: unknown } =>
  asRecord(asRecord(response.desired?.composite?.resource).status);
const conditionOf = (response: RunFunctionResponse, type: string) =>
  response.conditions?.find((condition) => condition.type === type);
const fatal = (response: RunFunctionResponse): string | undefined =>
  response.results?.find(({ severity }) => severity === 'Fatal')?.message;

/**
 * The steps that render from the effective spec. `Policy` computes that spec, and the others operate on objects that
 * these steps have composed.
 */
const clusterSteps = stepNames.filter(
  (step) => !['Policy', 'Certificates', 'Overrides', 'CurrentStatus'].includes(step),
);

describe('every step', () => {
  for (const step of clusterSteps) {
    test(`${step} returns the tag and preserves the output of other steps`, () => {
      const foreign: Resource = {
        resource: { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'theirs' } },
        ready: 'True',
        connectionDetails: { secret: new Uint8Array([1, 2, 3]) },
      };
      const response = compose(
        request(step, {
          context: { theirs: { a: 1 } },
          desired: { composite: { resource: { status: { theirs: 'kept' } } }, resources: { theirs: foreign } },
        }),
      );
      assert.equal(response.tag, 'opaque');
      assert.deepEqual(response.desired?.resources?.theirs, foreign);
      assert.deepEqual(response.context, { theirs: { a: 1 } });
      assert.equal(statusOf(response).theirs, 'kept');
    });

    test(`${step} rejects a spec that it cannot render, and explains the fix`, () => {
      assert.match(
        fatal(compose(request(step, { spec: { version: 'v3.6' } }))) ?? '',
        /spec\.version is "v3\.6"; set it to/,
      );
      assert.match(fatal(compose(request(step, { metadata: { name: undefined } }))) ?? '', /no metadata\.name/);
      assert.match(fatal(compose(request(step, { spec: { replicas: 2.5 } }))) ?? '', /spec\.replicas is 2\.5/);
      assert.match(fatal(compose({})) ?? '', /input has apiVersion unset and kind unset; use apiVersion/);
    });

    test(`${step} rejects a field of the wrong type, which only a policy step can cause`, () => {
      const context = { [EFFECTIVE_SPEC_KEY]: { spec: { version: '3.6.16', topologySpreadConstraints: {} } } };
      assert.match(
        fatal(compose(request(step, { context }))) ?? '',
        /spec\.topologySpreadConstraints in the effective spec is \{\}; it must be a list of objects/,
      );
    });

    test(`${step} rejects an unknown renderVersion, because a different rendering could restart every cluster`, () => {
      assert.match(
        fatal(compose(request(step, { input: { renderVersion: 2 } }))) ?? '',
        /renderVersion is 2.*only supports 1 to 1/,
      );
      assert.equal(fatal(compose(request(step, { input: { renderVersion: 1 } }))), undefined);
    });

    test(`${step} sets a TTL of seconds during a change, and of a minute otherwise`, () => {
      assert.equal(compose(request(step)).ttlSeconds, 5);
      assert.equal(compose(request(step, settled)).ttlSeconds, 60);
      const unsettled: [why: string, change: Environment][] = [
        [
          'the controller reports progress',
          { observed: { ...settled.observed, quorum: quorumWith({ ...SETTLED, Progressing: 'True' }) } },
        ],
        ['it is not ready', { observed: { ...settled.observed, quorum: quorumWith({ ...SETTLED, Ready: 'False' }) } }],
        [
          'the controller has not observed the latest spec',
          { observed: { ...settled.observed, quorum: quorumWith(SETTLED, { generation: 2 }) } },
        ],
        ['spec.replicas changed', { spec: { replicas: 5 } }],
        ['spec.version changed', { spec: { version: '3.6.17' } }],
        ['there is a surplus member', { observed: { ...settled.observed, 'member-3': existing(3, 'Voter') } }],
        [
          'a member is being deleted',
          {
            observed: {
              ...settled.observed,
              'member-1': existing(1, 'Voter', { metadata: { deletionTimestamp: 'now' } }),
            },
          },
        ],
        [
          'Crossplane dropped events',
          { status: { conditions: [{ type: 'Responsive', status: 'False', reason: 'WatchCircuitOpen' }] } },
        ],
      ];
      for (const [why, change] of unsettled) {
        assert.equal(compose(request(step, { ...settled, ...change })).ttlSeconds, 5, why);
      }
    });

    test(`${step} sets a TTL of an hour once a poll has confirmed the last change`, () => {
      const lastTransitionTime = '2030-01-01T00:00:00Z';
      const conditions = Object.entries(SETTLED).map(([type, status]) => ({ type, status, lastTransitionTime }));
      const old = { ...settled, observed: { ...settled.observed, quorum: quorumWith({}, { status: { conditions } }) } };
      const after = (minutes: number, environment: Environment): number | undefined =>
        compose({ ...request(step, environment), calledAt: Date.parse(lastTransitionTime) + minutes * 60_000 })
          .ttlSeconds;
      assert.equal(after(0.5, old), 60);
      assert.equal(after(0.9, old), 3600);
      const responsive = { type: 'Responsive', status: 'True', lastTransitionTime: '2030-01-01T00:02:00Z' };
      assert.equal(after(2.5, { ...old, status: { conditions: [responsive] } }), 60, 'the breaker closed a moment ago');
      assert.equal(after(8, { ...old, status: { conditions: [responsive] } }), 3600);
    });

    test(`${step} polls a stuck cluster less and less often, unless the circuit breaker is open`, () => {
      const lastTransitionTime = '2030-01-01T00:00:00Z';
      const conditions = Object.entries({ ...SETTLED, Ready: 'False' }).map(([type, status]) => ({
        type,
        status,
        lastTransitionTime,
      }));
      const stuck = {
        ...settled,
        observed: { ...settled.observed, quorum: quorumWith({}, { status: { conditions } }) },
      };
      const after = (seconds: number, environment: Environment = stuck): number | undefined =>
        compose({ ...request(step, environment), calledAt: Date.parse(lastTransitionTime) + seconds * 1_000 })
          .ttlSeconds;
      assert.deepEqual([after(9), after(10), after(90)], [5, 60, 1_800]);
      const longStuck = { type: 'Ready', status: 'False', lastTransitionTime: '2029-12-31T23:55:00Z' };
      assert.equal(after(1, { ...stuck, status: { conditions: [longStuck] } }), 600);
      const open = { type: 'Responsive', status: 'False', lastTransitionTime };
      assert.equal(after(200, { ...stuck, status: { conditions: [open] } }), 5);
    });
  }

  test('Status polls less and less often while the operator does not observe a change', () => {
    const lastTransitionTime = '2030-01-01T00:00:00Z';
    const conditions = Object.entries(SETTLED).map(([type, status]) => ({ type, status, lastTransitionTime }));
    const observed = { ...settled.observed, quorum: quorumWith({}, { status: { conditions } }) };
    const unobserved = { observed, spec: { version: '3.6.17' } };
    const written = compose(request('Status', unobserved)).conditions?.map((one) => ({ ...one, lastTransitionTime }));
    const after = (seconds: number): number | undefined =>
      compose({
        ...request('Status', { ...unobserved, status: { conditions: written } }),
        calledAt: Date.parse(lastTransitionTime) + seconds * 1_000,
      }).ttlSeconds;
    assert.deepEqual([after(9), after(10), after(90)], [5, 60, 1_800]);
  });

  test("later steps render from a policy step's effective spec, but keep the EtcdCluster's name and UID", () => {
    const context = { [EFFECTIVE_SPEC_KEY]: { spec: { version: '3.6.17', replicas: 1 } } };
    const response = compose(request('Members', { spec: { replicas: 5 }, context }));
    assert.deepEqual(memberKeys(response), ['member-0']);
    assert.equal(pod(response).containers[0]?.image, 'quay.io/coreos/etcd:v3.6.17');
  });
});

describe('members', () => {
  test('a member beyond replicas is kept until its phase is Removed, because Crossplane deletes omitted objects', () => {
    const observed = { ...settled.observed, 'member-3': existing(3, 'Voter'), 'member-4': existing(4, 'Leaving') };
    assert.deepEqual(
      memberKeys(compose(request('Members', { observed }))),
      [0, 1, 2, 3, 4].map((i) => `member-${i}`),
    );
    const removed = { ...observed, 'member-3': existing(3, 'Removed'), 'member-4': existing(4, 'Removed') };
    assert.deepEqual(
      memberKeys(compose(request('Members', { observed: removed }))),
      [0, 1, 2].map((i) => `member-${i}`),
    );
  });

  test('a Removed slot is kept while another member has to leave, so that Crossplane updates the EtcdCluster once', () => {
    const observed = { ...settled.observed, 'member-3': existing(3, 'Voter'), 'member-4': existing(4, 'Removed') };
    assert.deepEqual(
      memberKeys(compose(request('Members', { observed }))),
      [0, 1, 2, 3, 4].map((i) => `member-${i}`),
    );
    const metadata = { deletionTimestamp: '2030-01-01T00:00:00Z' };
    const deleted = { ...observed, 'member-4': existing(4, 'Removed', { metadata }) };
    assert.deepEqual(
      memberKeys(compose(request('Members', { observed: deleted }))),
      [0, 1, 2, 3].map((i) => `member-${i}`),
      'Crossplane would recreate a slot that a user has deleted',
    );
  });

  test('a slot only counts as Removed if every copy of the EtcdMember agrees, because one copy may be stale', () => {
    const observed = { ...settled.observed, 'member-3': existing(3, 'Removed') };
    const retained = compose(request('Members', { observed, required: [existing(3, 'Provisioning')] }));
    assert.ok(memberKeys(retained).includes('member-3'));
    const dropped = compose(request('Members', { observed, required: [existing(3, 'Removed')] }));
    assert.ok(!memberKeys(dropped).includes('member-3'));
  });

  test('a Removed slot that is needed again keeps its key, so that the controller starts a new incarnation in it', () => {
    const observed = { ...settled.observed, 'member-1': existing(1, 'Removed') };
    assert.deepEqual(memberKeys(compose(request('Members', { observed }))), ['member-0', 'member-1', 'member-2']);
  });

  test('members that are not composed yet are found by label, so that all members of an orphaned cluster are adopted', () => {
    const response = compose(
      request('Members', { required: [existing(0, 'Voter'), existing(2, 'Voter'), existing(4, 'Voter')] }),
    );
    assert.deepEqual(memberKeys(response), ['member-0', 'member-2', 'member-4']);
    assert.deepEqual(response.requirements?.resources, {
      members: {
        apiVersion: API_VERSION,
        kind: 'EtcdMember',
        namespace: 'team-a',
        matchLabels: { 'etcd-operator.cozystack.io/cluster': 'demo' },
      },
    });
  });

  test('an EtcdMember of another cluster or without an ordinal is ignored', () => {
    const required = [
      { ...existing(7, 'Voter'), spec: { clusterName: 'demo-7' } },
      { ...existing(0), metadata: { name: 'demo-x' } },
      { ...existing(0), metadata: { name: 'demo-01' } },
      {},
    ];
    assert.deepEqual(memberKeys(compose(request('Members', { required }))), ['member-0', 'member-1', 'member-2']);
  });

  test('a member is ready only if it is a serving voter, is not being deleted, and its cluster is bootstrapped', () => {
    const readyOf = (environment: Environment): string | undefined =>
      compose(request('Members', environment)).desired?.resources?.['member-1']?.ready;
    const with1 = (member: object): Environment => ({ observed: { ...settled.observed, 'member-1': member } });
    assert.equal(readyOf(settled), 'True');
    assert.equal(readyOf(with1(existing(1, 'Learner', { status: { conditions: [ready(true)] } }))), 'False');
    assert.equal(readyOf(with1(existing(1, 'Voter', { status: { conditions: [ready(false)] } }))), 'False');
    assert.equal(readyOf(with1(existing(1, 'Voter', { metadata: { deletionTimestamp: 'now' } }))), 'False');
    const bootstrapping = quorumWith(
      { ...SETTLED, Ready: 'False' },
      { status: { phase: 'Bootstrapping', clusterID: undefined } },
    );
    assert.equal(readyOf({ observed: { ...settled.observed, quorum: bootstrapping } }), 'False');
  });

  test('the EtcdQuorum is ready if its Ready condition is True', () => {
    const readyOf = (environment: Environment): string | undefined =>
      compose(request('Members', environment)).desired?.resources?.quorum?.ready;
    assert.equal(readyOf(settled), 'True');
    assert.equal(readyOf({ observed: { quorum: quorumWith({ ...SETTLED, Ready: 'Unknown' }) } }), 'False');
    assert.equal(readyOf({}), 'False');
  });

  test('the image repository comes from the spec, then the Composition, then the upstream default', () => {
    const image = (environment: Environment): string | undefined =>
      pod(compose(request('Members', environment))).containers[0]?.image;
    const input = { imageRepository: 'mirror.example/etcd' };
    assert.equal(image({}), 'quay.io/coreos/etcd:v3.6.16');
    assert.equal(image({ input }), 'mirror.example/etcd:v3.6.16');
    assert.equal(image({ input, spec: { image: { repository: 'own.example/etcd' } } }), 'own.example/etcd:v3.6.16');
  });

  test('probes ignore alarms, and the liveness probe does no read that a defragmentation would block', () => {
    const paths = (version: string): (string | undefined)[] => {
      const container = pod(compose(request('Members', { spec: { version } }))).containers[0];
      return [container?.startupProbe, container?.livenessProbe, container?.readinessProbe].map(
        (each) => each?.httpGet?.path,
      );
    };
    for (const version of ['3.5.11', '3.6.0', '3.10.0', '4.0.0']) {
      assert.deepEqual(paths(version), ['/livez', '/livez?exclude=serializable_read', '/readyz'], version);
    }
    const old = '/health?serializable=true&exclude=NOSPACE&exclude=CORRUPT';
    for (const version of ['3.5.10', '3.4.30']) assert.deepEqual(paths(version), [old, '/metrics', old], version);
  });

  test('in-memory storage is added to the memory limit, preserving the Guaranteed QoS class', () => {
    const storage = { medium: 'Memory', size: '512Mi' };
    const resources = (statusRequest: object | undefined) =>
      pod(compose(request('Members', { spec: { storage, ...omitUndefined({ resources: statusRequest }) } })))
        .containers[0]?.resources;
    assert.deepEqual(resources(undefined), { requests: { cpu: '100m', memory: '128Mi' } });
    assert.deepEqual(resources({ limits: { memory: '1Gi' } }), { limits: { memory: '1536Mi' } });
    assert.deepEqual(resources({ limits: { memory: '1Gi' }, requests: { memory: '256Mi' } }), {
      limits: { memory: '1536Mi' },
      requests: { memory: '256Mi' },
    });
    assert.deepEqual(resources({ limits: { memory: '1Gi' }, requests: { memory: '1024Mi' } }), {
      limits: { memory: '1536Mi' },
      requests: { memory: '1536Mi' },
    });
    assert.deepEqual(resources({ limits: { memory: 'plenty' } }), { limits: { memory: 'plenty' } });
  });

  test('members spread over nodes and zones if possible, unless the user sets constraints of the same kind', () => {
    const affinity = { nodeAffinity: {} };
    const one = pod(compose(request('Members', { spec: { affinity } })));
    assert.deepEqual(one.affinity, { ...pod(compose(request('Members'))).affinity, ...affinity });
    const together = { podAntiAffinity: {} };
    assert.deepEqual(pod(compose(request('Members', { spec: { affinity: together } }))).affinity, together);
    assert.equal(one.topologySpreadConstraints?.[0]?.whenUnsatisfiable, 'ScheduleAnyway');
    const other = pod(compose(request('Members', { spec: { topologySpreadConstraints: [] } })));
    assert.deepEqual(other.topologySpreadConstraints, []);
    assert.ok(other.affinity?.podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution);
    assert.equal(other.affinity.podAntiAffinity.requiredDuringSchedulingIgnoredDuringExecution, undefined);
  });

  test("podMetadata reaches only Pods, and overrides additionalMetadata but not the operator's metadata", () => {
    const additionalMetadata = { labels: { team: 'all', tier: 'all' } };
    const podMetadata = {
      labels: { team: 'pods', 'app.kubernetes.io/name': 'other', 'etcd-operator.cozystack.io/role': 'voter' },
      annotations: { note: 'pods', 'etcd-operator.cozystack.io/config': 'other' },
    };
    const render = (spec: object) => resource<EtcdMember>(compose(request('Members', { spec })), 'member-0');
    const [before, after] = [render({ additionalMetadata }), render({ additionalMetadata, podMetadata })];
    const { metadata } = before.spec.template;
    assert.deepEqual(after.spec, {
      ...before.spec,
      template: {
        ...before.spec.template,
        metadata: { labels: { ...metadata.labels, team: 'pods' }, annotations: { note: 'pods' } },
      },
    });
    assert.deepEqual(after.metadata.labels, before.metadata.labels);
  });

  test("additionalMetadata never overrides the operator's own metadata", () => {
    const additionalMetadata = {
      labels: {
        'app.kubernetes.io/name': 'other',
        'etcd-operator.cozystack.io/role': 'voter',
        'x.etcd-operator.cozystack.io/y': '1',
        ok: '1',
      },
      annotations: { 'etcd-operator.cozystack.io/config': 'evil', note: 'x' },
    };
    const member = resource<EtcdMember>(compose(request('Members', { spec: { additionalMetadata } })), 'member-0');
    for (const metadata of [
      member.metadata,
      member.spec.template.metadata,
      member.spec.volumeClaimTemplate?.metadata,
    ]) {
      assert.deepEqual(metadata?.labels, {
        ok: '1',
        'app.kubernetes.io/name': 'etcd',
        'app.kubernetes.io/instance': 'demo',
        'app.kubernetes.io/managed-by': 'etcd-operator',
        'etcd-operator.cozystack.io/cluster': 'demo',
        'etcd-operator.cozystack.io/member': 'demo-0',
      });
      const { [ANNOTATIONS.specHash]: _, [ANNOTATIONS.rendering]: __, ...annotations } = metadata.annotations ?? {};
      assert.deepEqual(annotations, { note: 'x' });
    }
  });

  test("the EtcdCluster's own metadata is not copied, because GitOps tools prune objects with their tracking label", () => {
    const metadata = {
      labels: { 'argocd.argoproj.io/instance': 'mark' },
      annotations: { 'argocd.argoproj.io/tracking-id': 'mark' },
    };
    for (const step of stepNames) {
      assert.doesNotMatch(JSON.stringify(compose(request(step, { metadata }))), /argocd/);
    }
  });

  test('all member templates are equal except for the name, because rollouts compare them', () => {
    const response = compose(request('Members', { spec: { replicas: 9 } }));
    const specs = memberKeys(response).map((key) => {
      const member = resource<EtcdMember>(response, key);
      return JSON.stringify(member.spec).replaceAll(`"${member.metadata.name}"`, '""');
    });
    assert.equal(specs.length, 9);
    assert.equal(new Set(specs).size, 1);
  });
});

describe('status', () => {
  const CONDITIONS = ['Available', 'Progressing', 'Degraded', 'Stalled'];

  test('every call returns every condition, since Crossplane leaves omitted ones unchanged', () => {
    for (const environment of [{}, settled, { observed: { quorum: quorumWith({}) } }, { observed: { quorum: {} } }]) {
      const response = compose(request('Status', environment));
      assert.deepEqual(
        response.conditions?.map(({ type }) => type),
        ['Accepted', ...CONDITIONS],
      );
    }
  });

  test('before the controller has reported a status, the cluster is not ready and the message ends with what to check', () => {
    const response = compose(request('Status'));
    assert.equal(response.desired?.composite?.ready, 'False');
    assert.deepEqual(
      CONDITIONS.map((type) => conditionOf(response, type)?.status),
      ['False', 'True', 'False', 'False'],
    );
    assert.match(
      conditionOf(response, 'Available')?.message?.slice(-64) ?? '',
      /check the etcd-operator-runtime Deployment/,
    );
  });

  test("the controller's condition messages are copied unchanged", () => {
    const quorum = quorumWith({
      Ready: 'False',
      Available: 'False',
      Progressing: 'True',
      Degraded: 'True',
      Stalled: 'True',
    });
    const response = compose(request('Status', { observed: { quorum } }));
    assert.deepEqual(response.conditions, [
      { type: 'Accepted', status: 'True', reason: 'Accepted' },
      { type: 'Available', status: 'False', reason: 'Settled', message: 'x' },
      { type: 'Progressing', status: 'True', reason: 'Settled', message: 'x' },
      { type: 'Degraded', status: 'True', reason: 'Settled', message: 'x' },
      { type: 'Stalled', status: 'True', reason: 'Settled', message: 'x' },
    ]);
  });

  test('a condition explains why spec.recovery has no effect, and a completed recovery may stay in Git', () => {
    const acceptedWith = (clusterID: string, status: object): string => {
      const environment = {
        observed: { ...settled.observed, quorum: quorumWith(SETTLED, { status }) },
        spec: { recovery: { survivor: 'demo-2', clusterID, acceptDataLoss: true } },
      };
      const { status: value, message } = conditionOf(compose(request('Status', environment)), 'Accepted') ?? {};
      return `${value} ${message ?? ''}`;
    };
    const running = { phase: 'Running', clusterID: 'c2' };
    assert.match(
      acceptedWith('c2', running),
      /^False .*is ignored because this cluster has quorum; remove spec.recovery/,
    );
    assert.match(acceptedWith('c9', running), /^False .*this cluster never had the ID c9/);
    const recovered = [{ lostClusterID: 'c1', clusterID: 'c2' }];
    assert.equal(acceptedWith('c1', { ...running, recovered }), 'True ');
    assert.equal(
      acceptedWith('c2', { phase: 'QuorumLost', clusterID: 'c2' }),
      'True ',
      'while quorum is lost, the controller validates spec.recovery',
    );
    const members = compose(
      request('Members', {
        ...settled,
        spec: { recovery: { survivor: 'demo-2', clusterID: 'c2', acceptDataLoss: true } },
      }),
    );
    assert.deepEqual(asRecord(asRecord(members.desired?.resources?.quorum?.resource).spec).recovery, {
      survivor: 'demo-2',
      clusterID: 'c2',
      acceptDataLoss: true,
    });
  });

  test('the status shows the source and data loss of the last recovery, since Events expire after an hour', () => {
    const recovered = [
      { lostClusterID: 'c0', clusterID: 'c1', lost: { message: 'the first' } },
      { lostClusterID: 'c1', clusterID: 'c2', lost: { message: 'the last' } },
    ];
    const status = { phase: 'Running', clusterID: 'c2', recovered };
    const environment = { observed: { ...settled.observed, quorum: quorumWith(SETTLED, { status }) } };
    assert.equal(statusOf(compose(request('Status', environment))).lastRecovery, 'the last');
  });

  test('an unsupported version change is rejected: members keep their version, and the condition explains the fix', () => {
    const environment = { ...settled, spec: { version: '3.8.0' } };
    const members = compose(request('Members', environment)).desired?.resources ?? {};
    const versions = Object.entries(members).map(([, { resource }]) => asRecord(asRecord(resource).spec).version);
    assert.deepEqual([...new Set(versions)], ['3.6.16']);
    const response = compose(request('Status', environment));
    assert.equal(conditionOf(response, 'Accepted')?.status, 'False');
    assert.equal(conditionOf(response, 'Accepted')?.reason, 'UpgradeRefused');
    assert.match(conditionOf(response, 'Accepted')?.message ?? '', /one at a time; set version to 3\.7\.x first/);
    assert.equal(conditionOf(response, 'Stalled')?.status, 'True');
  });

  test('members are only downgraded to a lower minor version after etcd has migrated their data', () => {
    const rendered = (status: object): string => {
      const environment = {
        observed: { ...settled.observed, quorum: quorumWith(SETTLED, { status }) },
        spec: { version: '3.5.35' },
      };
      const resources = compose(request('Members', environment)).desired?.resources ?? {};
      return Object.entries(resources)
        .map(([key, { resource }]) => `${key} ${String(asRecord(asRecord(resource).spec).version)}`)
        .filter((line) => line.startsWith('quorum') || line.startsWith('member-0'))
        .toSorted()
        .join(', ');
    };
    assert.equal(rendered({}), 'member-0 3.6.16, quorum 3.5.35');
    assert.equal(rendered({ downgradableTo: '3.5' }), 'member-0 3.5.35, quorum 3.5.35');
    assert.equal(rendered({ downgradableTo: '3.4' }), 'member-0 3.6.16, quorum 3.5.35');
    // During an upgrade or downgrade, some member already runs this version, so a new one can start with it.
    assert.equal(rendered({ version: '3.5.35-3.6.16' }), 'member-0 3.5.35, quorum 3.5.35');
  });

  test('the call that applies a change also reports Progressing, so that the change never appears complete too early', () => {
    const response = compose(
      request('Status', { ...settled, spec: { replicas: 5 }, status: { observedGeneration: 3 } }),
    );
    assert.equal(conditionOf(response, 'Progressing')?.status, 'True');
    assert.equal(statusOf(response).observedGeneration, 3);
    assert.equal(statusOf(compose(request('Status', settled))).observedGeneration, 4);
  });

  test('a new generation is observed only once the conditions of every step were written for it', () => {
    const observedGeneration = (written: number) => {
      const conditions = [{ type: 'Ready', status: 'True', observedGeneration: written }];
      const status = { observedGeneration: 3, conditions };
      return statusOf(compose(request('Status', { ...settled, status }))).observedGeneration;
    };
    assert.deepEqual([3, 4].map(observedGeneration), [3, 4]);
  });

  test('the write is conditional on the resourceVersion that Crossplane read, so that stale conditions cannot reappear', () => {
    const statusRequest = request('Status', settled);
    const cluster = statusRequest.observed?.composite?.resource as { metadata: object };
    const composite = { resource: { ...cluster, metadata: { ...cluster.metadata, resourceVersion: '17' } } };
    const { desired } = compose({ ...statusRequest, observed: { ...statusRequest.observed, composite } });
    assert.partialDeepStrictEqual(desired?.composite?.resource, { metadata: { resourceVersion: '17' } });
  });

  test('a change that only affects the EtcdMembers is complete once they have it and the controller has observed it', () => {
    const spec = { options: { 'snapshot-count': '5000' } };
    const of = (options: object): EtcdMember =>
      resource<EtcdMember>(compose(request('Members', { ...settled, spec: options })), 'member-0');
    const observation = (member: EtcdMember, generation: number): Environment => {
      const { metadata, status } = existing(0, 'Voter', { status: { observedGeneration: 1 } }) as EtcdMember;
      const annotations = omitUndefined({ annotations: member.metadata.annotations });
      const observed = { ...member, metadata: { ...metadata, ...annotations, generation }, status };
      const desired = { resources: { 'member-0': { resource: of(spec) } } };
      return {
        observed: { ...settled.observed, 'member-0': observed },
        desired,
        spec,
        status: { observedGeneration: 3 },
      };
    };
    const readyAndGeneration = (environment: Environment): unknown[] => {
      const response = compose(request('Status', environment));
      return [response.desired?.composite?.ready, statusOf(response).observedGeneration];
    };
    assert.deepEqual(
      readyAndGeneration(observation(of({}), 1)),
      ['False', 3],
      'Crossplane has not applied the change yet',
    );
    assert.deepEqual(
      readyAndGeneration(observation(of(spec), 2)),
      ['False', 3],
      'the controller has not observed the change yet',
    );
    assert.deepEqual(readyAndGeneration(observation(of(spec), 1)), ['True', 4]);
  });

  test('a cluster is not ready in the call that changes it', () => {
    const observed = { quorum: quorumWith(SETTLED) };
    const { desired } = compose(request('Status', { observed, spec: { replicas: 5 } }));
    assert.equal(desired?.composite?.ready, 'False');
  });

  test('the status acknowledges a reconcile that is requested by annotation', () => {
    const requesting = (token: string): Environment => ({
      metadata: { annotations: { 'crossplane.io/reconcile-requested-at': token } },
    });
    assert.equal(statusOf(compose(request('Status', requesting('a')))).lastHandledReconcileAt, 'a');
    assert.equal(statusOf(compose(request('Status', { ...requesting('b'), ...settled }))).lastHandledReconcileAt, 'b');
    assert.equal('lastHandledReconcileAt' in statusOf(compose(request('Status'))), false);
  });

  test('the EtcdCluster never loses the cluster ID, because it is one of the four places that record it', () => {
    const status = { clusterID: 'ef37ad9dc622a7c4', readyMembers: 3, members: '3/3', phase: 'Running' };
    const empty = { apiVersion: API_VERSION, kind: 'EtcdQuorum', metadata: { name: 'demo' }, spec: {} };
    for (const observed of [
      {},
      { quorum: empty },
      { quorum: quorumWith(SETTLED, { status: { clusterID: undefined } }) },
    ]) {
      const response = compose(request('Status', { status, observed }));
      assert.equal(statusOf(response).clusterID, 'ef37ad9dc622a7c4');
    }
    const lost = compose(request('Status', { status, observed: { quorum: empty } }));
    assert.equal(statusOf(lost).readyMembers, 3);
    assert.equal(conditionOf(lost, 'Available')?.status, 'Unknown');
    const recovered = quorumWith(SETTLED, { status: { clusterID: '1234567890abcdef' } });
    assert.equal(
      statusOf(compose(request('Status', { status, observed: { quorum: recovered } }))).clusterID,
      '1234567890abcdef',
    );
  });
});

describe('for any input', () => {
  const phases = [
    undefined,
    'Pending',
    'Provisioning',
    'Learner',
    'Voter',
    'Leaving',
    'Removed',
    'Failed',
    'Paused',
  ] as const;
  const slot = fc.record({
    ordinal: fc.nat(12),
    phase: fc.constantFrom(...phases),
    observed: fc.boolean(),
    deleting: fc.boolean(),
  });
  const environment = fc.record({
    replicas: fc.nat(9),
    slots: fc.uniqueArray(slot, { selector: ({ ordinal }) => ordinal, maxLength: 9 }),
    settled: fc.boolean(),
  });

  test('no member key disappears unless that member is Removed, and there are never fewer than replicas', async () => {
    await fc.assert(
      fc.property(environment, ({ replicas, slots, settled: isSettled }) => {
        const objects = slots.map(({ ordinal, phase, deleting }) =>
          existing(ordinal, phase, deleting ? { metadata: { deletionTimestamp: 'now' } } : {}),
        );
        const observed: Record<string, object> = isSettled ? { quorum: quorumWith(SETTLED) } : {};
        for (const [index, { ordinal, observed: observation }] of slots.entries()) {
          if (observation) observed[`member-${ordinal}`] = objects[index] ?? {};
        }
        const response = compose(request('Members', { spec: { replicas }, observed, required: objects }));
        const desiredKeys = memberKeys(response);
        for (const { ordinal, phase } of slots) {
          if (phase !== 'Removed')
            assert.ok(desiredKeys.includes(`member-${ordinal}`), `member-${ordinal} was ${phase}`);
        }
        const kept = slots.filter(({ phase }) => phase !== 'Removed').length;
        const wait = slots.filter(({ phase, deleting }) => phase === 'Removed' && !deleting).length;
        assert.equal(desiredKeys.length, replicas > 0 && kept > replicas ? kept + wait : Math.max(replicas, kept));
        for (const key of desiredKeys) {
          const of = slots.find(({ ordinal }) => key === `member-${ordinal}`);
          const isReady = response.desired?.resources?.[key]?.ready === 'True';
          if (isReady) assert.ok(of?.phase === 'Voter' && !of.deleting && of.observed);
        }
      }),
      { numRuns: 1000 },
    );
  });

  const shuffled = (value: unknown, seed: number): unknown => {
    if (Array.isArray(value)) return value.map((each) => shuffled(each, seed));
    if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
    const entries = Object.entries(value).map(([key, each], index): [number, string, unknown] => [
      (Math.imul(index + 1, seed | 1) >>> 0) % 97,
      key,
      shuffled(each, seed),
    ]);
    return Object.fromEntries(entries.sort(([a], [b]) => a - b).map(([, key, each]) => [key, each]));
  };

  test('the response does not depend on the order of map keys or required objects in the request', async () => {
    const required = [existing(3, 'Voter'), existing(1, 'Voter'), existing(4, 'Removed')];
    const full: Environment = {
      ...settled,
      required,
      spec: { additionalMetadata: { labels: { b: '1', a: '2' } }, nodeSelector: { z: '1', y: '2' }, replicas: 4 },
      desired: { resources: { b: { resource: { x: 1, a: 2 } }, a: {} } },
    };
    for (const step of stepNames) {
      const response = compose(request(step, full));
      await fc.assert(
        fc.property(fc.integer(), fc.shuffledSubarray(required, { minLength: 3 }), (seed, order) => {
          const other = shuffled(request(step, { ...full, required: order }), seed) as RunFunctionRequest;
          assert.deepEqual(compose(other), response);
        }),
      );
    }
  });

  test('malformed values are rendered or rejected, and never cause an unexpected error', async () => {
    const junk = fc.oneof(
      fc.anything({ maxDepth: 3 }),
      fc.string({ minLength: 300, maxLength: 5000 }),
      fc.constant('__proto__'),
    );
    const spec = fc.record(
      Object.fromEntries(
        [
          'replicas',
          'storage',
          'resources',
          'affinity',
          'topologySpreadConstraints',
          'additionalMetadata',
          'options',
          'image',
          'tls',
          'auth',
        ].map((field) => [field, junk]),
      ),
      { requiredKeys: [] },
    );
    await fc.assert(
      fc.property(
        fc.constantFrom(...stepNames),
        spec,
        fc.dictionary(fc.string(), junk),
        junk,
        (step, cluster, labels, other) => {
          const malformed = request(step, {
            spec: { ...cluster, ...(typeof other === 'string' ? { additionalMetadata: { labels } } : {}) },
            metadata: { name: typeof other === 'string' ? other : 'demo' },
            status: { conditions: other },
            observed: { quorum: { status: other, metadata: other }, 'member-0': { status: other, spec: other } },
            required: [
              { metadata: other },
              { metadata: { name: 'demo-5' }, spec: { clusterName: 'demo' }, status: other },
            ],
          });
          const response = compose(malformed);
          encodeResponse(response);
        },
      ),
      { numRuns: 2000 },
    );
  });
});

describe('API contract', () => {
  type Schema = {
    properties?: Record<string, Schema>;
    items?: Schema;
    additionalProperties?: Schema;
    'x-kubernetes-preserve-unknown-fields'?: boolean;
  };
  const schemaOf = (file: string): Schema => {
    const object = parse(readFileSync(join(root, file), 'utf8')) as {
      spec: { versions: { schema: { openAPIV3Schema: Schema } }[] };
    };
    return object.spec.versions[0]?.schema.openAPIV3Schema ?? {};
  };
  const undeclared = (value: unknown, schema: Schema | undefined, path: string): string[] => {
    // If the schema lists fields, every field must be listed, even if the API server preserves unknown ones.
    if (schema?.['x-kubernetes-preserve-unknown-fields'] === true && schema.properties === undefined) return [];
    if (Array.isArray(value)) return value.flatMap((each) => undeclared(each, schema?.items, `${path}[]`));
    if (typeof value !== 'object' || value === null) return [];
    return Object.entries(value).flatMap(([key, each]) => {
      const declared = schema?.properties?.[key] ?? schema?.additionalProperties;
      return declared === undefined ? [`${path}.${key}`] : undeclared(each, declared, `${path}.${key}`);
    });
  };
  const xrd = schemaOf('xrds/etcdcluster.yaml');
  const quorumCrd = schemaOf('runtime/crds/etcdquorum.yaml');
  const memberCrd = schemaOf('runtime/crds/etcdmember.yaml');

  test('the status only has fields in the XRD, because one unknown field would block all condition updates', () => {
    const full = quorumWith(SETTLED, {
      status: {
        ...Object.fromEntries(
          Object.keys(quorumCrd.properties?.status?.properties ?? {}).map((field) => [field, field]),
        ),
        voters: ['demo-0'],
        learners: ['demo-1'],
        takingOver: { oldMembers: [] },
        conditions: [],
      },
    });
    const earlier = Object.fromEntries(
      Object.keys(xrd.properties?.status?.properties ?? {}).map((field) => [field, field]),
    );
    for (const environment of [
      {},
      settled,
      { observed: { quorum: full } },
      { status: { ...earlier, clusterID: 'x' } },
    ]) {
      const status = statusOf(compose(request('Status', environment)));
      assert.deepEqual(undeclared(status, xrd.properties?.status, 'status'), []);
    }
  });

  test('the old member count is kept while the takeover status is lost, so that the EtcdCluster cannot be deleted', () => {
    const spec = { takeover: { service: 'mydb' } };
    const status = { clusterID: 'x', oldMembers: 3 };
    for (const observed of [{}, { quorum: quorumWith(SETTLED) }])
      assert.equal(statusOf(compose(request('Status', { spec, status, observed }))).oldMembers, 3);
  });

  test('rendered objects only have fields in their CRD, because the API server prunes unknown fields', () => {
    const spec = {
      additionalMetadata: { labels: { a: '1' }, annotations: { b: '2' } },
      progressDeadlineSeconds: 60,
      options: {
        quotaBackendBytes: 1,
        autoCompactionMode: 'periodic',
        autoCompactionRetention: '1h',
        snapshotCount: 1,
      },
      storage: { size: '1Gi', storageClassName: '', retention: 'Retain' },
    } satisfies Partial<EtcdClusterSpec>;
    const response = compose(request('Members', { spec }));
    const { spec: member } = resource<EtcdMember>(response, 'member-0');
    assert.deepEqual(undeclared(member, memberCrd.properties?.spec, 'spec'), []);
    const quorum = resource<{ spec: object }>(response, 'quorum');
    assert.deepEqual(undeclared(quorum.spec, quorumCrd.properties?.spec, 'spec'), []);
  });

  test("the Composition uses this package's steps and is the XRD's default", async () => {
    const composition = parse(await readFile(join(root, 'compositions/etcdcluster.yaml'), 'utf8'));
    const definition = parse(await readFile(join(root, 'xrds/etcdcluster.yaml'), 'utf8'));
    assert.equal(composition.metadata.name, definition.spec.defaultCompositionRef.name);
    for (const { input, functionRef } of composition.spec.pipeline) {
      assert.equal(functionRef.name, 'function-etcd');
      assert.equal(input.apiVersion, INPUT_API_VERSION);
      assert.ok(stepNames.includes(input.kind), input.kind);
    }
  });
});

/** Packages without side effects. */
const PURE = ['@marcbachmann/cel-js', 'fast-json-patch'];

test('steps only import pure code: no Node.js modules, no packages that do I/O, and nothing from the server', async () => {
  const observed = new Set<string>();
  const visit = async (file: string): Promise<void> => {
    if (observed.has(file)) return;
    observed.add(file);
    const where = relative(root, file);
    assert.match(where, /^(api|functions\/(?!server\/))/, `steps must not import ${where}`);
    const text = await readFile(file, 'utf8');
    for (const [, type, from = ''] of text.matchAll(/^import (type )?[^;]*?from '([^']+)';$/gms)) {
      if (from.startsWith('.')) await visit(join(dirname(file), from));
      else assert.ok(type !== undefined || PURE.includes(from), `${where} imports ${from}`);
    }
    for (const word of ['Date.now', 'new Date()', 'Math.random', 'process.', 'console.', 'performance.', 'crypto.']) {
      assert.ok(!text.includes(word), `${where} uses ${word}`);
    }
  };
  await visit(join(root, 'functions/steps.ts'));
  assert.ok(observed.size > 10, `only ${observed.size} files were read`);
});
