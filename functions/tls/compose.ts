/** The `Tls` step composes the EtcdCertificateSet and connection ConfigMap, and sets CertificatesValid and Exposed. */

import type { EtcdCertificateSet } from '../../api/generated/etcdcertificateset.gen.ts';
import { certificateName, connectionConfigMapName, inUseSecretName } from '../../api/names.ts';
import { acceptSpec } from '../composing/accepted.ts';
import { asRecord, formatValue, parseCluster, RenderError } from '../composing/cluster.ts';
import { CERTIFICATES_KEY, ttlSeconds } from '../composing/cluster-state.ts';
import { isConditionTrue } from '../composing/conditions.ts';
import type { Compose, Resource, RunFunctionRequest } from '../composing/protocol.ts';
import { handleRenderErrors, respond } from '../composing/response.ts';
import { isDeleting } from '../composing/slots.ts';
import { checkRenderVersion, stepInput } from '../composing/step-input.ts';
import { CERT_MANAGER_REQUIRED, certManagerRequirement } from './cert-manager.ts';
import { renderCertificateSet } from './certificates.ts';
import { certificatesValid } from './certificates-ready.ts';
import { CONNECTION_KEY, connection } from './connection.ts';
import { exposedCondition } from './exposed.ts';

export const composeTls: Compose = handleRenderErrors((request) => {
  checkRenderVersion(request);
  const { etcdCluster: cluster } = acceptSpec(request, parseCluster(request));
  const set = renderCertificateSet(cluster, clusterDomains(request));
  const consumer = certificateName(cluster.name, 'consumer');
  const hasConsumer = set?.spec.certificates.some(({ name }) => name === consumer) === true;
  const conditions = [
    certificatesValid(request, cluster, { usesCertManager: set !== undefined }),
    exposedCondition(request, cluster),
  ].filter((condition) => condition !== undefined);
  const before = asRecord(request.desired?.composite?.resource);
  return respond(request, {
    composite: {
      resource: {
        ...before,
        status: {
          ...asRecord(before.status),
          connection: {
            configMapName: connectionConfigMapName(cluster.name),
            ...(hasConsumer ? { secretName: inUseSecretName(cluster.name, 'consumer') } : {}),
          },
        },
      },
    },
    resources: {
      ...(set === undefined ? {} : { [CERTIFICATES_KEY]: certificateSet(request, set) }),
      [CONNECTION_KEY]: connection(request, cluster),
    },
    ...(set === undefined ? {} : { requirements: { resources: { [CERT_MANAGER_REQUIRED]: certManagerRequirement } } }),
    conditions,
    ttlSeconds: ttlSeconds(request, cluster),
  });
});

const certificateSet = (request: RunFunctionRequest, resource: EtcdCertificateSet): Resource => {
  const observed = request.observed?.resources?.[CERTIFICATES_KEY]?.resource;
  return { resource, ready: isConditionTrue(observed, 'Ready') && !isDeleting(observed) ? 'True' : 'False' };
};

/** The usual cluster domain. Members can still connect to each other if the real one differs; see `peerNames`. */
const DEFAULT_CLUSTER_DOMAIN = 'cluster.local';

/** A detected domain is added to the default, so that certificates keep the names that they were first issued with. */
const clusterDomains = (request: RunFunctionRequest): readonly string[] => {
  const domain = stepInput(request).clusterDomain;
  if (domain === undefined) return [DEFAULT_CLUSTER_DOMAIN, request.clusterDomain ?? DEFAULT_CLUSTER_DOMAIN];
  if (
    typeof domain === 'string' &&
    /^([a-z0-9]([-a-z0-9]*[a-z0-9])?)(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/.test(domain)
  ) {
    return [domain];
  }
  throw new RenderError(
    `the step's input.clusterDomain is ${formatValue(domain)}; set it to the DNS domain of the Kubernetes cluster, such as ` +
      DEFAULT_CLUSTER_DOMAIN,
  );
};
