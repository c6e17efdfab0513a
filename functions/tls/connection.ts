/** Makes the ConfigMap that applications need to connect to the cluster. */
import type { ConfigMap } from 'kubernetes-types/core/v1.js';
import { clientServiceName, clusterLabels, connectionName, PORTS, TLS_FILES } from '../../api/names.ts';
import { metadataWith } from '../composing/additional-metadata.ts';
import { type Cluster, record } from '../composing/cluster.ts';
import type { Resource, RunFunctionRequest } from '../composing/exchange.ts';
import { hasExisted, isText, quorumOf } from '../composing/settling.ts';
import { isDeleting } from '../composing/slots.ts';

export const CONNECTION_KEY = 'connection';

/**
 * Applications mount this ConfigMap, not the Secret of the server, which contains its private key. The runtime reports the CA
 * from that Secret. While it reports none, the ConfigMap keeps the CA that it has.
 */
export const connection = (request: RunFunctionRequest, cluster: Cluster): Resource => {
  const observed = request.observed?.resources?.[CONNECTION_KEY]?.resource;
  const before = record(record(observed).data);
  const host = `${clientServiceName(cluster.name)}.${cluster.namespace}.svc:${PORTS.client}`;
  const asked = cluster.spec.tls?.client !== undefined;
  const reported = quorumOf(request)?.status?.clientCA;
  const known = isText(reported) ? reported : before[TLS_FILES.ca];
  const ca = asked && isText(known) ? known : undefined;
  // While TLS is being turned on, some members serve TLS and some do not. The URL changes once all of them serve TLS.
  const encrypted = asked && (ca !== undefined || !hasExisted(quorumOf(request), cluster));
  return {
    resource: {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: {
        name: connectionName(cluster.name),
        namespace: cluster.namespace,
        ...metadataWith(cluster, clusterLabels(cluster.name)),
      },
      data: {
        endpoints: `${encrypted ? 'https' : 'http'}://${host}`,
        ...(ca === undefined ? {} : { [TLS_FILES.ca]: ca }),
      },
    } satisfies ConfigMap,
    ready: observed !== undefined && !isDeleting(observed) && (!asked || ca !== undefined) ? 'True' : 'False',
  };
};
