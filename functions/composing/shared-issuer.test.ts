import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { fc } from '../../test/tools/property.ts';
import { validateCertificate } from '../tls/certificate-limits.ts';
import { peerNames, serverNames } from '../tls/certificate-names.ts';
import { renderCertificateSet } from '../tls/certificates.ts';
import { composeCertificates } from '../tls/compose-certificates.ts';
import { acceptSpec } from './accepted.ts';
import { parseCluster } from './cluster.ts';
import { CERTIFICATES_KEY } from './cluster-state.ts';
import { observedCluster } from './observed-cluster.fixture.ts';
import { isForeignAddress, isForeignName } from './shared-issuer.ts';

const foreign: readonly string[] = [
  'vault.prod',
  '*.prod',
  'vault.prod.svc',
  'VAULT.Prod.SVC.',
  '*.prod.svc',
  'vault.prod.svc.cluster.local',
  '*.prod.svc.k8s.example.com',
  'vault-0.vault.prod.svc',
  '*.vault.prod.svc.cluster.local',
  '10-1-2-3.prod.pod.cluster.local',
  // A namespace can have the same name as a top-level domain.
  'example.com',
  // A Service named svc in the namespace prod.
  'team-a.svc.prod.svc',
];
const allowed: readonly string[] = [
  'etcd.example.com',
  '*.example.com',
  'etcd.svc.example.com',
  'etcd',
  'localhost',
  'other.team-a',
  'other.team-a.svc',
  '*.other.team-a.svc.cluster.local',
];

describe('names that a ClusterIssuer must not sign', () => {
  test('are those that resolve to Services and Pods in other namespaces', () => {
    assert.deepEqual(
      foreign.filter((name) => !isForeignName(name, 'team-a')),
      [],
    );
    assert.deepEqual(
      allowed.filter((name) => isForeignName(name, 'team-a')),
      [],
    );
  });

  test('never include the default names of every certificate', async () => {
    const label = fc.oneof(fc.constantFrom('svc', 'pod'), fc.stringMatching(/^[a-z][a-z0-9]{0,8}$/));
    const domain = fc.constantFrom('cluster.local', 'svc.example.com', 'pod');
    await fc.assert(
      fc.property(fc.record({ cluster: label, namespace: label, domains: fc.tuple(domain) }), (location) => {
        for (const name of [...peerNames(location).dnsNames, ...serverNames(location, {}).dnsNames]) {
          assert.ok(!isForeignName(name, location.namespace), `${name} in ${location.namespace}`);
        }
      }),
    );
  });

  test('include private IP addresses, which Services and Pods use', () => {
    const own = ['203.0.113.7', '127.0.0.1', '::1', '2001:db8::7', '172.32.0.1', '100.128.0.1'];
    const others = ['10.96.0.1', '172.20.0.10', '192.168.1.1', '100.64.0.1', '169.254.20.10', 'fd00::1', '0.0.0.0'];
    assert.deepEqual(own.filter(isForeignAddress), []);
    // Go treats these IPv4-mapped addresses as equal to their IPv4 form.
    const disguised = ['::ffff:10.96.0.1', '::ffff:a60:1', '0:0:0:0:0:ffff:a60:1'];
    assert.deepEqual(
      [...others, ...disguised].filter((address) => !isForeignAddress(address)),
      [],
    );
  });
});

test('names that a ClusterIssuer must not sign are listed in a condition, and the rest of the spec is applied', () => {
  const rejection = (kind: string, group?: string): string => {
    const certManager = {
      serverIssuerRef: { name: 'ca', kind, group },
      operatorClientIssuerRef: { name: 'ca', kind, group },
      dnsNames: ['etcd.example.com', 'vault.prod.svc'],
      ipAddresses: ['10.96.0.1'],
      consumer: { commonName: 'root' },
    };
    const request = {
      observed: { composite: observedCluster({ replicas: 5, tls: { client: { certManager } } } as object) },
    };
    const { etcdCluster: cluster, refusal } = acceptSpec(request, parseCluster(request));
    assert.equal(cluster.replicas, 5);
    return refusal === undefined ? '' : `${refusal.reason}: ${refusal.message}`;
  };
  assert.equal(rejection('Issuer'), '');
  assert.equal(rejection('Issuer', 'cert-manager.io'), '');
  // The name of an external kind says nothing about its scope.
  assert.match(
    rejection('Issuer', 'example.org'),
    /^NamesRefused: .*10\.96\.0\.1; consumer\.commonName root from an external issuer/,
  );
  assert.match(
    rejection('ClusterIssuer'),
    /^NamesRefused: .* requests dnsNames vault\.prod\.svc; ipAddresses 10\.96\.0\.1; consumer\.commonName root from a ClusterIssuer\. .*Issuer in this namespace$/,
  );
});

describe("the common name of another namespace's EtcdUser", () => {
  const render = (kind: string, commonName: string, set?: object) => {
    const issuer = { name: 'ca', kind };
    const issuers = { serverIssuerRef: issuer, operatorClientIssuerRef: issuer };
    const certManager = { ...issuers, includeCommonName: true, consumer: { commonName } };
    const composite = observedCluster({ tls: { client: { certManager } } } as object);
    const request = { observed: { composite, resources: set ? { [CERTIFICATES_KEY]: { resource: set } } : {} } };
    const { etcdCluster, refusal } = acceptSpec(request, parseCluster(request));
    const specs = renderCertificateSet(etcdCluster, ['cluster.local'])?.spec.certificates.map(({ spec }) => spec) ?? [];
    return { refusal, specs, names: specs.map((spec) => spec.commonName) };
  };

  test('is in no certificate from a ClusterIssuer', () => {
    const { refusal, names } = render('ClusterIssuer', 'db/patroni');
    assert.equal(refusal?.reason, 'NamesRefused');
    assert.match(refusal?.message ?? '', /requests consumer\.commonName db\/patroni from a ClusterIssuer/);
    assert.ok(names.includes('demo-consumer'));
    assert.ok(!names.includes('db/patroni'));
  });

  test('is rejected in an EtcdCertificateSet, whatever the certificate is for', () => {
    const { specs } = render('ClusterIssuer', 'app');
    assert.ok(specs.length >= 3);
    for (const spec of specs) {
      assert.match(validateCertificate({ ...spec, commonName: 'db/patroni' }, 'team-a') ?? '', /not sign db\/patroni,/);
    }
  });

  test('stays in a Certificate that already has it from the same ClusterIssuer', () => {
    const consumer = (kind: string, commonName = 'db/patroni') => ({
      name: 'demo-consumer',
      spec: { commonName, issuerRef: { group: 'cert-manager.io', kind, name: 'ca' }, usages: ['client auth'] },
    });
    const setOf = (certificate: object) => ({
      metadata: { namespace: 'team-a' },
      spec: { certificates: [certificate] },
    });
    for (const [existing, isKept] of [
      [consumer('ClusterIssuer'), true],
      [consumer('Issuer'), false],
      [consumer('ClusterIssuer', 'db/other'), false],
    ] as const) {
      const { refusal, names } = render('ClusterIssuer', 'db/patroni', setOf(existing));
      assert.deepEqual([refusal === undefined, names.includes('db/patroni')], [isKept, isKept]);
      const composite = { resource: setOf(consumer('ClusterIssuer')) };
      const observed = { composite, resources: { [existing.name]: { resource: existing } } };
      const { results } = composeCertificates({ input: {}, observed });
      assert.equal(/must not sign db\/patroni/.test(results?.[0]?.message ?? ''), !isKept);
    }
  });

  for (const [kind, commonName] of [
    ['Issuer', 'db/patroni'],
    ['ClusterIssuer', 'team-a/patroni'],
    ['ClusterIssuer', 'example.com/app'],
    ['ClusterIssuer', 'ns/db/sa/app'],
    ['ClusterIssuer', 'system:apiserver'],
  ] as const) {
    test(`does not affect ${commonName} with the issuer kind ${kind}`, () => {
      const { refusal, specs, names } = render(kind, commonName);
      assert.equal(refusal, undefined);
      assert.ok(names.includes(commonName));
      for (const spec of specs) assert.equal(validateCertificate({ ...spec }, 'team-a'), undefined);
    });
  }
});
