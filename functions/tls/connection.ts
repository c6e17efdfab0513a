/** Composes the ConfigMap that applications use to connect to the cluster. */
import type { ConfigMap } from 'kubernetes-types/core/v1.js';
import { clientServiceName, clusterLabels, connectionName, PORTS, TLS_FILES } from '../../api/names.ts';
import { metadataWith } from '../composing/additional-metadata.ts';
import { type Cluster, record } from '../composing/cluster.ts';
import type { Resource, RunFunctionRequest } from '../composing/exchange.ts';
import { hasExisted, isText, quorumOf } from '../composing/settling.ts';
import { isDeleting } from '../composing/slots.ts';

export const CONNECTION_KEY = 'connection';

/**
 * Applications mount this ConfigMap instead of the server's Secret, which contains the private key. The CA comes from
 * that Secret through the EtcdQuorum's status, and the ConfigMap keeps its current CA while none is reported.
 */
export const connection = (request: RunFunctionRequest, cluster: Cluster): Resource => {
  const observed = request.observed?.resources?.[CONNECTION_KEY]?.resource;
  const before = record(record(observed).data);
  const host = `${clientServiceName(cluster.name)}.${cluster.namespace}.svc:${PORTS.client}`;
  const asked = cluster.spec.tls?.client !== undefined;
  const reported = quorumOf(request)?.status?.clientCA;
  const known = isText(reported) ? reported : before[TLS_FILES.ca];
  const ca = asked && isText(known) ? known : undefined;
  // While TLS is being enabled, only some members serve it. The URL changes once all of them do.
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
