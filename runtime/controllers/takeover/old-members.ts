/** Discovers the members of the cluster being taken over and requests their status. */

import type { EndpointSlice } from 'kubernetes-types/discovery/v1.js';
import { OLD_NAMES_MANAGER } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type Fact, known, knownOr, unknown, unknownFromError } from '../../core/cluster/fact.ts';
import type { ObservedOldMember, ObservedQuorum } from '../../core/cluster/observed.ts';
import { mayHaveOldMembers, oldService } from '../../core/takeover/state/old-members.ts';
import { EtcdError } from '../../ports/etcd.ts';
import { resources, type Stored } from '../../ports/kube.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';
import { requestStatus } from '../observe/etcd-status.ts';

/** etcd recommends at most seven members, so a Service with more endpoints than this also selects something else. */
const MAX_ENDPOINTS = 16;

type OldEndpoint = Omit<ObservedOldMember, 'etcd'>;

const dnsName = (domain: string, hostname: string | undefined): string =>
  hostname === undefined ? domain : `${hostname}.${domain}`;

/** Returns the Service's endpoints, excluding the Pods that this operator created. */
const parseEndpoints = (
  slices: readonly Stored<EndpointSlice>[],
  { own, domain }: { readonly own: ReadonlySet<string>; readonly domain: string | undefined },
): readonly OldEndpoint[] => {
  const oldEndpoints = slices.flatMap(({ metadata, endpoints }) =>
    // The API server returns null for a Service without endpoints.
    (endpoints ?? []).flatMap(({ addresses: [ip], hostname, targetRef }): OldEndpoint[] =>
      ip === undefined || own.has(targetRef?.name ?? '')
        ? []
        : [
            {
              name: targetRef?.name ?? ip,
              ip,
              // The certificate of a machine outside Kubernetes does not include a Service name.
              ...(domain === undefined ? {} : { tlsName: targetRef === undefined ? ip : dnsName(domain, hostname) }),
              // Kubernetes copies the Service's labels to its EndpointSlices.
              ...omitUndefined({ managedBy: metadata.labels?.['app.kubernetes.io/managed-by'] }),
            },
          ],
    ),
  );
  return [...new Map(oldEndpoints.map((endpoint) => [endpoint.ip, endpoint])).values()]
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .slice(0, MAX_ENDPOINTS);
};

/** Lists the old members' endpoints, or returns undefined if there is no takeover. */
export const listOldEndpoints = async (
  { kube, caches }: ControllerContext,
  cluster: ClusterName,
  quorum: ObservedQuorum | undefined,
  signal: AbortSignal,
): Promise<Fact<readonly OldEndpoint[]> | undefined> => {
  if (quorum === undefined || !mayHaveOldMembers(quorum)) return undefined;
  const { namespace, name } = cluster;
  const service = oldService(quorum, name);
  const own = new Set(caches.pods.byIndex(clusterKey(cluster)).map(({ metadata }) => metadata.name));
  try {
    const slices = await kube.list(resources.endpointslices, {
      namespace,
      labelSelector: `kubernetes.io/service-name=${service},endpointslice.kubernetes.io/managed-by!=${OLD_NAMES_MANAGER}`,
      signal,
    });
    const domain = quorum.spec.tls?.client === undefined ? undefined : `${service}.${namespace}.svc`;
    return known(parseEndpoints(slices.items, { own, domain }));
  } catch (error) {
    return unknownFromError(error);
  }
};

/**
 * Selects the old members that can be trusted for the member list. Once the takeover has started, the Service may point
 * to another cluster by mistake, and that cluster's list would make this one appear lost.
 */
export const trustedOldMembers = (
  quorum: ObservedQuorum | undefined,
  oldMembers: Fact<readonly ObservedOldMember[]> | undefined,
): readonly ObservedOldMember[] => {
  const clusterID = quorum?.status.clusterID;
  const found = knownOr(oldMembers, []);
  return clusterID === undefined ? found : found.filter(({ etcd }) => etcd.known && etcd.value.clusterId === clusterID);
};

/**
 * Members of a StatefulSet that start on empty volumes bootstrap a new cluster with the same cluster ID and member IDs,
 * so only the revision shows that the data is gone.
 */
const checkRevision = (quorum: ObservedQuorum | undefined, member: ObservedOldMember): ObservedOldMember => {
  const { revision = '0', oldMembers = [] } = quorum?.status.takingOver ?? {};
  const wasLost = oldMembers.some(({ pod, lostData }) => pod === member.name && lostData === true);
  return member.etcd.known && (wasLost || member.etcd.value.revision < BigInt(revision))
    ? { ...member, hasLostData: true, etcd: unknown(`it has lost revision ${revision}`) }
    : member;
};

/** A certificate may have the member's name only with the cluster domain, which is how Bitnami's chart advertises it. */
const probe = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  endpoint: OldEndpoint,
  signal: AbortSignal,
): Promise<ObservedOldMember> => {
  const { tlsName, ip } = endpoint;
  const ask = async (target: OldEndpoint): Promise<ObservedOldMember & { readonly isRefused: boolean }> => {
    const { etcd, error } = await requestStatus(ctx, cluster, target, signal);
    return { ...target, etcd, isRefused: error instanceof EtcdError && error.reason === 'TlsRefused' };
  };
  const key = clusterKey(cluster);
  const { fullNames } = ctx.state;
  const hasDomain = tlsName !== undefined && tlsName !== ip && ctx.clusterDomain !== undefined;
  const full = hasDomain ? { ...endpoint, tlsName: `${tlsName}.${ctx.clusterDomain}` } : undefined;
  const [usual, other] = full !== undefined && fullNames.has(key) ? [full, endpoint] : [endpoint, full];
  const { isRefused, ...answer } = await ask(usual);
  if (!isRefused || other === undefined) return answer;
  const { isRefused: isAlsoRefused, ...second } = await ask(other);
  if (isAlsoRefused) return answer;
  if (other === full) fullNames.add(key);
  else fullNames.delete(key);
  return second;
};

export const probeOldMembers = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  quorum: ObservedQuorum | undefined,
  oldEndpoints: Fact<readonly OldEndpoint[]> | undefined,
  signal: AbortSignal,
): Promise<Fact<readonly ObservedOldMember[]> | undefined> =>
  oldEndpoints?.known === true
    ? known(
        await Promise.all(
          oldEndpoints.value.map(async (endpoint) =>
            checkRevision(quorum, await probe(ctx, cluster, endpoint, signal)),
          ),
        ),
      )
    : oldEndpoints;
