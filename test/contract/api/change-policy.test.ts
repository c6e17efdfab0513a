/** Tests against a real API server which edits of an EtcdCluster get a warning. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { API_VERSION } from '../../../api/names.ts';
import { retentionRemarks } from '../../../kubectl/simulate/retention.ts';
import { mergePatchBetween } from '../../tools/bad-commits/table.ts';
import { type ApiServer, startApiServer } from './apiserver.ts';
import { convertXrd } from './definitions.ts';
import { applyPolicies } from './policy-waits.ts';

const CLUSTERS = `/apis/${API_VERSION}/namespaces/default/etcdclusters`;
const RUNNING = { clusterID: 'cdf818194e3a8c32', authEnabled: true };

let server: ApiServer;
let counter = 0;

before(async () => {
  server = await startApiServer();
  await server.define(await convertXrd(join(import.meta.dirname, '../../../xrds/etcdcluster.yaml')));
  await applyPolicies(server, 'runtime/change-policy.yaml', 'runtime/retention-policy.yaml');
});
after(() => server[Symbol.asyncDispose]());

/** The warnings for a merge patch of the spec, which the API server must accept. */
const warningsFor = async (spec: object, patch: object, status: object): Promise<readonly string[]> => {
  const metadata = { name: `lasting-${++counter}` };
  const object = { apiVersion: API_VERSION, kind: 'EtcdCluster', metadata, spec: { version: '3.5.35', ...spec } };
  const created = await server.request('POST', CLUSTERS, object);
  assert.equal(created.code, 201, created.body.message);
  await server.request('PATCH', `${CLUSTERS}/${metadata.name}/status`, { status });
  const { code, body, warnings } = await server.request('PATCH', `${CLUSTERS}/${metadata.name}`, { spec: patch });
  assert.equal(code, 200, body.message);
  return warnings.split(/with binding '[\w-]+': /).slice(1);
};

const client = { serverSecretRef: { name: 'server' } };
const managed = { tls: { managed: true } };
const auth = { auth: { enabled: true, allowPlaintext: true } };
const restore = { bootstrap: { restore: { source: { pvc: { claimName: 'backups', subPath: 'one.db' } } } } };
const [HTTPS, CERTIFICATE] = [/switch to https.*plaintextClients/, /present a certificate/];

const EDITS: readonly (readonly [what: string, spec: object, patch: object, warnings: readonly RegExp[]])[] = [
  ['client TLS', {}, { tls: { client } }, [HTTPS]],
  ['mutual TLS', { tls: { client } }, { tls: { client: { operatorClientSecretRef: { name: 'o' } } } }, [CERTIFICATE]],
  ['managed TLS', {}, managed, [HTTPS, CERTIFICATE]],
  ['managed TLS beside client TLS', { tls: { client } }, managed, []],
  ['managed TLS for the peers', {}, { tls: { managed: true, plaintextClients: true } }, []],
  ['plaintext clients', managed, { tls: { plaintextClients: true } }, [/switch to http,/]],
  ['authentication', {}, auth, [/must log in.*set it to false/]],
  ['dropping auth', auth, { auth: null }, [/stays on/]],
  ['dropping auth.enabled', auth, { auth: { enabled: null } }, [/stays on/]],
  ['disabling authentication', auth, { auth: { enabled: false } }, []],
  ['a larger size', {}, { storage: { size: 2147483648 } }, [/does not shrink/]],
  ['growth', {}, { storage: { growUpTo: '26Gi' } }, [/does not shrink/]],
  ['another class', {}, { storage: { storageClassName: 'fast', replaceVolumes: true } }, [/going back needs/]],
  ['a minor upgrade', {}, { version: '3.6.16' }, [/is then a downgrade/]],
  ['dropping bootstrap', restore, { bootstrap: null }, [/cannot be added again/]],
  ['an edit that a revert undoes', { ...managed, ...auth, ...restore }, { version: '3.5.36', replicas: 5 }, []],
];

for (const [what, spec, patch, expected] of EDITS) {
  test(`${what} gets ${expected.length} of the warnings, and none before bootstrap`, async () => {
    const warnings = await warningsFor(spec, patch, RUNNING);
    assert.equal(warnings.length, expected.length, warnings.join('\n'));
    for (const [index, pattern] of expected.entries()) assert.match(warnings[index] ?? '', pattern);
    assert.deepEqual(await warningsFor(spec, patch, { phase: 'Bootstrapping' }), []);
  });
}

const destination = { pvc: { claimName: 'backups' } };
const second = { destination: { pvc: { claimName: 'copies' } } };
const fieldsIn = (texts: readonly string[]): string[] =>
  texts.join().match(/(second\.)?(retention\.\w+|(continuous\.)?keepFor)/g) ?? [];

const RETENTION: readonly (readonly [before: object, after: object, lowered: readonly string[]])[] = [
  [{}, { keepLast: 7 }, ['keepLast']],
  [{ keepLast: 7 }, {}, []],
  [{ keepLast: 7 }, { keepLast: 8, keepDaily: 1 }, []],
  [{ keepLast: 7, keepWeekly: 4 }, { keepLast: 6 }, ['keepLast', 'keepWeekly']],
  [{}, { maxAge: '999999999d', maxTotalSize: '100Ti' }, ['maxAge', 'maxTotalSize']],
  [{ maxAge: '2d', maxTotalSize: '1Gi' }, { maxAge: '47h', maxTotalSize: '1000Mi' }, ['maxAge', 'maxTotalSize']],
  [{ maxAge: '2d', maxTotalSize: '1Gi' }, { maxAge: '2880m', maxTotalSize: '1073741824' }, []],
  [{ maxAge: '2d', maxTotalSize: '1Gi' }, {}, []],
];

for (const [from, to, lowered] of RETENTION) {
  test(`the API server and plan agree on the retention ${JSON.stringify(from)} becoming ${JSON.stringify(to)}`, async () => {
    const expected = lowered.map((field) => `retention.${field}`);
    const patch = { backup: { retention: mergePatchBetween({ ...from }, { ...to }) } };
    const warnings = await warningsFor({ backup: { destination, retention: from, second } }, patch, RUNNING);
    assert.deepEqual(fieldsIn(warnings), [...expected, ...expected.map((field) => `second.${field}`)]);
    assert.deepEqual(fieldsIn(retentionRemarks({ retention: from }, { retention: to })), expected);
  });
}

test('a shorter keepFor gets a warning for each store that inherits it, and stopping the archive gets none', async () => {
  const backup = { destination, continuous: { keepFor: '30d' }, second };
  const shorter = { backup: { continuous: { keepFor: null } } };
  assert.deepEqual(fieldsIn(await warningsFor({ backup }, shorter, RUNNING)), ['continuous.keepFor', 'second.keepFor']);
  const own = { backup: { ...backup, second: { ...second, keepFor: '30d' } } };
  assert.deepEqual(fieldsIn(await warningsFor(own, shorter, RUNNING)), ['continuous.keepFor']);
  assert.deepEqual(await warningsFor({ backup }, { backup: { continuous: null } }, RUNNING), []);
});
