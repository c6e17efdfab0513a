/** The `Certificates` step composes cert-manager Certificates from an EtcdCertificateSet. */

import type { EtcdCertificateSetCertificate } from '../../api/generated/etcdcertificateset.gen.ts';
import { type CertificatePurpose, LABELS } from '../../api/names.ts';
import { takenNamesRefusal } from '../../api/ownership.ts';
import type { Reason } from '../../api/reasons.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { asRecord, RenderError } from '../composing/cluster.ts';
import { isNonEmptyString, secondsToNextCall } from '../composing/cluster-state.ts';
import { findCondition, isConditionTrue } from '../composing/conditions.ts';
import type { Compose, Condition, Resource, RunFunctionRequest } from '../composing/protocol.ts';
import { handleRenderErrors, respond } from '../composing/response.ts';
import { isDeleting } from '../composing/slots.ts';
import { checkRenderVersion } from '../composing/step-input.ts';
import { checkNames, withNameCheck } from '../composing/taken-names.ts';
import { CERT_MANAGER_REQUIRED, CERTIFICATE, certManagerRequirement, isCertManagerInstalled } from './cert-manager.ts';
import { validateCertificate } from './certificate-limits.ts';
import { CERTIFICATES_READY, notInstalled } from './certificates-ready.ts';
import { type CertManagerObject, followManagedCA, renderManagedCAs } from './managed-cas.ts';
import { describeUnissued, ISSUER_REQUIRED } from './unissued.ts';

export const composeCertificates: Compose = handleRenderErrors((request) => {
  checkRenderVersion(request);
  const set = asRecord(request.observed?.composite?.resource);
  const desired = parseCertificates(request, set);
  const installed = isCertManagerInstalled(request);
  const cas =
    asRecord(set.spec).managedCAs === true ? renderManagedCAs(String(asRecord(set.metadata).name), desired) : [];
  // A CA comes first, because its certificates wait for it.
  const required = [...cas.filter(({ kind }) => kind === CERTIFICATE.kind), ...desired.filter(isRequired)];
  const ready = required.every(({ name }) => isReady(request, name));
  const certificates = desired.flatMap(
    (certificate) => followManagedCA(certificate, cas, (name) => observedCertificate(request, name)) ?? [],
  );
  const resources = Object.fromEntries(
    [...cas, ...certificates]
      // Return existing objects until Crossplane has fetched the CRD, because it deletes omitted ones.
      .filter((object) => installed ?? request.observed?.resources?.[resourceKey(object)] !== undefined)
      .map((object) => {
        const isAwaited = object.kind === CERTIFICATE.kind && required.some(({ name }) => name === object.name);
        return [resourceKey(object), renderObject(set, object, !isAwaited || isReady(request, object.name))];
      }),
  );
  const names = checkNames(request, resources);
  const takenNames = [...names.taken.values()];
  const conflict = takenNamesRefusal(takenNames, false);
  const condition: Condition =
    conflict === undefined
      ? readyCondition(request, required)
      : { type: CERTIFICATES_READY, status: 'False', ...conflict };
  const waiting = required.find(({ name }) => !isReady(request, name));
  const certificate = installed === true && waiting ? observedCertificate(request, waiting.name) : undefined;
  const unissued = certificate && describeUnissued(request, certificate);
  const status = omitUndefined({ takenNames: conflict && takenNames, unissued: unissued?.status });
  const response = respond(request, {
    resources,
    composite: {
      ready: ready && installed === true ? 'True' : 'False',
      ...(Object.keys(status).length > 0 && { resource: { status } }),
    },
    requirements: {
      resources: omitUndefined({
        [CERT_MANAGER_REQUIRED]: certManagerRequirement,
        [ISSUER_REQUIRED]: unissued?.issuer,
      }),
    },
    conditions: [installed === false ? notInstalled : condition],
    ttlSeconds: secondsToNextCall(
      request,
      ready && installed === true,
      desired.map(({ name }) => observedCertificate(request, name)),
    ),
  });
  // Without the other Certificates, no member starts with the unrelated one.
  return withNameCheck(request, response, names, true);
});

const parseCertificates = (
  request: RunFunctionRequest,
  set: { readonly [key: string]: unknown },
): readonly EtcdCertificateSetCertificate[] => {
  const certificates = asRecord(set.spec).certificates;
  if (!Array.isArray(certificates) || !certificates.every((each) => isNonEmptyString(asRecord(each).name))) {
    throw new RenderError(
      'the composite resource has no spec.certificates; run this step in a Composition for EtcdCertificateSet',
    );
  }
  const namespace = String(asRecord(set.metadata).namespace);
  for (const { name, spec } of certificates) {
    const existing = asRecord(asRecord(observedCertificate(request, name)).spec);
    const problem = validateCertificate(asRecord(spec), namespace, existing);
    if (problem !== undefined)
      throw new RenderError(`Certificate ${name}: ${problem}; only the operator should write this object`);
  }
  return certificates;
};

/** Members run without the JSON gateway's certificate, which an issuer that requires a common name never signs. */
const isRequired = ({ spec }: Pick<EtcdCertificateSetCertificate, 'spec'>): boolean =>
  spec.secretTemplate?.labels?.[LABELS.certificate] !== ('json-gateway' satisfies CertificatePurpose);

const observedCertificate = (request: RunFunctionRequest, name: string): object | undefined =>
  request.observed?.resources?.[name]?.resource;

const isReady = (request: RunFunctionRequest, name: string): boolean => {
  const observed = observedCertificate(request, name);
  return isConditionTrue(observed, 'Ready') && !isDeleting(observed);
};

/** A CA's Issuer has the name of its Certificate. */
const resourceKey = ({ kind, name }: CertManagerObject): string =>
  kind === CERTIFICATE.kind ? name : `${name}-issuer`;

const renderObject = (
  set: { readonly [key: string]: unknown },
  { kind, name, labels, annotations, spec }: CertManagerObject,
  isReady: boolean,
): Resource => ({
  resource: {
    apiVersion: CERTIFICATE.apiVersion,
    kind,
    metadata: {
      name,
      namespace: asRecord(set.metadata).namespace,
      ...omitUndefined({ labels, annotations }),
    },
    spec,
  },
  ready: isReady ? 'True' : 'False',
});

const readyCondition = (request: RunFunctionRequest, desired: readonly { readonly name: string }[]): Condition => {
  const missing = desired.find(({ name }) => !isConditionTrue(observedCertificate(request, name), 'Ready'));
  if (missing === undefined) {
    return { type: CERTIFICATES_READY, status: 'True', reason: 'CertificatesIssued' satisfies Reason };
  }
  return {
    type: CERTIFICATES_READY,
    status: 'False',
    reason: 'CertificateNotIssued' satisfies Reason,
    message: `Certificate ${missing.name}: ${notReadyMessage(observedCertificate(request, missing.name))}`,
  };
};

/** The Issuing condition has the cause of a failure, whereas Ready only reports that the Secret does not exist. */
const notReadyMessage = (certificate: object | undefined): string => {
  const issuing = findCondition(certificate, 'Issuing');
  const condition =
    issuing?.status === 'False' && issuing.message !== '' ? issuing : findCondition(certificate, 'Ready');
  return condition === undefined || condition.message === ''
    ? 'Waiting for cert-manager to issue it.'
    : condition.message;
};
