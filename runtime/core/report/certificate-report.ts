/**
 * Reports whether a cluster's certificates are usable, when the first one expires, and the progress of a CA rotation.
 */
import { clientServiceHost } from '../../../api/names.ts';
import { currentCaRotation, describeCaRotation, findCertificateBlocker, takenCopy } from '../certificates/ca-change.ts';
import type { ConditionValue } from '../cluster/conditions.ts';
import { handshakeFailure } from '../cluster/handshakes.ts';
import { usableSecrets } from '../cluster/named-secrets.ts';
import type { ClusterState } from '../cluster/state.ts';
import {
  clientHostOf,
  expiryWarning,
  firstCertificateProblem,
  firstToExpire,
  trustBundle,
  trustedCAs,
} from '../cluster/trust.ts';
import { gatewayRemark, requiredCertificates } from './gateway-report.ts';
import type { ReportedFields } from './status-fields.ts';

/** The host that applications use if they cannot use the client Service. It is kept while the certificate is unread. */
const fallbackHost = (s: ClusterState): string | undefined => {
  const { certificates, cluster, namespace } = s.observed;
  const server = certificates?.find(({ role }) => role === 'server');
  if (server === undefined) return undefined;
  if (!server.inUse.known) return s.quorum?.status.clientHost;
  const host = clientHostOf(server, cluster, namespace);
  return host === clientServiceHost(cluster, namespace) ? undefined : host;
};

/** Not a warning, because the users of a platform's chart cannot change its certificate. */
const hostRemark = (s: ClusterState): string => {
  const host = fallbackHost(s);
  const preferred = clientServiceHost(s.observed.cluster, s.observed.namespace);
  return host === undefined
    ? ''
    : `; clients must use ${host}, which also resolves to learners and unverified members, until you add ${preferred} to the server certificate`;
};

/** The CertificatesValid condition, or undefined for a cluster without TLS. */
export const certificatesCondition = (s: ClusterState): ConditionValue | undefined => {
  const { certificates, cluster, namespace, now } = s.observed;
  if (certificates === undefined) return undefined;
  const problem = firstCertificateProblem(requiredCertificates(s), cluster, namespace, now);
  if (problem !== undefined) return { status: 'False', reason: problem.reason, message: problem.message };
  const [blocker] = requiredCertificates(s).flatMap(
    (required) => findCertificateBlocker(s, required) ?? takenCopy(required) ?? [],
  );
  if (blocker !== undefined) return { status: 'False', ...blocker };
  const failure = handshakeFailure(s);
  if (failure !== undefined) return { status: 'False', ...failure };
  const change = currentCaRotation(s);
  if (change !== undefined) return { status: 'True', reason: 'CaChanging', message: describeCaRotation(change) };
  const expiring = expiryWarning(certificates, now);
  return expiring === undefined
    ? {
        status: 'True',
        reason: 'CertificatesValid',
        message: `all certificates are valid for their intended use${hostRemark(s)}${gatewayRemark(s)}`,
      }
    : { status: 'True', ...expiring };
};

export const certificateStatus = (
  s: ClusterState,
): Pick<ReportedFields, 'caChange' | 'certificateSecrets' | 'certificatesExpireAt' | 'clientCA' | 'clientHost'> => {
  const { certificates = [] } = s.observed;
  const first = firstToExpire(certificates);
  const clientCA = trustBundle(
    certificates.flatMap((certificate) => (certificate.role === 'server' ? trustedCAs(certificate) : [])),
  );
  const change = currentCaRotation(s);
  const since = s.quorum?.status.caChange?.since ?? new Date(s.observed.now).toISOString();
  return {
    caChange: change === undefined ? undefined : { phase: change.phase, certificates: change.certificates, since },
    certificateSecrets: usableSecrets(s.observed),
    certificatesExpireAt: first === undefined ? undefined : new Date(first.notAfter).toISOString(),
    clientCA: clientCA === '' ? undefined : clientCA,
    clientHost: fallbackHost(s),
  };
};
