/**
 * Tests admission while the API server does not know the EtcdPolicy kind. After a restart that state is a race and ends
 * within 30 seconds, so these tests hold it by leaving out the CRD.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { API_VERSION, LABELS, LAST_SNAPSHOT_FINALIZER } from '../../../api/names.ts';
import { OPERATOR_ACCOUNTS } from '../../../functions/policy/admission.ts';
import { run } from '../../../scripts/lib/command.ts';
import { oldestKubernetes, versions } from '../../../scripts/lib/versions.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { type ApiServer, startApiServer } from '../../contract/api/apiserver.ts';
import { definitions } from '../../contract/api/definitions.ts';
import { store } from '../../contract/api/policy-values.ts';
import { waitUntilCompiled } from '../../contract/api/policy-waits.ts';
import { inNamespace } from '../../e2e/support/namespace.ts';
import { RELEASE_BEFORE } from '../support/releases.ts';

const [CROSSPLANE, RUNTIME] = OPERATOR_ACCOUNTS;
const OBJECTS = `/apis/${API_VERSION}/namespaces/default`;
const FILES = ['deploy/policy/admission.gen.yaml', 'deploy/policy/guard.yaml', 'deploy/runtime/claim-policy.yaml'];

const labels = { [LABELS.generated]: 'true' };
const clusterRef = { name: 'demo' };
const SPECS = {
  EtcdCluster: { version: '3.6.16' },
  EtcdSnapshot: { clusterRef, destination: store({}) },
  EtcdSnapshotSchedule: { clusterRef, destination: store({}), schedule: '0 * * * *' },
  EtcdRestore: { clusterRef, source: store({ key: 'k' }), clusterID: 'abc', acceptDataLoss: true },
};
type Kind = keyof typeof SPECS;
const KINDS = Object.keys(SPECS) as Kind[];
type Write = readonly [method: string, path: string, body: object, as: string | undefined];

const manifest = (kind: Kind, metadata: object): object => ({
  apiVersion: API_VERSION,
  kind,
  metadata,
  spec: SPECS[kind],
});
const create = (kind: Kind, metadata: object, as?: string): Write => [
  'POST',
  `${kind.toLowerCase()}s`,
  manifest(kind, metadata),
  as,
];

const annotated = { metadata: { annotations: { ran: 'yes' } } };
const otherStore = { spec: { destination: store({ serviceAccountName: 'other' }) } };
const resourceRefs = [{ apiVersion: 'v1', kind: 'Service', name: 'demo' }];

const BY_OPERATOR: readonly Write[] = [
  ['PATCH', 'etcdclusters/demo', { metadata: { finalizers: ['composite.apiextensions.crossplane.io'] } }, CROSSPLANE],
  ['PATCH', 'etcdclusters/demo', { spec: { crossplane: { resourceRefs } } }, CROSSPLANE],
  ['PATCH', 'etcdclusters/demo/status', { status: { leader: 'demo-0' } }, CROSSPLANE],
  create('EtcdSnapshotSchedule', { name: 'new', labels }, CROSSPLANE),
  ['PATCH', 'etcdsnapshotschedules/composed', otherStore, CROSSPLANE],
  ['PATCH', 'etcdclusters/demo', { metadata: { finalizers: [LAST_SNAPSHOT_FINALIZER] } }, RUNTIME],
  ['PATCH', 'etcdclusters/demo/status', { status: { leader: 'demo-0' } }, RUNTIME],
  create('EtcdSnapshot', { name: 'new', labels }, RUNTIME),
  ['PATCH', 'etcdsnapshots/demo', annotated, RUNTIME],
  ['PATCH', 'etcdrestores/demo', annotated, RUNTIME],
];

const BY_TENANT: readonly Write[] = [
  ...KINDS.map((kind) => create(kind, { name: 'new' }, 'jane')),
  ['PATCH', 'etcdclusters/demo/scale', { spec: { replicas: 5 } }, 'jane'],
  ['PATCH', 'etcdsnapshotschedules/demo', otherStore, 'jane'],
  ['PATCH', 'etcdsnapshotschedules/demo', { ...otherStore, metadata: { labels } }, 'jane'],
];

/** Applies the policies of the previous release and then the current ones, which must replace all of them. */
const upgradePolicies = async (server: ApiServer): Promise<void> => {
  const apply = ['apply', '--server-side', '-o', 'name', '-f'];
  for (const file of FILES) {
    const input = await run(['git', '-C', root, 'show', `${RELEASE_BEFORE}:${file}`]);
    const released = await run([server.binary('kubectl'), `--kubeconfig=${server.kubeconfig}`, ...apply, '-'], {
      input,
    });
    const current = (await server.kubectl(...apply, `${root}/${file}`)).split('\n');
    for (const name of released.split('\n')) assert.ok(current.includes(name), `${name} is left behind`);
  }
  await waitUntilCompiled(server);
};

for (const version of [oldestKubernetes, versions.kubernetes]) {
  test(`Kubernetes ${version} admits the operator's writes, but none that could exceed a limit unchecked`, async () => {
    await using server = await startApiServer(version);
    await server.define(
      ...(await definitions(root)).filter(({ metadata }) => !metadata.name.startsWith('etcdpolicies.')),
    );
    /** Returns the reason for a rejection. */
    const send = async ([method, path, body, as]: Write, query = '?dryRun=All'): Promise<string | undefined> => {
      const response = await server.request(method, `${OBJECTS}/${path}${query}`, body, as);
      return response.code < 300 ? undefined : String(response.body.message);
    };
    for (const kind of KINDS) assert.equal(await send(create(kind, { name: 'demo' }), ''), undefined);
    assert.equal(await send(create('EtcdSnapshotSchedule', { name: 'composed', labels }), ''), undefined);
    await upgradePolicies(server);

    for (const write of BY_OPERATOR) assert.equal(await send(write), undefined);
    for (const write of BY_TENANT)
      assert.match((await send(write)) ?? `${write[1]} admitted`, /referenced by paramKind/);
    for (const [path, change] of [
      ['etcdsnapshots/demo', otherStore],
      ['etcdrestores/demo', { spec: { source: otherStore.spec.destination } }],
    ] as const) {
      assert.match((await send(['PATCH', path, change, 'jane'])) ?? `${path} admitted`, /immutable/);
    }
  });
}

// The API servers above authorize everything, so this needs the cluster.
test(
  "a tenant cannot choose a store under the operator's label, but an administrator can restore such objects",
  inNamespace('managed-label', async (ns) => {
    await ns.kubectl(['create', 'rolebinding', 'jane', '--clusterrole=etcd-operator-tenant', '--user=jane']);
    const submit = (object: object, ...flags: string[]): Promise<string> =>
      ns.kubectl(['create', '-f', '-', ...flags], { input: JSON.stringify(object) });
    for (const kind of ['EtcdSnapshot', 'EtcdSnapshotSchedule'] as const) {
      await submit(manifest(kind, { name: 'restored', labels }));
      await submit(manifest(kind, { name: 'own' }), '--as=jane');
      await assert.rejects(submit(manifest(kind, { name: 'copy', labels }), '--as=jane'), /remove the label/);
      await ns.kubectl(['annotate', kind, 'restored', 'team=a', '--as=jane']);
    }
    // The baseline would reject another ServiceAccount, with or without the label.
    const otherBucket = { spec: { destination: store({ bucket: 'other' }) } };
    const patch = ['patch', 'etcdsnapshotschedule', '--as=jane', '--type=merge', '-p', JSON.stringify(otherBucket)];
    await ns.kubectl([...patch, 'own']);
    await assert.rejects(ns.kubectl([...patch, 'restored']), /change spec\.backup/);
  }),
);
