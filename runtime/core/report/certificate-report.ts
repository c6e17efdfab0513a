/**
 * Reports whether a cluster's certificates are usable, when the first one expires, and the progress of a CA rotation.
 */
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { present } from '../../../api/present.ts';
import { caChangeMessage, caChangeOf, unusable } from '../certificates/ca-change.ts';
import type { ConditionValue } from '../cluster/conditions.ts';
import { handshakeFailure } from '../cluster/handshakes.ts';
import type { ClusterState } from '../cluster/state.ts';
import { authoritiesOf, endingSoon, firstProblem, firstToEnd, trustBundle } from '../cluster/trust.ts';

/** The CertificatesValid condition, or undefined for a cluster without TLS. */
export const certificatesSaid = (s: ClusterState): ConditionValue | undefined => {
  const { certificates, cluster, namespace, now } = s.observed;
  if (certificates === undefined) return undefined;
  const problem = firstProblem(certificates, cluster, namespace, now);
  if (problem !== undefined) return { status: 'False', reason: problem.reason, message: problem.message };
  const stuck = unusable(s);
  if (stuck !== undefined) return { status: 'False', ...stuck };
  const failure = handshakeFailure(s);
  if (failure !== undefined) return { status: 'False', ...failure };
  const change = caChangeOf(s);
  if (change !== undefined) return { status: 'True', reason: 'CaChanging', message: caChangeMessage(change) };
  const soon = endingSoon(certificates, now);
  return soon === undefined
    ? {
        status: 'True',
        reason: 'CertificatesValid',
        message: 'all certificates are valid for their intended use',
      }
    : { status: 'True', ...soon };
};

export const certificateStatus = (
  s: ClusterState,
): Pick<EtcdQuorumStatus, 'caChange' | 'certificatesExpireAt' | 'clientCA'> => {
  const { certificates = [] } = s.observed;
  const first = firstToEnd(certificates);
  const clientCA = trustBundle(certificates.flatMap((one) => (one.role === 'server' ? authoritiesOf(one) : [])));
  const change = caChangeOf(s);
  const since = s.quorum?.status.caChange?.since ?? new Date(s.observed.now).toISOString();
  return present({
    caChange: change === undefined ? undefined : { phase: change.phase, certificates: change.certificates, since },
    certificatesExpireAt: first === undefined ? undefined : new Date(first.notAfter).toISOString(),
    clientCA: clientCA === '' ? undefined : clientCA,
  });
};
