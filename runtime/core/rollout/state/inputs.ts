/** Finds the Secrets that the spec adds to the members, and that they cannot use yet. */

import type { EtcdQuorumStatus } from '../../../../api/generated/etcdquorum.gen.ts';
import { findNewSecretProblem } from '../../cluster/named-secrets.ts';
import type { Observed, ObservedPod } from '../../cluster/observed.ts';
import type { CertificateRole } from '../../cluster/trust.ts';
import { currentCertificate } from '../../cluster/trust.ts';

const TLS_PARTS = { server: 'Client', client: 'Mutual', peer: 'Peer' } as const;

/** The certificates without which a member does not start, or cannot be verified. */
export type MemberRole = keyof typeof TLS_PARTS;

const MEMBER_ROLES = Object.keys(TLS_PARTS) as readonly MemberRole[];

type TlsSettings = { readonly client?: { readonly mutual?: boolean }; readonly peer?: object } | undefined;

export const needsCertificate = (tls: TlsSettings, role: CertificateRole): boolean =>
  role === 'client' ? tls?.client?.mutual === true : tls?.[role === 'peer' ? 'peer' : 'client'] !== undefined;

const usesCertificate = ({ config, trust }: ObservedPod, role: MemberRole): boolean =>
  role === 'client'
    ? trust?.client !== undefined
    : config?.includes(`${role === 'peer' ? 'peer' : 'client'}-transport-security`) === true;

/** Whether the members are known to run without this certificate. TLS that any member has used is never given up. */
const isNewCertificate = ({ quorum, members }: Observed, role: MemberRole): boolean => {
  const served = quorum?.status.servedSettings;
  return (
    served !== undefined &&
    !needsCertificate(served.tls, role) &&
    !members.some(({ pods }) => pods.some((pod) => usesCertificate(pod, role)))
  );
};

/** Whether the spec asks for a new certificate of which the controller has no usable copy. */
export const lacksNewCertificate = (observed: Observed, role: MemberRole): boolean => {
  const certificate = observed.certificates?.find((candidate) => candidate.role === role);
  return (
    certificate !== undefined &&
    isNewCertificate(observed, role) &&
    currentCertificate({ observed }, certificate) === undefined
  );
};

/** Whether a Pod with the spec's settings would mount a Secret that is missing or unusable. */
export const lacksNewInput = (observed: Observed): boolean =>
  MEMBER_ROLES.some((role) => lacksNewCertificate(observed, role) || findNewSecretProblem(observed)?.role === role) ||
  observed.signingKeys?.keys.some(({ isInSpec, problem, copy }) => isInSpec && problem && copy === 'missing') === true;

/** The parts of `spec.tls` that no member uses. */
export const unusedTls = (observed: Observed): NonNullable<EtcdQuorumStatus['pendingTLS']> =>
  MEMBER_ROLES.filter(
    (role) => needsCertificate(observed.quorum?.spec.tls, role) && isNewCertificate(observed, role),
  ).map((role) => TLS_PARTS[role]);
