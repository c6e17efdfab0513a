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
import { STORE_KINDS, URI_PARTS } from '../../../api/backup/stores.ts';
import type { EtcdPolicy } from '../../../api/generated/etcdpolicy.gen.ts';
import { API_VERSION, LABELS } from '../../../api/names.ts';
import { OPERATOR_ACCOUNTS } from '../../../functions/policy/admission.ts';
import { evaluatePolicies } from '../../../functions/policy/decide.ts';
import { ENDPOINT_PATTERNS, randomEndpoint } from '../../../functions/policy/endpoints.fixture.ts';
import { allLimits, guide, guidePolicies, readExamplePolicies } from '../../../functions/policy/guide.fixture.ts';
import { LIMITS, type LimitedKind, type LimitName } from '../../../functions/policy/limits.ts';
import { policy } from '../../../functions/policy/policy.fixture.ts';
import { findViolations } from '../../../functions/policy/violations.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { randomFrom } from '../../tools/random.ts';
import { startTimeout } from '../../tools/timeout.ts';
import { type ApiResponse, type ApiServer, startApiServer } from './apiserver.ts';
import { definitions } from './definitions.ts';
import { FIELDS, SETTINGS, store } from './policy-values.ts';
import { applyPolicies, waitForRejection } from './policy-waits.ts';

const root = join(import.meta.dirname, '../../..');
const POLICIES = `/apis/${API_VERSION}/etcdpolicies`;
const OBJECTS = `/apis/${API_VERSION}/namespaces/default`;
const USER = 'jane';

let server: ApiServer;
let counter = 0;

const etcdCluster = (spec: object): object => ({
  apiVersion: API_VERSION,
  kind: 'EtcdCluster',
  metadata: { name: `c${++counter}` },
  spec: { version: '3.6.16', ...spec },
});

/** Creates the object as a dry run. */
const dryRunCreate = (object: object, plural = 'etcdclusters'): Promise<ApiResponse> =>
  server.request('POST', `${OBJECTS}/${plural}?dryRun=All`, object, USER);

/** Replaces all policies and waits until the API server enforces them. */
const enforce = async (...policies: EtcdPolicy[]): Promise<void> => {
  const marker = `m${++counter}`;
  const probe = policy('probe', { limits: { priorityClasses: [marker] } });
  await server.request('DELETE', POLICIES);
  for (const each of [...policies, probe]) {
    const created = await server.request('POST', POLICIES, each);
    assert.equal(created.code, 201, created.body.message);
  }
  const hasExpired = startTimeout(60_000);
  for (;;) {
    const { body } = await dryRunCreate(etcdCluster({ priorityClassName: 'x' }));
    if (String(body.message).includes(`(allowed: ${marker})`)) break;
    assert.ok(!hasExpired(), `the policy takes effect: ${body.message}`);
    await pause(20);
  }
  await server.request('DELETE', `${POLICIES}/probe`);
  while ((await dryRunCreate(etcdCluster({ priorityClassName: 'x' }))).body.message?.includes(marker)) {
    assert.ok(!hasExpired(), 'the API server drops the policy');
    await pause(20);
  }
};

before(async () => {
  server = await startApiServer();
  await server.define(...(await definitions(root)));
  await applyPolicies(server, 'policy/admission.gen.yaml');
});
after(async () => {
  await server[Symbol.asyncDispose]();
});

test('the baseline policy is valid and only warns', async () => {
  const baseline = parse(await readFile(join(root, 'deploy/policy/baseline.yaml'), 'utf8')) as EtcdPolicy;
  await enforce(baseline);
  const theirs = etcdCluster({ image: { repository: 'example.com/etcd' } });
  assert.equal((await dryRunCreate(theirs)).code, 201);
  await enforce({ ...baseline, spec: { ...baseline.spec, mode: 'Enforce' } });
  assert.equal((await dryRunCreate(theirs)).code, 403);
  assert.equal((await dryRunCreate(etcdCluster({}))).code, 201);
});

test('a rejection includes the policy, field, value and allowed values', async () => {
  await enforce(policy('free', { limits: { replicas: [0, 1], imageRepositories: [] } }));
  const { code, body } = await dryRunCreate(etcdCluster({ image: { repository: 'evil/etcd' } }));
  assert.equal(code, 403);
  assert.match(
    body.message,
    /EtcdPolicy free does not allow: spec\.replicas 3 \(allowed: 0, 1\); spec\.image\.repository evil\/etcd \(allowed: none\)/,
  );
});

test('the limits on stores apply to an archive source, which may have no store', async () => {
  const limits = { secrets: [], storeEndpoints: [], storeIdentities: [], serviceAccounts: [] };
  await enforce(policy('stores', { limits }));
  for (const [fields, count] of [
    [{ encryption: { keySecretRef: { name: 'vault' } } }, 1],
    [store({ key: 'demo_archive', serviceAccountName: 'admin' }), 3],
    [{ azure: { endpoint: 'https://a.example', container: 'etcd', key: 'k', serviceAccountName: 'admin' } }, 3],
    [{ gcs: { bucket: 'etcd', key: 'k', credentialsSecretRef: { name: 'vault' } } }, 3],
    [{}, 0],
  ] as const) {
    const recovery = { source: { ...fields, archive: { latest: true } }, clusterID: 'c1', acceptDataLoss: true };
    for (const [kind, spec] of [
      ['EtcdCluster', { version: '3.6.16', recovery }],
      ['EtcdRestore', { clusterRef: { name: 'demo' }, ...recovery }],
    ] as const) {
      const violations = findViolations(limits, kind, { now: spec, was: {}, namespace: 'default' });
      assert.equal(violations.length, count);
      const create = () => dryRunCreate({ ...etcdCluster({}), kind, spec }, `${kind.toLowerCase()}s`);
      // Each kind has its own admission policy, and `enforce` waits only for that of EtcdClusters.
      const { code, body } = await (count === 0 ? create() : waitForRejection(create));
      assert.equal(code, count === 0 ? 201 : 403, body.message);
      for (const violation of violations) assert.ok(body.message.includes(violation), body.message);
    }
  }
});

test('the policies in examples/ and docs/guides/policies.md are valid, and the errors match those on the page', async () => {
  const tenants = await readExamplePolicies('tenants.yaml');
  const others = [
    await readExamplePolicies('bank.yaml'),
    await readExamplePolicies('small-team.yaml'),
    guidePolicies,
    allLimits,
  ].flat();
  for (const each of others) {
    const { code, body } = await server.request('POST', `${POLICIES}?dryRun=All&fieldValidation=Strict`, each);
    assert.equal(code, 201, body.message);
  }
  await enforce(...tenants);
  await server.kubectl('label', 'namespace', 'default', 'plan=free');
  const demo = { ...etcdCluster({}), metadata: { name: 'demo' } };
  const response = await waitForRejection(() => dryRunCreate(demo));
  assert.ok(guide.includes(`${response.body.message}\n`), response.body.message);
  await server.request('POST', `${OBJECTS}/etcdclusters`, demo, CROSSPLANE);
  const scale = `${OBJECTS}/etcdclusters/demo/scale?dryRun=All`;
  const scaled = await waitForRejection(() => server.request('PATCH', scale, { spec: { replicas: 5 } }, USER));
  assert.ok(guide.includes(`${scaled.body.message}\n`), scaled.body.message);
  await server.kubectl('label', 'namespace', 'default', 'plan-');
});

test('a location must be a directory, so that the pattern for one namespace cannot match a longer name', async () => {
  for (const [pattern, expected] of [
    ['s3://etcd/{namespace}/*', 201],
    ['pvc://*', 201],
    ['s3://etcd/{namespace}*', 422],
    ['s3://etcd/{namespace}', 422],
    ['etcd/{namespace}/*', 422],
  ] as const) {
    const one = policy('locations', { limits: { storeLocations: [pattern] } });
    assert.equal((await server.request('POST', `${POLICIES}?dryRun=All`, one)).code, expected, pattern);
  }
});

test('the most patterns and the most keys stay within the cost limit of an expression', async () => {
  const metadata = Array.from({ length: 32 }, (_, index) => `*.team-${index}.example.org/cost-centre`);
  await enforce(policy('many', { limits: { metadata } }));
  const keys = (kind: string): object =>
    Object.fromEntries(
      Array.from({ length: 64 }, (_, index) => [`${kind}${index}.team-31.example.org/cost-centre`, '']),
    );
  const { code, body } = await dryRunCreate(
    etcdCluster({
      podMetadata: { labels: keys('a'), annotations: keys('b') },
      additionalMetadata: { labels: keys('c'), annotations: keys('d') },
    }),
  );
  assert.equal(code, 201, body.message);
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
    response: ApiResponse,
  ): Promise<void> => {
    const violations = findViolations(limits ?? {}, kind, { now, was, namespace: 'default' });
    const expected = violations.length === 0 ? undefined : `EtcdPolicy random does not allow: ${violations.join('; ')}`;
    if (expected === undefined) assert.ok(response.code === 200 || response.code === 201, response.body.message);
    else {
      assert.equal(response.code, 403, `the function rejects it: ${expected}`);
      // The API server lists the keys of a map in random order.
      const reported = response.body.message.split('EtcdPolicy random does not allow: ')[1]?.split('; ');
      assert.deepEqual(reported?.toSorted(), violations.toSorted(), response.body.message);
    }
    pairs++;
    for (const name of limitNames)
      if (findViolations({ [name]: limits?.[name] }, kind, { now, was, namespace: 'default' }).length > 0)
        refusedBy.add(name);
  };

  test('on creating, updating and scaling EtcdClusters', async () => {
    for (let round = 0; round < limitNames.length; round++) {
      const chosen = [limitNames[round % limitNames.length], ...limitNames.filter(() => random() < 0.2)];
      const limits = Object.fromEntries(chosen.map((name) => [name, pick(SETTINGS[name as LimitName])]));
      await enforce(policy('random', { limits }));
      for (let each = 0; each < 10; each++) {
        const before = await server.request('POST', `${OBJECTS}/etcdclusters`, etcdCluster(randomSpec()), CROSSPLANE);
        if (before.code !== 201) continue;
        const { metadata, spec: was } = before.body;
        await compare(limits, 'EtcdCluster', was, {}, await dryRunCreate(etcdCluster(was)));
        const path = `${OBJECTS}/etcdclusters/${metadata.name}`;
        const changed = { ...before.body, spec: { ...was, ...randomSpec() } };
        const possible = await server.request('PUT', `${path}?dryRun=All`, changed, CROSSPLANE);
        if (possible.code === 200) {
          const response = await server.request('PUT', `${path}?dryRun=All`, changed, USER);
          await compare(limits, 'EtcdCluster', possible.body.spec, was, response);
          // Updates fail open after a restart of the API server, so the function must keep the same ones from taking effect.
          const { spec, refusal } = evaluatePolicies({
            claim: possible.body.spec,
            accepted: { claim: was, given: [] },
            policies: [policy('random', { limits })],
            namespace: 'default',
            namespaceLabels: {},
            exists: true,
          });
          assert.equal(refusal?.reason, response.code === 403 ? 'PolicyRefused' : undefined);
          if (refusal !== undefined) assert.deepEqual(spec, was);
        }
        const replicas = pick([0, 1, 3, 5]);
        const scaled = await server.request('PATCH', `${path}/scale?dryRun=All`, { spec: { replicas } }, USER);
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

  test('on URLs that only look like a match', async () => {
    for (const { pattern } of ENDPOINT_PATTERNS) {
      const limits = { storeEndpoints: [pattern] };
      await enforce(policy('random', { limits }));
      const codes = new Set<number>();
      for (let each = 0; each < 40; each++) {
        const endpoint = randomEndpoint(pattern, random);
        // The schema refuses a username, and the API server a message with a line break.
        if (/[@\n]/.test(endpoint)) continue;
        const spec = { backup: { destination: store({ endpoint }) } };
        const response = await dryRunCreate(etcdCluster(spec));
        await compare(limits, 'EtcdCluster', spec, {}, response);
        codes.add(response.code);
      }
      assert.deepEqual([...codes].toSorted(), [201, 403], pattern);
    }
  });

  test('on the locations of every kind of store', async () => {
    const limits = { storeLocations: Object.values(URI_PARTS).map(([scheme]) => `${scheme}://etcd/{namespace}/*`) };
    await enforce(policy('random', { limits }));
    const clusterRef = { name: 'demo' };
    for (const type of STORE_KINDS) {
      const [, name, key] = URI_PARTS[type];
      const at = (path: string, endpoint = 'https://store.example'): object => ({
        [type]: { [name]: 'etcd', [key]: path, ...(type === 'pvc' ? {} : { endpoint }) },
      });
      const others = ['/default/a/', 'default2/a', 'default/../a'].map((path) => at(path));
      // The first is refused, because each kind has its own admission policy to wait for.
      for (const [index, destination] of [
        at('other/a'),
        at('default/a'),
        at('default/a', 'https://x/y'),
        ...others,
      ].entries()) {
        for (const [kind, spec] of [
          ['EtcdCluster', { version: '3.6.16', backup: { destination } }],
          ['EtcdCluster', { version: '3.6.16', bootstrap: { restore: { source: destination } } }],
          ['EtcdSnapshot', { clusterRef, destination }],
          ['EtcdSnapshotSchedule', { clusterRef, schedule: '0 * * * *', destination }],
          ['EtcdRestore', { clusterRef, source: destination, clusterID: 'abc', acceptDataLoss: true }],
        ] as const) {
          const create = () => dryRunCreate({ ...etcdCluster({}), kind, spec }, `${kind.toLowerCase()}s`);
          const isRefused = async (): Promise<void> => assert.match((await create()).body.message, /store location/);
          if (index === 0) await eventually(`the policy applies to an ${kind}`, isRefused);
          await compare(limits, kind, spec, {}, await create());
        }
      }
    }
  });

  test('on the labels and annotations of the Secret of an EtcdUser', async () => {
    const limits = { metadata: ['team'] };
    await enforce(policy('random', { limits }));
    const spec = (secret: object) => ({ clusterRef: { name: 'demo' }, permissions: [{ prefix: '/a/' }], secret });
    const user = (secret: object) => ({ ...etcdCluster({}), kind: 'EtcdUser', spec: spec(secret) });
    const was = { labels: { 'old.example/key': 'a' } };
    const { body } = await server.request('POST', `${OBJECTS}/etcdusers`, user(was), CROSSPLANE);
    const update = (secret: object) =>
      server.request(
        'PUT',
        `${OBJECTS}/etcdusers/${body.metadata.name}?dryRun=All`,
        { ...body, spec: spec(secret) },
        USER,
      );
    const copied = { annotations: { 'reflector.example/allowed': 'true' } };
    for (const send of [() => dryRunCreate(user(copied), 'etcdusers'), () => update(copied)])
      await eventually('the policy applies', async () =>
        assert.match((await send()).body.message, /spec\.secret label/),
      );
    for (const secret of [{}, was, copied, { labels: { team: 'a' } }]) {
      await compare(limits, 'EtcdUser', spec(secret), {}, await dryRunCreate(user(secret), 'etcdusers'));
      await compare(limits, 'EtcdUser', spec(secret), spec(was), await update(secret));
    }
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
        for (const labels of [{}, { [LABELS.generated]: 'true' }]) {
          const object = { apiVersion: API_VERSION, kind, metadata: { name: `x${++counter}`, labels }, spec };
          await compare(limits, kind, spec, {}, await dryRunCreate(object, plural));
        }
      }
    }
  });
});
