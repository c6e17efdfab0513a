import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type {
  EtcdPolicy,
  EtcdPolicyPatchOperation,
  EtcdPolicyPatchTarget,
} from '../../api/generated/etcdpolicy.gen.ts';
import { ANNOTATIONS, API_VERSION } from '../../api/names.ts';
import type { Resource } from '../composing/protocol.ts';
import type { PipelineResult } from '../run-pipeline.ts';
import { policy, reconcile } from './policy.fixture.ts';

const pipeline = (policies: EtcdPolicy[], observed: Record<string, Resource> = {}): PipelineResult =>
  reconcile({ claim: { version: '3.6.16', replicas: 1 }, policies, observed });

const patching = (target: EtcdPolicyPatchTarget, ...operations: EtcdPolicyPatchOperation[]) =>
  policy('house', { patches: [{ target, operations }] });

const memberOf = (response: PipelineResult): EtcdMember | undefined =>
  response.desired?.resources?.['member-0']?.resource as EtcdMember | undefined;

const accepted = ({ conditions }: PipelineResult) => conditions.find(({ type }) => type === 'Accepted');

const runtimeClass = { op: 'add', path: '/spec/template/spec/runtimeClassName', value: 'gvisor' } as const;

test('a policy can patch composed objects', () => {
  const response = pipeline([
    patching('EtcdMember', runtimeClass),
    policy('network', {
      patches: [{ target: 'Service', operations: [{ op: 'add', path: '/metadata/annotations', value: { a: 'b' } }] }],
    }),
  ]);
  assert.equal(memberOf(response)?.spec.template.spec.runtimeClassName, 'gvisor');
  const services = Object.values(response.desired?.resources ?? {}).flatMap(({ resource }) => resource as EtcdMember);
  assert.deepEqual(
    services.filter(({ kind }) => (kind as string) === 'Service').map(({ metadata }) => metadata.annotations),
    [{ a: 'b' }, { a: 'b' }],
  );
  assert.equal(accepted(response)?.status, 'True');
});

test("a patch that replaces all annotations of an EtcdMember keeps the operator's annotations", () => {
  const annotations = { op: 'add', path: '/metadata/annotations', value: { a: 'b' } } as const;
  const member = memberOf(pipeline([patching('EtcdMember', annotations)]));
  const plain = memberOf(pipeline([]));
  assert.deepEqual(member?.metadata.annotations, { ...plain?.metadata.annotations, a: 'b' });
});

const ENV = '/spec/template/spec/containers/0/env';

test("a policy can set Go's variables, beside the one that requests a restart", () => {
  const limit = { name: 'GOMEMLIMIT', value: '900MiB' };
  const envWith = (annotations: Record<string, string>, ...operations: EtcdPolicyPatchOperation[]) => {
    const policies = [patching('EtcdMember', runtimeClass, ...operations)];
    const member = memberOf(reconcile({ claim: { version: '3.6.16', replicas: 1 }, annotations, policies }));
    return member?.spec.template.spec.containers[0]?.env;
  };
  const restart = { [ANNOTATIONS.restartedAt]: 'now' };
  const [request] = envWith(restart) ?? [];
  assert.equal(request?.name, 'RESTART_REQUEST');
  assert.equal(envWith({}), undefined);
  for (const [path, value] of [[`${ENV}/-`, limit] as const, [ENV, [limit]] as const]) {
    assert.deepEqual(envWith({}, { op: 'add', path, value }), [limit]);
    assert.deepEqual(envWith(restart, { op: 'add', path, value }), [request, limit]);
  }
});

const refused: readonly (readonly [EtcdPolicyPatchTarget, EtcdPolicyPatchOperation, RegExp])[] = [
  ['EtcdMember', { op: 'replace', path: '/metadata/name', value: 'x' }, /the object's identity/],
  ['EtcdMember', { op: 'replace', path: '/spec/clusterName', value: 'x' }, /spec fields other than template/],
  ['EtcdMember', { op: 'replace', path: '/spec/template/spec/containers/0/image', value: 'x' }, /the etcd container/],
  ['EtcdMember', { op: 'add', path: `${ENV}/-`, value: { name: 'LD_PRELOAD', value: 'x' } }, /variables GOMEMLIMIT, /],
  ['EtcdMember', { op: 'remove', path: '/spec/template/spec/containers/0' }, /the etcd container/],
  ['EtcdMember', { op: 'remove', path: '/spec/template/metadata/labels' }, /the operator's Pod labels/],
  ['EtcdMember', { op: 'remove', path: '/spec/template/metadata/labels/app.kubernetes.io~1name' }, /Pod labels/],
  ['EtcdMember', { op: 'replace', path: '/spec/template/spec/subdomain', value: 'x' }, /the Pod's subdomain/],
  [
    'Service',
    { op: 'replace', path: '/spec/ports/0/targetPort', value: 2397 },
    /house, patch of Service: clients could not reach etcd, because Service demo-client needs/,
  ],
  ['Service', { op: 'replace', path: '/spec/ports/0/port', value: 443 }, /needs TCP port 2379/],
  ['Service', { op: 'replace', path: '/spec/ports/0/protocol', value: 'UDP' }, /needs TCP port 2379/],
  ['Service', { op: 'add', path: '/spec/ports/0/targetPort', value: 'peer' }, /needs TCP port 2379/],
  ['Service', { op: 'replace', path: '/spec/ports', value: 'none' }, /needs TCP port 2379/],
  ['Service', { op: 'replace', path: '/spec/type', value: 'ExternalName' }, /would not select the members/],
  ['Service', { op: 'add', path: '/spec/clusterIP', value: '' }, /Service demo needs clusterIP: None/],
  ['Service', { op: 'add', path: '/spec/publishNotReadyAddresses', value: false }, /cannot find each other/],
  ['Service', { op: 'replace', path: '/spec/selector', value: {} }, /the Service selector/],
  ['EtcdMember', { op: 'add', path: '/spec/helperPods', value: {} }, /spec fields other than template/],
  ['HelperPod', { op: 'add', path: '/spec/hostNetwork', value: true }, /HelperPod: .*spec fields other than affinity/],
  ['HelperPod', { op: 'add', path: '/spec/containers', value: [] }, /spec fields other than affinity/],
  ['HelperPod', { op: 'remove', path: '/metadata' }, /anything but labels, annotations and spec/],
  ['HelperPod', { op: 'add', path: '/metadata/labels/app.kubernetes.io~1name', value: 'etcd' }, /operator's labels/],
];
for (const [target, operation, message] of refused) {
  test(`a patch may not ${operation.op} ${operation.path} of ${target}`, () => {
    const response = pipeline([patching(target, operation)]);
    assert.equal(accepted(response)?.reason, 'PolicyBroken');
    assert.match(accepted(response)?.message ?? '', message);
  });
}

test("a Service may lead to etcd's port by name, or to a sidecar", () => {
  const target = (value: string | number) =>
    patching('Service', { op: 'replace', path: '/spec/ports/0/targetPort', value });
  const proxy = { name: 'proxy', image: 'proxy', ports: [{ name: 'proxy', containerPort: 8379 }] };
  const sidecar = {
    ...patching('EtcdMember', { op: 'add', path: '/spec/template/spec/containers/-', value: proxy }),
    metadata: { name: 'proxy' },
  };
  for (const value of ['client', 'proxy', 8379])
    assert.equal(accepted(pipeline([target(value), sidecar]))?.status, 'True');
});

test('the patch that breaks a Service is named, unless a later one mends it', () => {
  const named = (name: string, operation: EtcdPolicyPatchOperation) => ({
    ...patching('Service', operation),
    metadata: { name },
  });
  const removes = named('a', { op: 'replace', path: '/spec/ports', value: [] });
  const labels = named('b', { op: 'add', path: '/metadata/labels/team', value: 'x' });
  const adds = named('c', { op: 'add', path: '/spec/ports/-', value: { port: 2379 } });
  assert.match(accepted(pipeline([removes, labels]))?.message ?? '', /^EtcdPolicy a,/);
  assert.equal(accepted(pipeline([removes, labels, adds]))?.status, 'True');
});

test('a patch may change the resources of the etcd container', () => {
  const path = '/spec/template/spec/containers/0/resources';
  const member = memberOf(pipeline([patching('EtcdMember', { op: 'replace', path, value: { limits: { cpu: '1' } } })]));
  assert.deepEqual(member?.spec.template.spec.containers[0]?.resources, { limits: { cpu: '1' } });
});

const broken = patching('EtcdMember', { op: 'remove', path: '/spec/template/spec/nothing' });

test('a new cluster is not created while a patch fails, since the patch may be needed for security', () => {
  assert.equal(memberOf(pipeline([broken])), undefined);
});

test('existing members are unchanged while a patch fails', () => {
  const helperPatch = patching('HelperPod', { op: 'add', path: '/spec/priorityClassName', value: 'batch' });
  const observed = structuredClone(
    memberOf(pipeline([patching('EtcdMember', runtimeClass), { ...helperPatch, metadata: { name: 'helpers' } }])),
  );
  const quorum = {
    apiVersion: API_VERSION,
    kind: 'EtcdQuorum',
    metadata: { name: 'demo' },
    spec: {},
    status: { clusterID: 'c', phase: 'Running' },
  };
  const response = pipeline([{ ...broken, spec: { ...broken.spec, existing: 'Change' } }], {
    quorum: { resource: quorum },
    'member-0': { resource: observed as object },
  });
  assert.equal(memberOf(response)?.spec.template.spec.runtimeClassName, 'gvisor');
  assert.equal(memberOf(response)?.spec.helperTemplate?.spec.priorityClassName, 'batch');
  assert.equal(accepted(response)?.reason, 'PolicyBroken');
});
