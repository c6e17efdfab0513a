/** Tells a certificate that takes a while from one whose issuer does not exist, which cert-manager waits for forever. */
import type {
  EtcdCertificateSetCertificateSpec,
  EtcdCertificateSetStatus,
} from '../../api/generated/etcdcertificateset.gen.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { asRecord } from '../composing/cluster.ts';
import { hasOutdatedConditions, transitionTime } from '../composing/conditions.ts';
import type { ResourceSelector, RunFunctionRequest } from '../composing/protocol.ts';
import { CERTIFICATE } from './cert-manager.ts';

export const ISSUER_REQUIRED = 'issuer';

/** An issuer may arrive in the same commit. Most certificates are issued by then, and cause no lookup or status write. */
const GRACE_MS = 30_000;

type Unissued = {
  readonly status: NonNullable<EtcdCertificateSetStatus['unissued']>;
  readonly issuer: ResourceSelector | undefined;
};

/** Undefined for an external issuer, whose kind Crossplane may not read. */
const issuerSelector = (certificate: object): ResourceSelector | undefined => {
  const { metadata, spec } = asRecord(certificate);
  const { group, kind, name } = (spec as EtcdCertificateSetCertificateSpec).issuerRef;
  if (group !== CERTIFICATE.group || (kind !== 'Issuer' && kind !== 'ClusterIssuer')) return undefined;
  const namespace = kind === 'Issuer' ? String(asRecord(metadata).namespace) : undefined;
  return { apiVersion: CERTIFICATE.apiVersion, kind, matchName: name, ...omitUndefined({ namespace }) };
};

/** Describes an observed Certificate that is not ready, once that has lasted. */
export const describeUnissued = (request: RunFunctionRequest, certificate: object): Unissued | undefined => {
  const { name, creationTimestamp } = asRecord(asRecord(certificate).metadata);
  // A Certificate has no conditions while cert-manager is down.
  const unreadySince = transitionTime(certificate, 'Ready') || Date.parse(String(creationTimestamp));
  // An edit may be the correction, so the time starts again. Crossplane renews Synced for each generation.
  const set = request.observed?.composite?.resource;
  const since = Math.max(unreadySince, transitionTime(set, 'Synced'));
  if (hasOutdatedConditions(set) || !((request.calledAt ?? Number.NaN) - since >= GRACE_MS)) return undefined;
  const issuer = issuerSelector(certificate);
  const isMissing = issuer !== undefined && request.requiredResources?.[ISSUER_REQUIRED]?.length === 0;
  const missingIssuer = isMissing ? `${issuer.kind}/${issuer.matchName}` : undefined;
  return { status: omitUndefined({ name: String(name), since: new Date(since).toISOString(), missingIssuer }), issuer };
};
