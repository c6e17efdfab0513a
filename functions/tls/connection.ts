/** Composes the ConfigMap that applications use to connect to the cluster. */
import type { ConfigMap } from 'kubernetes-types/core/v1.js';
import { clientAddress, clusterLabels, connectionConfigMapName, TLS_FILES } from '../../api/names.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { buildMetadata } from '../composing/additional-metadata.ts';
import { asRecord, type Cluster } from '../composing/cluster.ts';
import { hasFinishedBootstrap, isNonEmptyString, isTlsPending, observedQuorum } from '../composing/cluster-state.ts';
import { externalEndpoint } from '../composing/external-access.ts';
import type { Resource, RunFunctionRequest } from '../composing/protocol.ts';
import { isDeleting } from '../composing/slots.ts';

export const CONNECTION_KEY = 'connection';

/**
 * Applications mount this ConfigMap instead of the server's Secret, which contains the private key. The CA comes from
 * that Secret through the EtcdQuorum's status, and the ConfigMap keeps its current CA while none is reported.
 */
export const connection = (request: RunFunctionRequest, cluster: Cluster): Resource => {
  const observed = request.observed?.resources?.[CONNECTION_KEY]?.resource;
  const before = asRecord(asRecord(observed).data);
  const wantsTls = cluster.spec.tls?.client !== undefined;
  const reported = observedQuorum(request)?.status?.clientCA;
  const known = isNonEmptyString(reported) ? reported : before[TLS_FILES.ca];
  const ca = wantsTls && isNonEmptyString(known) ? known : undefined;
  const url = URL.parse(String(before.endpoints));
  // A backup tool may have restored the ConfigMap from another namespace.
  const isCopy = url !== null && !url.hostname.endsWith(`.${cluster.namespace}.svc`);
  // The host depends on the same certificate, so it is kept along with the CA.
  const kept = ca !== undefined && ca !== reported && !isCopy ? url?.host : undefined;
  // Omitting the key would not remove it, because Crossplane does not own the fields of a restored object.
  const withdrawn = isCopy && before.externalEndpoints !== undefined ? '' : undefined;
  const host = kept ?? clientAddress(cluster.name, cluster.namespace, observedQuorum(request)?.status);
  const isNew = !hasFinishedBootstrap(observedQuorum(request), cluster);
  const encrypted = wantsTls && (isNew || (ca !== undefined && !servesPlaintext(request, url)));
  return {
    resource: {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: {
        name: connectionConfigMapName(cluster.name),
        namespace: cluster.namespace,
        ...buildMetadata(cluster, clusterLabels(cluster.name)),
      },
      data: {
        endpoints: `${encrypted ? 'https' : 'http'}://${host}`,
        ...omitUndefined({ externalEndpoints: externalEndpoint(request, cluster) ?? withdrawn }),
        ...(ca === undefined ? {} : { [TLS_FILES.ca]: ca }),
      },
    } satisfies ConfigMap,
    ready: observed !== undefined && !isDeleting(observed) && (!wantsTls || ca !== undefined) ? 'True' : 'False',
  };
};

/**
 * Whether some members still serve clients without TLS. The CA does not show that, because the controller reports it
 * as soon as it has read the Secret, even if the rollout then never starts or is rolled back.
 * @param published the current URL, whose scheme is kept while the EtcdQuorum has lost its status
 */
const servesPlaintext = (request: RunFunctionRequest, published: URL | null): boolean => {
  if (isTlsPending(request, 'Client')) return true;
  const { servedSettings, clientCA } = observedQuorum(request)?.status ?? {};
  if (servedSettings !== undefined) return asRecord(servedSettings.tls).client === undefined;
  return clientCA === undefined && published?.protocol === 'http:';
};
