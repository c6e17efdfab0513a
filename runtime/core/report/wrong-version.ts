/** A tag or digest can hide any version. The image check finds that out, but not for a new cluster or if it is skipped. */
import type { ClusterState } from '../cluster/state.ts';
import { etcdContainer, isOutdated } from '../rollout/state/revision.ts';

/** Reports a member that runs another etcd version than the one that its Pod was created for. */
export const wrongVersionWarning = (s: ClusterState): string | undefined => {
  for (const slot of s.occupied) {
    const { pod, member } = slot;
    if (!slot.serving || isOutdated(slot) || pod?.etcd.known !== true) continue;
    // As in the image check, a build's own suffix does not count.
    const [version] = /^\d+\.\d+\.\d+/.exec(pod.etcd.value.version) ?? [];
    if (version !== undefined && version !== member.spec.version)
      return `${etcdContainer(member.spec)?.image} runs etcd ${version}, but spec.version is ${member.spec.version}; correct the image or the version`;
  }
  return undefined;
};
