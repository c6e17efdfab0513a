/**
 * Checks which Pods the NetworkPolicy for examples/networkpolicy.yaml admits, using the labels and ports of the Pods
 * that the operator creates. The tests implement the NetworkPolicy semantics themselves, so they need no cluster.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Deployment } from 'kubernetes-types/apps/v1.js';
import type { NetworkPolicy, NetworkPolicyPeer } from 'kubernetes-types/networking/v1.js';
import { parseAllDocuments } from 'yaml';
import type { EtcdClusterNetworkPolicy } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import { CONTAINER, clusterLabels, LABELS, PORTS } from '../../api/names.ts';
import { OPEN_NETWORK_POLICY } from '../../api/network-access.ts';
import { matchesSelector, type Selector } from '../../api/selectors.ts';
import { snapshotJob } from '../../runtime/core/snapshots/snapshot-job.ts';
import { DEFAULT_INSTALLATION } from '../../runtime/core/store/installation.ts';
import type { RunFunctionResponse } from '../composing/protocol.ts';
import { INPUT_API_VERSION } from '../composing/step-input.ts';
import { composeMembers } from '../members/compose.ts';
import { composeNetwork } from './compose.ts';

const root = join(import.meta.dirname, '../..');
const documents = async (path: string): Promise<object[]> =>
  parseAllDocuments(await readFile(join(root, path), 'utf8')).map((document) => document.toJS());

type Cluster = {
  readonly metadata: { readonly name: string };
  readonly spec: { networkPolicy: EtcdClusterNetworkPolicy };
};
const [cluster] = (await documents('examples/networkpolicy.yaml')) as unknown as [Cluster];
const runtime = (await documents('deploy/runtime/deployment.yaml'))[0] as Deployment;
const [namespace] = (await documents('deploy/runtime/namespace.yaml')) as unknown as [{ metadata: { name: string } }];

type Labels = Readonly<Record<string, string>>;
/** A Pod's labels and its namespace, whose name Kubernetes also sets as a namespace label. */
type Caller = { readonly labels: Labels; readonly namespace: string };

const NAMESPACE = 'default';

const rendered = (
  networkPolicy: EtcdClusterNetworkPolicy | undefined,
  input: object = {},
  extraSpec: object = {},
  { status = {}, others = [] }: { status?: object; others?: readonly object[] } = {},
): RunFunctionResponse =>
  composeNetwork({
    requiredResources: { 'network-policies': others.map((resource) => ({ resource })) },
    input: { apiVersion: INPUT_API_VERSION, kind: 'Network', ...input },
    observed: {
      composite: {
        resource: {
          ...cluster,
          metadata: { ...cluster.metadata, namespace: NAMESPACE },
          spec: { ...cluster.spec, networkPolicy, ...extraSpec },
          status,
        },
      },
    },
  });
const policyOf = ({ desired }: RunFunctionResponse): NetworkPolicy | undefined =>
  desired?.resources?.['network-policy']?.resource as NetworkPolicy | undefined;
const policy = policyOf(rendered(cluster.spec.networkPolicy));

const member = (name: string): EtcdMember['spec']['template'] => {
  const resource = { ...cluster, metadata: { name, namespace: NAMESPACE } };
  const { desired } = composeMembers({
    input: { apiVersion: INPUT_API_VERSION, kind: 'Members' },
    observed: { composite: { resource } },
  });
  const found = desired?.resources?.['member-0']?.resource as EtcdMember | undefined;
  assert.ok(found, 'the function renders a member');
  return found.spec.template;
};

const snapshotPodLabels = (name: string): Labels =>
  snapshotJob({
    namespace: NAMESPACE,
    name: 'nightly',
    uid: 'u',
    cluster: name,
    destination: { kind: 'pvc', claimName: 'backups' },
    sources: [],
    clusterID: 'c',
    clusterUID: 'u',
    access: {},
    agentImage: 'runtime',
    installation: DEFAULT_INSTALLATION,
  }).spec?.template.metadata?.labels ?? {};

const matches = (selector: Selector | undefined, labels: Labels): boolean => matchesSelector(labels, selector ?? {});

const matchesPeer = ({ podSelector, namespaceSelector, ipBlock }: NetworkPolicyPeer, from: Caller): boolean =>
  ipBlock === undefined &&
  (namespaceSelector === undefined
    ? from.namespace === NAMESPACE
    : matches(namespaceSelector, { 'kubernetes.io/metadata.name': from.namespace })) &&
  (podSelector === undefined || matches(podSelector, from.labels));

/** A connection is allowed if a single rule matches both its source and its port. */
const canReach = (from: Caller, port: number, by = policy): boolean =>
  (by?.spec?.ingress ?? []).some(
    (rule) =>
      // A rule with an empty `from` matches every source.
      ((rule.from ?? []).length === 0 || rule.from?.some((peer) => matchesPeer(peer, from)) === true) &&
      (rule.ports?.some((each) => each.port === port && each.protocol === 'TCP') ?? true),
  );

const memberLabels = (name: string): Labels => member(name).metadata?.labels ?? {};
const inSameNamespace = (labels: Labels): Caller => ({ labels, namespace: NAMESPACE });

test('the policy selects all members of its cluster, including learners and starting members, and no other Pods', () => {
  const selects = (labels: Labels): boolean => matches(policy?.spec?.podSelector, labels);
  assert.ok(selects(memberLabels('guarded')));
  assert.equal(LABELS.role in memberLabels('guarded'), false, 'a member has no role label until it is a voter');
  assert.ok(!selects(memberLabels('other')));
  assert.ok(!selects(snapshotPodLabels('guarded')));
  assert.deepEqual(policy?.spec?.policyTypes, ['Ingress']);
});

const cases: readonly (readonly [who: string, Caller, readonly number[]])[] = [
  ['another member', inSameNamespace(memberLabels('guarded')), [PORTS.client, PORTS.peer]],
  ['a member of another cluster', inSameNamespace(memberLabels('other')), []],
  ['a member in another namespace', { labels: memberLabels('guarded'), namespace: 'elsewhere' }, []],
  [
    'the operator',
    { labels: runtime.spec?.template.metadata?.labels ?? {}, namespace: namespace.metadata.name },
    [PORTS.client, PORTS.metrics],
  ],
  ['a snapshot Pod of the cluster', inSameNamespace(snapshotPodLabels('guarded')), [PORTS.client]],
  ['a snapshot Pod of another cluster', inSameNamespace(snapshotPodLabels('other')), []],
  ['an application with the client label', inSameNamespace({ 'example.com/uses-etcd': 'guarded' }), [PORTS.client]],
  ['an application without the client label', inSameNamespace({ app: 'web' }), []],
  ['a listed application in another namespace', { labels: { app: 'checkout' }, namespace: 'shop' }, [PORTS.client]],
  ['another Pod in that namespace', { labels: { app: 'web' }, namespace: 'shop' }, []],
  ['Prometheus', { labels: {}, namespace: 'monitoring' }, [PORTS.metrics]],
];
for (const [who, caller, ports] of cases) {
  test(`${who} can reach ${ports.length === 0 ? 'no member port' : `ports ${ports.join(', ')}`}`, () => {
    const open = Object.values(PORTS).filter((port) => canReach(caller, port));
    assert.deepEqual(open.toSorted(), [...ports].toSorted());
  });
}

test('members listen on every port that the policy opens', () => {
  const listening = member('guarded')
    .spec.containers.find(({ name }) => name === CONTAINER)
    ?.ports?.map(({ containerPort }) => containerPort);
  const opened = (policy?.spec?.ingress ?? []).flatMap(({ ports }) => (ports ?? []).map(({ port }) => port));
  assert.deepEqual([...new Set(opened)].toSorted(), listening?.toSorted());
});

test('without a clients list, all Pods in the same namespace are clients', () => {
  const open = policyOf(rendered({}));
  const ports = (from: Caller): number[] => Object.values(PORTS).filter((port) => canReach(from, port, open));
  assert.deepEqual(ports(inSameNamespace({ app: 'web' })), [PORTS.client]);
  assert.deepEqual(ports({ labels: { app: 'web' }, namespace: 'elsewhere' }), []);
});

test('an empty clients list admits no application, although an empty list in a NetworkPolicy admits everything', () => {
  const closed = policyOf(rendered({ clients: [], metrics: [] }));
  for (const port of Object.values(PORTS)) assert.ok(!canReach(inSameNamespace({ app: 'web' }), port, closed));
  assert.ok(canReach(inSameNamespace(memberLabels('guarded')), PORTS.peer, closed));
});

test('the controller can connect from the namespace set in the Composition', () => {
  const moved = policyOf(rendered({}, { runtimeNamespace: 'operators' }));
  assert.ok(canReach({ labels: {}, namespace: 'operators' }, PORTS.metrics, moved));
  assert.ok(!canReach({ labels: {}, namespace: namespace.metadata.name }, PORTS.metrics, moved));
  assert.match(rendered({}, { runtimeNamespace: 7 }).results?.[0]?.message ?? '', /runtimeNamespace is 7; set it/);
});

test('the controller can reach the peer port only with peer TLS, to check certificates during a CA rotation', () => {
  const operator = { labels: {}, namespace: namespace.metadata.name };
  const withTls = (tls: object | undefined) => policyOf(rendered({}, {}, { tls }));
  assert.ok(canReach(operator, PORTS.peer, withTls({ peer: { secretRef: { name: 'peer' } } })));
  assert.ok(!canReach(operator, PORTS.peer, withTls(undefined)));
});

const ALL_PORTS = Object.values(PORTS).toSorted();
const portsFor = (from: Caller, by: NetworkPolicy | undefined): number[] =>
  ALL_PORTS.filter((port) => canReach(from, port, by));
const OUTSIDER: Caller = { labels: { app: 'web' }, namespace: 'elsewhere' };
const OPERATOR: Caller = { labels: {}, namespace: namespace.metadata.name };

test('"everyone" opens the client and metrics ports to every source, but not the peer port', () => {
  const open = policyOf(rendered(OPEN_NETWORK_POLICY));
  assert.deepEqual(portsFor(OUTSIDER, open), [PORTS.client, PORTS.metrics]);
  const unconditional = open?.spec?.ingress?.filter(({ from }) => from === undefined);
  assert.equal(unconditional?.length, 2, 'also to sources that a selector or an address range may not match');
});

test('with "everyone", the old members of a takeover reach the peer port until the last one has left', () => {
  const during = (sources: EtcdClusterNetworkPolicy, oldMembers?: number) =>
    policyOf(rendered(sources, {}, { takeover: { service: 'old' } }, { status: { oldMembers } }));
  assert.ok(canReach(OUTSIDER, PORTS.peer, during(OPEN_NETWORK_POLICY)));
  assert.ok(canReach(OUTSIDER, PORTS.peer, during(OPEN_NETWORK_POLICY, 2)));
  assert.ok(!canReach(OUTSIDER, PORTS.peer, during(OPEN_NETWORK_POLICY, 0)));
  assert.ok(!canReach(inSameNamespace({ app: 'web' }), PORTS.peer, during({}, 2)));
});

test('the default policy admits the namespace and the operator, and others only to the metrics', () => {
  const byDefault = policyOf(rendered(undefined));
  assert.deepEqual(portsFor(inSameNamespace({ app: 'web' }), byDefault), ALL_PORTS);
  assert.deepEqual(portsFor(OPERATOR, byDefault), ALL_PORTS);
  assert.deepEqual(portsFor(OUTSIDER, byDefault), [PORTS.metrics]);
  assert.deepEqual(portsFor({ labels: memberLabels('guarded'), namespace: 'elsewhere' }, byDefault), [PORTS.metrics]);
});

test('the default policy selects the members, but not the Pods of cozystack/etcd-operator', () => {
  const selector = policyOf(rendered(undefined))?.spec?.podSelector;
  assert.ok(matches(selector, memberLabels('guarded')));
  assert.ok(!matches(selector, clusterLabels('guarded')));
});

const besides = (spec: object, metadata: object = {}, extraSpec: object = {}): NetworkPolicy | undefined =>
  policyOf(rendered(undefined, {}, extraSpec, { others: [{ metadata, spec }] }));

test('the default policy adds no application to another policy that restricts the members', () => {
  for (const narrowed of [
    besides({ podSelector: {}, policyTypes: ['Ingress', 'Egress'] }),
    besides({ podSelector: { matchLabels: { [LABELS.role]: 'voter' } } }),
    besides({ podSelector: { matchLabels: { tier: 'db' } } }, {}, { podMetadata: { labels: { tier: 'db' } } }),
  ]) {
    assert.deepEqual(portsFor(inSameNamespace({ app: 'web' }), narrowed), []);
    assert.deepEqual(portsFor(OUTSIDER, narrowed), []);
    assert.deepEqual(portsFor(inSameNamespace(memberLabels('guarded')), narrowed), [PORTS.client, PORTS.peer]);
    assert.deepEqual(portsFor(inSameNamespace(snapshotPodLabels('guarded')), narrowed), [PORTS.client]);
    assert.ok(canReach(OPERATOR, PORTS.client, narrowed));
  }
});

test('the default policy ignores itself, and policies for other Pods or for egress', () => {
  const byDefault = policyOf(rendered(undefined));
  assert.deepEqual(besides(byDefault?.spec ?? {}, byDefault?.metadata), byDefault);
  assert.deepEqual(besides({ podSelector: { matchLabels: { app: 'web' } } }), byDefault);
  assert.deepEqual(besides({ podSelector: {}, policyTypes: ['Egress'] }), byDefault);
});
