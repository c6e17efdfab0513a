import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type {
  EtcdCertificateSet,
  EtcdCertificateSetCertificateSpec,
} from '../../api/generated/etcdcertificateset.gen.ts';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { EVERYONE } from '../../api/network-access.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { asRecord } from '../composing/cluster.ts';
import { QUORUM_KEY } from '../composing/cluster-state.ts';
import { observedCluster } from '../composing/observed-cluster.fixture.ts';
import type { RunFunctionRequest, RunFunctionResponse } from '../composing/protocol.ts';
import { INPUT_API_VERSION } from '../composing/step-input.ts';
import { composeMembers } from '../members/compose.ts';
import { composeNetwork } from '../network/compose.ts';
import { CERT_MANAGER_REQUIRED } from './cert-manager.ts';
import { validateCertificate } from './certificate-limits.ts';
import { memberCommonName } from './certificate-names.ts';
import { composeTls } from './compose.ts';
import { composeCertificates } from './compose-certificates.ts';

const issuer = { name: 'ca' };
const MUTUAL: EtcdClusterSpec['tls'] = {
  client: { certManager: { serverIssuerRef: issuer, operatorClientIssuerRef: issuer } },
  peer: { certManager: { issuerRef: issuer } },
};
const EXTERNAL = { group: 'example.org', kind: 'Issuer', name: 'pca' };
const OWN: EtcdClusterSpec['tls'] = { client: { serverSecretRef: { name: 'mine' } } };

const definition = (more: { established?: string; served?: boolean; metadata?: object } = {}): object => ({
  metadata: { name: 'certificates.cert-manager.io', ...more.metadata },
  spec: { versions: [{ name: 'v1', served: more.served ?? true }] },
  status: { conditions: [{ type: 'Established', status: more.established ?? 'True' }] },
});
const installed = [definition()];

type Environment = {
  tls?: EtcdClusterSpec['tls'];
  status?: object;
  /** Unset means that Crossplane has not fetched the CRD yet. */
  certManager?: object[];
  observed?: Record<string, object>;
  input?: object;
  clusterDomain?: string;
};

const required = (certManager: object[] | undefined): Pick<RunFunctionRequest, 'requiredResources'> =>
  certManager === undefined
    ? {}
    : { requiredResources: { [CERT_MANAGER_REQUIRED]: certManager.map((resource) => ({ resource })) } };
const resources = (observed: Record<string, object> | undefined) =>
  Object.fromEntries(Object.entries(observed ?? {}).map(([key, resource]) => [key, { resource }]));

/** Runs the Tls step for an EtcdCluster. */
const composed = ({ tls, status, certManager, observed, input, clusterDomain }: Environment): RunFunctionResponse =>
  composeTls({
    clusterDomain,
    input: { apiVersion: INPUT_API_VERSION, kind: 'Tls', ...input },
    observed: {
      composite: observedCluster(omitUndefined({ tls }), status),
      resources: resources(observed),
    },
    ...required(certManager),
  });

const setOf = ({ desired }: RunFunctionResponse): EtcdCertificateSet | undefined =>
  desired?.resources?.certificates?.resource as EtcdCertificateSet | undefined;
const namesOf = (response: RunFunctionResponse): string[] =>
  (setOf(response)?.spec.certificates ?? []).map(({ name }) => name).sort();
const certificate = (response: RunFunctionResponse, name: string): EtcdCertificateSetCertificateSpec =>
  setOf(response)?.spec.certificates.find((each) => each.name === name)?.spec as EtcdCertificateSetCertificateSpec;

/** Runs the Certificates step for the EtcdCertificateSet of a cluster with mutual TLS. */
const issuing = (certManager?: object[], observed?: Record<string, object>): RunFunctionResponse =>
  composeCertificates({
    input: { apiVersion: INPUT_API_VERSION, kind: 'Certificates' },
    observed: {
      composite: { resource: setOf(composed({ tls: MUTUAL })) as object },
      resources: resources(observed),
    },
    ...required(certManager),
  });

const CERTIFICATES = ['demo-operator-client', 'demo-peer', 'demo-server'];
const keys = ({ desired }: RunFunctionResponse): string[] => Object.keys(desired?.resources ?? {}).sort();
const condition = ({ conditions }: RunFunctionResponse): string => {
  const found = conditions?.find(({ type }) => type.startsWith('Certificates'));
  return found === undefined ? 'none' : `${found.status} ${found.reason} ${found.message ?? ''}`.trim();
};

const withConditions = (...conditions: object[]): object => ({ status: { conditions } });
const ready = withConditions({ type: 'Ready', status: 'True', reason: 'Ready', message: 'up to date' });
const allReady = Object.fromEntries(CERTIFICATES.map((name) => [name, ready]));

describe('certificates requested from cert-manager', () => {
  test('a cluster without TLS does not need cert-manager and has no certificate condition', () => {
    const response = composed({});
    assert.equal(setOf(response), undefined);
    assert.equal(response.requirements, undefined);
    assert.equal(condition(response), 'none');
  });

  test('a certificate problem is cleared when TLS is reverted, because Crossplane never removes a condition', () => {
    const status = { conditions: [{ type: 'CertificatesValid', status: 'False', reason: 'SecretMissing' }] };
    assert.match(condition(composed({ status })), /^True CertificatesValid The spec requests no TLS/);
  });

  test('a cluster with user-provided Secrets does not need cert-manager', () => {
    const response = composed({ tls: OWN });
    assert.equal(setOf(response), undefined);
    assert.equal(response.requirements, undefined);
  });

  test('mutual client and peer TLS needs three certificates, and server-only TLS needs one', () => {
    assert.deepEqual(namesOf(composed({ tls: MUTUAL })), CERTIFICATES);
    const tls = { client: { certManager: { serverIssuerRef: issuer } } };
    assert.deepEqual(namesOf(composed({ tls })), ['demo-server']);
  });

  test('the set does not depend on observed objects, because Crossplane deletes omitted objects', () => {
    const set = setOf(composed({ tls: MUTUAL }));
    for (const certManager of [[], installed]) assert.deepEqual(setOf(composed({ tls: MUTUAL, certManager })), set);
  });

  test('the consumer certificate is named after the cluster unless the spec sets a common name', () => {
    const consumer = (named: object) =>
      composed({
        tls: {
          client: { certManager: { serverIssuerRef: issuer, operatorClientIssuerRef: issuer, consumer: named } },
        },
      });
    assert.equal(certificate(consumer({}), 'demo-consumer').commonName, 'demo');
    assert.equal(certificate(consumer({ commonName: 'app' }), 'demo-consumer').commonName, 'app');
    assert.deepEqual(asRecord(asRecord(consumer({}).desired?.composite?.resource).status).connection, {
      configMapName: 'demo-connection',
      secretName: 'demo-consumer-in-use',
    });
  });

  test('a ClusterIssuer signs no client certificate for root, because other clusters that trust its CA would accept it', () => {
    const shared = { name: 'ca', kind: 'ClusterIssuer' } as const;
    const of = (consumer: { commonName?: string }) =>
      composed({
        tls: { client: { certManager: { serverIssuerRef: issuer, operatorClientIssuerRef: shared, consumer } } },
      });
    assert.equal(certificate(of({}), 'demo-operator-client').commonName, 'demo-operator-client');
    assert.equal(certificate(of({ commonName: 'app' }), 'demo-consumer').commonName, 'app');
    assert.equal(certificate(of({ commonName: 'root' }), 'demo-consumer').commonName, 'demo-consumer');
  });

  test('a ClusterIssuer signs no names of other namespaces, and the certificate keeps all other names', () => {
    const names = { dnsNames: ['etcd.example.com', 'vault.prod.svc'], ipAddresses: ['203.0.113.7', '10.96.0.1'] };
    const server = (kind: 'Issuer' | 'ClusterIssuer') =>
      certificate(
        composed({ tls: { client: { certManager: { serverIssuerRef: { name: 'ca', kind }, ...names } } } }),
        'demo-server',
      );
    const own = server('Issuer');
    assert.ok(own.dnsNames?.includes('vault.prod.svc') && own.ipAddresses?.includes('10.96.0.1'));
    const shared = server('ClusterIssuer');
    assert.deepEqual(
      shared.dnsNames,
      own.dnsNames?.filter((name) => name !== 'vault.prod.svc'),
    );
    assert.deepEqual(shared.ipAddresses, ['127.0.0.1', '::1', '203.0.113.7']);
  });

  test('member certificates have no common name, because etcd with auth would treat it as a user name', () => {
    const response = composed({ tls: MUTUAL });
    assert.equal(certificate(response, 'demo-server').commonName, undefined);
    assert.equal(certificate(response, 'demo-peer').commonName, undefined);
    assert.equal(certificate(response, 'demo-operator-client').commonName, 'root');
  });

  test('member certificates also allow client auth, and client certificates allow only that', () => {
    const response = composed({ tls: MUTUAL });
    const usages = (name: string) => certificate(response, name).usages.filter((usage) => usage.endsWith('auth'));
    assert.deepEqual(usages('demo-server'), ['server auth', 'client auth']);
    assert.deepEqual(usages('demo-peer'), ['server auth', 'client auth']);
    assert.deepEqual(usages('demo-operator-client'), ['client auth']);
  });

  test('keys are ECDSA P-256 unless the spec selects RSA', () => {
    const peer = (privateKey: object) =>
      certificate(composed({ tls: { peer: { certManager: { issuerRef: issuer, privateKey } } } }), 'demo-peer');
    assert.partialDeepStrictEqual(peer({}).privateKey, { algorithm: 'ECDSA', size: 256 });
    assert.partialDeepStrictEqual(peer({ algorithm: 'RSA' }).privateKey, { algorithm: 'RSA', size: 2048 });
    assert.partialDeepStrictEqual(peer({ algorithm: 'RSA', size: 4096 }).privateKey, { algorithm: 'RSA', size: 4096 });
  });

  test('a detected DNS domain is added to the default, but not to a configured one', () => {
    const domains = (input: object) =>
      certificate(composed({ tls: MUTUAL, input, clusterDomain: 'cozy.local' }), 'demo-peer').dnsNames?.flatMap(
        (name) => /^\*.*\.svc\.(.+)/.exec(name)?.[1] ?? [],
      );
    assert.deepEqual(domains({}), ['cluster.local', 'cozy.local']);
    assert.deepEqual(domains({ clusterDomain: 'corp.test' }), ['corp.test']);
  });

  test('an invalid DNS domain is rejected, because every certificate would contain it', () => {
    const results = composed({ tls: MUTUAL, input: { clusterDomain: 'Cluster Local' } }).results;
    assert.match(results?.[0]?.message ?? '', /input\.clusterDomain is "Cluster Local"; set it to the DNS domain/);
  });

  test('a Secret reference without a name is rejected, because a member would wait for it forever', () => {
    const tls = { client: { serverSecretRef: {} } } as unknown as EtcdClusterSpec['tls'];
    const message = composed({ tls }).results?.[0]?.message ?? '';
    assert.match(message, /spec\.tls\.client\.serverSecretRef\.name is unset; it must be a string/);
  });
});

describe('the Certificates of a set', () => {
  test('the step checks for cert-manager first, because Crossplane fails on an object of an unknown kind', () => {
    const first = issuing();
    assert.equal(first.requirements?.resources?.[CERT_MANAGER_REQUIRED]?.matchName, 'certificates.cert-manager.io');
    assert.deepEqual(keys(first), []);
    assert.deepEqual(keys(issuing(installed)), CERTIFICATES);
  });

  for (const [what, certManager] of [
    ['does not exist', []],
    ['is not established yet', [definition({ established: 'False' })]],
    ['only serves another version', [definition({ served: false })]],
    ['is being deleted', [definition({ metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } })]],
  ] as const) {
    test(`no Certificate is composed while the CRD ${what}, and the condition names what to install`, () => {
      const response = issuing([...certManager], allReady);
      assert.deepEqual(keys(response), []);
      assert.match(condition(response), /^False CertManagerNotInstalled .*Waiting for cert-manager to be installed\.$/);
      assert.equal(response.desired?.composite?.ready, 'False');
      // Crossplane calls the step again, so the cluster recovers once cert-manager is installed.
      assert.ok(response.requirements?.resources?.[CERT_MANAGER_REQUIRED]);
      assert.equal(response.ttlSeconds, 5);
    });
  }

  test('existing Certificates are kept until Crossplane has fetched the CRD, because it deletes omitted objects', () => {
    assert.deepEqual(keys(issuing(undefined, allReady)), CERTIFICATES);
  });

  test('a Certificate is ready if its Ready condition is True and it is not being deleted', () => {
    const observed = {
      'demo-server': ready,
      'demo-peer': { ...ready, metadata: { deletionTimestamp: '2026-01-01T00:00:00Z' } },
    };
    const { desired } = issuing(installed, observed);
    assert.equal(desired?.resources?.['demo-server']?.ready, 'True');
    assert.equal(desired?.resources?.['demo-peer']?.ready, 'False');
    assert.equal(desired?.resources?.['demo-operator-client']?.ready, 'False');
    assert.equal(desired?.composite?.ready, 'False');
    assert.equal(issuing(installed, allReady).desired?.composite?.ready, 'True');
  });

  test('the condition names the first Certificate that is not issued, and why it failed', () => {
    const observed = {
      ...allReady,
      'demo-operator-client': withConditions(
        { type: 'Ready', status: 'False', reason: 'DoesNotExist', message: 'Secret does not exist' },
        { type: 'Issuing', status: 'False', reason: 'Failed', message: 'the issuer refused' },
      ),
    };
    assert.equal(
      condition(issuing(installed, observed)),
      'False CertificateNotIssued Certificate demo-operator-client: the issuer refused',
    );
  });

  test("the condition uses the Certificate's Ready message if issuing has not failed", () => {
    const observed = {
      'demo-server': withConditions({ type: 'Ready', status: 'False', message: 'Issuer ca not found' }),
    };
    assert.equal(
      condition(issuing(installed, observed)),
      'False CertificateNotIssued Certificate demo-server: Issuer ca not found',
    );
  });

  test('the step rejects a composite resource of another kind, and names the kind that it expects', () => {
    const { results } = composeCertificates({ input: {}, observed: { composite: { resource: { spec: {} } } } });
    assert.match(results?.[0]?.message ?? '', /no spec\.certificates; run this step in a Composition for/);
  });
});

describe('limits on an EtcdCertificateSet, which a user can also write', () => {
  const valid = certificate(composed({ tls: MUTUAL }), 'demo-server');
  const shared = { issuerRef: { group: 'cert-manager.io', kind: 'ClusterIssuer', name: 'ca' } };
  const rejection = (change: object): string | undefined => {
    const spec = { certificates: [{ name: 'demo-server', spec: { ...valid, ...change } }] };
    const { results, desired } = composeCertificates({
      input: { apiVersion: INPUT_API_VERSION, kind: 'Certificates' },
      observed: { composite: { resource: { metadata: { name: 'demo', namespace: 'team-a' }, spec } } },
      ...required(installed),
    });
    assert.equal(results === undefined, desired?.resources?.['demo-server'] !== undefined);
    return results?.[0]?.message;
  };

  const refused: [what: string, change: object, why: RegExp][] = [
    ['a CA certificate', { isCA: true }, /demo-server: spec\.isCA is not allowed/],
    ['a custom subject', { literalSubject: 'CN=root' }, /spec\.literalSubject is not allowed/],
    ['a certificate that can sign others', { usages: ['cert sign'] }, /spec\.usages is \["cert sign"\], but only/],
    ['a certificate without explicit usages', { usages: undefined }, /spec\.usages is unset/],
    [
      "another namespace's DNS name from a ClusterIssuer",
      { ...shared, dnsNames: ['vault.prod.svc'] },
      /sign vault\.prod\.svc,/,
    ],
    ['a private IP address from a ClusterIssuer', { ...shared, ipAddresses: ['10.96.0.1'] }, /sign 10\.96\.0\.1,/],
    ['the common name root from a ClusterIssuer', { ...shared, commonName: 'root' }, /sign root,/],
  ];
  for (const [what, change, why] of refused) {
    test(`${what} is rejected`, () => {
      assert.match(rejection(change) ?? '', why);
    });
  }

  test('everything that the operator writes is accepted, even with a ClusterIssuer', () => {
    assert.equal(rejection({}), undefined);
    assert.equal(rejection(shared), undefined);
  });
});

describe('an external issuer', () => {
  const response = composed({
    tls: {
      client: { certManager: { serverIssuerRef: EXTERNAL, operatorClientIssuerRef: EXTERNAL } },
      peer: { certManager: { issuerRef: EXTERNAL } },
    },
  });

  test('signs every certificate, but none for root, because it may be cluster-scoped', () => {
    assert.deepEqual(
      setOf(response)?.spec.certificates.map(({ spec }) => [spec.issuerRef, spec.commonName]),
      [
        [EXTERNAL, undefined],
        [EXTERNAL, 'demo-operator-client'],
        [EXTERNAL, undefined],
      ],
    );
  });

  test('has the limits of a ClusterIssuer in an EtcdCertificateSet that a user wrote', () => {
    const spec = certificate(response, 'demo-server');
    assert.equal(validateCertificate({ ...spec, dnsNames: ['a.team-a.svc'] }, 'team-a'), undefined);
    assert.match(
      validateCertificate({ ...spec, dnsNames: ['vault.prod.svc'], commonName: 'root' }, 'team-a') ?? '',
      /^an external issuer must not sign vault\.prod\.svc, root,/,
    );
  });

  test("does not sign a server certificate with another namespace's host name as its common name", () => {
    const problem = (name: string, commonName: string): string | undefined =>
      validateCertificate({ ...certificate(response, name), dnsNames: [], commonName }, 'team-a');
    for (const name of ['vault.prod.svc', '10.96.0.1']) {
      assert.ok(problem('demo-server', name)?.includes(`must not sign ${name},`), name);
      assert.equal(problem('demo-operator-client', name), undefined);
    }
    for (const name of ['*.demo.team-a.svc', 'localhost', '127.0.0.1']) {
      assert.equal(problem('demo-server', name), undefined);
    }
  });
});

describe('common names', () => {
  test("are added to the members' certificates on request, and repeat one of their DNS names", () => {
    const response = composed({
      tls: {
        client: { certManager: { serverIssuerRef: issuer, includeCommonName: true } },
        peer: { certManager: { issuerRef: issuer, includeCommonName: true } },
      },
    });
    for (const name of ['demo-server', 'demo-peer']) {
      const { commonName, dnsNames } = certificate(response, name);
      assert.match(commonName ?? '', /^\*\.demo\.[-a-z]+\.svc$/);
      assert.equal(commonName, dnsNames?.[0]);
    }
    const long = { cluster: 'c'.repeat(40), namespace: 'n'.repeat(40), domains: ['cluster.local'] };
    assert.equal(memberCommonName(long), 'localhost');
    assert.equal(memberCommonName(long, 'localhost'), '127.0.0.1');
  });

  test("of the server never equal the consumer's, whose permissions the JSON gateway would give to anyone", () => {
    const serverName = (consumer: object): string | undefined => {
      const issuers = { serverIssuerRef: issuer, operatorClientIssuerRef: issuer };
      const certManager = { ...issuers, includeCommonName: true, consumer };
      return certificate(composed({ tls: { client: { certManager } } }), 'demo-server').commonName;
    };
    const usual = serverName({});
    assert.equal(serverName({ commonName: usual }), `${usual}.cluster.local`);
  });

  test("can be omitted from the consumer's certificate, which then has a name that no member has", () => {
    const certManager = { serverIssuerRef: issuer, operatorClientIssuerRef: issuer, consumer: { commonName: '' } };
    const spec = certificate(composed({ tls: { client: { certManager } } }), 'demo-consumer');
    assert.equal('commonName' in spec, false);
    assert.match(String(spec.dnsNames), /^consumer\.demo-client\.[-a-z]+\.svc$/);
    assert.equal(spec.usages.includes('server auth'), false);
  });
});

describe('the Exposed condition', () => {
  /** @param seen the spec that the EtcdQuorum was composed from */
  const exposedCondition = (spec: Partial<EtcdClusterSpec>, status?: object, seen = spec): string => {
    const composed = composeMembers({
      input: { apiVersion: INPUT_API_VERSION, kind: 'Members' },
      observed: { composite: observedCluster(seen) },
    }).desired?.resources?.[QUORUM_KEY]?.resource as EtcdQuorum;
    const quorum = { metadata: { generation: 2 }, spec: composed.spec, status: { observedGeneration: 2, ...status } };
    const network = composeNetwork({
      input: { apiVersion: INPUT_API_VERSION, kind: 'Network' },
      observed: { composite: observedCluster(seen) },
    }).desired?.resources;
    const resources = status === undefined ? {} : { ...network, [QUORUM_KEY]: { resource: quorum } };
    const response = composeTls({
      input: { apiVersion: INPUT_API_VERSION, kind: 'Tls' },
      observed: { composite: observedCluster(spec), resources },
    });
    const found = response.conditions?.find(({ type }) => type === 'Exposed');
    return found === undefined ? 'none' : `${found.status} ${found.reason} ${found.message ?? ''}`.trim();
  };
  const auth = { enabled: true, rootCredentialsSecretRef: { name: 'root' } };
  const shared = { name: 'all', kind: 'ClusterIssuer' } as const;

  const enforced = { conditions: [{ type: 'SecurityEnforced', status: 'True', reason: 'Settled' }] };
  const resuming = { clusterID: 'c1', phase: 'Resuming' };

  test('is never False while clients are not authenticated, even if the members enforce all of the spec', () => {
    for (const tls of [
      undefined,
      { client: { serverSecretRef: { name: 'server' } } },
      { managed: true, plaintextClients: true },
    ])
      assert.match(exposedCondition(tls === undefined ? {} : { tls }, enforced), /^Unknown ClientsNotAuthenticated/);
  });

  test('is True if neither authentication nor the NetworkPolicy keeps other namespaces out', () => {
    const shop = { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'shop' } } };
    const admitting = (clients: object[]): string => exposedCondition({ networkPolicy: { clients } }, {});
    assert.match(admitting([shop]), /^Unknown ClientsNotAuthenticated/);
    assert.match(admitting([{ namespaceSelector: {}, podSelector: { matchLabels: { app: 'shop' } } }]), /^Unknown/);
    for (const clients of [EVERYONE, [shop, { namespaceSelector: {} }]])
      assert.match(admitting(clients), /^True ClientsNotAuthenticated .* every namespace is admitted/);
    assert.match(exposedCondition({ takeover: {} }, {}), /^True ClientsNotAuthenticated .* before you remove/);
    // The policy is missing, as when the API server refuses it.
    assert.match(exposedCondition({}, {}, { takeover: {} }), /^True ClientsNotAuthenticated .* does not exist/);
    assert.match(exposedCondition({}), /^Unknown ClientsNotAuthenticated/);
    assert.match(exposedCondition({}, { authEnabled: true }, { takeover: {} }), /^Unknown/);
  });

  test('is not False for what the controller has checked against another spec, or could not check', () => {
    const tls = { managed: true };
    assert.equal(exposedCondition({ tls }, enforced), 'False NothingExposed');
    assert.match(exposedCondition({ tls }), /^Unknown NotReported/);
    assert.match(
      exposedCondition({ tls }, enforced, { tls: { ...tls, plaintextClients: true } }),
      /^Unknown NotReported/,
    );
    assert.match(exposedCondition({ tls }, { ...enforced, observedGeneration: 1 }), /^Unknown NotReported/);
    const adopted = { type: 'SecurityEnforced', status: 'Unknown', reason: 'AdoptedInPlace' };
    assert.match(exposedCondition({ tls }, { conditions: [adopted] }), /^Unknown NotReported/);
  });

  test('is True while passwords are sent in plaintext', () => {
    const exposed = exposedCondition({ auth: { ...auth, allowPlaintext: true } });
    assert.match(exposed, /^True PasswordsInPlaintext .*spec\.tls\.client ends that, but locks out every client/);
  });

  test('is True while a protected cluster waits for its switch to peer TLS', () => {
    assert.match(
      exposedCondition({ tls: OWN, auth }, resuming, {}),
      /^True PeersUnprotected .*port 2380.*all of them are serving/,
    );
  });

  test('is False only after the controller has verified that members enforce TLS and authentication', () => {
    const tls = { ...OWN, peer: { secretRef: { name: 'peer' } } };
    const reported = (status: string, reason: string, authEnabled: boolean): object => ({
      clusterID: 'c1',
      authEnabled,
      conditions: [{ type: 'SecurityEnforced', status, reason, message: 'why' }],
    });
    assert.equal(exposedCondition({ tls, auth }, reported('True', 'Settled', true)), 'False NothingExposed');
    assert.equal(
      exposedCondition({ tls, auth }, reported('False', 'AuthNotEnforced', true)),
      'True AuthNotEnforced why',
    );
    assert.match(exposedCondition({ tls }, reported('False', 'TLSNotEnforced', false)), /^True TLSNotEnforced .*why$/);
    // The controller has not observed the spec yet.
    assert.match(exposedCondition({ tls, auth }), /^Unknown NotReported/);
    assert.match(exposedCondition({ tls, auth }, reported('True', 'Settled', false)), /^Unknown NotReported/);
    assert.match(exposedCondition({ tls: { managed: true } }, { clusterID: 'c1' }), /^Unknown NotReported/);
  });

  test('does not claim that a login is optional while no member could show it', () => {
    const tls = { ...OWN, peer: { secretRef: { name: 'peer' } } };
    const reported = (available: string): object => ({
      conditions: [
        { type: 'SecurityEnforced', status: 'False', reason: 'AuthNotEnforced', message: 'why' },
        { type: 'Available', status: available },
      ],
    });
    assert.equal(exposedCondition({ tls, auth }, reported('True')), 'True AuthNotEnforced why');
    assert.match(exposedCondition({ tls, auth }, reported('False')), /^Unknown NotReported/);
  });

  test('is True if clients in other namespaces can get a certificate that members accept', () => {
    const client = { certManager: { serverIssuerRef: shared, operatorClientIssuerRef: shared } };
    assert.match(
      exposedCondition({ tls: { client } }),
      /^True IssuerShared .*ClusterIssuer all, .*operatorClientIssuerRef$/,
    );
    // Without mutual TLS, members do not request a client certificate.
    assert.doesNotMatch(
      exposedCondition({ tls: { client: { certManager: { serverIssuerRef: shared } } } }),
      /ClusterIssuer/,
    );
  });

  test('is True if the peer certificates come from a ClusterIssuer and this version of etcd does not check names', () => {
    const tls = { peer: { certManager: { issuerRef: shared } } };
    assert.doesNotMatch(exposedCondition({ tls, version: '3.5.15' }), /ClusterIssuer/);
    assert.match(
      exposedCondition({ tls, version: '3.5.13' }),
      /^True IssuerShared .*etcd 3\.5\.13 accepts members of other clusters/,
    );
  });

  test('is Unknown for an external issuer, whose scope the operator cannot see, unless another gap is certain', () => {
    const client = { certManager: { serverIssuerRef: EXTERNAL, operatorClientIssuerRef: EXTERNAL } };
    assert.match(exposedCondition({ tls: { client } }), /^Unknown IssuerShared .*Issuer pca \(an external issuer/);
    const conditions = [{ type: 'SecurityEnforced', status: 'False', reason: 'TLSNotEnforced', message: 'why' }];
    assert.match(exposedCondition({ tls: { client } }, { conditions }), /^True TLSNotEnforced .*external issuer.*why$/);
  });

  test('lists every gap', () => {
    const client = { certManager: { serverIssuerRef: shared, operatorClientIssuerRef: shared } };
    assert.match(
      exposedCondition({ tls: { client }, auth }, resuming, {}),
      /^True PeersUnprotected .*are serving\. Members accept every client/,
    );
  });
});

describe('the CertificatesValid condition', () => {
  const quorum = (condition: object) => ({ quorum: withConditions({ ...condition, type: 'CertificatesValid' }) });
  const set = (...conditions: object[]) => ({ certificates: withConditions(...conditions) });
  const is = (status: string, reason: string, message: string) => ({
    type: 'CertificatesReady',
    status,
    reason,
    message,
  });
  const environment = { tls: MUTUAL, certManager: installed };
  const issued = is('True', 'CertificatesIssued', '');

  test("reports that cert-manager is not installed, even if the set's conditions are no longer updated", () => {
    const frozen = set(is('Unknown', 'FatalError', 'A fatal error occurred'));
    assert.match(
      condition(composed({ ...environment, certManager: [], observed: frozen })),
      /^False CertManagerNotInstalled/,
    );
  });

  test("uses the set's reason while a certificate is not issued", () => {
    const observed = { ...set(is('False', 'CertificateNotIssued', 'see x')), ...quorum(issued) };
    assert.equal(condition(composed({ ...environment, observed })), 'False CertificateNotIssued see x');
  });

  test('reports why Crossplane could not compose the set', () => {
    const synced = { type: 'Synced', status: 'False', reason: 'ReconcileError', message: 'forbidden' };
    const frozen = set(is('Unknown', 'FatalError', ''), synced);
    assert.equal(
      condition(composed({ ...environment, observed: frozen })),
      'False CertificateNotIssued EtcdCertificateSet: forbidden',
    );
  });

  test("uses the controller's result while the set's condition is Unknown, because members keep their certificates", () => {
    const frozen = set(is('Unknown', 'FatalError', ''));
    const valid = quorum(is('True', 'CertificatesValid', ''));
    assert.equal(condition(composed({ ...environment, observed: { ...frozen, ...valid } })), 'True CertificatesValid');
    const missing = quorum(is('False', 'SecretMissing', 'see Secret demo-server-tls'));
    assert.match(
      condition(composed({ ...environment, observed: { ...frozen, ...missing } })),
      /^False CertificateNotIssued/,
    );
  });

  test("uses the controller's result once all certificates are issued", () => {
    const found = is('False', 'CertificateExpired', 'see Secret mine');
    assert.match(condition(composed({ ...environment, observed: set(issued) })), /^Unknown NotReported/);
    const observed = { ...set(issued), ...quorum(found) };
    assert.equal(condition(composed({ ...environment, observed })), 'False CertificateExpired see Secret mine');
    assert.equal(
      condition(composed({ tls: OWN, observed: quorum(found) })),
      'False CertificateExpired see Secret mine',
    );
  });

  test('is Unknown for user-provided Secrets until the controller has checked them', () => {
    assert.match(condition(composed({ tls: OWN })), /^Unknown NotReported/);
  });
});

describe('the connection ConfigMap', () => {
  const connection = (environment: Environment): { data: Record<string, string>; ready: string | undefined } => {
    const { resource, ready: is } = composed(environment).desired?.resources?.connection ?? {};
    return { data: (resource as { data: Record<string, string> }).data, ready: is };
  };
  const CA = '-----BEGIN CERTIFICATE-----\nMIIB\n-----END CERTIFICATE-----\n';
  const running = { clusterID: 'ef37ad9dc622a7c4' };
  const quorum = (status: object) => ({ status: { phase: 'Running', ...running, ...status } });
  const HTTP = 'http://demo-client.team-a.svc:2379';
  const HTTPS = 'https://demo-client.team-a.svc:2379';

  test("has the client Service's http URL if the spec has no TLS", () => {
    assert.deepEqual(connection({}).data, { endpoints: HTTP });
    assert.equal(connection({ observed: { connection: {} } }).ready, 'True');
  });

  test('has the CA that the controller reports, and is not ready until then', () => {
    const before = connection({ tls: OWN, observed: { connection: {} } });
    assert.deepEqual(before, { data: { endpoints: HTTPS }, ready: 'False' });
    const after = connection({ tls: OWN, observed: { connection: {}, quorum: quorum({ clientCA: CA }) } });
    assert.deepEqual(after, { data: { endpoints: HTTPS, 'ca.crt': CA }, ready: 'True' });
  });

  test('keeps the CA while the EtcdQuorum has no status, because applications need it to verify the members', () => {
    const observed = { connection: { data: { endpoints: HTTPS, 'ca.crt': CA } }, quorum: { status: {} } };
    assert.deepEqual(connection({ tls: OWN, observed, status: running }).data, { endpoints: HTTPS, 'ca.crt': CA });
  });

  test('has the host that the controller reports, and keeps it while the EtcdQuorum has no status', () => {
    const data = { endpoints: 'https://demo.team-a.svc:2379', 'ca.crt': CA };
    const next = (before: object, reported: object) =>
      connection({ tls: OWN, status: running, observed: { connection: { data: before }, quorum: reported } }).data;
    assert.deepEqual(next({ endpoints: HTTPS }, quorum({ clientCA: CA, clientHost: 'demo.team-a.svc' })), data);
    assert.deepEqual(next(data, { status: {} }), data);
    assert.equal(next(data, quorum({ clientCA: CA })).endpoints, HTTPS);
  });

  test('keeps no address of a ConfigMap that was copied from another namespace', () => {
    const next = (data: object) =>
      connection({ tls: OWN, status: running, observed: { connection: { data }, quorum: { status: {} } } }).data;
    const copied = { endpoints: 'https://demo-client.production.svc:2379', 'ca.crt': CA };
    assert.deepEqual(next(copied), { endpoints: HTTPS, 'ca.crt': CA });
    const emptied = next({ ...copied, externalEndpoints: 'https://etcd.example.com:2379' });
    assert.deepEqual(emptied, { endpoints: HTTPS, externalEndpoints: '', 'ca.crt': CA });
    assert.deepEqual(next(emptied), { endpoints: HTTPS, 'ca.crt': CA });
  });

  test('keeps the http URL for a running cluster until every member serves TLS', () => {
    const environment = { tls: OWN, status: running };
    assert.equal(connection({ ...environment, observed: { quorum: quorum({}) } }).data.endpoints, HTTP);
    assert.equal(connection({ ...environment, observed: { quorum: quorum({ clientCA: CA }) } }).data.endpoints, HTTPS);
  });

  for (const [when, status, expected] of [
    ['client TLS is pending', { pendingTLS: ['Client', 'Peer'] }, HTTP],
    ['only some members have restarted with TLS', { servedSettings: {} }, HTTP],
    ['all members have served with TLS', { servedSettings: { tls: { client: {} } } }, HTTPS],
    ['only mutual and peer TLS are pending', { pendingTLS: ['Mutual', 'Peer'] }, HTTPS],
  ] as const) {
    test(`has the CA and ${expected} if ${when}`, () => {
      const observed = { quorum: quorum({ clientCA: CA, ...status }) };
      assert.deepEqual(connection({ tls: OWN, status: running, observed }).data, { endpoints: expected, 'ca.crt': CA });
    });
  }

  test('does not switch to https because the EtcdQuorum has lost its status', () => {
    const data = { endpoints: HTTP, 'ca.crt': CA };
    const observed = { connection: { data }, quorum: { status: {} } };
    assert.deepEqual(connection({ tls: OWN, status: running, observed }).data, data);
  });
});
