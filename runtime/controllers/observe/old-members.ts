/** Finds the members of the cluster that is to be taken over, and asks them for their status. */
import type { EndpointSlice } from 'kubernetes-types/discovery/v1.js';
import { present } from '../../../api/present.ts';
import { type Fact, known, knownOr, unknownBy } from '../../core/cluster/fact.ts';
import type { ObservedOldMember, ObservedQuorum } from '../../core/cluster/observed.ts';
import { mayHaveOldMembers, oldService } from '../../core/cluster/old-members.ts';
import { resources, type Stored } from '../../ports/kube.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';
import { askStatus } from './etcd-answers.ts';

/** etcd itself advises at most seven members. A Service with more endpoints leads to something else, too. */
const MAX_PLACES = 16;

type Place = Omit<ObservedOldMember, 'etcd'>;

const nameIn = (domain: string, hostname: string | undefined): string =>
  hostname === undefined ? domain : `${hostname}.${domain}`;

/** The addresses behind the Service, without the Pods that this operator has made. */
const placesIn = (
  slices: readonly Stored<EndpointSlice>[],
  { own, domain }: { readonly own: ReadonlySet<string>; readonly domain: string | undefined },
): readonly Place[] => {
  const places = slices.flatMap(({ metadata, endpoints }) =>
    // The API server writes null for a Service that leads nowhere.
    (endpoints ?? []).flatMap(({ addresses: [ip], hostname, targetRef }): Place[] =>
      ip === undefined || own.has(targetRef?.name ?? '')
        ? []
        : [
            {
              name: targetRef?.name ?? ip,
              ip,
              // The certificate of a machine outside of Kubernetes has no name of a Service.
              ...(domain === undefined ? {} : { tlsName: targetRef === undefined ? ip : nameIn(domain, hostname) }),
              // Kubernetes copies the labels of the Service.
              ...present({ managedBy: metadata.labels?.['app.kubernetes.io/managed-by'] }),
            },
          ],
    ),
  );
  return [...new Map(places.map((place) => [place.ip, place])).values()]
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .slice(0, MAX_PLACES);
};

/** Where the old members are. Undefined if the claim takes no cluster over. */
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
 * The old members that may tell the member list. Once the takeover has begun, the Service may lead to another cluster by mistake. With
 * that cluster's list, this one would look lost.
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
