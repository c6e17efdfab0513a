/**
 * Finds Pods and volumes that lack their labels. The runtime watches both by label. Without this, a volume whose labels a person
 * removed, or that a person restored by hand, would count as lost. So a recorded object that is missing is read by its name.
 */
import { clusterLabels, incarnationName, LABELS, memberSelector, SEED_ROLE } from '../../../api/names.ts';
import { type Fact, known, unknownBy } from '../../core/cluster/fact.ts';
import type { ObservedMember, ObservedUnlabelled } from '../../core/cluster/observed.ts';
import { type KubeObject, type Resource, resources } from '../../ports/kube.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';

type Missing = { readonly kind: ObservedUnlabelled['kind']; readonly member: string; readonly token: string };

/** The Pods and volumes that members' records name and that the watches do not show. A paused cluster has no Pods. */
const missingOf = (members: readonly ObservedMember[], paused: boolean): readonly Missing[] =>
  members.flatMap(({ name: member, status: { incarnation: token }, spec, pods, volumes }): Missing[] => {
    if (token === undefined) return [];
    const isThere = (things: readonly { readonly incarnation: string }[]): boolean =>
      things.some(({ incarnation }) => incarnation === token);
    return [
      ...(paused || isThere(pods) ? [] : [{ kind: 'Pod', member, token } as const]),
      ...(spec.storage.medium === 'Memory' || isThere(volumes) ? [] : [{ kind: 'volume', member, token } as const]),
    ];
  });

/** Watched Pods that lack a label by which the Services select them. */
const unselected = ({ caches }: ControllerContext, cluster: ClusterName): readonly ObservedUnlabelled[] => {
  const labels = memberSelector(cluster.name);
  return caches.pods
    .byIndex(clusterKey(cluster))
    .flatMap(({ metadata: { name, uid, labels: present, ...more } }) =>
      more.deletionTimestamp !== undefined ||
      present?.[LABELS.role] === SEED_ROLE ||
      Object.entries(labels).every(([key, value]) => present?.[key] === value)
        ? []
        : [{ kind: 'Pod', name, uid, labels }],
    );
};

/** Returns unknown if the API server does not answer for a volume, because the volume must not count as lost then. */
export const unlabelledOf = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  members: readonly ObservedMember[],
  paused: boolean,
  signal: AbortSignal,
): Promise<Fact<readonly ObservedUnlabelled[]>> => {
  const look = async ({ kind, member, token }: Missing): Promise<readonly ObservedUnlabelled[]> => {
    const resource = (kind === 'Pod' ? resources.pods : resources.persistentvolumeclaims) as Resource<KubeObject>;
    const { namespace } = cluster;
    const found = await ctx.kube.get({ resource, namespace, name: incarnationName(member, token) }, { signal });
    if (found === undefined || found.metadata.deletionTimestamp !== undefined) return [];
    const { name, uid, labels: present = {} } = found.metadata;
    const labels = { ...clusterLabels(cluster.name), [LABELS.member]: member, [LABELS.incarnation]: token };
    // An object that has all its labels is new, and the watch will report it soon. The runtime gave up a volume with the label
    // `retained`, so that volume must stay as it is.
    const isKnown = Object.entries(labels).every(([key, value]) => present[key] === value);
    return isKnown || LABELS.retained in present ? [] : [{ kind, name, uid, labels }];
  };
  try {
    const looks = missingOf(members, paused).map((missing) =>
      // If the API server does not answer for a Pod, the runtime creates it again. That fails harmlessly if the Pod exists.
      missing.kind === 'Pod' ? look(missing).catch(() => []) : look(missing),
    );
    return known([...unselected(ctx, cluster), ...(await Promise.all(looks)).flat()]);
  } catch (error) {
    return unknownBy(error);
  }
};
