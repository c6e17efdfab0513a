/** Checks that the example policies behave as docs/guides/policies.md describes, and that it lists every limit. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import { asRecord } from '../composing/cluster.ts';
import { evaluatePolicies } from './decide.ts';
import { guide, guideExamples, guideLimits, readExamplePolicies } from './guide.fixture.ts';
import { LIMITS } from './limits.ts';
import { clusterSpec, reconcile } from './policy.fixture.ts';
import { findViolations } from './violations.ts';

/** Runs the pipeline and gives access to the composed objects by kind. */
const composeWith = (policies: readonly EtcdPolicy[], cluster: Partial<EtcdClusterSpec>, namespaceLabels = {}) => {
  const { desired, conditions } = reconcile({ claim: cluster, policies, namespaceLabels });
  const objects = Object.values(desired?.resources ?? {}).map(({ resource }) => asRecord(resource));
  return {
    conditions,
    status: asRecord(desired?.composite?.resource).status,
    specs: (kind: string) => objects.filter((object) => object.kind === kind).map(({ spec }) => asRecord(spec)),
  };
};

/** A minimal spec as the API server stores it. */
const minimalSpec = { version: '3.6.16', replicas: 3 };

test('the bank policy gives a minimal cluster TLS, the internal image, and encrypted backups with restore tests', async () => {
  const { specs } = composeWith(await readExamplePolicies('bank.yaml'), minimalSpec);
  const certificates = specs('EtcdCertificateSet').flatMap((set) => set.certificates as object[]);
  assert.deepEqual(
    certificates.map((certificate) => asRecord(asRecord(asRecord(certificate).spec).issuerRef).name),
    ['etcd-ca', 'etcd-ca', 'etcd-ca', 'etcd-peer-ca'],
  );
  const members = specs('EtcdMember');
  assert.equal(members.length, 3);
  for (const member of members)
    assert.match(JSON.stringify(member), /"image":"registry\.bank\.example\/etcd:v3\.6\.16"/);
  const [schedule] = specs('EtcdSnapshotSchedule');
  assert.deepEqual(schedule?.proof, { every: 24 });
  assert.deepEqual(asRecord(schedule?.destination).encryption, { keySecretRef: { name: 'backup-keys' } });
});

test('the bank policy rejects unencrypted backups', async () => {
  const destination = { s3: { endpoint: 'https://s3.bank.example', bucket: 'etcd' } };
  const cluster = { ...minimalSpec, backup: { schedule: '0 0 * * *', destination } };
  const { refusal } = evaluatePolicies({
    claim: cluster,
    namespace: 'shop',
    namespaceLabels: {},
    policies: await readExamplePolicies('bank.yaml'),
    accepted: undefined,
    exists: false,
  });
  assert.equal(refusal?.reason, 'PolicyRefused');
  assert.ok(guide.includes(`"${refusal.message}"`), refusal.message);
  assert.deepEqual(composeWith(await readExamplePolicies('bank.yaml'), cluster).specs('EtcdMember'), []);
});

test("the bank and both plans keep a namespace out of its neighbour's backups", async () => {
  const [bank, free, paid] = [
    ...(await readExamplePolicies('bank.yaml')),
    ...(await readExamplePolicies('tenants.yaml')),
  ];
  for (const { limits = {} } of [bank, free, paid].map((example) => example?.spec ?? assert.fail())) {
    const restoring = (key: string): string[] => {
      const source = { s3: { endpoint: limits.storeEndpoints?.[0], bucket: 'etcd', key } };
      return findViolations(limits, 'EtcdCluster', {
        now: { bootstrap: { restore: { source } } },
        was: {},
        namespace: 'shop',
      });
    };
    assert.deepEqual(restoring('shop/demo_archive'), []);
    const [problem] = restoring('bank/ledger_archive');
    assert.ok(guide.includes(`does not allow: ${problem}\n`), problem);
  }
});

test('a tenant on the free plan gets a small cluster with the status shown in the guide', async () => {
  const { specs, status } = composeWith(
    await readExamplePolicies('tenants.yaml'),
    { ...minimalSpec, replicas: 1 },
    { plan: 'free' },
  );
  assert.equal(specs('EtcdMember').length, 1);
  assert.match(JSON.stringify(specs('EtcdMember')), /"limits":\{"memory":"256Mi"\}/);
  const shown = guideExamples.find((example) => 'status' in example);
  assert.deepEqual(asRecord(status).policy, shown.status.policy);
});

test('a paid cluster gets more memory when its wave begins, and does not restart again after the last wave', async () => {
  const [free, paid, next] = (await readExamplePolicies('tenants.yaml')) as [EtcdPolicy, EtcdPolicy, EtcdPolicy];
  const input = {
    claim: clusterSpec(),
    namespace: 'shop',
    exists: true,
    waves: new Map([['plan-paid-next', 'Healthy' as const]]),
  };
  const memory = (verdict: ReturnType<typeof evaluatePolicies>) => verdict.spec?.resources?.limits?.memory;
  const inWave = (wave: string) => ({ ...input, namespaceLabels: { plan: 'paid', wave } });

  const before = evaluatePolicies({ ...inWave('1'), policies: [free, paid], accepted: undefined });
  const policies = [free, paid, next];
  const changed = evaluatePolicies({ ...inWave('1'), policies, accepted: before.accepted });
  const waiting = evaluatePolicies({ ...inWave('2'), policies, accepted: before.accepted });
  assert.deepEqual([before, changed, waiting].map(memory), ['1Gi', '2Gi', '1Gi']);

  const merged = structuredClone(paid);
  Object.assign(merged.spec.defaults?.resources?.requests ?? {}, next.spec.defaults?.resources?.requests);
  Object.assign(merged.spec.defaults?.resources?.limits ?? {}, next.spec.defaults?.resources?.limits);
  for (const cluster of [clusterSpec(), clusterSpec({ priorityClassName: 'edited' })]) {
    const after = evaluatePolicies({
      ...inWave('1'),
      claim: cluster,
      policies: [free, merged],
      accepted: changed.accepted,
    });
    assert.deepEqual(after.spec?.resources, changed.spec?.resources);
  }
});

test('the small-team policy gives a minimal cluster fast volumes and nightly backups', async () => {
  const { specs, conditions } = composeWith(await readExamplePolicies('small-team.yaml'), minimalSpec);
  assert.equal(conditions.find(({ type }) => type === 'Accepted')?.status, 'True');
  assert.match(JSON.stringify(specs('EtcdMember')[0]), /"storageClassName":"fast"/);
  assert.equal(specs('EtcdSnapshotSchedule')[0]?.schedule, '30 2 * * *');
});

test('the table in the guide lists every limit with a matching example', () => {
  const names = [...Object.keys(LIMITS), 'maxUsersPerNamespace', 'required'];
  assert.deepEqual(
    guideLimits.map(({ name }) => name),
    names,
  );
  assert.deepEqual(
    guideLimits.flatMap(({ example }) => Object.keys(example ?? {})),
    names,
  );
});

test('limits on resources and storage also apply to helper Pods', () => {
  const helperPods = {
    resources: { requests: { cpu: '4' }, limits: { memory: '8Gi' } },
    proofVolume: { storageClassName: 'gold', minSize: '1Ti' },
  };
  const limits = { storageSize: '20Gi', memory: '4Gi', cpu: 2, storageClasses: ['fast'] };
  const violations = findViolations(limits, 'EtcdCluster', { now: { helperPods }, was: {}, namespace: 'shop' });
  assert.deepEqual(
    violations.map((text) => /(\S+) \(allowed/.exec(text)?.[1]),
    ['1Ti', '8Gi', '4', 'gold'],
  );
});

test('the guide shows the same warning as the API server', () => {
  const change = { now: { priorityClassName: 'high' }, was: {}, namespace: 'shop' };
  const [problem] = findViolations({ priorityClasses: [] }, 'EtcdCluster', change);
  assert.ok(guide.includes(`EtcdPolicy baseline would not allow in mode Enforce: ${problem}\n`), problem);
});
