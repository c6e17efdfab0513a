/** Counts repairs, and consumes the `retry` annotation with which a user allows one more. */
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { ObjectName } from '../../core/cluster/steps.ts';
import { withRepair } from '../../core/repair/repair-budget.ts';
import { isKubeError } from '../../ports/kube.ts';
import { FIELD_MANAGER, kinds } from '../context.ts';
import { patchQuorumStatus, type StepContext, updateCache } from '../writes.ts';

/** Removes a user's request annotation, because each request applies only once. */
export const clearRequestAnnotation = async (
  { ctx, observed, signal }: StepContext,
  member: ObjectName,
  request: 'retry' | 'lead',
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

export const countRepair = async (
  stepCtx: StepContext,
  repair: { readonly member: string; readonly cause: Reason } | undefined,
): Promise<void> => {
  if (repair === undefined) return;
  const member = stepCtx.observed.members.find(({ name }) => name === repair.member);
  await patchQuorumStatus(stepCtx, { repairs: withRepair(stepCtx.decision.clusterState, repair.member, repair.cause) });
  // The annotation allows one repair, so leaving it in place would remove the limit.
  if (member?.retry === true) await clearRequestAnnotation(stepCtx, member, 'retry');
};
