import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../api/generated/etcdpolicy.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { asRecord } from '../composing/cluster.ts';
import { INPUT_API_VERSION } from '../composing/step-input.ts';
import { readExamplePolicies } from '../policy/guide.fixture.ts';
import { clusterSpec, policy, reconcile } from '../policy/policy.fixture.ts';
import { findViolations } from '../policy/violations.ts';
import { CERT_MANAGER_REQUIRED } from './cert-manager.ts';
import { composeCertificates } from './compose-certificates.ts';

const managed = { tls: { managed: true } };
const [CLIENT_CA, PEER_CA] = ['demo-managed-client-ca', 'demo-managed-peer-ca'];

const render = (spec: Partial<EtcdClusterSpec>, policies: readonly EtcdPolicy[] = [], namespaceLabels = {}) =>
  reconcile({ claim: clusterSpec(spec), policies, namespaceLabels }).desired.resources ?? {};

const quorumOf = (...args: Parameters<typeof render>) => (render(...args).quorum?.resource as EtcdQuorum)?.spec;

const certManager = {
  spec: { versions: [{ name: 'v1', served: true }] },
  status: { conditions: [{ type: 'Established', status: 'True' }] },
};

/** The specs of the objects that the EtcdCertificateSet composes, by `Kind/name`. */
const issue = (set: object | undefined, observed: Record<string, object> = {}) => {
  const { desired } = composeCertificates({
    input: { apiVersion: INPUT_API_VERSION, kind: 'Certificates' },
    observed: {
      composite: { resource: { ...set } },
      resources: Object.fromEntries(Object.entries(observed).map(([key, resource]) => [key, { resource }])),
    },
    requiredResources: { [CERT_MANAGER_REQUIRED]: [{ resource: certManager }] },
  });
  const objects = Object.values(desired?.resources ?? {}).map(({ resource }) => asRecord(resource));
  return Object.fromEntries(
    objects.map(({ kind, metadata, spec }) => [`${kind}/${asRecord(metadata).name}`, asRecord(spec)]),
  );
};

const issued = (notBefore: string) => ({ status: { notBefore, conditions: [{ type: 'Ready', status: 'True' }] } });
const set = render(managed).certificates?.resource;

test('certificates are requested only once their own CA has been issued', () => {
  const cas = [CLIENT_CA, PEER_CA].flatMap((ca) => [`Issuer/${ca}-self-signed`, `Certificate/${ca}`, `Issuer/${ca}`]);
  assert.deepEqual(Object.keys(issue(set)), cas);
  assert.deepEqual(Object.keys(issue(set, { [PEER_CA]: issued('2026') })), [...cas, 'Certificate/demo-peer']);
});

test('a renewed CA changes its certificates, and one that is being reissued does not', () => {
  const spec = issue(set, { [CLIENT_CA]: issued('2026') })['Certificate/demo-server'];
  const withCA = (ca: object) => issue(set, { [CLIENT_CA]: ca, 'demo-server': { spec } })['Certificate/demo-server'];
  assert.deepEqual(withCA(issued('2026')), spec);
  assert.deepEqual(withCA({}), spec);
  assert.notDeepEqual(withCA(issued('2033')), spec);
});

test('a renewed CA changes an alternative name, which cert-manager compares even without the CertificateRequest', () => {
  const names = (notBefore: string) =>
    Object.values(issue(set, { [CLIENT_CA]: issued(notBefore), [PEER_CA]: issued(notBefore) }))
      .filter(({ usages }) => usages !== undefined)
      .map(({ dnsNames, ipAddresses, uris }) => ({ dnsNames, ipAddresses, uris }));
  const [before, after] = [names('2026-01-01T00:00:00Z'), names('2033-01-01T00:00:00Z')];
  assert.equal(before.length, 3);
  for (const [index, one] of before.entries()) assert.notDeepEqual(after[index], one);
});

test('tls.client and tls.peer take precedence, and then their CA is not created', () => {
  const mixed = { tls: { managed: true, client: { serverSecretRef: { name: 'mine' } } } };
  assert.partialDeepStrictEqual(quorumOf(mixed).tls, { client: { source: 'Secret' }, peer: { source: 'CertManager' } });
  assert.doesNotMatch(Object.keys(issue(render(mixed).certificates?.resource)).join(), /client/);
});

test("a running cluster keeps its clients' CA if the field is lost, as with a deleted policy", () => {
  const { quorum, ...others } = render(managed);
  const status = { clusterID: 'a1', phase: 'Ready' };
  const observed = { ...others, quorum: { resource: { ...quorum?.resource, status } } };
  const { desired, conditions } = reconcile({ claim: clusterSpec(), policies: [], observed, status });
  assert.equal(conditions.find(({ type }) => type === 'Accepted')?.reason, 'TlsRemovalRefused');
  const ofClients = Object.entries(issue(set)).filter(([name]) => !name.includes('peer'));
  assert.deepEqual(issue(desired.resources?.certificates?.resource), Object.fromEntries(ofClients));
});

test('for policies, the field sets both parts of tls and names the issuer Issuer/managed', () => {
  const defaults = { tls: { client: { serverSecretRef: { name: 'platform' } } } };
  const platform = policy('platform', { defaults, limits: { required: ['tls.client', 'tls.peer'] } });
  assert.equal(quorumOf(managed, [platform]).tls?.client?.source, 'CertManager');
  const violations = (issuers: string[]) =>
    findViolations({ issuers }, 'EtcdCluster', { now: managed, was: {}, namespace: 'shop' });
  assert.deepEqual([violations(['Issuer/*']).length, violations(['ClusterIssuer/corporate']).length], [0, 1]);
});

test('a restore replaces a generated password unless the spec forbids it', () => {
  const auth = { enabled: true };
  const generated = { enabled: true, rootCredentialsSecretName: 'demo-generated-root', generatePassword: true };
  assert.deepEqual(quorumOf({ ...managed, auth: { ...auth, resetRootPasswordOnRestore: false } }).auth, generated);
  assert.deepEqual(quorumOf({ ...managed, auth }).auth, {
    ...generated,
    resetRootPasswordOnRestore: true,
  });
  assert.deepEqual(quorumOf({ ...managed, auth: { ...auth, rootWithoutPassword: true } }).auth, auth);
});

test('the production policy needs only a destination, and rejects a cluster without one', async () => {
  const production = [await readExamplePolicies('production.yaml'), { environment: 'production' }] as const;
  const { quorum, backup } = render({ backup: { destination: { pvc: { claimName: 'b' } } } }, ...production);
  assert.partialDeepStrictEqual(quorum?.resource, {
    spec: { tls: { managedCAs: true }, auth: { generatePassword: true }, backup: { ifExists: 'Restore' } },
  });
  assert.match(String(asRecord(asRecord(backup?.resource).spec).schedule), /^\d+ \d+ \* \* \*$/);
  assert.deepEqual(render({}, ...production), {});
  const optional = policy('optional', { defaults: { backup: { continuous: {} } as never } });
  assert.deepEqual(Object.keys(render({}, [optional])), Object.keys(render({})));
});
