/**
 * The function and the API server both evaluate EtcdPolicy limits. These tests check against a real API server that
 * they agree, and which errors users see.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { parse } from 'yaml';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import { API_VERSION } from '../../api/names.ts';
import { OPERATOR_ACCOUNTS } from '../../functions/policy/admission.ts';
import { judge } from '../../functions/policy/judge.ts';
import { LIMITS, type LimitedKind, type LimitName } from '../../functions/policy/limits.ts';
import { allLimits, page, policiesInPage, policiesOf } from '../../functions/policy/page.fixture.ts';
import { policy } from '../../functions/policy/policy.fixture.ts';
import { randomFrom } from '../random.ts';
import { type Answer, type ApiServer, startApiServer } from './apiserver.ts';
import { definitions } from './definitions.ts';
import { FIELDS, SETTINGS, store } from './policy-values.ts';

const root = join(import.meta.dirname, '../..');
const POLICIES = `/apis/${API_VERSION}/etcdpolicies`;
const OBJECTS = `/apis/${API_VERSION}/namespaces/default`;
const PERSON = 'jane';

let server: ApiServer;
let numbered = 0;

const etcdCluster = (spec: object): object => ({
  apiVersion: API_VERSION,
  kind: 'EtcdCluster',
  metadata: { name: `c${++numbered}` },
  spec: { version: '3.6.16', ...spec },
});

/** Creates the object as a dry run. */
const ask = (object: object, plural = 'etcdclusters'): Promise<Answer> =>
  server.request('POST', `${OBJECTS}/${plural}?dryRun=All`, object, PERSON);

/** Replaces all policies and waits until the API server enforces them. */
const enforce = async (...policies: EtcdPolicy[]): Promise<void> => {
  const mark = `m${++numbered}`;
  const probe = policy('probe', { limits: { priorityClasses: [mark] } });
  await server.request('DELETE', POLICIES);
  for (const each of [...policies, probe]) {
    const created = await server.request('POST', POLICIES, each);
    assert.equal(created.code, 201, created.body.message);
  }
  const deadline = performance.now() + 60_000;
  for (;;) {
    const { body } = await ask(etcdCluster({ priorityClassName: 'x' }));
    if (String(body.message).includes(`(allowed: ${mark})`)) break;
    assert.ok(performance.now() < deadline, `the policy takes effect: ${body.message}`);
    await pause(20);
  }
  await server.request('DELETE', `${POLICIES}/probe`);
  while ((await ask(etcdCluster({ priorityClassName: 'x' }))).body.message?.includes(mark)) {
    assert.ok(performance.now() < deadline, 'the API server drops the policy');
    await pause(20);
  }
};

/**
 * Retries until the API server rejects the request. A new namespace label and the policy for `scale` take a moment to
 * take effect.
 */
const refusal = async (request: () => Promise<Answer>): Promise<Answer> => {
  const deadline = performance.now() + 60_000;
  for (;;) {
    const answer = await request();
    if (answer.code === 403) return answer;
    assert.ok(
      performance.now() < deadline,
      `the tenant policy rejects the request: ${answer.code} ${answer.body.message}`,
    );
    await pause(20);
  }
};

before(async () => {
  server = await startApiServer();
  await server.define(...(await definitions(root)));
  await server.kubectl('apply', '-f', join(root, 'deploy/policy/admission.gen.yaml'));
});
after(async () => {
  await server[Symbol.asyncDispose]();
});

test('the baseline policy is valid and only warns', async () => {
  const baseline = parse(await readFile(join(root, 'deploy/policy/baseline.yaml'), 'utf8')) as EtcdPolicy;
  await enforce(baseline);
  const theirs = etcdCluster({ image: { repository: 'example.com/etcd' } });
  assert.equal((await ask(theirs)).code, 201);
  await enforce({ ...baseline, spec: { ...baseline.spec, mode: 'Enforce' } });
  assert.equal((await ask(theirs)).code, 403);
  assert.equal((await ask(etcdCluster({}))).code, 201);
});

test('a rejection includes the policy, field, value and allowed values', async () => {
  await enforce(policy('free', { limits: { replicas: [0, 1], imageRepositories: [] } }));
  const { code, body } = await ask(etcdCluster({ image: { repository: 'evil/etcd' } }));
  assert.equal(code, 403);
  assert.match(
    body.message,
    /EtcdPolicy free does not allow: spec\.replicas 3 \(allowed: 0, 1\); spec\.image\.repository evil\/etcd \(allowed: none\)/,
  );
});

test('the policies in examples/ and docs/guides/policies.md are valid, and the errors match those on the page', async () => {
  const tenants = await policiesOf('tenants.yaml');
  const others = [await policiesOf('bank.yaml'), await policiesOf('small-team.yaml'), policiesInPage, allLimits].flat();
  for (const each of others) {
    const { code, body } = await server.request('POST', `${POLICIES}?dryRun=All&fieldValidation=Strict`, each);
    assert.equal(code, 201, body.message);
  }
  await enforce(...tenants);
  await server.kubectl('label', 'namespace', 'default', 'plan=free');
  const demo = { ...etcdCluster({}), metadata: { name: 'demo' } };
  const answer = await refusal(() => ask(demo));
  assert.ok(page.includes(`${answer.body.message}\n`), answer.body.message);
  await server.request('POST', `${OBJECTS}/etcdclusters`, demo, CROSSPLANE);
  const scale = `${OBJECTS}/etcdclusters/demo/scale?dryRun=All`;
  const scaled = await refusal(() => server.request('PATCH', scale, { spec: { replicas: 5 } }, PERSON));
  assert.ok(page.includes(`${scaled.body.message}\n`), scaled.body.message);
  await server.kubectl('label', 'namespace', 'default', 'plan-');
});

const CROSSPLANE = OPERATOR_ACCOUNTS[0];

describe('the function and the API server agree', () => {
  const random = randomFrom(20260101);
  const pick = <T>(from: readonly T[]): T => from[Math.floor(random() * from.length)] as T;
  const refusedBy = new Set<string>();
  let pairs = 0;

  const randomSpec = (): object =>
    Object.fromEntries(FIELDS.flatMap(([field, values]) => (random() < 0.4 ? [[field, pick(values)]] : [])));
  const limitNames = Object.keys(LIMITS) as LimitName[];

  /** Compares the API server's response to a user with the function's result for the same spec. */
  const compare = async (
    limits: EtcdPolicy['spec']['limits'],
    kind: LimitedKind,
    now: object,
    was: object,
    answer: Answer,
  ): Promise<void> => {
    const said = judge(limits ?? {}, kind, { now, was, namespace: 'default' });
    const expected = said.length === 0 ? undefined : `EtcdPolicy random does not allow: ${said.join('; ')}`;
    if (expected === undefined) assert.ok(answer.code === 200 || answer.code === 201, answer.body.message);
    else {
      assert.equal(answer.code, 403, `the function rejects it: ${expected}`);
      assert.ok(answer.body.message.endsWith(expected), `${answer.body.message}\n  is not\n${expected}`);
    }
    pairs++;
    for (const name of limitNames)
      if (judge({ [name]: limits?.[name] }, kind, { now, was, namespace: 'default' }).length > 0) refusedBy.add(name);
  };

  test('on creating, updating and scaling EtcdClusters', async () => {
    for (let round = 0; round < 24; round++) {
      const chosen = [limitNames[round % limitNames.length], ...limitNames.filter(() => random() < 0.2)];
      const limits = Object.fromEntries(chosen.map((name) => [name, pick(SETTINGS[name as LimitName])]));
      await enforce(policy('random', { limits }));
      for (let each = 0; each < 10; each++) {
        const before = await server.request('POST', `${OBJECTS}/etcdclusters`, etcdCluster(randomSpec()), CROSSPLANE);
        if (before.code !== 201) continue;
        const { metadata, spec: was } = before.body;
        await compare(limits, 'EtcdCluster', was, {}, await ask(etcdCluster(was)));
        const path = `${OBJECTS}/etcdclusters/${metadata.name}`;
        const changed = { ...before.body, spec: { ...was, ...randomSpec() } };
        const possible = await server.request('PUT', `${path}?dryRun=All`, changed, CROSSPLANE);
        if (possible.code === 200) {
          const answer = await server.request('PUT', `${path}?dryRun=All`, changed, PERSON);
          await compare(limits, 'EtcdCluster', possible.body.spec, was, answer);
        }
        const replicas = pick([0, 1, 3, 5]);
        const scaled = await server.request('PATCH', `${path}/scale?dryRun=All`, { spec: { replicas } }, PERSON);
        await compare(limits, 'Scale', { replicas }, { replicas: was.replicas }, scaled);
      }
    }
    assert.deepEqual(
      limitNames.filter((name) => !refusedBy.has(name)),
      [],
      'these limits never rejected anything',
    );
    assert.ok(pairs >= 200, `only ${pairs} spec and policy pairs were compared`);
  });

  test('on snapshots, schedules and restores', async () => {
    const limits = {
      storeIdentities: ['Secret'],
      serviceAccounts: [],
      secrets: ['etcd-*'],
      storeEndpoints: ['https://s3.example'],
    };
    await enforce(policy('random', { limits }));
    const clusterRef = { name: 'demo' };
    for (const s3 of [
      { serviceAccountName: 'admin' },
      { credentialsSecretRef: { name: 'vault' } },
      { endpoint: 'https://x' },
    ]) {
      const source = store({ key: 'k', ...s3 });
      for (const [kind, plural, spec] of [
        ['EtcdSnapshot', 'etcdsnapshots', { clusterRef, destination: store(s3) }],
        [
          'EtcdSnapshotSchedule',
          'etcdsnapshotschedules',
          { clusterRef, schedule: '0 * * * *', destination: store(s3) },
        ],
        ['EtcdRestore', 'etcdrestores', { clusterRef, source, clusterID: 'abc', acceptDataLoss: true }],
      ] as const) {
        const object = { apiVersion: API_VERSION, kind, metadata: { name: `x${++numbered}` }, spec };
        await compare(limits, kind, spec, {}, await ask(object, plural));
      }
    }
  });
});
