/** Finds the Pods that check a new image on the members' nodes. */
import { ANNOTATIONS, CONTAINER, IMAGE_CHECK_ROLE, LABELS } from '../../../api/names.ts';
import type { ObservedImageCheck } from '../../core/cluster/observed.ts';
import { imageCheckName } from '../../core/pods/image-check-pod.ts';
import { type ClusterName, type ControllerContext, clusterKey } from '../context.ts';
import { containerStatus } from './helper-pods.ts';
import { isDeleting, milliseconds } from './metadata.ts';
import { observedContainer, observedFate } from './pods.ts';

export const observedImageChecks = (ctx: ControllerContext, cluster: ClusterName): readonly ObservedImageCheck[] =>
  ctx.caches.members
    .byIndex(clusterKey(cluster))
    .flatMap((stored): ObservedImageCheck[] => {
      const member = stored.metadata.name;
      const pod = ctx.caches.pods.get(cluster.namespace, imageCheckName(member));
      if (pod?.metadata.labels?.[LABELS.role] !== IMAGE_CHECK_ROLE || isDeleting(ctx, pod))
        return ctx.state.imageCheckRefused.has(stored) ? [{ member, pod: undefined }] : [];
      const { name, uid, annotations, creationTimestamp } = pod.metadata;
      const observed = {
        name,
        uid,
        ...observedFate(ctx, pod),
        createdAt: milliseconds(creationTimestamp) ?? ctx.clock.now(),
        restartHash: annotations?.[ANNOTATIONS.restart],
        node: pod.spec?.nodeName,
        container: observedContainer(containerStatus(pod, CONTAINER)),
      };
      return [{ member, pod: observed }];
    })
    .toSorted((a, b) => (a.member < b.member ? -1 : 1));
