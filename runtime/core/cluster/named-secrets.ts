/**
 * Tells a bad edit of the spec from a failed renewal. In both cases the members go on with the operator's copy, but only
 * the first is a change that has not been applied.
 */

import type { Observed } from './observed.ts';
import {
  type CertificateProblem,
  type CertificateRole,
  certificateProblem,
  type ObservedCertificate,
} from './trust.ts';

const FIELDS: Partial<Record<CertificateRole, string>> = {
  server: 'client.serverSecretRef',
  client: 'client.operatorClientSecretRef',
  gateway: 'client.gatewayClientSecretRef',
  peer: 'peer.secretRef',
};

const problemOf = (
  { cluster, namespace, now }: Observed,
  certificate: ObservedCertificate,
): CertificateProblem | undefined => certificateProblem(certificate, cluster, namespace, now);

/** For each certificate, the last Secret in the spec that was usable. */
export const usableSecrets = (observed: Observed): Record<string, string> | undefined => {
  const recorded = observed.quorum?.status.certificateSecrets;
  const entries = (observed.certificates ?? []).flatMap((certificate) => {
    const { role, secretName } = certificate;
    const name = recorded?.[role] === secretName || problemOf(observed, certificate) ? recorded?.[role] : secretName;
    return name === undefined ? [] : [[role, name] as const];
  });
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
};

/** The problem of a Secret that the spec has been pointed at, and that has not been usable since. */
export const findNewSecretProblem = (observed: Observed): CertificateProblem | undefined => {
  const { spec, status } = observed.quorum ?? {};
  const [problem] = (observed.certificates ?? []).flatMap((certificate) => {
    const { role, secretName } = certificate;
    const isNamed = spec?.tls?.[role === 'peer' ? 'peer' : 'client']?.source === 'Secret';
    return isNamed && status?.certificateSecrets?.[role] !== secretName ? (problemOf(observed, certificate) ?? []) : [];
  });
  return problem && { ...problem, message: `${problem.message}. Check spec.tls.${FIELDS[problem.role]}` };
};
