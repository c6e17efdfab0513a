/** The conditions CertificatesReady (on the EtcdCertificateSet) and CertificatesValid (on the EtcdCluster). */
import type { Reason } from '../../api/reasons.ts';
import type { Cluster } from '../composing/cluster.ts';
import { CERTIFICATES_KEY, observedQuorum } from '../composing/cluster-state.ts';
import { findCondition } from '../composing/conditions.ts';
import type { Condition, RunFunctionRequest } from '../composing/protocol.ts';
import { isCertManagerInstalled } from './cert-manager.ts';

/** Whether cert-manager has issued all certificates. */
export const CERTIFICATES_READY = 'CertificatesReady';

/** Whether the certificates in use are valid. The controller determines this, unless they could not be issued. */
const CERTIFICATES_VALID = 'CertificatesValid';

export const notInstalled: Condition = {
  type: CERTIFICATES_READY,
  status: 'False',
  reason: 'CertManagerNotInstalled' satisfies Reason,
  message:
    'spec.tls uses cert-manager, which is not installed. Running members keep their current certificates. ' +
    'Waiting for cert-manager to be installed.',
};

const NOT_NEEDED: Condition = {
  type: CERTIFICATES_VALID,
  status: 'True',
  reason: 'CertificatesValid' satisfies Reason,
  message: 'The spec requests no TLS, so no certificate is needed.',
};

/** Undefined if the spec has never had TLS. After a revert, Crossplane would keep the last value of the condition. */
export const certificatesValid = (
  request: RunFunctionRequest,
  cluster: Cluster,
  { usesCertManager }: { readonly usesCertManager: boolean },
): Condition | undefined => {
  if (cluster.spec.tls?.client === undefined && cluster.spec.tls?.peer === undefined) {
    const wasReported = findCondition(request.observed?.composite?.resource, CERTIFICATES_VALID) !== undefined;
    return wasReported ? NOT_NEEDED : undefined;
  }
  // Checked here too, because an EtcdCertificateSet's conditions are no longer updated once cert-manager is removed.
  if (usesCertManager && isCertManagerInstalled(request) === false)
    return { ...notInstalled, type: CERTIFICATES_VALID };
  const found = findCondition(observedQuorum(request), CERTIFICATES_VALID);
  // In this case cert-manager only reports that it is still issuing.
  if (found?.reason === ('SecretTaken' satisfies Reason)) return found;
  const issued = usesCertManager ? issuanceCondition(request) : undefined;
  if (issued?.status === 'False') return { ...issued, type: CERTIFICATES_VALID };
  // The set's condition can be Unknown, for example during a function upgrade, while the certificates stay valid.
  if (issued?.status === 'Unknown' && found?.status !== 'True') {
    return { ...issued, type: CERTIFICATES_VALID, status: 'False' };
  }
  return (
    found ?? {
      type: CERTIFICATES_VALID,
      status: 'Unknown',
      reason: 'NotReported' satisfies Reason,
      message: 'Waiting for the operator to check the Secrets.',
    }
  );
};

const issuanceCondition = (request: RunFunctionRequest): Condition => {
  const set = request.observed?.resources?.[CERTIFICATES_KEY]?.resource;
  const condition = findCondition(set, CERTIFICATES_READY);
  if (condition !== undefined && condition.status !== 'Unknown') return condition;
  // If Crossplane could not compose the set, its Synced condition has the cause.
  const synced = findCondition(set, 'Synced');
  const cause =
    synced?.status === 'False' && synced.message !== '' ? synced.message : 'Waiting for Crossplane to reconcile it.';
  return {
    type: CERTIFICATES_READY,
    status: 'Unknown',
    reason: 'CertificateNotIssued' satisfies Reason,
    message: `EtcdCertificateSet: ${cause}`,
  };
};
