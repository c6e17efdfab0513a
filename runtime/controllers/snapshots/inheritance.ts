/** Builds the Pods of backups with those settings of the members that leave the store within their reach. */
import type { Job } from 'kubernetes-types/batch/v1.js';
import type { PodSpec } from 'kubernetes-types/core/v1.js';
import type { EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import { type HelperSource, helperSource, withoutInherited } from '../../../api/helper-pod.ts';
import { mayRunOn } from '../../core/pods/scheduling.ts';
import { claimNames, nextToArchiver } from '../../core/snapshots/store-affinity.ts';
import { type Kube, resources } from '../../ports/kube.ts';
import { clusterKey } from '../context.ts';
import { nodesOfVolume } from '../observe/nodes.ts';
import type { JobOwner, SnapshotContext } from './snapshot-jobs.ts';

/**
 * Whether the Pod may run on an existing node that can mount the store's volume. A volume that is not bound yet is
 * provisioned where the Pod runs, so that the members' nodes can mount it for a restore.
 */
const canMountStore = async (kube: Kube, namespace: string, pod: PodSpec, signal: AbortSignal): Promise<boolean> => {
  const [name] = claimNames(pod);
  if (name === undefined || (pod.nodeSelector ?? pod.affinity) === undefined) return true;
  const claim = await kube.get({ resource: resources.persistentvolumeclaims, namespace, name }, { signal });
  const volume = claim?.spec?.volumeName ?? '';
  if (volume === '') return true;
  const found = await nodesOfVolume(kube, volume, signal);
  return found.known && (found.value?.nodes.some((node) => mayRunOn(pod, node)) ?? true);
};

/** Returns `member` without its placement if `pod`, which inherits from it, could not mount the store. */
export const inheritableSource = async <T extends HelperSource>(
  kube: Kube,
  namespace: string,
  member: T | undefined,
  pod: PodSpec | undefined,
  signal: AbortSignal,
): Promise<T | undefined> =>
  member === undefined || pod === undefined || (await canMountStore(kube, namespace, pod, signal))
    ? member
    : withoutInherited(member, ['nodeSelector', 'affinity']);

/** `build` gets the spec to inherit from, which is undefined if the cluster has no members. */
export const buildInheriting = async (
  { caches, kube }: SnapshotContext,
  {
    metadata: { namespace = '' },
    spec: {
      clusterRef: { name },
    },
  }: JobOwner,
  build: (member: EtcdMemberSpec | undefined) => Job,
  signal: AbortSignal,
): Promise<Job> => {
  const members = caches.members.byIndex(clusterKey({ namespace, name }));
  const member = helperSource(name, members, caches.quorums.get(namespace, name));
  const job = build(await inheritableSource(kube, namespace, member, build(member).spec?.template.spec, signal));
  const template = nextToArchiver(job.spec?.template ?? {}, caches.archivers.byIndex(namespace));
  return { ...job, spec: { ...job.spec, template } };
};
