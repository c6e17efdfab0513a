/** Crossplane's reconcile of the EtcdCertificateSet, and a cert-manager that knows which issuers exist. */
import type { EtcdCertificateSetCertificateSpec } from '../../../../api/generated/etcdcertificateset.gen.ts';
import { omitUndefined } from '../../../../api/util/omit-undefined.ts';
import { INPUT_API_VERSION } from '../../../../functions/composing/step-input.ts';
import { runPipeline, select } from '../../../../functions/run-pipeline.ts';
import {
  type CertificateAuthority,
  CLIENT_AUTH,
  issue,
  SERVER_AUTH,
} from '../../../../functions/server/certificates.fixture.ts';
import { compose } from '../../../../functions/steps.ts';
import { type Resource, resources } from '../../../../runtime/ports/kube.ts';
import { createCa, tlsSecret } from '../../../e2e/support/own-secrets.ts';
import { ISSUERS } from '../../../tools/bad-commits/clusters.ts';
import { otherResources } from '../../../tools/fakes/fake-crossplane.ts';
import type { Obj } from '../../../tools/fakes/fake-kube-store.ts';
import { longValidity } from '../../certificates/tls-secrets.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../../support/harness.ts';
import { CRDS } from './platform.ts';

const { etcdcertificatesets: SETS, issuers: ISSUER } = otherResources;

type Condition = { readonly type: string; readonly status: string; readonly reason: string; readonly message?: string };
type CertificateSpec = EtcdCertificateSetCertificateSpec & { readonly isCA?: boolean };

/** Installs cert-manager, and returns the work that has to be done as time passes. */
export const startCertManager = ({ store, clock }: Harness): (() => void) => {
  store.put(CRDS, {
    metadata: { name: 'certificates.cert-manager.io' },
    spec: { versions: [{ name: 'v1', served: true }] },
    status: { conditions: [{ type: 'Established', status: 'True' }] },
  });
  for (const name of ISSUERS)
    store.put(ISSUER, { metadata: { name, namespace: NAMESPACE }, spec: { ca: { secretName: name } } });
  /** By the name of the Secret. */
  const cas = new Map<string, CertificateAuthority>(ISSUERS.map((name) => [name, createCa(name)]));
  const issuedFor = new Map<string, string>();
  const composed = new Map<string, { readonly resource: Resource; readonly name: string }>();

  const get = (resource: Resource, name: string) => store.get({ resource, namespace: NAMESPACE, name });
  const report = (
    resource: Resource,
    { metadata, status }: Obj,
    conditions: readonly Condition[],
    fields: object = {},
  ): void => {
    const before = (status as { conditions?: (Condition & { lastTransitionTime: string })[] } | undefined)?.conditions;
    const stamped = conditions.map((condition) => ({
      ...condition,
      observedGeneration: metadata.generation,
      lastTransitionTime:
        before?.find(({ type, status }) => type === condition.type && status === condition.status)
          ?.lastTransitionTime ?? new Date(clock.now()).toISOString(),
    }));
    const body = { status: { ...fields, conditions: stamped } } as never;
    store.write(
      { resource, namespace: NAMESPACE, name: metadata.name },
      { kind: 'apply', body, manager: 'status', force: true },
      'status',
    );
  };

  const composeSet = (set: Obj): void => {
    const observed = [...composed].map(([key, { resource, name }]) => [key, { resource: get(resource, name) }]);
    const { desired, conditions, fatal } = runPipeline((request) => compose({ ...request, calledAt: clock.now() }), {
      steps: [{ apiVersion: INPUT_API_VERSION, kind: 'Certificates', renderVersion: 1 }],
      observed: { composite: { resource: set }, resources: Object.fromEntries(observed) },
      fetch: (selector) =>
        select(
          [CRDS, ISSUER, resources.certificates].flatMap((kind) => store.list(kind)),
          selector,
        ),
    });
    if (fatal !== undefined) throw new Error(fatal);
    for (const [key, { resource: object }] of Object.entries(desired.resources ?? {})) {
      const { kind, metadata } = object as Obj;
      const at = { resource: kind === ISSUER.kind ? ISSUER : resources.certificates, name: metadata.name };
      const ownerReferences = [
        { apiVersion: set.apiVersion, kind: set.kind, name: CLUSTER, uid: set.metadata.uid, controller: true },
      ];
      const body = { ...object, metadata: { ...metadata, ownerReferences } } as never;
      store.write({ ...at, namespace: NAMESPACE }, { kind: 'apply', body, manager: 'crossplane', force: true });
      composed.set(key, at);
    }
    const isReady = desired.composite?.ready === 'True';
    const ready = { type: 'Ready', status: isReady ? 'True' : 'False', reason: isReady ? 'Available' : 'Creating' };
    const synced = { type: 'Synced', status: 'True', reason: 'ReconcileSuccess' };
    report(
      SETS,
      set,
      [...conditions, synced, ready],
      (desired.composite?.resource as Partial<Obj> | undefined)?.status as object,
    );
  };

  const signerOf = ({ issuerRef, secretName, isCA }: CertificateSpec): CertificateAuthority | undefined => {
    const issuer = issuerRef.kind === ISSUER.kind ? get(ISSUER, issuerRef.name) : undefined;
    if (issuer !== undefined && isCA === true && !cas.has(secretName)) cas.set(secretName, createCa(secretName));
    return issuer && cas.get((issuer.spec as { ca?: { secretName: string } }).ca?.secretName ?? secretName);
  };

  const issueCertificate = (certificate: Obj): void => {
    const spec = certificate.spec as unknown as CertificateSpec;
    const { secretName, secretTemplate, commonName, dnsNames, usages = [] } = spec;
    const signer = signerOf(spec);
    if (signer === undefined) {
      // The cause is only in the CertificateRequest.
      const [reason, message] = issuedFor.has(secretName)
        ? ['IncorrectIssuer', 'Issuing certificate as Secret was previously issued by another issuer']
        : ['DoesNotExist', 'Issuing certificate as Secret does not exist'];
      report(resources.certificates, certificate, [
        { type: 'Ready', status: 'False', reason, message },
        { type: 'Issuing', status: 'True', reason, message },
      ]);
      return;
    }
    if (issuedFor.get(secretName) !== JSON.stringify(spec)) {
      const options = {
        subject: secretName,
        issuer: signer,
        ...longValidity,
        ...omitUndefined({ commonName, dnsNames }),
      };
      const identity = spec.isCA
        ? signer
        : issue({ ...options, usages: usages.includes('server auth') ? [SERVER_AUTH, CLIENT_AUTH] : [CLIENT_AUTH] });
      const annotations = { 'cert-manager.io/certificate-name': certificate.metadata.name };
      const metadata = { name: secretName, namespace: NAMESPACE, labels: secretTemplate?.labels, annotations };
      const body = { ...tlsSecret(secretName, identity, signer.certificate), metadata } as never;
      store.write(
        { resource: resources.secrets, ...metadata },
        { kind: 'apply', body, manager: 'cert-manager', force: true },
      );
      issuedFor.set(secretName, JSON.stringify(spec));
    }
    report(resources.certificates, certificate, [{ type: 'Ready', status: 'True', reason: 'Ready' }], {
      notBefore: certificate.metadata.creationTimestamp,
    });
  };

  return () => {
    const set = get(SETS, CLUSTER);
    if (set === undefined) return;
    composeSet(set);
    for (const certificate of store.list(resources.certificates)) issueCertificate(certificate);
  };
};
