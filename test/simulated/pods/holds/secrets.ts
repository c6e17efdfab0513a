/** Holds for certificates and passwords. */
import { inUseSecretName } from '../../../../api/names.ts';
import { CLIENT_AUTH, type Identity } from '../../../../functions/server/certificates.fixture.ts';
import type { HoldReason, SecretReason } from '../../../../runtime/core/cluster/hold-reasons.ts';
import { resources } from '../../../../runtime/ports/kube.ts';
import {
  type CertificateOverrides,
  clientIdentity,
  createCa,
  serverIdentity,
} from '../../../e2e/support/own-secrets.ts';
import {
  ca,
  clusterIdentity,
  DAY,
  fullTls,
  longValidity,
  operator,
  peerCA,
  putCertificates,
  putTlsSecret,
  reissueCertificates,
  server,
} from '../../certificates/tls-secrets.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../../support/harness.ts';
import { authOn, base64, deleteSecret, setRootPassword } from '../../users/auth.crashes.ts';
import { blockedBy, type Case, ONE, type Outcome, SERVING, type Situation, WITHOUT_DATA } from './case.ts';
import { clientURL, etcdError, failCalls, forbidReadingSecret } from './causes.ts';

const WITH_TLS = { running: { ...ONE, tls: fullTls }, prepare: putCertificates };

/** Client TLS is added to a running cluster, but its server Secret has this flaw. */
const addedSecret = (flaw: (harness: Harness) => void): Situation => ({
  when: 'client TLS is added with such a Secret',
  running: ONE,
  cause: (harness) => {
    putCertificates(harness);
    flaw(harness);
    harness.edit({ tls: { client: fullTls.client } });
  },
  outcome: SERVING,
});

const withIdentity = (identity: () => Identity): Situation =>
  addedSecret((harness) => putTlsSecret(harness, 'server', identity()));

const issuedWith = (overrides: CertificateOverrides, by = ca): Situation =>
  withIdentity(() => serverIdentity(by, clusterIdentity, { ...longValidity, ...overrides }));

const withFields = (fields: object): Situation =>
  addedSecret((harness) => {
    const secret = harness.get(resources.secrets, 'server');
    deleteSecret(harness, 'server');
    const metadata = { name: 'server', namespace: NAMESPACE };
    harness.store.put(resources.secrets, { ...secret, metadata, ...fields } as never);
  });

const LOCKED_OUT: Outcome = { is: 'closed', because: 'the controller cannot log in to verify the members' };

export const SECRET_CASES = {
  SecretMissing: [
    addedSecret((harness) => deleteSecret(harness, 'server')),
    {
      ...WITH_TLS,
      when: "a Secret in use and the operator's copy are both deleted",
      cause: (harness) => {
        for (const name of ['server', inUseSecretName(CLUSTER, 'server')]) deleteSecret(harness, name);
      },
      outcome: blockedBy('Certificates'),
    },
  ],
  SecretUnread: addedSecret((harness) => forbidReadingSecret(harness, 'server')),
  SecretTaken: addedSecret((harness) => {
    const metadata = { name: inUseSecretName(CLUSTER, 'server'), namespace: NAMESPACE };
    harness.store.put(resources.secrets, { metadata, type: 'Opaque' });
  }),
  SecretWrongType: withFields({ type: 'example.com/other' }),
  SecretIncomplete: withFields({ type: 'Opaque', data: { 'tls.crt': base64(server.certificate) } }),
  SecretTooLarge: withIdentity(() => ({ ...server, certificate: server.certificate.repeat(200) })),
  KeyMismatch: withIdentity(() => ({ ...server, key: operator.key })),
  CertificateUnreadable: withIdentity(() => ({ ...server, certificate: 'not a certificate' })),
  CertificateExpired: issuedWith({ notBefore: -2 * DAY, notAfter: -DAY }),
  CertificateNotYetValid: issuedWith({ notBefore: longValidity.notAfter - DAY }),
  CaMismatch: issuedWith({}, peerCA),
  SanMissing: issuedWith({ dnsNames: ['example.com'] }),
  UsageMissing: issuedWith({ usages: [CLIENT_AUTH] }),
  CommonNameNotAllowed: {
    when: "the JSON gateway's certificate has one, which only holds a new cluster",
    prepare: putCertificates,
    cause: (harness) => {
      putTlsSecret(harness, 'gateway', clientIdentity(ca, { ...longValidity, commonName: 'root' }));
      setRootPassword(harness, 'first');
      const client = { ...fullTls.client, gatewayClientSecretRef: { name: 'gateway' } };
      harness.apply({ ...ONE, ...authOn, tls: { ...fullTls, client } });
    },
    outcome: WITHOUT_DATA,
  },
  CaChangedAtOnce: {
    ...WITH_TLS,
    when: "the peer CA changes and the operator's copy is lost",
    cause: (harness) => {
      reissueCertificates(harness, ca, createCa('peers-next'));
      deleteSecret(harness, inUseSecretName(CLUSTER, 'peer'));
    },
    endsBecause: 'no Pod is left that distrusts the new CA',
    outcome: { is: 'serving', by: 'Certificates' },
  },
  CaChanging: {
    ...WITH_TLS,
    when: 'both CAs are rotated',
    cause: (harness) => reissueCertificates(harness, createCa('clients-next'), createCa('peers-next')),
    outcome: SERVING,
  },
  TLSHandshakeFailed: {
    when: 'handshakes fail, which only holds a new cluster',
    prepare: putCertificates,
    cause: (harness) => {
      harness.store.onChange(() => {
        for (const { status } of harness.pods)
          if (status?.podIP) harness.etcd.refuseHandshakes(`https://${status.podIP}:2379`, 'bad certificate');
      });
      harness.apply({ ...ONE, tls: fullTls });
    },
    outcome: WITHOUT_DATA,
  },
  ConfiguringAuth: {
    ...WITH_TLS,
    when: 'etcd does not say whether authentication is enabled',
    cause: (harness) => {
      failCalls(harness, /^authStatus$/, () => etcdError('Timeout'));
      setRootPassword(harness, 'first');
      harness.edit(authOn);
    },
    outcome: SERVING,
  },
  AuthRequiredNotConfigured: {
    when: 'authentication was enabled by hand',
    running: ONE,
    cause: (harness) => harness.etcd.enableAuth(clientURL(harness, 0), { root: 'unknown' }),
    outcome: LOCKED_OUT,
  },
  AuthCredentialsRejected: {
    when: 'the root password was changed by hand',
    running: { ...ONE, auth: { ...authOn.auth, allowPlaintext: true } },
    prepare: (harness) => setRootPassword(harness, 'first'),
    cause: (harness) => harness.etcd.enableAuth(clientURL(harness, 0), { root: 'unknown' }),
    violations: /does not contain the current root password/,
    outcome: LOCKED_OUT,
  },
} satisfies Record<SecretReason, Case> & Partial<Record<HoldReason, Case>>;
