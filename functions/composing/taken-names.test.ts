import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import { API_VERSION, clusterLabels, LABELS } from '../../api/names.ts';
import { POLICY_CRD } from '../policy/pipeline.ts';
import { clusterSpec, namespaceWith, reconcile } from '../policy/policy.fixture.ts';
import { type PipelineResult, runPipeline, select } from '../run-pipeline.ts';
import { compose } from '../steps.ts';
import type { Resource } from './protocol.ts';
import { INPUT_API_VERSION } from './step-input.ts';

const issuer = { name: 'ca' };
const claim = clusterSpec({
  tls: { client: { certManager: { serverIssuerRef: issuer, operatorClientIssuerRef: issuer } } },
  networkPolicy: {},
  defragmentation: {},
  backup: { schedule: '0 * * * *', destination: { pvc: { claimName: 'backups' } } },
  externalService: { type: 'LoadBalancer', names: ['etcd.example.org'] },
});

const object = (id: string, metadata = {}) => {
  const [kind, name] = id.split('/');
  return { kind, metadata: { name, namespace: 'shop', ...metadata } };
};
const beside = (objects: object[], observed: Record<string, Resource> = {}, status = {}) =>
  reconcile({ claim, policies: [], observed, status, others: [POLICY_CRD, namespaceWith(), ...objects] });
const keys = ({ desired }: PipelineResult) => Object.keys(desired.resources ?? {});
const takenNames = ({ desired }: PipelineResult) =>
  (desired.composite?.resource as EtcdCluster | undefined)?.status?.takenNames;

const assertReports = (result: PipelineResult, id: string): void => {
  assert.deepEqual(takenNames(result), [id]);
  for (const [type, status] of Object.entries({ Accepted: 'False', Stalled: 'True' })) {
    const found = result.conditions.find((condition) => condition.type === type);
    assert.deepEqual([found?.status, found?.reason], [status, 'NameTaken']);
    assert.ok(found?.message?.startsWith(id));
  }
};

const created = beside([]).desired.resources ?? {};
const status = { phase: 'Running', clusterID: 'a1', externalAccess: { mutualTLS: true } };
const running: Record<string, Resource> = { ...created, quorum: { resource: { ...created.quorum?.resource, status } } };

for (const [key, id] of Object.entries({
  'peer-service': 'Service/demo',
  'client-service': 'Service/demo-client',
  'external-service': 'Service/demo-external',
  'network-policy': 'NetworkPolicy/demo-members',
  connection: 'ConfigMap/demo-connection',
  certificates: 'EtcdCertificateSet/demo',
  backup: 'EtcdSnapshotSchedule/demo',
  defragmentation: 'EtcdDefragPolicy/demo-of-claim',
})) {
  // The external Service is only composed for a running cluster.
  if (key in created)
    test(`a new cluster gets no object while an unrelated ${id} exists`, () => {
      const result = beside([object(id)]);
      assert.deepEqual(keys(result), []);
      assertReports(result, id);
    });

  test(`a running cluster keeps everything else when it first needs ${id}`, () => {
    const { [key]: _, ...observed } = running;
    const result = beside([object(id)], observed);
    assert.deepEqual(
      keys(result),
      keys(beside([], observed)).filter((other) => other !== key),
    );
    assertReports(result, id);
  });
}

test('a cluster that is known only by its ID still gets its EtcdQuorum', () => {
  assert.ok(keys(beside([object('Service/demo')], {}, { clusterID: 'a1' })).includes('quorum'));
});

test('a takeover of a StatefulSet of the same name is checked while only its old client Service is in the way', () => {
  const taking = (statefulSet: string, ...ids: string[]) =>
    reconcile({
      claim: clusterSpec({ takeover: { statefulSet, service: 'demo-headless' } }),
      policies: [],
      others: [POLICY_CRD, namespaceWith(), ...ids.map((id) => object(id))],
    });
  const result = taking('demo', 'Service/demo');
  assert.deepEqual([keys(result).includes('quorum'), keys(result).includes('peer-service')], [true, false]);
  assertReports(result, 'Service/demo');
  const quorum = result.desired.resources?.quorum ?? assert.fail();
  const withdrawn = beside([object('Service/demo')], { quorum }, { takenNames: ['Service/demo'] });
  assert.match(JSON.stringify(withdrawn.desired.resources?.quorum), /"statefulSet":"demo"/);
  assert.deepEqual(keys(taking('other', 'Service/demo')), []);
  assert.deepEqual(keys(taking('demo', 'Service/demo', 'Service/demo-client')), []);
});

const ownedBy = (apiVersion: string, name: string) => ({
  ownerReferences: [{ apiVersion, kind: 'EtcdCluster', name, uid: 'earlier', controller: true }],
});

for (const [what, metadata, isOwn] of [
  ['an earlier EtcdCluster of this name controls', ownedBy(API_VERSION, 'demo'), true],
  ['was orphaned', { labels: clusterLabels('demo') }, true],
  [
    'was orphaned with patched labels',
    { labels: { [LABELS.cluster]: 'demo', 'crossplane.io/composite': 'app' } },
    true,
  ],
  ['another EtcdCluster controls', ownedBy(API_VERSION, 'demo-client'), false],
  ['another EtcdCluster orphaned', { labels: clusterLabels('demo-client') }, false],
  ['an EtcdCluster of another API controls', ownedBy('etcd.aenix.io/v1alpha1', 'demo'), false],
  ['a chart labelled', { labels: { ...clusterLabels('demo'), 'app.kubernetes.io/managed-by': 'Helm' } }, false],
] as const) {
  test(`a Service that ${what} is ${isOwn ? 'used' : 'left alone'}`, () => {
    assert.equal(keys(beside([object('Service/demo-client', metadata)])).includes('client-service'), isOwn);
  });
}

test('objects that are already composed are not looked up', () => {
  const { requirements } = beside([], created);
  assert.deepEqual(
    requirements.flatMap(({ resources = {} }) => Object.keys(resources)).filter((name) => name.includes('/')),
    // The cluster has neither, unless Crossplane has forgotten them.
    ['EtcdSnapshotSchedule/demo-second', 'Service/demo-external'],
  );
});

test('an unrelated Certificate holds back all new ones, and the EtcdCluster reports it', () => {
  const crd = {
    ...POLICY_CRD,
    metadata: { name: 'certificates.cert-manager.io' },
    spec: { versions: [{ name: 'v1', served: true }] },
  };
  const composeSet = (...objects: object[]) =>
    runPipeline(compose, {
      steps: [{ apiVersion: INPUT_API_VERSION, kind: 'Certificates' }],
      observed: { composite: created.certificates ?? {} },
      fetch: (selector) => select([crd, ...objects], selector),
    });
  assert.ok(keys(composeSet()).includes('demo-server'));
  const set = composeSet(object('Certificate/demo-server'));
  assert.deepEqual(keys(set), []);
  const certificates = { resource: { ...created.certificates?.resource, ...set.desired.composite?.resource } };
  assertReports(beside([], { ...running, certificates }), 'Certificate/demo-server');
});
