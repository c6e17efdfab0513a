/** Tests against a real API server that users cannot write what only the operator should write. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { API_VERSION } from '../../api/names.ts';
import { OPERATOR_ACCOUNTS } from '../../functions/policy/admission.ts';
import { type Answer, type ApiServer, startApiServer } from './apiserver.ts';
import { definitions } from './definitions.ts';

const root = join(import.meta.dirname, '../..');
const OBJECTS = `/apis/${API_VERSION}/namespaces/default`;
const [CROSSPLANE, RUNTIME] = OPERATOR_ACCOUNTS;
/** Any user can create a ServiceAccount with this name in their own namespace. */
const IMPOSTOR = 'system:serviceaccount:theirs:crossplane';

let server: ApiServer;
let numbered = 0;

const object = (kind: string, spec: object): object => ({
  apiVersion: API_VERSION,
  kind,
  metadata: { name: `x-${++numbered}` },
  spec,
});
const etcdCluster = (crossplane?: object): object =>
  object('EtcdCluster', { version: '3.6.16', ...(crossplane === undefined ? {} : { crossplane }) });
const member = (): object =>
  object('EtcdMember', {
    clusterName: 'demo',
    version: '3.6.16',
    storage: { medium: '', retention: 'Delete' },
    template: { metadata: {}, spec: { containers: [{ name: 'etcd', image: 'x' }] } },
  });

const create = (plural: string, body: object, as: string = IMPOSTOR): Promise<Answer> =>
  server.request('POST', `${OBJECTS}/${plural}`, body, as);
const patch = (path: string, change: object, as: string = IMPOSTOR): Promise<Answer> =>
  server.request('PATCH', `${OBJECTS}/${path}`, change, as);

const allowed = (answer: Answer): string => {
  assert.ok(answer.code === 200 || answer.code === 201, answer.body.message);
  return answer.body.metadata.name;
};
const refused = (answer: Answer, words: RegExp): void => {
  assert.equal(answer.code, 422, answer.body.message);
  assert.match(answer.body.message, words);
};

before(async () => {
  server = await startApiServer();
  await server.define(...(await definitions(root)));
  await server.kubectl('apply', '-f', join(root, 'deploy/policy/guard.yaml'));
  const deadline = performance.now() + 60_000;
  while ((await create('etcdmembers', member())).code === 201) {
    assert.ok(performance.now() < deadline, 'the policy takes effect');
    await pause(50);
  }
});
after(async () => {
  await server[Symbol.asyncDispose]();
});

test('a user can annotate an EtcdMember but cannot write its spec, which would let them run any Pod', async () => {
  refused(await create('etcdmembers', member()), /only Crossplane writes this spec; change the EtcdCluster/);
  const name = allowed(await create('etcdmembers', member(), CROSSPLANE));
  const template = {
    metadata: {},
    spec: { containers: [{ name: 'etcd', image: 'x', securityContext: { privileged: true } }] },
  };
  refused(await patch(`etcdmembers/${name}`, { spec: { template } }), /only Crossplane writes this spec/);
  allowed(await patch(`etcdmembers/${name}`, { metadata: { annotations: { a: 'b' } } }));
});

test('a user cannot write an EtcdQuorum or an EtcdCertificateSet', async () => {
  const quorum = object('EtcdQuorum', { replicas: 1, version: '3.6.16', medium: '' });
  refused(await create('etcdquorums', quorum), /only Crossplane writes this spec/);
  const name = allowed(await create('etcdquorums', quorum, CROSSPLANE));
  allowed(await patch(`etcdquorums/${name}`, { spec: { resourceRefs: [] } }, RUNTIME));
  refused(await create('etcdcertificatesets', object('EtcdCertificateSet', { certificates: [] })), /only Crossplane/);
});

test('a user cannot forge the status of an EtcdCluster', async () => {
  const name = allowed(await create('etcdclusters', etcdCluster()));
  const path = `etcdclusters/${name}/status`;
  refused(await patch(path, { status: { clusterID: 'abc' } }), /only Crossplane writes this status/);
  allowed(await patch(path, { status: { clusterID: 'abc' } }, CROSSPLANE));
  allowed(await patch(`etcdclusters/${name}`, { spec: { replicas: 1 } }));
});

const ways: readonly (readonly [string, object])[] = [
  ['an older revision', { compositionUpdatePolicy: 'Manual', compositionRevisionRef: { name: 'etcd-operator-old' } }],
  ['a revision by label', { compositionRevisionSelector: { matchLabels: { 'crossplane.io/composition-hash': 'x' } } }],
  ['another Composition', { compositionRef: { name: 'another' } }],
  ['another Composition by label', { compositionSelector: { matchLabels: { a: 'b' } } }],
];
for (const [what, crossplane] of ways) {
  test(`a user cannot bypass policies by selecting ${what}`, async () => {
    refused(await create('etcdclusters', etcdCluster(crossplane)), /remove spec\.crossplane/);
    const name = allowed(await create('etcdclusters', etcdCluster()));
    refused(await patch(`etcdclusters/${name}`, { spec: { crossplane } }), /remove spec\.crossplane/);
    const chosen = allowed(await create('etcdclusters', etcdCluster(crossplane), CROSSPLANE));
    allowed(await patch(`etcdclusters/${chosen}`, { spec: { replicas: 1 } }));
  });
}

test('an EtcdCluster that was read from the API server can be reapplied', async () => {
  const crossplane = {
    compositionRef: { name: 'etcd-operator' },
    compositionRevisionRef: { name: 'etcd-operator-abc' },
    compositionUpdatePolicy: 'Automatic',
  };
  allowed(await create('etcdclusters', etcdCluster(crossplane)));
});
