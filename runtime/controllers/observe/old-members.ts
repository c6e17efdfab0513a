/** Discovers the members of the cluster being taken over and requests their status. */
import type { EndpointSlice } from 'kubernetes-types/discovery/v1.js';
import { present } from '../../../api/present.ts';
import { type Fact, known, knownOr, unknownBy } from '../../core/cluster/fact.ts';
import type { ObservedOldMember, ObservedQuorum } from '../../core/cluster/observed.ts';
import { mayHaveOldMembers, oldService } from '../../core/cluster/old-members.ts';
import { resources, type Stored } from '../../ports/kube.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';
import { askStatus } from './etcd-answers.ts';

/** etcd recommends at most seven members, so a Service with more endpoints than this also selects something else. */
const MAX_PLACES = 16;

type Place = Omit<ObservedOldMember, 'etcd'>;

const nameIn = (domain: string, hostname: string | undefined): string =>
  hostname === undefined ? domain : `${hostname}.${domain}`;

/** Returns the Service's endpoints, excluding the Pods that this operator created. */
const placesIn = (
  slices: readonly Stored<EndpointSlice>[],
  { own, domain }: { readonly own: ReadonlySet<string>; readonly domain: string | undefined },
): readonly Place[] => {
  const places = slices.flatMap(({ metadata, endpoints }) =>
    // The API server returns null for a Service without endpoints.
    (endpoints ?? []).flatMap(({ addresses: [ip], hostname, targetRef }): Place[] =>
      ip === undefined || own.has(targetRef?.name ?? '')
        ? []
        : [
            {
              name: targetRef?.name ?? ip,
              ip,
              // The certificate of a machine outside Kubernetes does not include a Service name.
              ...(domain === undefined ? {} : { tlsName: targetRef === undefined ? ip : nameIn(domain, hostname) }),
              // Kubernetes copies the Service's labels to its EndpointSlices.
              ...present({ managedBy: metadata.labels?.['app.kubernetes.io/managed-by'] }),
            },
          ],
    ),
  );
  return [...new Map(places.map((place) => [place.ip, place])).values()]
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .slice(0, MAX_PLACES);
};

/** Lists the old members' endpoints, or returns undefined if there is no takeover. */
export const oldPlaces = async (
  { kube, caches }: ControllerContext,
  cluster: ClusterName,
  quorum: ObservedQuorum | undefined,
  signal: AbortSignal,
): Promise<Fact<readonly Place[]> | undefined> => {
  if (quorum === undefined || !mayHaveOldMembers(quorum)) return undefined;
  const { namespace, name } = cluster;
  const service = oldService(quorum, name);
  const own = new Set(caches.pods.byIndex(clusterKey(cluster)).map(({ metadata }) => metadata.name));
  try {
    const slices = await kube.list(resources.endpointslices, {
      namespace,
      labelSelector: `kubernetes.io/service-name=${service}`,
      signal,
    });
    const domain = quorum.spec.tls?.client === undefined ? undefined : `${service}.${namespace}.svc`;
    return known(placesIn(slices.items, { own, domain }));
  } catch (error) {
    return unknownBy(error);
  }
};

/**
 * Selects the old members that can be trusted for the member list. Once the takeover has started, the Service may point
 * to another cluster by mistake, and that cluster's list would make this one appear lost.
 */
export const speakersFor = (
  quorum: ObservedQuorum | undefined,
  oldMembers: Fact<readonly ObservedOldMember[]> | undefined,
): readonly ObservedOldMember[] => {
  const clusterID = quorum?.status.clusterID;
  const found = knownOr(oldMembers, []);
  return clusterID === undefined ? found : found.filter(({ etcd }) => etcd.known && etcd.value.clusterId === clusterID);
};

export const askOldMembers = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  places: Fact<readonly Place[]> | undefined,
  signal: AbortSignal,
): Promise<Fact<readonly ObservedOldMember[]> | undefined> =>
  places?.known === true
    ? known(
        await Promise.all(
          places.value.map(async (place) => ({
            ...place,
            etcd: await askStatus(ctx, cluster, place, signal, false),
          })),
        ),
      )
    : places;
