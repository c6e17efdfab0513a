/**
 * Tests the validation of EtcdDefrags and EtcdDefragPolicies against a real API server. Manifests for
 * cozystack/etcd-operator must work unchanged.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse } from 'yaml';
import { definitions as definitionFiles, kindsOf } from '../../scripts/schema.ts';
import { type Answer, type ApiServer, startApiServer } from './apiserver.ts';
import { definitions } from './definitions.ts';

const root = join(import.meta.dirname, '../..');
const NAMESPACED = '/apis/etcd-operator.cozystack.io/v1alpha2/namespaces/default';
const PATH = `${NAMESPACED}/etcddefrags`;
let server: ApiServer;
let numbered = 0;

before(async () => {
  server = await startApiServer();
  await server.define(...(await definitions(root)));
});
after(async () => {
  await server[Symbol.asyncDispose]();
});

const clusterRef = { name: 'demo' };

const create = (spec: object): Promise<Answer> =>
  server.request('POST', `${PATH}?fieldValidation=Strict`, {
    apiVersion: 'etcd-operator.cozystack.io/v1alpha2',
    kind: 'EtcdDefrag',
    metadata: { name: `o${++numbered}` },
    spec: { clusterRef, ...spec },
  });

const change = async (from: object, to: object): Promise<Answer> => {
  const { body } = await create(from);
  return server.request('PUT', `${PATH}/${body.metadata.name}`, { ...body, spec: { clusterRef, ...to } });
};

const accepted = ({ code, body }: Answer): void => assert.ok(code === 200 || code === 201, body.message);
const refused = ({ code, body }: Answer, words: RegExp): void => {
  assert.equal(code, 422, `${code} ${body.message}`);
  assert.match(body.message, words);
};

describe('EtcdDefragPolicy', () => {
  it('has the same rule schema as the EtcdDefrags that it creates', async () => {
    const kinds = kindsOf(await definitionFiles(root));
    const [defrag, policy] = ['EtcdDefrag', 'EtcdDefragPolicy'].map(
      (name) => kinds.find(({ kind }) => kind === name)?.schema.properties?.spec?.properties?.rule,
    );
    assert.ok(defrag);
    assert.deepEqual(policy, defrag);
  });

  it('accepts every field that cozystack/etcd-operator supports', async () => {
    const spec = {
      clusterRef,
      schedule: '0 3 * * *',
      suspend: false,
      concurrencyPolicy: 'Forbid',
      startingDeadlineSeconds: 0,
      historyLimit: 0,
      rule: { quotaUsageAbove: '80%' },
      ttlSecondsAfterFinished: 0,
    };
    const apiVersion = 'etcd-operator.cozystack.io/v1alpha2';
    const policy = { apiVersion, kind: 'EtcdDefragPolicy', metadata: { name: 'nightly' }, spec };
    accepted(await server.request('POST', `${NAMESPACED}/etcddefragpolicies?fieldValidation=Strict`, policy));
  });
});

it('the examples are valid', async () => {
  for (const [file, plural] of [
    ['defrag', 'etcddefrags'],
    ['defrag-schedule', 'etcddefragpolicies'],
  ] as const) {
    const example: unknown = parse(await readFile(join(root, `examples/${file}.yaml`), 'utf8'));
    accepted(await server.request('POST', `${NAMESPACED}/${plural}?fieldValidation=Strict`, example));
  }
});

describe('EtcdDefrag', () => {
  it('accepts every rule that cozystack/etcd-operator supports, or no rule', async () => {
    accepted(await create({}));
    accepted(await create({ rule: { all: true }, ttlSecondsAfterFinished: 0 }));
    accepted(await create({ rule: { freeSpaceAbove: '256Mi' } }));
    accepted(await create({ rule: { freeSpaceAbove: 268435456, quotaUsageAbove: '80%', minReclaim: '32Mi' } }));
    accepted(await create({ rule: { all: false, freeSpaceAbove: '1Gi' } }));
  });

  it('rejects a rule that contradicts itself or has no effect', async () => {
    refused(await create({ rule: { all: true, freeSpaceAbove: '1Gi' } }), /cannot be combined with freeSpaceAbove/);
    refused(await create({ rule: { minReclaim: '1Mi' } }), /requires quotaUsageAbove/);
    refused(
      await create({ rule: { freeSpaceAbove: '1Mi', quotaUsageAbove: '80%', minReclaim: '2Mi' } }),
      /minReclaim must not exceed spec.rule.freeSpaceAbove/,
    );
    refused(await create({ rule: { freeSpaceAbove: '0' } }), /must be > 0; to defragment every member/);
    refused(await create({ rule: { quotaUsageAbove: '100%' } }), /quotaUsageAbove/);
    refused(await create({ clusterRef: { name: '' } }), /clusterRef.name/);
  });

  it('has an immutable cluster and rule, but allows changing the TTL', async () => {
    refused(await change({}, { clusterRef: { name: 'other' } }), /spec.clusterRef is immutable/);
    refused(await change({}, { rule: { all: true } }), /spec.rule is immutable/);
    refused(await change({ rule: { all: true } }, {}), /spec.rule is immutable/);
    refused(await change({ rule: { freeSpaceAbove: '1Gi' } }, { rule: { freeSpaceAbove: '2Gi' } }), /is immutable/);
    accepted(await change({ rule: { all: true } }, { rule: { all: true }, ttlSecondsAfterFinished: 60 }));
  });
});
