/** The additional preflight checks for a takeover with `spec.takeover.statefulSet`. */
import { LABELS } from '../../../api/names.ts';
import { pluralize } from '../../../api/util/pluralize.ts';
import type { ObservedOldMember } from '../cluster/observed.ts';
import type { Recorded } from '../cluster/state.ts';

const inPlaceProblem = (s: Recorded, size: number, versions: string): string | undefined => {
  const { replicas, version, medium } = s.quorum.spec;
  const otherwise = 'and change it after the adoption, or set spec.takeover.mode to Join';
  if (replicas !== size)
    return `the cluster has ${pluralize(size, 'member')}, but spec.replicas is ${replicas}; set it to ${size} ${otherwise}`;
  if (versions.includes('-'))
    return `the old members run different versions of etcd (${versions}); finish their upgrade, or set spec.takeover.mode to Join`;
  if (version !== versions)
    return `the old members run etcd ${versions}, but spec.version is ${version}; set it to ${versions} ${otherwise}`;
  const volatile = s.observed.oldPods?.find(({ hasVolume }) => !hasVolume);
  return volatile === undefined || medium === 'Memory'
    ? undefined
    : `Pod ${volatile.name} has no PersistentVolumeClaim, but spec.storage requests volumes; set spec.takeover.mode to Join`;
};

export const statefulSetProblem = (
  s: Recorded,
  members: readonly ObservedOldMember[],
  versions: string,
): string | undefined => {
  const { statefulSet, service, mode } = s.quorum.spec.takeover ?? {};
  if (statefulSet === undefined) return undefined;
  const names = new Set(members.map(({ name }) => name));
  for (const name of names) {
    const pod = s.observed.oldPods?.find((oldPod) => oldPod.name === name);
    if (pod === undefined)
      return `${name} is not a Pod of StatefulSet ${statefulSet}; correct spec.takeover.statefulSet`;
    if (pod.ordinal >= names.size)
      return `the members are not the first Pods of StatefulSet ${statefulSet}, so it could not be scaled down; remove spec.takeover.statefulSet and mode`;
    if (pod.subdomain !== service)
      return `Service ${service} does not provide the DNS name of Pod ${name}; set spec.takeover.service to the serviceName of StatefulSet ${statefulSet}`;
    if (pod.cluster !== undefined && pod.cluster !== s.observed.cluster)
      return `Pod ${name} belongs to EtcdCluster ${pod.cluster}; if that no longer exists, remove the label ${LABELS.cluster} from the Pods`;
  }
  return mode === 'InPlace' ? inPlaceProblem(s, names.size, versions) : undefined;
};
