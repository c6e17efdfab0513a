/** A cert-manager with one CA issuer. Like the real one, it reissues when a spec changes, but not when its CA does. */
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { CertificateAuthority } from '../../../functions/server/certificates.fixture.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { type CertificateOverrides, clientIdentity, tlsSecret } from '../../e2e/support/own-secrets.ts';
import type { JsonObject } from './fake-kube-schema.ts';
import type { Store } from './fake-kube-store.ts';

type Spec = {
  secretName: string;
  secretTemplate: { labels: Record<string, string> };
  commonName?: string;
  dnsNames: string[];
};

export type FakeCertManager = {
  ca: CertificateAuthority;
  /** What the issuer changes in every certificate. */
  overrides: CertificateOverrides;
  /** While set, every issuance fails with this message. */
  failure: string | undefined;
  /** Issues what is due, or with `renew` every certificate. Returns whether it wrote anything. */
  work(renew?: 'renew'): boolean;
};

/** The fake clock starts in 2030. */
const VALIDITY = { notAfter: 8 * 365 * 24 * 3_600_000 };

export const createFakeCertManager = (store: Store, namespace: string, ca: CertificateAuthority): FakeCertManager => {
  const issuedFor = new Map<string, string>();
  const self: FakeCertManager = {
    ca,
    overrides: {},
    failure: undefined,
    work: (renew) => {
      const version = store.version;
      for (const { metadata, spec: stored } of store.list(resources.certificates, namespace)) {
        const { secretName, secretTemplate, commonName, dnsNames } = stored as Spec;
        const secret = { resource: resources.secrets, namespace, name: secretName };
        const request = JSON.stringify(stored);
        if (renew === undefined && store.get(secret) !== undefined && issuedFor.get(secretName) === request) continue;
        const conditions = self.failure ? [{ type: 'Issuing', status: 'False', message: self.failure }] : [];
        store.write(
          { resource: resources.certificates, namespace, name: metadata.name },
          { kind: 'merge', manager: 'cert-manager', body: { status: { conditions } } },
        );
        if (self.failure !== undefined) continue;
        const subject = { ...omitUndefined({ commonName }), dnsNames };
        const identity = clientIdentity(self.ca, { ...VALIDITY, ...subject, ...self.overrides });
        const annotations = { 'cert-manager.io/certificate-name': metadata.name };
        const body = {
          ...tlsSecret(secretName, identity, self.ca.certificate),
          metadata: { name: secretName, namespace, labels: secretTemplate.labels, annotations },
        } as JsonObject;
        store.write(secret, { kind: 'apply', manager: 'cert-manager', force: true, body });
        issuedFor.set(secretName, request);
      }
      return store.version !== version;
    },
  };
  return self;
};
