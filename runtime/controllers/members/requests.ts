/** Consumes the annotations with which a user requests something for a member. */
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import { ANNOTATIONS, type MemberRequest } from '../../../api/names.ts';
import type { ObjectName } from '../../core/cluster/steps.ts';
import { isKubeError } from '../../ports/kube.ts';
import { FIELD_MANAGER, kinds } from '../context.ts';
import { type StepContext, updateCache } from '../writes.ts';

/** Removes a user's request annotation, because each request applies only once. */
export const clearRequestAnnotation = async (
  { ctx, observed, signal }: StepContext,
  member: ObjectName,
  request: MemberRequest,
): Promise<void> => {
  try {
    updateCache(
      ctx.caches.members,
      await ctx.kube.mergePatch<EtcdMember>(
        { resource: kinds.members, namespace: observed.namespace, name: member.name },
        { metadata: { uid: member.uid, annotations: { [ANNOTATIONS[request]]: null } } },
        { signal, fieldManager: FIELD_MANAGER },
      ),
    );
  } catch (error) {
    if (!isKubeError(error, 'NotFound')) throw error;
  }
};
