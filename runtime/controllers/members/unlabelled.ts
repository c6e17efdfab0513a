/**
 * Finds Pods and volumes with missing labels. The caches select by label, so a volume that a user has unlabelled or
 * restored by hand would otherwise count as lost. A recorded object that is missing from the cache is therefore fetched
 * by name.
 */
import { clusterLabels, incarnationName, LABELS, memberSelector, SEED_ROLE } from '../../../api/names.ts';
import { type Fact, known, unknownFromError } from '../../core/cluster/fact.ts';
import type { ObservedMember, ObservedUnlabelled } from '../../core/cluster/observed.ts';
import { type KubeObject, type Resource, resources } from '../../ports/kube.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';

type Missing = { readonly kind: ObservedUnlabelled['kind']; readonly member: string; readonly token: string };

/**
 * Lists the Pods and volumes that are recorded in the members' statuses but missing from the caches. A paused cluster
 * has no Pods.
 */
const listMissing = (members: readonly ObservedMember[], paused: boolean): readonly Missing[] =>
  members.flatMap(({ name: member, status: { incarnation: token }, spec, pods, volumes }): Missing[] => {
    if (token === undefined) return [];
    const isPresent = (objects: readonly { readonly incarnation: string }[]): boolean =>
      objects.some(({ incarnation }) => incarnation === token);
    return [
      ...(paused || isPresent(pods) ? [] : [{ kind: 'Pod', member, token } as const]),
      ...(spec.storage.medium === 'Memory' || isPresent(volumes) ? [] : [{ kind: 'volume', member, token } as const]),
    ];
  });

/** Lists the cached Pods that lack a label from the Services' selector. */
const listUnselectedPods = ({ caches }: ControllerContext, cluster: ClusterName): readonly ObservedUnlabelled[] => {
  const labels = memberSelector(cluster.name);
  return caches.pods
    .byIndex(clusterKey(cluster))
    .flatMap(({ metadata: { name, uid, labels: present, deletionTimestamp } }) =>
      deletionTimestamp !== undefined ||
      present?.[LABELS.role] === SEED_ROLE ||
      Object.entries(labels).every(([key, value]) => present?.[key] === value)
        ? []
        : [{ kind: 'Pod', name, uid, labels }],
    );
};

/** Returns unknown if fetching a volume fails, so that the volume is not considered lost. */
export const observeUnlabelled = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  members: readonly ObservedMember[],
  paused: boolean,
  signal: AbortSignal,
): Promise<Fact<readonly ObservedUnlabelled[]>> => {
  const fetchMissing = async ({ kind, member, token }: Missing): Promise<readonly ObservedUnlabelled[]> => {
    const resource = (kind === 'Pod' ? resources.pods : resources.persistentvolumeclaims) as Resource<KubeObject>;
    const { namespace } = cluster;
    const found = await ctx.kube.get({ resource, namespace, name: incarnationName(member, token) }, { signal });
    if (found === undefined || found.metadata.deletionTimestamp !== undefined) return [];
    const { name, uid, labels: present = {} } = found.metadata;
    const labels = { ...clusterLabels(cluster.name), [LABELS.member]: member, [LABELS.incarnation]: token };
    // An object with all of its labels is new and will reach the cache soon. A volume with the `retained` label was
    // released on purpose and must be left alone.
    const isKnown = Object.entries(labels).every(([key, value]) => present[key] === value);
    return isKnown || LABELS.retained in present ? [] : [{ kind, name, uid, labels }];
  };
  try {
    const results = listMissing(members, paused).map((missing) =>
      // If fetching a Pod fails, the controller recreates it, which fails harmlessly if it exists.
      missing.kind === 'Pod' ? fetchMissing(missing).catch(() => []) : fetchMissing(missing),
    );
    return known([...listUnselectedPods(ctx, cluster), ...(await Promise.all(results)).flat()]);
  } catch (error) {
    return unknownFromError(error);
  }
};
