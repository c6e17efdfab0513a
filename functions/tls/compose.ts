/** The `Tls` step composes the EtcdCertificateSet and connection ConfigMap, and sets CertificatesValid and Exposed. */

import type { EtcdCertificateSet } from '../../api/generated/etcdcertificateset.gen.ts';
import { certificateName, connectionName, inUseName } from '../../api/names.ts';
import { accepted } from '../composing/accepted.ts';
import { parseCluster, quoted, record, Unrenderable } from '../composing/cluster.ts';
import { isTrue } from '../composing/conditions.ts';
import type { Compose, Resource, RunFunctionRequest } from '../composing/exchange.ts';
import { renderable, respond } from '../composing/response.ts';
import { CERTIFICATES_KEY, ttlSeconds } from '../composing/settling.ts';
import { isDeleting } from '../composing/slots.ts';
import { inputOf, renderVersionOf } from '../composing/step-input.ts';
import { CERT_MANAGER_REQUIRED, certManagerRequirement } from './cert-manager.ts';
import { certificateSetOf } from './certificates.ts';
import { certificatesValid } from './certificates-ready.ts';
import { CONNECTION_KEY, connection } from './connection.ts';
import { exposed } from './exposed.ts';

export const composeTls: Compose = renderable((request) => {
  renderVersionOf(request);
  const { etcdCluster: cluster } = accepted(request, parseCluster(request));
  const set = certificateSetOf(cluster, clusterDomain(request));
  const consumer = certificateName(cluster.name, 'consumer');
  const hasConsumer = set?.spec.certificates.some(({ name }) => name === consumer) === true;
  const conditions = [
    certificatesValid(request, cluster, { issues: set !== undefined }),
    exposed(request, cluster),
  ].filter((condition) => condition !== undefined);
  const before = record(request.desired?.composite?.resource);
  return respond(request, {
    composite: {
      resource: {
        ...before,
        status: {
          ...record(before.status),
          connection: {
            configMapName: connectionName(cluster.name),
            ...(hasConsumer ? { secretName: inUseName(cluster.name, 'consumer') } : {}),
          },
        },
      },
    },
    resources: {
      ...(set === undefined ? {} : { [CERTIFICATES_KEY]: certificateSet(request, set) }),
      [CONNECTION_KEY]: connection(request, cluster),
    },
    ...(set === undefined ? {} : { requirements: { resources: { [CERT_MANAGER_REQUIRED]: certManagerRequirement } } }),
    ...(conditions.length === 0 ? {} : { conditions }),
    ttlSeconds: ttlSeconds(request, cluster),
  });
});

const certificateSet = (request: RunFunctionRequest, resource: EtcdCertificateSet): Resource => {
  const observed = request.observed?.resources?.[CERTIFICATES_KEY]?.resource;
  return { resource, ready: isTrue(observed, 'Ready') && !isDeleting(observed) ? 'True' : 'False' };
};

/** The usual cluster domain. Members can still connect to each other if the real one differs; see `peerNames`. */
const DEFAULT_CLUSTER_DOMAIN = 'cluster.local';

const clusterDomain = (request: RunFunctionRequest): string => {
  const domain = inputOf(request).clusterDomain ?? DEFAULT_CLUSTER_DOMAIN;
  if (
    typeof domain === 'string' &&
    /^([a-z0-9]([-a-z0-9]*[a-z0-9])?)(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$/.test(domain)
  ) {
    return domain;
  }
  throw new Unrenderable(
    `the step's input.clusterDomain is ${quoted(domain)}; set it to the DNS domain of the Kubernetes cluster, such as ` +
      DEFAULT_CLUSTER_DOMAIN,
  );
};
