/**
 * Tests the validation of EtcdDefrags and EtcdDefragPolicies against a real API server. Manifests for
 * cozystack/etcd-operator must work unchanged.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { parse } from 'yaml';
import { parseKinds } from '../../../kubectl/validate/kinds.ts';
import { definitions as definitionFiles } from '../../../scripts/schema.ts';
import { type ApiResponse, type ApiServer, startApiServer } from './apiserver.ts';
import { definitions } from './definitions.ts';
import { withOfflineCheck } from './offline-check.ts';

const root = join(import.meta.dirname, '../../..');
const NAMESPACED = '/apis/etcd-operator.cozystack.io/v1alpha2/namespaces/default';
const PATH = `${NAMESPACED}/etcddefrags`;
let server: ApiServer;
let counter = 0;

before(async () => {
  server = withOfflineCheck(await startApiServer());
  await server.define(...(await definitions(root)));
});
after(async () => {
  await server[Symbol.asyncDispose]();
});

const clusterRef = { name: 'demo' };

const create = (spec: object): Promise<ApiResponse> =>
  server.request('POST', `${PATH}?fieldValidation=Strict`, {
    apiVersion: 'etcd-operator.cozystack.io/v1alpha2',
    kind: 'EtcdDefrag',
    metadata: { name: `o${++counter}` },
    spec: { clusterRef, ...spec },
  });

const change = async (from: object, to: object): Promise<ApiResponse> => {
  const { body } = await create(from);
  return server.request('PUT', `${PATH}/${body.metadata.name}`, { ...body, spec: { clusterRef, ...to } });
};

const assertAccepted = ({ code, body }: ApiResponse): void => assert.ok(code === 200 || code === 201, body.message);
const assertRejected = ({ code, body }: ApiResponse, expected: RegExp): void => {
  assert.equal(code, 422, `${code} ${body.message}`);
  assert.match(body.message, expected);
};

describe('EtcdDefragPolicy', () => {
  it('has the same rule schema as the EtcdDefrags that it creates', async () => {
    const kinds = parseKinds(await definitionFiles(root));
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
    assertAccepted(await server.request('POST', `${NAMESPACED}/etcddefragpolicies?fieldValidation=Strict`, policy));
  });
});

it('the examples are valid', async () => {
  for (const [file, plural] of [
    ['defrag', 'etcddefrags'],
    ['defrag-schedule', 'etcddefragpolicies'],
  ] as const) {
    const example: unknown = parse(await readFile(join(root, `examples/${file}.yaml`), 'utf8'));
    assertAccepted(await server.request('POST', `${NAMESPACED}/${plural}?fieldValidation=Strict`, example));
  }
});

describe('EtcdDefrag', () => {
  it('accepts every rule that cozystack/etcd-operator supports, or no rule', async () => {
    assertAccepted(await create({}));
    assertAccepted(await create({ rule: { all: true }, ttlSecondsAfterFinished: 0 }));
    assertAccepted(await create({ rule: { freeSpaceAbove: '256Mi' } }));
    assertAccepted(await create({ rule: { freeSpaceAbove: 268435456, quotaUsageAbove: '80%', minReclaim: '32Mi' } }));
    assertAccepted(await create({ rule: { all: false, freeSpaceAbove: '1Gi' } }));
  });

  it('rejects a rule that contradicts itself or has no effect', async () => {
    assertRejected(
      await create({ rule: { all: true, freeSpaceAbove: '1Gi' } }),
      /cannot be combined with freeSpaceAbove/,
    );
    assertRejected(await create({ rule: { minReclaim: '1Mi' } }), /requires quotaUsageAbove/);
    assertRejected(
      await create({ rule: { freeSpaceAbove: '1Mi', quotaUsageAbove: '80%', minReclaim: '2Mi' } }),
      /minReclaim must not exceed spec.rule.freeSpaceAbove/,
    );
    assertRejected(await create({ rule: { freeSpaceAbove: '0' } }), /must be > 0; to defragment every member/);
    assertRejected(await create({ rule: { quotaUsageAbove: '100%' } }), /quotaUsageAbove/);
    assertRejected(await create({ clusterRef: { name: '' } }), /clusterRef.name/);
  });

  it('has an immutable cluster and rule, but allows changing the TTL', async () => {
    assertRejected(await change({}, { clusterRef: { name: 'other' } }), /spec.clusterRef is immutable/);
    assertRejected(await change({}, { rule: { all: true } }), /spec.rule is immutable/);
    assertRejected(await change({ rule: { all: true } }, {}), /spec.rule is immutable/);
    assertRejected(
      await change({ rule: { freeSpaceAbove: '1Gi' } }, { rule: { freeSpaceAbove: '2Gi' } }),
      /is immutable/,
    );
    assertAccepted(await change({ rule: { all: true } }, { rule: { all: true }, ttlSecondsAfterFinished: 60 }));
  });
});
