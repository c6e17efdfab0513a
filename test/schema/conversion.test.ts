/** Tests that a real API server accepts the output of `kubectl etcd convert`, and the last edit of a migration. */
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import { API_VERSION } from '../../api/names.ts';
import { reconcile } from '../../functions/policy/policy.fixture.ts';
import { type ApiServer, startApiServer } from './apiserver.ts';
import { definitions } from './definitions.ts';

const root = join(import.meta.dirname, '../..');
const directory = join(root, 'test/conversion/expected');
let server: ApiServer;

before(async () => {
  server = await startApiServer();
  await server.define(...(await definitions(root)));
});
after(async () => {
  await server[Symbol.asyncDispose]();
});

describe('the API server accepts the output of kubectl etcd convert', () => {
  for (const file of readdirSync(directory)) {
    it(file, async () => {
      for (const document of parseAllDocuments(await readFile(join(directory, file), 'utf8'))) {
        const { kind, metadata, ...object } = document.toJS();
        const { namespace: _, ...named } = metadata;
        const path = `/apis/${object.apiVersion}/namespaces/default/${kind.toLowerCase()}s`;
        const { code, body } = await server.request('POST', `${path}?fieldValidation=Strict&dryRun=All`, {
          ...object,
          kind,
          metadata: named,
        });
        assert.equal(code, 201, body.message);
      }
    });
  }
});

it("the migration guide's recipe secures the peers of a default Bitnami release, and leaves its clients alone", async () => {
  const guide = await readFile(join(root, 'docs/guides/migrate-command.md'), 'utf8');
  const recipe = parse(/Secure the peers.*?```yaml\n(.*?)```/s.exec(guide)?.[1] ?? '');
  const auth = { enabled: true, allowPlaintext: true, rootCredentialsSecretRef: { name: 'root' } };
  const spec = { version: '3.6.16', auth, options: { grpcKeepaliveInterval: '30s' } };
  const path = `/apis/${API_VERSION}/namespaces/default/etcdclusters`;
  const metadata = { name: 'migrated' };
  await server.request('POST', path, { apiVersion: API_VERSION, kind: 'EtcdCluster', metadata, spec });
  await server.request('PATCH', `${path}/migrated/status`, { status: { clusterID: 'c1', authEnabled: true } });
  const { code, body } = await server.request('PATCH', `${path}/migrated`, recipe);
  assert.equal(code, 200, body.message);
  const member = reconcile({ claim: body.spec, policies: [] }).desired.resources?.['member-0']?.resource as EtcdMember;
  assert.deepEqual(Object.keys(member.spec.tls ?? {}), ['peer']);
});
