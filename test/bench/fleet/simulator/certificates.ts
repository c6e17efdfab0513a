/** Issues each Certificate once, from one CA for each namespace and issuer name. */
import { omitUndefined } from '../../../../api/util/omit-undefined.ts';
import {
  type CertificateAuthority,
  CLIENT_AUTH,
  SERVER_AUTH,
} from '../../../../functions/server/certificates.fixture.ts';
import { type Kube, type KubeObject, type Resource, resources } from '../../../../runtime/ports/kube.ts';
import { clientIdentity, createCa, tlsSecret } from '../../../e2e/support/own-secrets.ts';
import { APPLY, startController, timestamp, writeStatus } from './controller.ts';

type Certificate = KubeObject & {
  spec: {
    secretName: string;
    secretTemplate?: { labels?: Record<string, string>; annotations?: Record<string, string> };
    issuerRef: { name: string };
    commonName?: string;
    dnsNames?: string[];
  };
  status?: object;
};

export const simulateCertManager = (kube: Kube): void => {
  const resource = resources.certificates as Resource<Certificate>;
  const issuers = new Map<string, CertificateAuthority>();
  const { cache } = startController({ kube, resource }, async ([certificate]): Promise<undefined> => {
    if (certificate === undefined || certificate.status !== undefined) return;
    const { namespace = '', name, generation } = certificate.metadata;
    const { secretName, secretTemplate, issuerRef, commonName, dnsNames } = certificate.spec;
    const issuer = `${namespace}/${issuerRef.name}`;
    const ca = issuers.get(issuer) ?? createCa(issuer);
    issuers.set(issuer, ca);
    const identity = clientIdentity(ca, {
      usages: [SERVER_AUTH, CLIENT_AUTH],
      ...omitUndefined({ commonName, dnsNames }),
    });
    const annotations = { ...secretTemplate?.annotations, 'cert-manager.io/certificate-name': name };
    const metadata = { ...secretTemplate, namespace, name: secretName, annotations };
    await kube.apply(resources.secrets, { ...tlsSecret(secretName, identity, ca.certificate), metadata }, APPLY);
    const ready = {
      type: 'Ready',
      status: 'True',
      reason: 'Ready',
      observedGeneration: generation,
      lastTransitionTime: timestamp(),
    };
    cache.observe(await writeStatus(kube, resource, certificate, { conditions: [ready] }));
  });
};
